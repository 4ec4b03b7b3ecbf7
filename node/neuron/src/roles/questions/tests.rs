//! Every form of a file of questions gives the same questions, or an error with its line.

use super::*;
use fuzzing::{damaged_text, fuzz};
use taonet_subnets::neurons::{
    beliefs::{Question, questions::pairs},
    registry::AnyTask,
    task::Validator,
};

fn read(file: &str, text: &str) -> Result<Vec<[String; 2]>, String> {
    let questions = Questions::read(text, file.as_ref(), "qa").map_err(|refusal| refusal.sentence)?;
    let all = pairs(&questions.text).expect("valid questions");
    Ok(all.into_iter().map(|(_, answer, input)| [answer, input].map(str::to_owned)).collect())
}

const FORMS: [(&str, &str); 23] = [
    ("q.txt", "Paris\tcapital of France?\nNew York\tbig, or \"not\"?\n"),
    ("q.txt", "Paris capital of France?\n\n  \"New York\" big, or \"not\"?"),
    ("q.txt", "ANSWER INPUT\nParis capital of France?\nNew York\tbig, or \"not\"?\n"),
    ("q.tsv", "Paris\tcapital of France?\t\nNew York\t\"big, or \"\"not\"\"?\"\t\n"),
    ("stdin", "\"Paris\"\t\"capital of France?\"\n\"New York\"\t\"big, or \"\"not\"\"?\"\n"),
    ("stdin", "Question\tAnswer\ncapital of France?\tParis\nbig, or \"not\"?\tNew York\n"),
    ("q.csv", "Paris,capital of France?\nNew York,\"big, or \"\"not\"\"?\"\n"),
    ("q.CSV", "Paris;capital of France?\n;\nNew York;big, or \"not\"?\n"),
    ("q.csv", "sep=;\nParis;capital of France?\nNew York;big, or \"not\"?\n"),
    ("q.csv", "Paris\tcapital of France?\nNew York\tbig, or \"not\"?\n"),
    ("stdin", "Paris,capital of France?\nNew York,\"big, or \"\"not\"\"?\"\n"),
    ("stdin", "Paris; capital of France?\nNew York; big, or \"not\"?\n"),
    ("stdin", "\u{feff}answer,input\nParis, \"capital of France?\"\nNew York,\"big, or \"\"not\"\"?\"\n"),
    ("q.csv", "Cities;;\n\nid;text;label\n1;capital of France?;Paris\n2;big, or \"not\"?;New York\n"),
    ("q.csv", ",input,answer\n0,capital of France?,Paris\n1,\"big, or \"\"not\"\"?\",New York\n"),
    ("q.tsv", "# Exported: 2026\nParis\tcapital of France?\nNew York\tbig, or \"not\"?\n"),
    (
        "q.csv",
        "Quiz, spring term\nQuestion,Answer\ncapital of France?,Paris\n\"big, or \"\"not\"\"?\",New York\n",
    ),
    ("q.csv", "Questions;Answers\ncapital of France?;Paris\nbig, or \"not\"?;New York\n"),
    ("stdin", "Q\tA\ncapital of France?\tParis\nbig, or \"not\"?\tNew York\n"),
    ("q.csv", "question | answer\ncapital of France? | Paris\nbig, or \"not\"? | New York\n"),
    ("q.md", "| Q | A |\n|---|:-:|\n| capital of France? | Paris |\n| big, or \"not\"? | New York |\n"),
    ("q.jsonl", JSON),
    ("stdin", JSON),
];

const JSON: &str = r#"{"answer": "Paris", "input": "capital of France?", "id": 1}

{"Question": "big, or \"not\"?", "label": "New York"}
"#;

