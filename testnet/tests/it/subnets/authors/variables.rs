//! The variables of a program: those of the network file's `env`, and those that it inherits from `up`.

use super::write;
use crate::support::home::{Home, TAONET, refused, run, said, text, until};
use std::{collections::BTreeMap, fs, os::unix::fs::PermissionsExt, path::Path, process::Command};

/// A command that writes its variables into the file `NAME.env` beside the network's folder.
const SHOW: &str = "f=$TAONET_HOME/${BT_WALLET:-service}; env >$f.new; mv $f.new $f.env";

fn project(home: &Home, text: &str) -> String {
    fs::create_dir_all(home.0.path().join("project")).expect("a folder");
    write(home, "project/lab.toml", &text.replace("SHOW", SHOW))
}

/// Waits until a program has shown its variables, and takes them.
fn seen(home: &Home, name: &str) -> BTreeMap<String, String> {
    let file = home.0.path().join(format!("{name}.env"));
    until("the program has shown its variables", || file.exists());
    let text = fs::read_to_string(&file).expect("readable");
    fs::remove_file(file).expect("removed");
    text.lines()
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

/// Runs a command that must succeed, with further variables.
fn run_with(home: &Home, variables: &[(&str, &str)], line: &str) {
    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).env("TAONET_HOME", home.0.path()).envs(variables.iter().copied());
    let output = command.output().expect("taonet runs");
    assert!(output.status.success(), "{line}: {}", said(&output));
}

#[test]
fn the_nearest_value_wins_and_can_name_members_and_variables() {
    let home = Home::new();
    let file = project(
        &home,
        r#"
        network.authorities = 1
        service = [{ name = "api", command = 'SHOW', env = { OWN_PORT = "${PORT}" } }]
        [env]
        LEVEL = "file"
        LIST = "file:${LIST}"
        AXON = "${BT_AXON_PORT}"
        PORT = "${BT_AXON_PORT}"
        FACTS = "${api.port} ${mia.port} ${judge.hotkey} ${judge.coldkey} ${mia.uid}"
        PLAIN = "$${HOME} $$HOME $_ $NO_SUCH_VARIABLE 5$ `id` 'a'"
        PYTHONPATH = "stubs"
        [[subnet]]
        name = "s"
        env = { LEVEL = "subnet", LIST = "subnet:${LIST}" }
        validators = [{ name = "judge", stake = "1000", command = false }]
        miners = [
          { name = "mia", uid = 7, wait = false, command = 'SHOW', env = { LEVEL = "own", CACHE = "${HOME}/c" } },
          { name = "max", wait = false, command = 'SHOW' },
        ]"#,
    );
    run_with(&home, &[("LEVEL", "shell"), ("LIST", "shell")], &format!("up -d --no-sync --setup {file}"));
    let [api, mia, max] = ["service", "mia", "max"].map(|name| seen(&home, name));

    assert_eq!([&api, &max, &mia].map(|one| &one["LEVEL"]), ["file", "subnet", "own"]);
    assert_eq!(mia["LIST"], "subnet:file:shell");
    assert_eq!(mia["PLAIN"], "${HOME} $$HOME $_ $NO_SUCH_VARIABLE 5$ `id` 'a'");
    assert_eq!(mia["CACHE"], format!("{}/c", mia["HOME"]));
    assert_eq!(mia["PYTHONPATH"], format!("{}:stubs", mia["TAONET_SHIM"]));
    assert_eq!((&max["AXON"], api.get("AXON")), (&max["BT_AXON_PORT"], None));
    assert_eq!((&api["OWN_PORT"], &max["PORT"]), (&api["PORT"], &max["BT_AXON_PORT"]));

    let judge = &run(&home, "subnets metagraph 1")["neurons"][0];
    let [hotkey, coldkey] = ["hotkey", "coldkey"].map(|key| text(judge, key));
    assert_eq!(api["FACTS"], format!("{} {} {hotkey} {coldkey} 7", api["PORT"], mia["BT_AXON_PORT"]));

    // Programs that come later get the shared values too.
    let added = home.taonet(&["net", "add", "new", "--miner", "--no-wait", "--run", SHOW]);
    assert!(added.status.success(), "{}", said(&added));
    assert_eq!(seen(&home, "new")["LIST"], "subnet:file:shell");
    assert!(home.taonet(&["run", "--neuron", "judge", "--", "sh", "-c", SHOW]).status.success());
    assert_eq!(seen(&home, "judge")["FACTS"], api["FACTS"]);
}

