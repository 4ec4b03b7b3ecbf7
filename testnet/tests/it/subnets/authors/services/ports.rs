//! A service's port must not answer for a service that is gone. The test itself plays a daemon such as Docker.

use super::{WEB, events_file, project, service, shown};
use crate::support::home::{Home, refused, run, until};
use std::{fs, net::TcpListener, thread};

/// Starts a network whose service asks the test for a server, and then runs `rest`. Returns that server.
fn with_daemon(home: &Home, rest: &str) -> TcpListener {
    let asks = "echo $PORT >$EVENTS.port; until [ -e $EVENTS.up ]; do sleep 0.05; done";
    let file = project(home, &service("db", &format!("{asks}; {rest}")));

    thread::scope(|scope| {
        let daemon = scope.spawn(|| {
            let port = || fs::read_to_string(events_file(home).with_extension("port")).unwrap_or_default();
            until("the service asks for its server", || port().ends_with('\n'));
            let server = TcpListener::bind(format!("127.0.0.1:{}", port().trim())).expect("a free port");
            fs::write(events_file(home).with_extension("up"), "").expect("written");
            server
        });
        home.up(&["--name", "lab", "--setup", &file]);
        daemon.join().expect("a server")
    })
}

/// Accepts connections, so that the server's queue does not fill up, until `work` is done.
fn serving(server: TcpListener, work: impl FnOnce() + Send) {
    server.set_nonblocking(true).expect("a socket");
    thread::scope(|scope| {
        let work = scope.spawn(work);
        until("the work is done", || {
            while server.accept().is_ok() {}
            work.is_finished()
        });
    });
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_a_kill_and_a_start_fail_while_a_daemon_has_the_port() {
    let home = Home::new();
    serving(with_daemon(&home, "exec sleep 600"), || {
        refused(&home, "kill db", "db: the service was killed, but its port still answers");
        refused(&home, "restart db", "db: the service cannot start, because its port already answers");
    });

    project(&home, &service("db", WEB));
    run(&home, "restart db");
    run(&home, "kill db");
}

#[test]
fn a_service_may_finish_and_leave_its_server_to_a_daemon() {
    let home = Home::new();
    serving(with_daemon(&home, "true"), || {
        until("it has finished", || shown(&home, 0)["state"] == "finished");
        run(&home, "restart db");
        until("it has finished again", || shown(&home, 0)["state"] == "finished");
        run(&home, "dev mine 2 --with-neurons");
    });
    refused(&home, "dev mine 2 --with-neurons", "db: the service exited with code 0, and its port");
}

#[test]
fn down_does_not_fail_over_a_port() {
    let home = Home::new();
    serving(with_daemon(&home, "exec sleep 600"), || drop(run(&home, "down lab")));
}

#[test]
fn a_pipe_does_not_hide_the_crash_of_a_server() {
    let home = Home::new();
    let crashes = "import os, socket, time
server = socket.create_server(('127.0.0.1', int(os.environ['PORT'])))
while not os.path.exists(os.environ['EVENTS'] + '.go'): time.sleep(0.05)
1 / 0";
    let piped = |name: &str| service(name, &format!("python3 -c \"{crashes}\" 2>&1 | cat"));
    home.up(&["--setup", &project(&home, &format!("{}{}wait = false", piped("api"), piped("job")))]);

    fs::write(events_file(&home).with_extension("go"), "").expect("written");
    until("both have ended", || [0, 1].iter().all(|index| shown(&home, *index)["state"] != "running"));
    assert_eq!([&shown(&home, 0)["state"], &shown(&home, 1)["state"]], ["stopped", "finished"]);
    refused(&home, "dev mine 2 --with-neurons", "ZeroDivisionError");
}

#[test]
#[cfg(target_os = "linux")]
fn a_service_that_ignores_its_port_is_told_which_one_it_has_opened() {
    let home = Home::new();
    let ignores = "import os, socket, time
server = socket.create_server(('127.0.0.1', 0))
open(os.environ['EVENTS'], 'w').write(str(server.getsockname()[1]))
time.sleep(600)";
    let api = service("api", &format!("exec python3 -c \"{ignores}\""));

    // On a busy computer, the limit may pass before the server has started.
    let mut seconds = 0;
    until("the error names the port", || {
        seconds += 1;
        let file = project(&home, &format!("start_timeout = '{seconds}s'\n{api}"));
        let error = crate::support::home::on_one_line(&home.taonet(&["up", "-d", "--setup", &file]).stderr);
        let port = fs::read_to_string(events_file(&home)).unwrap_or_default();
        assert!(seconds < 10, "{error}");
        !port.is_empty() && error.contains(&format!("but it listens on port {port}"))
    });
}
