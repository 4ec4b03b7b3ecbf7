//! A file of questions is read as its author meant it, or is refused with its cause.

use crate::support::home::{Home, TAONET, on_one_line, said, text, until};
use std::{
    fs,
    process::{Command, Output},
};

const SCENARIO: &str = "schema = 1\nname = \"s\"\ntime.until.blocks = 2\n";

/// Checks a scenario whose subnet has this name, and these `questions`.
fn check_value(home: &Home, subnet: &str, questions: &str) -> Output {
    let scenario = format!("{SCENARIO}[[subnet]]\nname = \"{subnet}\"\nquestions = {questions:?}\n");
    fs::write(home.0.path().join("s.toml"), scenario).expect("written");

    let mut command = Command::new(TAONET);
    command.args(["scenario", "check", "s.toml"]).current_dir(home.0.path());
    command.env("TAONET_HOME", home.0.path()).output().expect("taonet runs")
}

fn check(home: &Home, file: &str, content: &str) -> Output {
    fs::write(home.0.path().join(file), content).expect("written");
    check_value(home, "mine", file)
}

fn json_line(answer: &str, input: &str) -> String {
    format!("{}\n", serde_json::json!({ "answer": answer, "input": input }))
}

#[test]
fn columns_that_may_be_swapped_are_refused_with_the_header_to_add() {
    let home = Home::new();
    for (file, content, says) in [
        ("q.csv", "review,sentiment\nI love it,good\nawful,bad\n", "`answer,input` or `input,answer`"),
        ("q.csv", "# export\n\nCity name;Riddle\nParis;capital?\n", "line 3 may be a header"),
        ("q.csv", "capital of France?,Paris\ncapital of Italy?,Rome\n", "looks like the input"),
        ("q.csv", "Name a fruit,banana\nName a city,Lisbon\n", "looks like the input"),
        ("q.csv", "fine!,positive\nawful,negative\nsuperb,positive\ndull,negative\n", "looks like the input"),
        ("q.txt", "capital of France?\tParis\n", "with a tab between them"),
        ("q.tsv", "1\tcapital of France?\tParis\n", "names every column"),
        ("q.txt", "capital of France? Paris\nlargest city? New York\n", "seems to come last"),
        ("q.txt", "Paris | capital of France?\nRome | capital of Italy?\n", "`answer|input`"),
        ("q.csv", "Question,Text,Answer\nwho?,Emma by Austen,Austen\n", "rename the right one to `input`"),
        ("q.csv", "Prompt,Response,Label\nsum?,4,good\n", "rename the right one to `answer`"),
        ("q.jsonl", r#"{"text":"a","question":"b?","answer":"c"}"#, "rename the right one to `input`"),
        ("q.csv", "Paris|capital?\nRome|capital of Italy?\n", "`answer|input`"),
        (
            "q.csv",
            "answer,input\nParis,capital?\nQuestion,Answer\ncapital?,Rome\n",
            "line 3 looks like a header",
        ),
    ] {
        let output = check(&home, file, content);
        assert!(!output.status.success() && said(&output).contains(says), "{content}: {}", said(&output));
    }

    let output = check_value(&home, "mine", "capital of France?\tParis\n");
    assert!(!output.status.success() && said(&output).contains("looks like the input"), "{}", said(&output));
}

#[test]
fn an_empty_last_line_does_not_hide_a_swap() {
    let home = Home::new();
    for (questions, says) in [
        ("Who?,me\nWhere?,Paris\n\n", "looks like the input"),
        ("\nWho?,me\nWhere?,Paris\n\n", "looks like the input"),
        ("What is 2+2? 4\nWho wrote Emma? Austen\n\n", "seems to come last"),
    ] {
        let output = check_value(&home, "mine", questions);
        assert!(!output.status.success() && said(&output).contains(says), "{questions}: {}", said(&output));
    }

    for questions in ["me,Who?\nParis,Where?\n\n", "4 What is 2+2?\n\n"] {
        let output = check_value(&home, "mine", questions);
        assert!(output.status.success(), "{questions}: {}", said(&output));
    }
}

#[test]
fn columns_in_the_right_order_are_accepted_without_a_note() {
    let home = Home::new();
    for (file, content) in [
        ("q.csv", "The United States of America,USA?\nThe Netherlands,NL?\n"),
        ("q.csv", "answer,input\nWho wrote Emma?,Jane Austen\n"),
        ("q.csv", "answer,input\n3,|-3|\n"),
        ("q.csv", "Question,Answer,Label\nsum?,4,easy\n"),
        ("q.txt", "answer input\n3 |-3|\n"),
        ("q.txt", "Paris Capital of France? Give one word.\n"),
        ("q.jsonl", &json_line("label", "text")),
    ] {
        let output = check(&home, file, content);
        assert!(output.status.success() && !said(&output).contains("note"), "{content}: {}", said(&output));
    }
}

#[test]
fn the_questions_of_an_exported_network_file_are_accepted_again() {
    let home = Home::new();
    let path = |name: &str| home.0.path().join(name).to_string_lossy().into_owned();
    let export = || home.taonet(&["export", "kubernetes", "--setup", &path("n.toml")]);

    // Without their headers, these look swapped.
    for content in ["answer,input\nWho wrote Emma?,Jane Austen", "answer input\nEmma? Austen"] {
        fs::write(path("q.txt"), content).expect("written");
        fs::write(path("n.toml"), "[[subnet]]\nname = \"mine\"\nquestions = \"q.txt\"\n").expect("written");

        let manifests = String::from_utf8(export().stdout).expect("text");
        let copy =
            manifests.lines().find_map(|line| line.trim().strip_prefix("network.toml: ")).expect(content);
        fs::write(path("n.toml"), serde_json::from_str::<String>(copy).expect("a string")).expect("written");
        assert!(export().status.success(), "{content}: {}", said(&export()));
    }
}

#[test]
fn one_error_counts_the_rows_that_do_not_fit_and_its_command_keeps_the_others() {
    let home = Home::new();
    let long = "x".repeat(900);
    let row = |number: usize| match number {
        4 | 9 | 13 => json_line("1", &long),
        17 => json_line("", "sum?"),
        20 => "{\"answer\":\n".to_owned(),
        _ => json_line("1", &format!("{number}?")),
    };
    let table = format!("input,answer\n\"{long}\nmore\",1\n\"two\nlines?\",2\n3?,3,3\n");

    for (file, content, says, rest) in [
        (
            "q.jsonl",
            String::from_iter((1..=20).map(row)),
            "5 of 20 rows do not fit: lines 4, 9, 13: expected at most 900 bytes; line 17: the answer is missing",
            String::from_iter((1..20).filter(|number| ![4, 9, 13, 17].contains(number)).map(row)),
        ),
        ("my q.csv", table, "2 of 3 rows do not fit", "input,answer\n\"two\nlines?\",2\n".to_owned()),
    ] {
        let error = check(&home, file, &content).stderr;
        assert!(on_one_line(&error).contains(says), "{}", on_one_line(&error));

        let error = String::from_utf8_lossy(&error);
        let command = error.split('`').find(|part| part.starts_with("sed ")).expect("a command");
        assert!(
            Command::new("sh").args(["-c", command]).current_dir(home.0.path()).status().unwrap().success()
        );
        assert_eq!(fs::read_to_string(home.0.path().join(format!("fitting-{file}"))).unwrap(), rest);
    }

    // `sed` would take this file for one line.
    let error = said(&check(&home, "q.csv", "input,answer\r1?,1\r2?,\r"));
    assert!(error.contains("line 3") && !error.contains("sed"), "{error}");

    // What a built-in subnet cannot ask is counted too.
    let pixels = "0".repeat(64);
    let output = check_value(&home, "see", &format!("1 {pixels}\nten {pixels}\n2 00\n"));
    assert!(said(&output).contains("2 of 3 rows do not fit"), "{}", said(&output));
    let output = check_value(&home, "text", &format!("off with her head\nx{long}\nx{long}\n"));
    assert!(said(&output).contains("2 of 3 rows do not fit: lines 2, 3"), "{}", said(&output));
}

#[test]
fn a_validator_asks_the_questions_that_the_author_of_the_file_meant() {
    let quiz = "capital of France?,Paris\ncapital of Italy?,Rome\n";
    let paris = "\"Paris\" and the input \"capital of France?\"";
    let files = [
        ("csv", format!("Quiz, spring term\n5 Jan 2027,\nQuestion,Answer\n{quiz}"), paris),
        ("csv", format!("Questions,Answers\n{quiz}"), paris),
        ("csv", format!("Q,A\n{quiz}"), paris),
        ("csv", format!("Question:,Answer:\n{quiz}"), paris),
        ("txt", format!("question,answer\n{quiz}").replace(',', " | "), paris),
        // Without its keys, the validator's copy of this file looks swapped, and seems to have three columns.
        (
            "jsonl",
            json_line("a long\tanswer to it", "a\rb\tc") + &json_line("a longer answer to it", "d\te"),
            "",
        ),
    ];

    let home = Home::new();
    let mut network = "[network]\nauthorities = 1\n".to_owned();
    for (index, (extension, content, _)) in files.iter().enumerate() {
        fs::write(home.0.path().join(format!("{index}.{extension}")), content).expect("written");
        network += &format!(
            "[[subnet]]\nname = \"s{index}\"\nquestions = \"{index}.{extension}\"\n\
             validators = [{{ name = \"v{index}\", stake = 1000 }}]\n"
        );
    }
    let file = home.0.path().join("n.toml");
    fs::write(&file, network).expect("written");
    let network = home.up(&["--setup", &file.to_string_lossy()]);

    for (index, (.., first)) in files.iter().enumerate() {
        let log = || fs::read_to_string(text(&network["neurons"][index], "log")).expect("a log");
        until("the questions are logged", || log().contains("different answers"));
        let expected =
            format!("2 questions with 2 different answers (TSV); the first has the answer {first}");
        assert!(log().contains(&expected) && !log().contains("column"), "{}", log());
    }
}