#[test]
fn every_form_gives_the_same_questions() {
    for (file, text) in FORMS {
        let expected = [["Paris", "capital of France?"], ["New York", "big, or \"not\"?"]];
        assert_eq!(read(file, text), Ok(expected.map(|pair| pair.map(str::to_owned)).to_vec()), "{text}");
    }
    let questions = Questions::read(FORMS[6].1, "q.csv".as_ref(), "qa").expect("valid");
    assert_eq!(
        questions.summary,
        "2 questions with 2 different answers (CSV); the first has the answer \"Paris\" and the input \
         \"capital of France?\""
    );
}

#[test]
fn an_answer_a_space_and_an_input_keep_their_meaning() {
    let table = [
        ("1,000 grams in a kilo?", "1,000", "grams in a kilo?"),
        ("good nice, really; buy it", "good", "nice, really; buy it"),
        ("spam {\"a\":\"x\",\"b\":1}", "spam", "{\"a\":\"x\",\"b\":1}"),
        ("\"yes\" is it quoted?", "\"yes\"", "is it quoted?"),
        ("yes\t\"Hello\" is a greeting", "yes", "\"Hello\" is a greeting"),
        ("\tParis capital of France?", "Paris", "capital of France?"),
    ];
    for (text, answer, input) in table {
        for file in ["questions", "q.tsv"] {
            assert_eq!(read(file, text), Ok(vec![[answer, input].map(str::to_owned)]), "{file}: {text}");
        }
    }
    let remark = |text| Questions::read(text, "q".as_ref(), "qa").expect(text).remark;
    assert!(remark("New York,largest city").is_some_and(|remark| remark.contains("if this is CSV")));
    assert!(
        remark("Paris\tcapital?\nMy cities").is_some_and(|remark| remark.starts_with("line 2 has no tab"))
    );
    assert_eq!(remark("Paris capital of France?"), None);
}

