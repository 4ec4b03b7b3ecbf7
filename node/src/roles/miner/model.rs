//! Lets a miner answer with a language model. The model can run on any server with the chat-completions interface, such
//! as Ollama or vLLM.
//!
//! Rules:
//! 1. Each question is sent as one request. The request uses only fields that all such servers support.
//! 2. The miner answers with a *belief*, which maps guesses to their probabilities. If the model's reply contains such
//!    a map as a JSON object, that object is the belief. Otherwise the belief has a single guess. For a multiple-choice
//!    question, the guess is the first option that appears in the reply. For an open question, the guess is the whole
//!    reply.
//! 3. A reply that is late, too long or unreadable becomes an empty belief. The other questions still get their
//!    answers.

use crate::{api_error::escaped, roles::protocol::exchange};
use axum::{body::Body, http};
use futures::{StreamExt, stream};
use serde_json::{Value, json};
use std::time::Duration;
use taonet_subnets::neurons::{
    beliefs::{Belief, Beliefs, GAP, Question, subnets::BuiltIn, words},
    task::Task,
};
use tokio::time::Instant;

/// The maximum number of requests in progress for one challenge. Local model servers process about this many requests
/// in parallel.
const MAX_IN_PROGRESS: usize = 4;
/// The maximum length of a response. A response that respects `max_tokens` is far shorter.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;
/// An answer is cut to this many characters.
const MAX_ANSWER_CHARS: usize = 2_000;
/// The maximum length of a question with its options, so that one prompt cannot occupy a model for long.
const MAX_QUESTION_BYTES: usize = 2_000;

/// A server with a model.
pub(crate) struct Endpoint {
    /// The URL without `/chat/completions`.
    pub(crate) base: String,
    pub(crate) model: String,
    pub(crate) api_key: Option<String>,
    /// The built-in subnet that the miner serves. A built-in subnet has a standard question, which is put at the start
    /// of the prompt. `None` if the subnet is not built in.
    pub(crate) subnet: Option<&'static BuiltIn>,
}

impl Endpoint {
    /// Reads a challenge, and checks the length of its questions.
    pub(super) fn read(challenge: &str) -> Result<Vec<Question>, taonet_subnets::Error> {
        let questions = Beliefs::read_challenge(challenge)?;
        let are_short =
            questions.iter().all(|one| one.input.len() + one.options.join(", ").len() <= MAX_QUESTION_BYTES);
        are_short
            .then_some(questions)
            .ok_or_else(|| taonet_subnets::Error::expected("questions of at most 2000 bytes"))
    }

    /// Answers as many questions of a challenge as `time` allows.
    pub(crate) async fn answer(
        &self,
        challenge: &str,
        time: Duration,
    ) -> Result<String, taonet_subnets::Error> {
        let (questions, deadline) = (Endpoint::read(challenge)?, Instant::now() + time);
        let ask = async |(at, question)| (at, self.ask(question, deadline).await);
        let mut replies =
            stream::iter(questions.iter().enumerate()).map(ask).buffer_unordered(MAX_IN_PROGRESS);
        let (mut beliefs, mut errors) = (vec![Belief::default(); questions.len()], Vec::new());
        while let Some((at, reply)) = replies.next().await {
            match reply {
                Ok(reply) => beliefs[at] = belief(&reply, &questions[at]),
                Err(error) => errors.push(error),
            }
        }
        if let Some(first) = errors.first() {
            let (failed, all) = (errors.len(), questions.len());
            tracing::warn!("{} failed {failed} of {all} questions: {}", self.base, escaped(first, 200));
        }
        Ok(Beliefs::write_answer(&beliefs))
    }

    async fn ask(&self, question: &Question, deadline: Instant) -> Result<String, String> {
        let time = deadline.checked_duration_since(Instant::now()).ok_or("no answer in time")?;
        let body = json!({
            "model": self.model,
            "temperature": 0,
            "max_tokens": if question.options.is_empty() { 256 } else { 16 },
            "messages": [{ "role": "user", "content": self.prompt(question) }],
        });
        let mut request = http::Request::post(format!("{}/chat/completions", self.base));
        if let Some(key) = &self.api_key {
            request = request.header("authorization", format!("Bearer {key}"));
        }
        let response = exchange(request, Body::from(body.to_string()), time, MAX_RESPONSE_BYTES).await?;
        let reply: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let content = reply["choices"][0]["message"]["content"].as_str().map(str::to_owned);
        content.ok_or_else(|| {
            format!("status {}: {}", response.status(), String::from_utf8_lossy(response.body()))
        })
    }

    fn prompt(&self, Question { input, options }: &Question) -> String {
        let question = self.subnet.map_or("", |subnet| subnet.question);
        let prompt = match options.join(", ").as_str() {
            "" if input.contains(GAP) => format!("{question} Answer with one word.\n{input}"),
            "" => input.clone(),
            options => {
                format!("{question} Answer with one of the options in the last line.\n{input}\n{options}")
            }
        };
        prompt.trim_start().to_owned()
    }
}

/// Extracts the belief from a model's reply (rule 2).
fn belief(reply: &str, question: &Question) -> Belief {
    // Reasoning models write their thoughts first.
    let reply = reply.rsplit("</think>").next().unwrap_or_default().trim();
    let object = reply.find('{').zip(reply.rfind('}')).and_then(|(start, end)| reply.get(start..=end));
    if let Some(belief) = object.and_then(|object| serde_json::from_str(object).ok()) {
        return belief;
    }
    if question.options.is_empty() && !reply.is_empty() {
        return Belief::sure(&reply.chars().take(MAX_ANSWER_CHARS).collect::<String>());
    }
    let option = |word| question.options.iter().find(|option| option.eq_ignore_ascii_case(word));
    words(reply).find_map(option).map(|option| Belief::sure(option)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_questions_are_refused() {
        let read = |bytes: usize, options: usize| {
            Endpoint::read(&json!([{ "input": "x".repeat(bytes), "options": vec![""; options] }]).to_string())
                .is_ok()
        };
        assert_eq!([read(2_000, 0), read(2_001, 0), read(0, 2_000)], [true, false, false]);
    }

    #[test]
    fn a_reply_becomes_a_belief() {
        let table = [
            ("Head.", "he head", Belief::sure("head")),
            ("<think>he?</think> It is 'head', not he", "he head", Belief::sure("head")),
            ("```json\n{\"he\": 0.2, \"head\": 0.8}\n```", "he head", Belief::new([("he", 1), ("head", 4)])),
            ("} ahead {", "he head", Belief::default()),
            (" Any text {at all}. ", "", Belief::sure("Any text {at all}.")),
            ("", "", Belief::default()),
        ];
        for (reply, options, expected) in table {
            let question =
                Question { input: String::new(), options: words(options).map(Into::into).collect() };
            assert_eq!(belief(reply, &question), expected, "{reply}");
        }
    }
}
