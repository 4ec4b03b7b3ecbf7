//! What a neuron runs, and with which type of key. Only this file knows how `network.json` writes the two.

use serde::{Deserialize, Serialize};

/// What a neuron runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredWork", into = "StoredWork")]
pub enum Work {
    /// taonet's own miner or validator.
    BuiltIn(Behavior),
    /// A shell command of the user: a *custom program*.
    Command(String),
    /// Nothing. The neuron has a wallet, so the user can act for it.
    Idle,
}

/// The settings of a built-in neuron.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Behavior {
    /// The method with which a miner begins. Its policy may change that later.
    pub method: Option<String>,
    /// The policy, as in a network file.
    pub policy: Option<String>,
    /// How long a validator waits for an answer, in milliseconds.
    pub timeout_ms: Option<u64>,
}

impl Default for Work {
    fn default() -> Work {
        Work::BuiltIn(Behavior::default())
    }
}

impl Work {
    /// The work for a command as users write it: the empty one runs nothing.
    pub fn of_command(command: &str) -> Work {
        if command.is_empty() { Work::Idle } else { Work::Command(command.to_owned()) }
    }

    /// The reverse of [`Work::of_command`]; `None` for a built-in neuron.
    pub fn command(&self) -> Option<&str> {
        match self {
            Work::BuiltIn(_) => None,
            Work::Command(command) => Some(command),
            Work::Idle => Some(""),
        }
    }

    pub(crate) fn behavior(&self) -> Option<&Behavior> {
        if let Work::BuiltIn(behavior) = self { Some(behavior) } else { None }
    }

    pub(crate) fn behavior_mut(&mut self) -> Option<&mut Behavior> {
        if let Work::BuiltIn(behavior) = self { Some(behavior) } else { None }
    }

    /// The method of a built-in miner.
    pub fn method(&self) -> Option<&str> {
        self.behavior()?.method.as_deref()
    }

    /// The policy of a built-in neuron.
    pub(crate) fn policy(&self) -> Option<&str> {
        self.behavior()?.policy.as_deref()
    }

    /// Changes the policy, if there is one.
    pub(crate) fn replace_in_policy(&mut self, old: &str, new: &str) {
        if let Work::BuiltIn(Behavior { policy: Some(policy), .. }) = self {
            *policy = policy.replace(old, new);
        }
    }
}

#[derive(Serialize, Deserialize)]
struct StoredWork {
    #[serde(flatten)]
    behavior: Behavior,
    program: Option<String>,
}

impl From<StoredWork> for Work {
    fn from(StoredWork { behavior, program }: StoredWork) -> Work {
        program.as_deref().map_or(Work::BuiltIn(behavior), Work::of_command)
    }
}

impl From<Work> for StoredWork {
    fn from(work: Work) -> StoredWork {
        let behavior = work.behavior().cloned().unwrap_or_default();
        StoredWork { behavior, program: work.command().map(str::to_owned) }
    }
}

/// The type of a neuron's hotkey. Files have it under the name `sdk`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Option<bool>", into = "Option<bool>")]
pub enum KeyType {
    /// Nothing has chosen one, so it is ed25519. `disk/programs/sdk.rs` chooses for custom programs.
    #[default]
    Unstated,
    Ed25519,
    /// The type that the official SDK needs.
    Sr25519,
}

impl From<Option<bool>> for KeyType {
    fn from(sdk: Option<bool>) -> KeyType {
        match sdk {
            None => KeyType::Unstated,
            Some(false) => KeyType::Ed25519,
            Some(true) => KeyType::Sr25519,
        }
    }
}

impl From<KeyType> for Option<bool> {
    fn from(key: KeyType) -> Option<bool> {
        (key != KeyType::Unstated).then_some(key == KeyType::Sr25519)
    }
}

#[cfg(test)]
mod tests {
    use super::{super::record::NeuronRecord, *};

    #[test]
    fn a_record_keeps_its_bytes() {
        let behavior = Behavior { method: Some("sweep".into()), policy: None, timeout_ms: Some(750) };
        for (sdk, settings, program, work) in [
            ("null", r#""sweep","policy":null,"timeout_ms":750"#, "null", Work::BuiltIn(behavior)),
            ("false", r#"null,"policy":null,"timeout_ms":null"#, r#""./run""#, Work::Command("./run".into())),
            ("true", r#"null,"policy":null,"timeout_ms":null"#, r#""""#, Work::Idle),
        ] {
            let stored = [
                r#"{"name":"m","role":"miner","netuid":1,"hotkey":"5H","uri":"//m","coldkey_uri":"//c""#,
                &format!(r#""sdk":{sdk},"sdk_coldkey":false,"axon_port":9,"method":{settings}"#),
                &format!(r#""program":{program},"has_typed_command":false,"may_earn_nothing":false"#),
                r#""workdir":"/w","origin":"1","scores":null,"process":null,"log":"/l"}"#,
            ]
            .join(",");

            let neuron: NeuronRecord = serde_json::from_str(&stored).expect("a record");
            assert_eq!((&neuron.work, neuron.has_sdk_key()), (&work, sdk == "true"));
            assert_eq!(serde_json::to_string(&neuron).expect("JSON"), stored);
        }
    }
}
