//! The empty home has the user's downloads and tools, but neither credentials nor other state.

use super::{MINER, RESUME, UP, User, read, succeed};

/// Finds its files as the tools do.
const LOOKS: &str = r#"
cache=${XDG_CACHE_HOME:-~/.cache}; hf=${HF_HOME:-$cache/huggingface}
cat "$hf/hub/model" "$hf/token" "$cache/mine/state" "${CARGO_HOME:-$HOME/.cargo}/credentials.toml" > found
mkdir -p "$cache/mine" "$cache/whisper"; printf its | tee "$cache/mine/state" "$cache/whisper/new"
"#;

#[test]
fn a_model_in_the_users_cache_is_found_but_no_token() {
    let moved = [("XDG_CACHE_HOME", "cache"), ("HF_HOME", "hf"), ("CARGO_HOME", "cargo")];
    for (variables, [cache, hf, cargo]) in [
        (&moved[..0], [".cache", ".cache/huggingface", ".cargo"]),
        (&moved[..1], ["cache", "cache/huggingface", ".cargo"]),
        (&moved[..], ["cache", "hf", "cargo"]),
    ] {
        let user = User::new();
        user.write("miner.sh", &format!("{LOOKS}{MINER}"));
        user.write_in_home(&format!("{hf}/hub/model"), "model");
        user.write_in_home(&format!("{hf}/token"), " token");
        user.write_in_home(&format!("{cache}/mine/state"), " state");
        user.write_in_home(&format!("{cargo}/credentials.toml"), " login");
        let variables = variables.iter().map(|(name, folder)| (name, user.home.path().join(folder)));

        succeed(user.command(&format!("{UP} lab")).envs(variables.clone()));
        assert_eq!(user.read("lab/m/workdir/found"), "model");
        assert_eq!(read(user.home.path().join(cache).join("mine/state")), " state");
        assert_eq!(read(user.home.path().join(cache).join("whisper/new")), "its");

        user.run("down --keep lab");
        succeed(user.command(&format!("{RESUME} --share ~/{hf}/token --share ~/{cargo}")).envs(variables));
        assert_eq!(user.read("lab/m/workdir/found"), "model tokenits login");
    }
}

#[test]
fn the_whole_cache_can_be_shared_later() {
    let user = User::with_network();
    user.write_in_home(".cache/mine/state", "real");
    user.write_in_home(".local/share/uv/credentials/credentials.toml", "secret");
    user.run("down --keep lab");

    user.run(&format!("{RESUME} --share ~/.cache"));
    assert_eq!(user.read("lab/m/home/.cache/mine/state"), "real");
    assert!(user.stored("lab/m/home/.local/share/uv/python").exists());
    assert!(!user.stored("lab/m/home/.local/share/uv/credentials").exists());
}
