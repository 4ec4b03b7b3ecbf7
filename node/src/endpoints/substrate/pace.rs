//! How many values a [`Reader`](super::Reader) asks for at once, and how long it pauses before a request.
//!
//! A *page* is the set of values in one request. A node does not say whether it refuses a request for its size or for
//! its rate. Smaller pages help only in the first case, and make the second worse. So:
//! 1. A rate limit lengthens the pause by the time that the node asks for, but at most doubles it. The page stays.
//! 2. If the same page keeps failing, it is halved instead, but not to below [`MIN_PAGE`] values. That happens sooner
//!    if the node has never answered a page so large.
//! 3. A page that the node calls too long is halved at once, down to one value.
//! 4. Each answer shortens the pause by a quarter, and lets the page grow by a quarter. A page that has shrunk first
//!    stays for [`ANSWERS_BEFORE_GROWTH`] answers, in which the pause loses more than the next refusal
//!    adds to it.

use super::{client::Cause, state::MAX_PAGE};
use std::time::Duration;

/// The least pause between two requests to a public node.
pub(super) const PUBLIC_PAUSE: Duration = Duration::from_secs(1);

/// The smallest page that failures lead to (rule 2).
const MIN_PAGE: usize = 100;

/// The number of answers for which a page that has shrunk stays small.
const ANSWERS_BEFORE_GROWTH: u8 = 4;

/// A fork gives up after this many failures in a row, which take up to nine minutes if the node names no time.
const MAX_FAILURES: u32 = 8;

/// Neither a fork's pause between two requests, nor its wait after a failure that names no time, grows beyond this.
const MAX_BACKOFF: Duration = Duration::from_secs(60);

/// A fork gives up if the node asks it to wait longer than this.
const MAX_WAIT: Duration = Duration::from_secs(600);

/// The current page size and pause of a reader, and what it has learnt about the node's limits.
pub(super) struct Pace {
    /// The time before each request.
    pub(super) pause: Duration,
    /// The most values in the next request.
    pub(super) page: usize,
    least_pause: Duration,
    /// The most values that the node has given at once.
    largest_answered: usize,
    /// The answers that must come before the page grows.
    answers_before_growth: u8,
    /// The failures since the last answer.
    failures: u32,
}

impl Pace {
    pub(super) const fn new(least_pause: Duration) -> Pace {
        Pace {
            pause: least_pause,
            page: MAX_PAGE,
            least_pause,
            largest_answered: 0,
            answers_before_growth: 0,
            failures: 0,
        }
    }

    /// The node has answered a request for this many values.
    pub(super) fn answered(&mut self, values: usize) {
        self.pause = (self.pause * 3 / 4).max(self.least_pause);

        match self.answers_before_growth.checked_sub(1) {
            Some(left) => self.answers_before_growth = left,
            None => self.page = (self.page + self.page.div_ceil(4)).min(MAX_PAGE),
        }

        self.largest_answered = self.largest_answered.max(values);
        self.failures = 0;
    }

    /// A request for this many values has failed. Returns the wait before the next pause, or `None` to give up.
    pub(super) fn failed(&mut self, cause: Cause, values: usize) -> Option<Duration> {
        // The backoff doubles with each failure in a row.
        let backoff = (PUBLIC_PAUSE * (1 << self.failures)).min(MAX_BACKOFF);
        self.failures += 1;

        // If the node has never answered a page this large, the size is the likely cause, so it is halved sooner.
        let tolerated_failures = if values > self.largest_answered { 1 } else { MAX_FAILURES / 2 };
        if cause == Cause::TooLong {
            self.page = values.div_ceil(2).max(1);
            self.answers_before_growth = ANSWERS_BEFORE_GROWTH;
        } else if self.failures > tolerated_failures && values > MIN_PAGE {
            self.page = values.div_ceil(2).max(MIN_PAGE);
            self.answers_before_growth = ANSWERS_BEFORE_GROWTH;
        } else if let Cause::Limited(asked) = cause {
            // Add the time that the node asks for, but no more than the current pause (or one second, if that is
            // longer).
            let longer = asked.unwrap_or(MAX_BACKOFF).min(self.pause.max(PUBLIC_PAUSE));
            self.pause = (self.pause + longer).min(MAX_BACKOFF);
        }

        let wait = match cause {
            Cause::Limited(asked) => asked.unwrap_or(backoff),
            Cause::Lost => backoff,
            Cause::TooLong => Duration::ZERO,
            Cause::Discarded | Cause::Forbidden | Cause::Other => return None,
        };

        (self.failures < MAX_FAILURES && wait <= MAX_WAIT).then_some(wait)
    }
}