#[test]
fn errors_name_their_line() {
    let many = "\n".repeat(MAX_QUESTIONS_IN_FILE + 1);
    let long = format!("a,b\n\n\"c\",{}\n", "x".repeat(900));
    let table = [
        ("q.txt", "Paris capital of France?\nRome\n", "line 2: expected an answer"),
        ("q.txt", "Paris\tcapital\nNew York\t\n", "line 2: expected an answer"),
        ("q.csv", "a,\"b\nb\"\n\nRome,\n", "line 4: the input is missing"),
        ("q.csv", "a,b\n,c\n", "line 2: the answer is missing"),
        ("q.csv", "a,b\nc,d, e\n", "line 2: expected 2 cells"),
        ("q.csv", "a,b\nc,\"d\ne,f\n", "line 2: a cell begins with a quote"),
        ("q.csv", "question,solution\na,b\n", "line 1: a header needs an answer column (answer"),
        ("q.csv", long.as_str(), "line 3: expected at most 900 bytes"),
        ("q.csv", "Q,A,B,correct\nsum?,1,2,B\n", "2 of 2 rows do not fit: lines 1, 2: expected 2 cells"),
        ("q.csv", "question,A,B,correct\nsum?,1,2,B\n", "line 1: a header needs an answer column"),
        ("q", r#"{"answer":"a","input":"b\u0000"}"#, "line 1: the text contains a NUL"),
        ("q.csv", "answer,input\n", "it has no questions"),
        ("q", "{\"answer\":1,\"input\":\"a\"}\n{\"answer\":", "line 2: expected one JSON object"),
        ("q", "{\"answer\":1}", "line 1: expected one of the keys input"),
        ("q", "{\"answer\":[1],\"input\":\"a\"}", "line 1: expected one answer"),
        ("q.json", "[\n{\"answer\":1,\"input\":\"a\"}\n]", "the file is a JSON array"),
        ("q", many.as_str(), "it has 1000001 lines, but the limit is 1000000"),
    ];
    for (file, text, says) in table {
        let error = read(file, text).expect_err(says);
        assert!(error.starts_with(says), "{says}: {error}");
    }
}

#[test]
fn a_miner_is_asked_an_input_with_its_line_breaks() {
    let questions = Questions::read("4,\"2 +\n2\"\n", "q.csv".as_ref(), "qa").expect("valid");
    let mut judge = AnyTask::of_subnet("qa", Some(&questions.text)).expect("a task").judge("");
    let asked: Vec<Question> = serde_json::from_str(&judge.forward(0)).expect("a challenge");
    assert_eq!(asked[0].input, "2 +\n2");
}

#[test]
fn tabs_and_carriage_returns_in_json_reach_the_miner_through_the_copy() {
    let line = r#"{"answer":"a\tb","input":"Read this.\rName\tit"}"#;
    let questions = Questions::read(line, "q".as_ref(), "qa").expect("valid");
    assert!(!questions.text.contains('\r'));

    let copy = Questions::read_copy(&questions.text, "qa").expect("valid");
    assert_eq!((&copy.text, copy.remark), (&questions.text, None));
    let mut judge = AnyTask::of_subnet("qa", Some(&copy.text)).expect("a task").judge("");
    let asked: Vec<Question> = serde_json::from_str(&judge.forward(0)).expect("a challenge");
    assert_eq!(asked[0].input, "Read this.\rName\tit");
}

#[test]
fn a_copy_keeps_the_meaning_that_an_earlier_release_gave_it() {
    for text in ["capital of France?\tParis\n", "Quiz\tspring term\nQuestion\tAnswer\ncapital?\tParis\n"] {
        assert_eq!(Questions::read_copy(text, "qa").expect(text).text, text);
    }
}

#[test]
fn sentences_are_whole_lines_or_a_named_column() {
    let text = |text| Questions::read(text, "q.csv".as_ref(), "text").expect(text).text;
    assert_eq!(text("Well, said the queen\n"), "Well, said the queen\n");
    assert_eq!(text("id,sentence\n1,\"Well, said the queen\"\n"), "\nWell, said the queen\n");
    assert_eq!(text("Alice,\nid,sentence\n1,Off with her head\n"), "\n\nOff with her head\n");
    assert_eq!(text("{\"text\":\"Well, said the queen\"}"), "Well, said the queen\n");
}

#[test]
fn fuzzed_questions_are_read_or_refused() {
    let good = FORMS.map(|(_, text)| text.to_owned());
    fuzz(500, |random| {
        let text =
            damaged_text(random, &good, &["\t", ",", ";", "\"", "\"\"", "\n", "\r", "answer", "{", "é"]);
        for file in ["q", "q.csv", "q.tsv", "q.jsonl"] {
            drop(Questions::read(&text, file.as_ref(), "text"));
            let Ok(questions) = Questions::read(&text, file.as_ref(), "qa") else { continue };
            assert!(
                questions.text.lines().count() <= text.lines().count() + text.matches('\r').count(),
                "{text:?}"
            );
            assert!(AnyTask::of_subnet("qa", Some(&questions.text)).is_ok(), "{text:?}");
        }
    });
}

#[test]
fn rich_text_is_refused() {
    let text = "{\\rtf1\\ansi Paris capital of France?\\\nRome capital of Italy?}\n";
    assert!(read("q.rtf", text).is_err_and(|error| error.contains("rich text")));
}

#[test]
fn a_fence_of_markdown_is_named() {
    for (file, text) in FORMS {
        for (open, close) in [("```", "```"), ("```csv", "```"), ("~~~ text", "~~~")] {
            let error = read(file, &format!("\n{open}\n{text}\n{close}\n")).expect_err(text);
            assert!(error.starts_with("line 2: this line is a Markdown code fence"), "{error}");
        }
    }
    assert!(read("q.txt", "Paris capital?\n```\n").is_err_and(|error| error.contains("fence")));
    let quoted = "answer,input\n2,\"what is\n```\n1 + 1\n```\n\"\n";
    let error = |last: &str| read("q.csv", &format!("{quoted}{last}\n")).expect_err(last);
    assert!(error("```").starts_with("line 7: this line is a Markdown code fence"), "{}", error("```"));
    assert!(error("3,").starts_with("line 7") && !error("3,").contains("fence"), "{}", error("3,"));
    let remark = |text, subnet| Questions::read(text, "q.csv".as_ref(), subnet).expect(text).remark;
    assert!(remark("```\noff with her head\n```\n", "text").is_some_and(|text| text.contains("fence")));
    assert_eq!(remark("answer,input\n2,\"what is\n```\n1 + 1\n```\n\"\n", "qa"), None);
}

#[test]
fn a_comment_is_no_question_in_any_form_or_place() {
    for (file, text) in FORMS {
        let (text, expected) = (text.trim_start_matches('\u{feff}'), read(file, text));
        for comment in ["# the test set", "#", "## v2, \"hard\"; {new}", "  # input, answer", "# saved\t\t"] {
            let (first, rest) = text.split_once('\n').expect("two lines");
            let places = [
                format!("\u{feff}{comment}\r\n{text}"),
                format!("{first}\n{comment}\n{rest}"),
                format!("{text}\n{comment}"),
            ];
            for commented in places {
                assert_eq!(read(file, &commented), expected, "{file}: {commented}");
            }
        }
    }
    let sentences = Questions::read("# the test set\nOff with her head\n", "q".as_ref(), "text");
    assert_eq!(sentences.expect("a sentence").text, "\nOff with her head\n");
    assert_eq!(read("q", "# the test set\n"), Err("it has no questions".to_owned()));
    // A description in Rust gives its questions to the task as they are.
    assert_eq!(pairs("# the test set\nParis capital?"), Ok(vec![(2, "Paris", "capital?")]));
}

#[test]
fn a_question_may_begin_with_the_sign_of_a_comment() {
    let table = [
        ("q", "#ff0000 red?\n#00ff00 green?", "#ff0000", "red?"),
        ("q", "#\twhat begins a comment?", "#", "what begins a comment?"),
        ("q.tsv", "# of legs\twhat is 4?", "# of legs", "what is 4?"),
        ("q.csv", "#,what begins a comment?", "#", "what begins a comment?"),
        ("q.csv", "\"# of legs\",what is 4?", "# of legs", "what is 4?"),
        ("q.csv", "# id,input,answer\n1,sum?,2", "2", "sum?"),
        ("q.csv", "2,\"sum?\n# easy\n1 + 1\"", "2", "sum?\u{2028}# easy\u{2028}1 + 1"),
        ("q", r##"{"answer":"#","input":"# sign?"}"##, "#", "# sign?"),
    ];
    for (file, text, answer, input) in table {
        let questions = Questions::read(text, file.as_ref(), "qa").expect(text);
        assert!(questions.remark.is_none_or(|remark| !remark.contains("comment")), "{text}");
        // A validator reads the result once more.
        let copy = Questions::read_copy(&questions.text, "qa").expect(text).text;
        let (_, read_answer, read_input) = pairs(&copy).expect(text)[0];
        assert_eq!([read_answer, read_input], [answer, input], "{text}");
    }
    let sentence =
        Questions::read(r##"{"text":"# of the queen"}"##, "q".as_ref(), "text").expect("valid").text;
    assert_eq!(Questions::read(&sentence, "q".as_ref(), "text").expect("valid").text, "#\tof the queen\n");
}

#[test]
fn a_line_that_may_be_a_comment_or_a_question_gets_a_remark() {
    let remark = |file: &str, text| Questions::read(text, file.as_ref(), "qa").expect(text).remark;
    assert_eq!(remark("q", "# the test set\nParis capital?"), None);
    for (file, text, says) in [
        ("q", "# what begins a comment?\nParis capital?", "line 1 is read as a comment"),
        ("q", "Paris capital?\n# the sign of comments", "line 2 is read as a comment"),
        ("q.csv", "answer,input\nParis,capital?\n# of legs,what is 4?", "line 3 is read as a comment"),
        ("q", "#the test set\nParis capital?", "line 1 is read as a question"),
    ] {
        assert!(remark(file, text).is_some_and(|remark| remark.starts_with(says)), "{text}");
    }
}