#[test]
fn a_value_can_name_each_variable_that_taonet_gives() {
    let home = Home::new();
    let file = |env: &str| {
        let miner = format!("{{ name = 'mia', wait = false, command = 'SHOW', env = {{ {env} }} }}");
        project(&home, &format!("network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{miner}]"))
    };
    home.up(&["--setup", &file("")]);
    let mut given = seen(&home, "mia");
    let documented =
        fs::read_to_string(crate::support::root().join("docs/spec/programs.md")).expect("a page");
    let table = documented.split("\n## ").nth(1).expect("the first section");
    given.retain(|name, _| table.contains(&format!("`{name}`")));
    assert!(given.len() > 20, "{given:?}");

    file(&Vec::from_iter(given.keys().map(|name| format!("COPY_{name} = '${{{name}}}'"))).join(", "));
    run(&home, "restart mia");
    let now = seen(&home, "mia");
    for name in given.keys() {
        assert_eq!(now[&format!("COPY_{name}")], now[name], "{name}");
    }
}

#[test]
fn a_default_replaces_a_variable_that_is_unset_or_empty() {
    let home = Home::new();
    let file = project(
        &home,
        r#"network.authorities = 1
        service = [{ name = "api", command = 'SHOW' }]
        [env]
        ALL = "${SET:-a} ${EMPTY:-b} ${UNSET:-c:${api.port}} ${SET:?} ${BT_AXON_PORT:-none} ${SET:-${UNSET}}"
        LEVEL = "${LEVEL:-info}""#,
    );
    run_with(&home, &[("SET", "1"), ("EMPTY", "")], &format!("up -d --no-sync --setup {file}"));
    let api = seen(&home, "service");
    assert_eq!([&api["ALL"], &api["LEVEL"]], [&format!("1 b c:{} 1 none 1", api["PORT"]), "info"]);
}

#[test]
fn a_service_can_open_the_wallet_of_a_neuron() {
    let home = Home::new();
    let file = |command: &str| {
        let service = "{ name = 'proxy', command = 'SHOW', env.WALLETS = '${judge.wallet_path}' }";
        let subnet =
            format!("{{ name = 's', validators = [{{ name = 'judge', stake = '1000'{command} }}] }}");
        project(&home, &format!("network.authorities = 1\nservice = [{service}]\nsubnet = [{subnet}]"))
    };
    refused(&home, &format!("up -d --no-sync --setup {}", file("")), "judge has no wallet");

    let network = home.up(&["--setup", &file(", command = false")]);
    let wallets = &seen(&home, "service")["WALLETS"];
    assert_eq!(*wallets, text(&run(&home, "run --neuron judge")["environment"], "BT_WALLET_PATH"));
    let hotkey = fs::read_to_string(format!("{wallets}/judge/hotkeys/default")).expect("a key file");
    assert!(hotkey.contains(&network["neurons"][0]["hotkey"].to_string()), "{hotkey}");
}

