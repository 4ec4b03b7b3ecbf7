//! Tests what taonet does on systems that differ from the usual Linux, and with an outside model server.

#[cfg(target_os = "linux")]
mod setup;

use crate::support::home::{Home, TAONET, nodes, said, text, until};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    process::Command,
    sync::mpsc,
    thread,
};

/// Runs its other arguments in a process in which the system calls with the numbers in `argv[1]` fail with ENOSYS.
#[cfg(target_os = "linux")]
const WITHOUT_SYSTEM_CALL: &str = r#"
import ctypes, os, struct, sys
load, equals, give = 0x20, 0x15, 0x06
steps = [(load, 0, 0, 0)]
for number in sys.argv[1].split():
    steps += [(equals, 0, 1, int(number)), (give, 0, 0, 0x50000 | 38)]
steps.append((give, 0, 0, 0x7FFF0000))
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
assert prctl(38, word(1), word(0), word(0), word(0)) == 0, "PR_SET_NO_NEW_PRIVS"
assert prctl(22, word(2), struct.pack("HP", len(steps), ctypes.addressof(code))) == 0, "PR_SET_SECCOMP"
os.execv(sys.argv[2], sys.argv[2:])
"#;

/// The program, on a system that lacks the system calls with these numbers.
#[cfg(target_os = "linux")]
pub(crate) fn taonet_without(numbers: &[u16]) -> Command {
    crate::support::home::require_python();
    let numbers = Vec::from_iter(numbers.iter().map(u16::to_string)).join(" ");
    let mut command = Command::new("python3");
    command.args(["-c", WITHOUT_SYSTEM_CALL, &numbers, crate::support::home::TAONET]);
    command
}