#[cfg(test)]
mod tests {
    use super::{Cause, Duration, MAX_PAGE, MIN_PAGE, PUBLIC_PAUSE, Pace};

    /// A full subnet on mainnet needs this many values.
    const VALUES: usize = 28_600;

    /// Reads [`VALUES`] on a simulated clock, after three requests without values. The node gets the seconds since the
    /// last request and the size of this one, and may refuse. Returns the answered pages, and the number of requests.
    fn download(mut node: impl FnMut(f64, usize) -> Option<Cause>) -> (Vec<usize>, usize) {
        let mut pace = Pace::new(PUBLIC_PAUSE);
        let mut pages = Vec::new();
        let mut wait = Duration::ZERO;
        let mut requests = 0;
        while pages.iter().sum::<usize>() < VALUES {
            let size = if pages.len() < 3 { 0 } else { pace.page };
            requests += 1;
            wait = match node((wait + pace.pause).as_secs_f64(), size) {
                Some(cause) => pace.failed(cause, size).expect("the reader goes on"),
                None => {
                    pace.answered(size);
                    pages.push(size);
                    Duration::ZERO
                }
            };
        }
        (pages.split_off(3), requests)
    }

    /// A node with a budget that refills by `rate` a second. It refuses without naming a time.
    fn budget(full: f64, rate: f64, cost: fn(usize) -> f64) -> impl FnMut(f64, usize) -> Option<Cause> {
        let mut left = full;
        move |seconds, size| {
            left = (left + rate * seconds).min(full);
            if left < cost(size) {
                return Some(Cause::Limited(None));
            }
            left -= cost(size);
            None
        }
    }

    #[test]
    fn a_budget_of_requests_keeps_the_pages_large() {
        for burst in [1.0, 2.0, 3.0, 4.0, 14.0] {
            for seconds in [2.0, 5.0, 20.0, 60.0] {
                let (pages, requests) = download(budget(burst, 1.0 / seconds, |_| 1.0));
                assert!(pages.len() <= 40 && requests <= 90, "{burst} {seconds}: {requests} for {pages:?}");
            }
        }
        assert_eq!(download(budget(700.0, 10.0, |_| 50.0)).0, [MAX_PAGE; 29]);
    }

    #[test]
    fn a_budget_of_values_gets_pages_that_fit() {
        for (full, rate) in [(120.0, 50.0), (300.0, 100.0), (700.0, 10.0), (5_000.0, 20.0)] {
            let (pages, requests) = download(budget(full, rate, |size| size as f64));
            let is_large = |page: &usize| *page >= MIN_PAGE.max(MAX_PAGE.min(full as usize) / 4);
            assert!(
                pages.iter().all(is_large) && requests <= 2 * pages.len(),
                "{full}: {requests} for {pages:?}"
            );
        }
    }

    #[test]
    fn only_a_page_that_is_too_long_gets_very_small() {
        let (pages, _) = download(|_, size| (size > 20).then_some(Cause::TooLong));
        assert!(pages.iter().all(|page| (10..=20).contains(page)), "{pages:?}");
        let mut is_lost = false;
        let (pages, _) = download(|_, _| {
            is_lost = !is_lost;
            is_lost.then_some(Cause::Lost)
        });
        assert_eq!(pages, [MAX_PAGE; 29]);
    }
}