#[test]
fn a_command_of_run_gets_the_values_that_the_neurons_program_gets() {
    let home = Home::new();
    let env = "NETUID_COPY = '${TAONET_NETUID}', PORTS = '${TAONET_SDK_PORTS}', KEY = '${TAONET_KEY_FILE}'";
    let miner = format!("{{ name = 'mia', wait = false, command = 'SHOW', env = {{ {env} }} }}");
    let file =
        project(&home, &format!("network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{miner}]"));
    home.up(&["--setup", &file]);
    let of_program = seen(&home, "mia");
    assert_eq!([&of_program["NETUID_COPY"], &of_program["PORTS"]], ["1", &of_program["TAONET_SDK_PORTS"]]);

    let of_run = &run(&home, "run --neuron mia")["environment"];
    for name in ["NETUID_COPY", "PORTS", "KEY"] {
        assert_eq!(text(of_run, name), of_program[name]);
    }
    assert!(of_run["TAONET_KEY_FILE"].is_null() && of_run["HOME"].is_null(), "{of_run}");
}

#[test]
fn a_wrong_name_is_refused_with_its_line_before_anything_starts() {
    let home = Home::new();
    project(&home, "");
    write(&home, "project/.env", "# NO_SUCH_VARIABLE=1\nexport DB_USER=ann\n");

    for (service, miner, says) in [
        ("", "env.A = '${apu.port}'", "line 6, … there is no service or neuron `apu`; did you mean `api`?"),
        ("", "env.A = '${NO_SUCH_VARIABLE}'", "line 6, … the variable NO_SUCH_VARIABLE is not set"),
        ("", "env.A = '$HOME/x'", "line 6, … `$HOME` would stay text … `${HOME}` … `$${HOME}`"),
        ("", "env.A = 'state/$BT_WALLET_NAME'", "`${BT_WALLET_NAME}`"),
        ("", "env = { A = '${C:-$B}', B = 'b' }", "`${B}`"),
        (
            "",
            "env.A = '${NO_SUCH_VARIABLE:?ask Ann}'",
            "line 6, … NO_SUCH_VARIABLE is empty or not set: ask Ann",
        ),
        ("", "env = { A = '${B:?}', B = '' }", "B is empty or not set"),
        ("", "env.A = '${B:-${apu.port}}'", "did you mean `api`?"),
        ("", "env.A = '${DB_USER}'", "does not read `.env` … set -a; . … project/.env; set +a"),
        ("env.A = '${BT_WALLET_PATH}'", "", "line 2, … `${judge.wallet_path}`"),
        ("env.PORT = 8000", "", "line 2, … a service gets a free PORT"),
        ("", "env.A = '${api.hotkey}'", "api is a service, so it has only a port"),
        ("", "env = { A = '${B}', B = '${A}' }", "A is defined through itself"),
        ("env.A = '${BT_AXON_PORT}'", "", "line 2, … taonet gives BT_AXON_PORT to other programs"),
        ("}, { name = 'MIA-1', command = 'true'", "", "a neuron or another service has that name"),
        ("}, { name = 'n1', command = 'true'", "", "would take it for a node"),
        ("}, { name = 'x', command = 'curl :${api.port}'", "", "a shell reads the command"),
    ] {
        let comma = |more: &str| if more.starts_with("env") { format!(", {more}") } else { more.to_owned() };
        let text = format!(
            "network.authorities = 1\nservice = [{{ name = 'api', command = 'SHOW'{} }}]\n[[subnet]]\nname = 's'\n\
             miners = [\n{{ name = 'mia', count = 2, wait = false, command = 'true'{} }}]",
            comma(service),
            comma(miner)
        );
        let says = Vec::from_iter(says.split(" … "));
        let output = home.taonet(&["up", "-d", "--setup", &project(&home, &text)]);
        assert!(
            !output.status.success() && says.iter().all(|part| said(&output).contains(part)),
            "{}",
            said(&output)
        );
        assert!(!home.0.path().join("service.env").exists());
    }
}

/// Whether any file below a folder has this text.
fn is_stored(folder: &Path, secret: &str) -> bool {
    let found = Command::new("grep").args(["-rqs", secret]).arg(folder).status();
    found.expect("grep runs").success()
}