#[test]
#[cfg(target_os = "linux")]
fn down_stops_a_network_on_a_kernel_without_pidfds() {
    // `pidfd_open` and `pidfd_send_signal`.
    for number in [434, 424] {
        let home = Home::new();
        let network = home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
        let output = taonet_without(&[number]).arg("down").env("TAONET_HOME", home.0.path()).output();
        let output = output.expect("python3 runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        assert!(!crate::support::home::runs(&nodes(&network)[0]["process"]["pid"]));
    }
}

#[test]
#[cfg(target_os = "linux")]
fn keys_are_saved_without_hard_links_and_exclusive_renames_and_never_overwritten() {
    // `renameat2`, `linkat` and `link`.
    let missing: &[u16] = if cfg!(target_arch = "x86_64") { &[316, 265, 86] } else { &[276, 37] };
    let home = Home::new();
    let run = |line: &str| {
        let mut command = taonet_without(missing);
        command.args(line.split(' ')).current_dir(home.0.path()).env("TAONET_HOME", home.0.path());
        command.output().expect("python3 runs")
    };

    for line in ["wallet create one", "export nodes net --nodes 1", "up -d --nodes 1 --bare --blocks manual"]
    {
        let output = run(line);
        assert!(output.status.success(), "{line}: {}", said(&output));
    }

    let keys = home.json(&["wallet", "list", "--json"]);
    assert!(keys.to_string().contains("\"one\""), "{keys}");
    let refusal = said(&run("wallet create one"));
    assert!(refusal.contains("already exists"), "{refusal}");
    assert_eq!(home.json(&["wallet", "list", "--json"]), keys);
}

/// RocksDB 8.4 changed this default, and the sizes of the store's levels assume the old one.
#[test]
fn the_levels_of_a_database_do_not_depend_on_the_version_of_rocksdb() {
    let home = Home::new();
    let network = home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    let files = fs::read_dir(Path::new(text(&nodes(&network)[0], "dir")).join("db")).expect("a database");
    let files = files.flatten().filter(|file| file.file_name().to_string_lossy().starts_with("OPTIONS-"));
    let options = fs::read_to_string(files.map(|file| file.path()).max().expect("options")).expect("text");
    let state = options.split("[CFOptions ").find(|part| part.starts_with("\"state\"")).expect("the column");
    assert!(state.contains("level_compaction_dynamic_level_bytes=false"), "{state}");
}

#[test]
fn a_pod_has_a_home_that_it_can_write_to_and_pulls_an_image_without_tag_again() {
    let (setup, image) =
        (["--setup", "../examples/search.toml"], ["--image=taonet", "--programs-image=mine"]);
    let objects = Home::new().json(&[&["--json", "export", "kubernetes"][..], &setup, &image].concat());
    let objects = objects["items"].as_array().expect("objects");
    let pods: Vec<_> = objects.iter().filter(|one| one["kind"] == "Deployment").collect();
    assert!(pods.len() > 1);
    for pod in pods {
        let container = &pod["spec"]["template"]["spec"]["containers"][0];
        let list = |name: &str| container[name].as_array().expect("a list").iter();
        let home = list("env").find(|variable| variable["name"] == "HOME").expect("HOME");
        assert!(list("volumeMounts").any(|one| one["mountPath"] == home["value"] && one["readOnly"] != true));
        assert_eq!(container.get("imagePullPolicy"), None);
    }
}

/// Replies as llama.cpp does with a model that thinks, and answers with the first option. The model's name chooses what
/// else the server does.
fn reply(request: &Value) -> (u16, Value) {
    let choice = |reason: &str, message: Value| {
        (200, json!({ "choices": [{ "finish_reason": reason, "index": 0, "message": message }] }))
    };
    let refusal = |message: &str| (400, json!({ "error": { "message": message } }));
    let prompt = text(&request["messages"][0], "content");
    let answer = prompt.lines().last().and_then(|options| options.split(", ").next()).expect("an option");
    let has_room = request["max_tokens"].as_u64().is_some_and(|tokens| tokens > 1_000);
    let thinks = request["chat_template_kwargs"]["enable_thinking"] != false;
    let thoughts = "\nThe word \"the\" is missing, so the correct answer is \"the";
    match text(request, "model") {
        "hybrid" | "brief" if !thinks => choice("stop", json!({ "content": answer })),
        "brief" => choice("stop", json!({ "content": "", "reasoning_content": thoughts })),
        "strict" if !thinks => refusal("unknown field"),
        "strict" if has_room => {
            choice("stop", json!({ "content": format!("<think>{thoughts}</think>{answer}") }))
        }
        "strict" => choice("length", json!({ "content": format!("<think>{thoughts}") })),
        "picky" if request.get("temperature").is_none() && request["seed"] == 7 => {
            choice("stop", json!({ "content": answer }))
        }
        "picky" => refusal("temperature does not support 0"),
        // Any word of the text can be drawn as an option. This word is not in the text.
        "wordy" => choice("length", json!({ "content": "Okay" })),
        _ => choice("length", json!({ "content": "", "reasoning_content": thoughts })),
    }
}

/// Answers one HTTP request with [`reply`]. `None` if the miner went away.
fn answer(mut stream: &TcpStream) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok())?;
    let (status, body) = reply(&serde_json::from_reader(reader.take(length)).ok()?);
    let body = body.to_string();
    write!(stream, "HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n{body}", body.len()).ok()
}

#[test]
fn a_miner_keeps_the_query_of_its_model_server() {
    let server = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = server.local_addr().expect("an address");
    let (sender, request_lines) = mpsc::channel();
    thread::spawn(move || {
        let mut lines =
            server.incoming().flatten().filter_map(|stream| BufReader::new(stream).lines().next()?.ok());
        lines.try_for_each(|line| sender.send(line))
    });

    let table = [
        ("text-1", "/openai/?api-version=1", "/openai/chat/completions?api-version=1"),
        ("text-2", "?to=a/", "/v1/chat/completions?to=a/"),
        ("text-3", "/v2/chat/completions?a=1&b=2#top", "/v2/chat/completions?a=1&b=2"),
    ];
    let runs = table
        .map(|(name, given, _)| format!("--run={name}=taonet miner --endpoint 'http://{address}{given}'"));
    let home = Home::new();
    home.up_in_real_time(&["--subnets", "text", "--nodes", "1", &runs[0], &runs[1], &runs[2]]);

    let expected = BTreeSet::from(table.map(|(.., target)| format!("POST {target} HTTP/1.1")));
    let mut seen = BTreeSet::new();
    until("each miner has asked its model", || {
        seen.extend(request_lines.try_iter());
        assert!(seen.is_subset(&expected), "{seen:?}");
        seen == expected
    });
}

