//! Counts the requests of one neuron, in constant memory.
//!
//! A rate limit works with fixed windows, called periods. A period begins with the first request after the end of the
//! previous one.

use std::time::Duration;
use taonet_api::proto::NeuronTraffic;
use tokio::time::Instant;

const MINUTE: u64 = 60;

pub(super) struct Counts {
    pub(super) traffic: NeuronTraffic,
    /// How many of the next calls are refused.
    pub(super) fail_next: u32,
    /// The end of the limit's current period, and the requests that were answered in it.
    pub(super) period: Option<(Instant, u32)>,
    /// When the counting began.
    since: Instant,
    /// A ring buffer of `(second, requests in that second)`, at the index `second % MINUTE`.
    seconds: [(u64, u64); MINUTE as usize],
}

impl Counts {
    pub(super) fn new(since: Instant) -> Counts {
        let traffic = NeuronTraffic::default();
        Counts { traffic, fail_next: 0, period: None, since, seconds: [(0, 0); MINUTE as usize] }
    }

    pub(super) fn to_proto(&self, now: Instant) -> NeuronTraffic {
        NeuronTraffic { counted_ms: (now - self.since).as_millis() as u64, ..self.traffic }
    }

    /// Counts a request. `limit` is the number of requests per period, and the length of a period. If the request is
    /// over the limit, returns the seconds until the next period.
    pub(super) fn request(
        &mut self,
        now: Instant,
        is_json_rpc: bool,
        limit: Option<(u32, Duration)>,
    ) -> Option<u64> {
        // The slot may still hold the count of an earlier minute.
        let second = (now - self.since).as_secs();
        let (slot_second, slot_count) = &mut self.seconds[(second % MINUTE) as usize];
        if *slot_second != second {
            *slot_second = second;
            *slot_count = 0;
        }
        *slot_count += 1;

        let in_this_second = *slot_count;
        let in_last_minute =
            self.seconds.iter().filter(|(at, _)| at + MINUTE > second).map(|(_, count)| count).sum();

        let traffic = &mut self.traffic;
        traffic.peak_per_second = traffic.peak_per_second.max(in_this_second);
        traffic.peak_per_minute = traffic.peak_per_minute.max(in_last_minute);
        traffic.requests += 1;
        traffic.json_rpc_requests += u64::from(is_json_rpc);

        // Only requests that are answered count against the limit.
        let (limit, length) = limit?;
        let wait = self.retry_after(now, limit, length);
        let (end, answered) = self.current_period(now, length);
        self.period = Some((end, answered + u32::from(wait.is_none())));
        wait
    }

    /// The seconds until the next period, if the current one has no room for a request.
    pub(super) fn retry_after(&self, now: Instant, limit: u32, length: Duration) -> Option<u64> {
        let (end, answered) = self.current_period(now, length);
        (answered >= limit).then(|| (end - now).as_nanos().div_ceil(1_000_000_000) as u64)
    }

    /// The end of the period that contains `now`, and the requests answered in it. Begins a new one if needed.
    fn current_period(&self, now: Instant, length: Duration) -> (Instant, u32) {
        self.period.filter(|(end, _)| now < *end).unwrap_or((now + length, 0))
    }

    /// Counts a call, and returns whether it must fail.
    pub(super) fn call(&mut self) -> bool {
        self.traffic.calls += 1;
        let fails = self.fail_next > 0;
        self.fail_next -= u32::from(fails);
        fails
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_that_waits_as_long_as_it_is_told_is_answered() {
        let start = Instant::now();
        let limit = Some((2, Duration::from_secs(10)));
        let mut counts = Counts::new(start);
        let times = [500, 600, 700, 9_600, 10_600, 10_700, 10_800];
        let waits = times.map(|ms| counts.request(start + Duration::from_millis(ms), true, limit));
        assert_eq!(waits, [None, None, Some(10), Some(1), None, None, Some(10)]);
    }

    #[test]
    fn peaks_are_those_of_a_second_and_of_a_minute() {
        let start = Instant::now();
        let mut counts = Counts::new(start);
        for second in [0, 0, 0, 59, 60, 60, 120, 120, 500] {
            counts.request(start + Duration::from_secs(second), second == 0, None);
        }
        let NeuronTraffic { requests, json_rpc_requests, peak_per_second, peak_per_minute, .. } =
            counts.traffic;
        assert_eq!((requests, json_rpc_requests, peak_per_second, peak_per_minute), (9, 3, 3, 4));
    }
}