#[test]
fn a_network_remembers_the_environment_of_up_until_it_is_deleted() {
    let home = Home::new();
    let miner = "{ name = 'mia', wait = false, command = 'SHOW; exec sleep 600' }";
    let file =
        project(&home, &format!("network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{miner}]"));
    let of_up = [("API_URL", "mock"), ("TOKEN", "secret-1"), ("PYTHONPATH", "stubs")];
    run_with(&home, &of_up, &format!("up -d --no-sync --name lab --setup {file}"));
    let first = seen(&home, "mia");

    run(&home, "kill all");
    run_with(&home, &[("API_URL", "production"), ("EXTRA", "1"), ("PYTHONPATH", "other")], "restart all");
    let second = seen(&home, "mia");
    assert_eq!(["API_URL", "TOKEN", "EXTRA"].map(|name| &second[name]), ["mock", "secret-1", "1"]);
    assert_eq!(second["PYTHONPATH"], first["PYTHONPATH"]);

    let stored = fs::metadata(home.0.path().join("lab/.environment")).expect("a file");
    assert_eq!(stored.permissions().mode() & 0o777, 0o600);
    let saved = home.0.path().join("saved");
    run(&home, &format!("save {}", saved.display()));
    run(&home, "down --keep lab");
    let found =
        Command::new("grep").args(["-rl", "secret-1"]).arg(home.0.path()).output().expect("grep runs");
    assert!(
        String::from_utf8_lossy(&found.stdout)
            .lines()
            .map(Path::new)
            .eq([home.0.path().join("lab/.environment")])
    );

    run_with(&home, &[("TOKEN", "secret-2")], "up -d --no-sync --name lab");
    seen(&home, "mia");
    run(&home, "restart mia");
    let resumed = seen(&home, "mia");
    assert_eq!([&resumed["TOKEN"], &resumed["API_URL"]], ["secret-2", "mock"]);

    run(&home, "restart mia --env KEY=secret-3");
    assert_eq!(seen(&home, "mia")["KEY"], "secret-3");

    run(&home, "down lab");
    assert!(home.0.path().join("networks.trash").exists());
    assert!(!is_stored(home.0.path(), "secret-2") && !is_stored(home.0.path(), "secret-3"));
}

/// Writes a network file with these variables, and one service that shows its own and ends.
fn with_job(home: &Home, name: &str, env: &str) -> String {
    let service = format!("{{ name = '{name}', command = 'SHOW', env.OWN = 'mock' }}");
    project(home, &format!("network.authorities = 1\nenv = {{ {env} }}\nservice = [{service}]"))
}

#[test]
fn a_resume_applies_the_edits_of_the_file_or_else_warns() {
    let home = Home::new();
    let file = with_job(&home, "job", "A = 'old'");
    run_with(&home, &[("TOKEN", "remembered")], &format!("up -d --no-sync --name lab --setup {file}"));
    seen(&home, "service");
    let resume = || {
        run(&home, "down --keep lab");
        let output = home.taonet(&["up", "-d", "--no-sync", "--name", "lab"]);
        assert!(output.status.success(), "{}", said(&output));
        (seen(&home, "service")["A"].clone(), said(&output))
    };

    with_job(&home, "job", "A = '${TOKEN}'");
    let (value, printed) = resume();
    assert!(
        value == "remembered" && !printed.contains("warning") && !printed.contains("not kept"),
        "{value}: {printed}"
    );

    with_job(&home, "job", "A = '$HOME'");
    let (value, printed) = resume();
    assert!(value == "remembered" && printed.contains("`$HOME` would stay text"), "{value}: {printed}");

    fs::remove_file(file).expect("removed");
    let (value, printed) = resume();
    assert!(
        value == "remembered" && printed.contains("is missing, so the programs keep"),
        "{value}: {printed}"
    );
}

#[test]
fn a_stored_value_with_a_bare_name_still_resumes() {
    let home = Home::new();
    let file = with_job(&home, "job", "A = '$LATER'");
    run(&home, &format!("up -d --no-sync --name lab --setup {file}"));
    seen(&home, "service");

    run(&home, "down --keep lab");
    run_with(&home, &[("LATER", "set")], "up -d --no-sync --name lab");
    assert_eq!(seen(&home, "service")["A"], "$LATER");
}