#[test]
fn an_api_key_goes_only_to_the_server_that_it_was_set_for() {
    let server = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}", server.local_addr().expect("an address"));
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        server.incoming().flatten().try_for_each(|stream| {
            let lines = BufReader::new(stream).lines().map_while(Result::ok);
            let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
            let Some(path) = head.first().and_then(|line| line.split('/').nth(1)) else { return Ok(()) };
            let key = head.iter().find_map(|line| line.strip_prefix("authorization: Bearer "));
            sender.send(format!("{path}: {}", key.unwrap_or("no key")))
        })
    });

    // The miners inherit both keys from `up`. Each asks at a path with its own name.
    let table = [
        ("own", format!("taonet miner --endpoint {url}/own"), "for-endpoint"),
        ("other", format!("env TAONET_ENDPOINT_KEY= taonet miner --endpoint {url}/other"), "no key"),
        ("base", "taonet miner --model any".to_owned(), "for-openai"),
        (
            "same",
            format!(
                "env TAONET_ENDPOINT_KEY= OPENAI_BASE_URL={url}/same/ taonet miner --endpoint {url}/same"
            ),
            "for-openai",
        ),
    ];
    let miners =
        table.each_ref().map(|(name, command, _)| format!("{{ name = '{name}', command = '{command}' }}"));
    let home = Home::new();
    let file = home.0.path().join("subnet.toml");
    let validators = "validators = [{ name = 'judge', stake = 1000 }]";
    let subnet = format!("[[subnet]]\nname = 'text'\n{validators}\nminers = [{}]", miners.join(", "));
    fs::write(&file, format!("network.authorities = 1\n{subnet}")).expect("written");

    let mut up = Command::new(TAONET);
    up.args(["up", "--detach", "--setup"]).arg(&file).current_dir(home.0.path());
    up.env("TAONET_HOME", home.0.path()).env("TAONET_ENDPOINT_KEY", "for-endpoint");
    up.env("OPENAI_BASE_URL", format!("{url}/base")).env("OPENAI_API_KEY", "for-openai");
    let output = up.output().expect("taonet runs");
    assert!(output.status.success(), "{}", said(&output));

    let expected = BTreeSet::from(table.map(|(name, _, key)| format!("{name}: {key}")));
    let mut seen = BTreeSet::new();
    until("each miner has asked its model", || {
        seen.extend(requests.try_iter());
        assert!(seen.is_subset(&expected), "{seen:?}");
        seen == expected
    });
}

#[test]
fn a_miner_gets_answers_from_a_thinking_model_or_logs_why_not() {
    let server = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = server.local_addr().expect("an address");
    thread::spawn(move || {
        for stream in server.incoming().flatten() {
            answer(&stream);
        }
    });
    let fields = r#"TAONET_MODEL_FIELDS='{"temperature":null,"seed":7}'"#;
    let table = [
        ("hybrid", "", "hybrid", "disabled the model's thinking mode", true),
        ("brief", "", "brief", "disabled the model's thinking mode", true),
        ("strict", "", "strict", "thinking mode cannot be disabled", true),
        ("endless", "", "endless", "returned reasoning but no answer", false),
        ("wordy", "", "wordy", "cut off before it chose an option: Okay", false),
        ("refused", "", "picky", "temperature does not support 0", false),
        ("mended", fields, "picky", "published on chain", true),
    ];
    let miners = table.map(|(name, variables, model, ..)| {
        let command = format!("env {variables} taonet miner --endpoint http://{address} --model {model}");
        format!("{{ name = '{name}', command = {} }}", json!(command))
    });
    let home = Home::new();
    let file = home.0.path().join("subnet.toml");
    let validators = "validators = [{ name = 'judge', stake = 1000 }]";
    let subnet = format!("[[subnet]]\nname = 'text'\n{validators}\nminers = [{}]", miners.join(", "));
    fs::write(&file, format!("network.authorities = 1\n{subnet}")).expect("written");
    let network = home.up_in_real_time(&["--setup", file.to_str().expect("a path")]);

    for (name, _, _, says, answers) in table {
        let neurons = network["neurons"].as_array().expect("neurons");
        let log = text(neurons.iter().find(|one| one["name"] == name).expect(name), "log");
        let read = || fs::read_to_string(log).expect("a log");
        let has_said =
            |log: String| log.contains(says) && (!answers || log.contains("the model is responding"));
        until(&format!("{name} says `{says}`"), || has_said(read()));
        let log = read();
        assert_eq!(log.contains("the model is responding"), answers, "{name}:\n{log}");
    }
}
