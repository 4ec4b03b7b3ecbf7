//! Gets an answer out of a model that thinks first.
//!
//! Thoughts count against `max_tokens`, so such a model uses up a short reply before it begins to answer. Servers have
//! no common field that turns thinking off, and some refuse fields that they do not know. So the miner tries each
//! [`Mode`] in turn.

use serde_json::{Value, json};

/// The tokens that a model gets in addition if it has to think.
const THINKING_TOKENS: u64 = 2_048;

/// How a question is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mode {
    /// With the fields that every server knows.
    Plain,
    /// With the fields that turn thinking off.
    WithoutThoughts,
    /// With room for thoughts, which takes far longer.
    WithThoughts,
}

impl Mode {
    /// All modes, in the order in which they are tried.
    pub(super) const ALL: [Mode; 3] = [Mode::Plain, Mode::WithoutThoughts, Mode::WithThoughts];

    /// The fields of a request whose answer may have `tokens` tokens.
    pub(super) fn fields(self, tokens: u64) -> Value {
        match self {
            Mode::Plain => json!({ "max_tokens": tokens }),
            // Ollama reads `reasoning_effort`; llama.cpp and vLLM read `chat_template_kwargs`.
            Mode::WithoutThoughts => json!({
                "max_tokens": tokens, "reasoning_effort": "none", "chat_template_kwargs": { "enable_thinking": false },
            }),
            Mode::WithThoughts => json!({ "max_tokens": tokens + THINKING_TOKENS }),
        }
    }

    /// What the log says about a model that needs this mode.
    pub(super) fn reason(self) -> Option<&'static str> {
        match self {
            Mode::Plain => None,
            Mode::WithoutThoughts => Some("the miner disabled the model's thinking mode (on by default)"),
            Mode::WithThoughts => Some("its thinking mode cannot be disabled, so answers will be slow"),
        }
    }
}

/// The text that a model wrote after its thoughts. `None` if it wrote only thoughts.
pub(super) fn answer(choice: &Value) -> Option<&str> {
    // Most servers put the thoughts into a field of their own, or hide them. Others leave them in the content.
    let content = choice["message"]["content"].as_str().unwrap_or_default();
    let after = content.rsplit("</think>").next().unwrap_or_default().trim();
    let text = if after.starts_with("<think>") { "" } else { after };
    if !text.is_empty() {
        return Some(text);
    }

    // An empty answer counts as an answer, unless the model has thought or has run out of tokens.
    let is_filled =
        |field: &&str| choice["message"][*field].as_str().is_some_and(|text| !text.trim().is_empty());
    let has_thought = ["content", "reasoning_content", "reasoning"].iter().any(is_filled);
    if has_thought || choice["finish_reason"] == "length" { None } else { Some(text) }
}