#[test]
fn a_copied_folder_runs_no_program_without_the_env_that_it_had() {
    for env in ["", "env.API = 'mock'"] {
        let home = Home::new();
        let subnet = "subnet = [{ name = 's', miners = [{ name = 'mia', wait = false, command = 'SHOW' }] }]";
        let file = project(&home, &format!("network.authorities = 1\n{env}\n{subnet}"));
        run_with(&home, &[("TOKEN", "secret")], &format!("up -d --no-sync --name lab --setup {file}"));
        seen(&home, "mia");
        run(&home, "down --keep lab");
        home.copy("lab", "copy");

        let up = |option: &str, value: &str| {
            home.taonet(&["up", "-d", "--no-sync", "--name", "copy", option, value])
        };
        let mut output = up("--run", &format!("mia={SHOW}"));
        if !env.is_empty() {
            assert!(
                !output.status.success() && said(&output).contains("--name copy --setup FILE"),
                "{}",
                said(&output)
            );
            output = up("--setup", &file);
        }

        assert!(said(&output).contains("its earlier environment was not kept"), "{}", said(&output));
        let mia = seen(&home, "mia");
        assert_eq!((mia.contains_key("API"), mia.get("TOKEN")), (!env.is_empty(), None));
    }
}

#[test]
fn the_environment_of_up_outlasts_a_kill_of_the_last_node() {
    let home = Home::new();
    let file = with_job(&home, "job", "");
    run_with(&home, &[("API_URL", "mock")], &format!("up -d --no-sync --setup {file}"));
    seen(&home, "service");

    run(&home, "kill n0");
    run_with(&home, &[("API_URL", "production")], "restart all");
    assert_eq!(seen(&home, "service")["API_URL"], "mock");
}

#[test]
fn an_edit_that_a_restart_cannot_apply_takes_no_variable_away() {
    let home = Home::new();
    home.up(&["--setup", &with_job(&home, "job", "A = 'old'")]);
    seen(&home, "service");

    with_job(&home, "renamed", "A = '${renamed.port}'");
    refused(&home, "restart job", "cannot set A: the network has no service or neuron renamed");
    assert_eq!(run(&home, "run")["environment"]["A"], "old");

    with_job(&home, "renamed", "A = 'new'");
    run(&home, "restart job");
    let now = seen(&home, "service");
    assert_eq!([&now["A"], &now["OWN"]], ["new", "mock"]);
}

#[test]
fn a_restart_follows_the_undoing_of_an_edit_that_up_has_stored() {
    let home = Home::new();
    for env in ["A = 'original'", "A = 'edited'"] {
        run(&home, &format!("up -d --no-sync --name lab --setup {}", with_job(&home, "job", env)));
    }
    seen(&home, "service");

    with_job(&home, "job", "A = 'original'");
    run(&home, "restart job");
    assert_eq!(seen(&home, "service")["A"], "original");
}

#[test]
fn a_command_runs_on_a_bare_network_whose_file_names_a_service() {
    let home = Home::new();
    home.up(&["--bare", "--setup", &with_job(&home, "job", "A = '${job.port}'")]);
    assert!(run(&home, "run")["environment"]["A"].is_null());
}

#[test]
fn a_scenario_takes_services_and_variables_from_its_network_file() {
    let home = Home::new();
    let file = home.0.path().join("shown").display().to_string();
    project(
        &home,
        &format!(
            "start_timeout = '5min'\nenv.WORD = 'shared'\nnetwork.authorities = 1\n\
             service = [{{ name = 'job', command = 'echo $WORD >{file}' }}]\n\
             [[subnet]]\nname = 's'\nminers = [{{ name = 'mia' }}]"
        ),
    );
    let scenario = "schema = 1\nname = 'x'\nsetup = 'lab.toml'\ntime.until = { blocks = 2 }\n\
        [[assert]]\nexpr = 'height() > 0'";
    let scenario = write(&home, "project/x.toml", scenario);

    run(&home, &format!("scenario run {scenario}"));
    assert!(!Path::new(&file).exists(), "a simulation runs no service");
    run(&home, &format!("scenario run {scenario} --on processes"));
    assert_eq!(fs::read_to_string(file).expect("written"), "shared\n");
}

#[test]
fn an_exported_script_sets_the_variables() {
    let home = Home::new();
    let file = project(
        &home,
        r#"network.authorities = 1
        env = { A = "it's ${OUTER} $x ${UNSET:-a'{\"}`  $y} ${OUTER:-no} ${B:-b}", B = "", OUTER = "in:${OUTER:?}" }
        [[subnet]]
        name = "s"
        miners = [{ name = "bo" }, { name = "mia", command = 'echo "$A" $U', env = { U = "${mia.uid}" } }]"#,
    );
    let folder = home.0.path().join("exported");
    run(&home, &format!("export nodes {} --setup {file}", folder.display()));
    let script = Command::new(folder.join("neurons/mia.sh")).env("OUTER", "out").output().expect("it runs");
    assert_eq!(String::from_utf8_lossy(&script.stdout), "it's in:out $x a'{\"}`  $y in:out b 1\n");
}

#[test]
fn only_a_miner_with_earns_false_may_earn_nothing() {
    let home = Home::new();
    let up = |key: &str| {
        let miner = "command = 'taonet axon set 1 --ip 127.0.0.1 --port 9'";
        let text = format!(
            "network = {{ authorities = 1, slot_ms = 20 }}\n[[subnet]]\nname = 's'\ntempo = 4\n\
             validators = [{{ name = 'judge', stake = '1000', command = '{}' }}]\n\
             miners = [{{ name = 'good', {miner} }}, {{ name = 'poor', {miner}{key} }}]",
            super::JUDGE
        );
        format!("up --until-epoch 1 --setup {}", project(&home, &text))
    };
    refused(
        &home,
        &up(""),
        "poor earned nothing in the last epoch; if that is intended, set `earns = false`",
    );
    run(&home, &up(", earns = false"));
}

#[test]
fn a_service_keeps_its_port_and_a_neuron_cannot_name_it_as_its_own() {
    let home = Home::new();
    let file = |env: &str| {
        let miners = "miners = [{ name = 'mia', wait = false, command = 'SHOW' }]";
        let service = "service = [{ name = 'api', command = 'SHOW' }]";
        project(
            &home,
            &format!("{env}\n{service}\nnetwork.authorities = 1\n[[subnet]]\nname = 's'\n{miners}"),
        )
    };

    let mut up = Command::new(TAONET);
    up.args(["up", "-d", "--setup", &file("env.URL = ':${PORT}'")]).env("TAONET_HOME", home.0.path());
    assert!(
        said(&up.env_remove("PORT").output().expect("taonet runs")).contains("only a service has a PORT")
    );

    let network = home.up(&["--setup", &file("env.PORT = 8000")]);
    assert_eq!(seen(&home, "service")["PORT"], network["services"][0]["port"].to_string());
    assert_eq!(seen(&home, "mia")["PORT"], "8000");
}

#[test]
fn commands_for_several_hosts_refuse_a_bare_name() {
    let home = Home::new();
    let miner = "{ name = 'mia', command = 'true', env.A = '$BT_WALLET_NAME' }";
    let file =
        project(&home, &format!("network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{miner}]"));
    for line in [
        format!("start mia --insecure --hosts 127.0.0.1 --setup {file}"),
        format!("export kubernetes --setup {file}"),
        format!("export nodes {} --setup {file}", home.0.path().join("exported").display()),
    ] {
        refused(&home, &line, "`$BT_WALLET_NAME` would stay text");
    }
}
