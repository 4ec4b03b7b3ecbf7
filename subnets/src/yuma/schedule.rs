//! When an epoch runs (emission.md section 7). Every subnet has its own tempo, and the number of epochs per block is
//! limited.
//!
//! At the start of a block, before its transactions, the chain calls [`Counters::enter_block`] for every subnet except
//! root, by ascending netuid. If the decision is [`EpochDecision::Run`], the chain then runs the epoch and calls
//! [`Counters::stepped`].
//!
//! Subnets with low netuids are served first. If the limit of epochs per block is too low, the subnets with the highest
//! netuids never get an epoch. For `n` subnets with the tempo `T`, the limit must be at least `ceil(n / T)`. The
//! documentation of the test module derives this bound.
//!
//! An epoch is *overdue* once more than a tempo has passed since the last one that ran. So the chain's `step.rs` makes
//! two more calls before `enter_block`. It calls `demand_if_overdue` before it opens timelocked weights, and
//! `limit_wait` right before the epochs. Both make an overdue epoch due by setting `pending_epoch_at`.

/// After this many blocks without an epoch, an epoch is due regardless of the tempo.
const MAX_BLOCKS_WITHOUT_STEP: u64 = 50_400;

/// The epoch counters of one subnet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// The number of blocks between two epochs; 0 disables epochs.
    pub tempo: u16,
    /// Block of the last epoch that ran or was skipped.
    pub last_epoch_block: u64,
    /// The block at which a manually triggered or deferred epoch becomes due; 0 if there is no such epoch.
    pub pending_epoch_at: u64,
    /// The number of blocks since the last epoch that ran. A skipped epoch does not reset this counter.
    pub blocks_since_last_step: u64,
    /// The number of epochs so far, including skipped ones. A weight commit uses this number to identify its epoch.
    pub epoch_index: u64,
    /// Block of the last epoch that ran.
    pub last_step_block: u64,
}

/// Whether a subnet runs an epoch in a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpochDecision {
    /// No epoch is due.
    Wait,
    /// An epoch is due, but the block has reached its limit of epochs. The epoch is due again in the next block.
    Deferred,
    /// The epoch is due but is skipped, because two UIDs have the same hotkey. The pending emission is kept for the
    /// next epoch.
    Skipped,
    /// The epoch runs and distributes the pending emission.
    Run,
}

impl Counters {
    /// The counters of a subnet that is created in `block`. Its epochs are shifted by its netuid, so that different
    /// subnets run their epochs in different blocks.
    pub fn new(netuid: u16, tempo: u16, block: u64) -> Self {
        let last_epoch_block = block.saturating_sub(u64::from(netuid % tempo.max(1)));
        Self { tempo, last_epoch_block, ..Self::default() }
    }

    /// Whether an epoch is due in `block`.
    pub fn due(&self, block: u64) -> bool {
        self.tempo != 0
            && ((self.pending_epoch_at > 0 && block >= self.pending_epoch_at)
                || self.blocks_since_last_step > MAX_BLOCKS_WITHOUT_STEP
                || block.saturating_sub(self.last_epoch_block) >= u64::from(self.tempo))
    }

    /// Makes an epoch due in `block` if more than a tempo has passed since the last one that ran, even if the tempo was
    /// set in between. Only the blocks that are counted already matter.
    pub fn demand_if_overdue(&mut self, block: u64) {
        if self.tempo != 0 && self.blocks_since_last_step > self.tempo.into() {
            self.pending_epoch_at = block;
        }
    }

    /// Prepares [`Counters::enter_block`]: `block` counts for [`Counters::demand_if_overdue`], and
    /// `blocks_since_last_step` stops at one block above the tempo.
    pub fn limit_wait(&mut self, block: u64) {
        // Count this block only for the check, because `enter_block` counts it afterwards.
        let counted = self.blocks_since_last_step.min(self.tempo.into());
        self.blocks_since_last_step = counted + 1;
        self.demand_if_overdue(block);
        self.blocks_since_last_step = counted;
    }

    /// Decides whether the subnet runs an epoch in `block`, and updates the counters. `epochs_run` counts the epochs of
    /// all subnets in this block.
    pub fn enter_block(
        &mut self,
        block: u64,
        epochs_run: &mut u8,
        max_epochs: u8,
        hotkeys_unique: bool,
    ) -> EpochDecision {
        self.blocks_since_last_step = self.blocks_since_last_step.saturating_add(1);
        if !self.due(block) {
            return EpochDecision::Wait;
        }

        if *epochs_run >= max_epochs {
            self.pending_epoch_at = block.saturating_add(1);
            return EpochDecision::Deferred;
        }

        // The epoch counts as having happened, even if it is skipped.
        self.last_epoch_block = block;
        self.pending_epoch_at = 0;
        self.epoch_index = self.epoch_index.saturating_add(1);
        if !hotkeys_unique {
            return EpochDecision::Skipped;
        }

        self.blocks_since_last_step = 0;
        *epochs_run += 1;
        EpochDecision::Run
    }

    /// Records that the epoch of `block` has run and was paid out.
    pub fn stepped(&mut self, block: u64) {
        self.last_step_block = block;
    }

    /// Changes the tempo in `block`. The next epoch is then due at `block + tempo`.
    pub fn set_tempo(&mut self, tempo: u16, block: u64) {
        self.tempo = tempo;
        self.last_epoch_block = block;
    }

    /// The number of blocks until the next automatic epoch; `None` if there will be none.
    pub fn blocks_until_epoch(&self, block: u64) -> Option<u64> {
        (self.tempo != 0)
            .then(|| self.last_epoch_block.saturating_add(u64::from(self.tempo)).saturating_sub(block))
    }

    /// In how many blocks an epoch is due because none has run for too long, whatever the schedule says. That is after
    /// more than a tempo. Only runtime 425 lacks `after_tempo`, and waits for more than 50,400 blocks.
    pub fn blocks_until_overdue(&self, after_tempo: bool) -> u64 {
        let limit = if after_tempo { self.tempo.into() } else { u64::MAX };
        limit.min(MAX_BLOCKS_WITHOUT_STEP).saturating_sub(self.blocks_since_last_step) + 1
    }

    /// Whether parameters are frozen in `block`. They are frozen when an automatic epoch is fewer than `window` blocks
    /// away, and while a triggered or deferred epoch is pending.
    pub fn frozen(&self, block: u64, window: u64) -> bool {
        self.pending_epoch_at > block || self.blocks_until_epoch(block).is_some_and(|blocks| blocks < window)
    }

    /// The epoch to which a transaction of `block` belongs. This is `epoch_index`, plus 1 if an epoch was due in this
    /// block but was deferred.
    pub fn epoch_of_transactions(&self, block: u64) -> u64 {
        self.epoch_index.saturating_add(u64::from(self.due(block)))
    }
}

#[cfg(test)]
mod tests {
    //! Tests the epoch counters, and derives how many epochs per block are needed to serve all subnets.
    //!
    //! Let m be the limit of epochs per block. The *rank* r of a subnet is the number of subnets with lower netuids,
    //! and T_j is the tempo of the subnet of rank j. An epoch that is due stays due until it runs. The epoch is
    //! deferred in a block only if m subnets of lower rank run in that block.
    //!
    //! **Bound on the wait.** A subnet runs at most once in any T consecutive blocks, so at most ceil(w / T_j) times in
    //! w blocks. While a subnet waits for w blocks, the subnets of lower rank run m·w epochs:
    //!
    //! ```text
    //! m·w <= sum over j < r of ceil(w / T_j) < w·U + r      with U = sum over j < r of 1 / T_j
    //! ```
    //!
    //! If U < m, the wait is therefore shorter than r / (m - U) blocks. If all tempos are T and w <= T, each term of
    //! the sum is 1, so m·w <= r. Hence a subnet of rank r < m·T waits at most r / m blocks.
    //!
    //! **Starvation.** Let all tempos be T. Rank 0 is never deferred, so it always runs at the same offset (block
    //! number modulo T). Suppose that all ranks below r have settled on fixed offsets, and r < m·T. Rank r is then
    //! deferred until it reaches an offset with room, that is, with fewer than m subnets of lower rank. It keeps that
    //! offset from then on. By induction, the first m·T ranks fill every block, and no higher rank runs again.
    //! `MAX_BLOCKS_WITHOUT_STEP` does not help: it makes an epoch due, but does not give the epoch priority.
    //!
    //! **The lowest sufficient limit** for n subnets with the same tempo is therefore m = ceil(n / T). For 1,028
    //! subnets and a tempo of 360, this gives m = 3. With the default limit of 2, the first 720 subnets are served and
    //! the other 308 never run.

    use proptest::prelude::*;

    use super::*;

    fn clock() -> Counters {
        Counters {
            tempo: 100,
            last_epoch_block: 1_000,
            epoch_index: 7,
            last_step_block: 1_000,
            ..Counters::default()
        }
    }

    #[test]
    fn under_495_setting_the_tempo_delays_an_epoch_by_at_most_a_block() {
        let mut clock = clock();
        let mut ran = Vec::new();
        for block in 1_001..=1_210 {
            clock.limit_wait(block);
            if clock.enter_block(block, &mut 0, 1, true) == EpochDecision::Run {
                ran.push(block);
            }
            if block == 1_060 {
                clock.set_tempo(100, block);
            }
        }
        assert_eq!(ran, [1_101, 1_201]);
    }

    #[test]
    fn under_495_the_count_of_blocks_stops_above_the_tempo() {
        for (tempo, last) in [(100, EpochDecision::Deferred), (0, EpochDecision::Wait)] {
            let mut clock = Counters { tempo, ..clock() };
            let decisions = (1_001..=1_300).map(|block| {
                clock.limit_wait(block);
                clock.enter_block(block, &mut 1, 1, true)
            });
            assert_eq!(decisions.collect::<Vec<_>>().last(), Some(&last));
            assert_eq!(clock.blocks_since_last_step, u64::from(tempo) + 1);
        }
    }

    #[test]
    fn due_exactly_one_tempo_after_the_last_slot() {
        assert!(!clock().due(1_099));
        assert!(clock().due(1_100));
        assert!(!clock().due(0));
    }

    #[test]
    fn a_tempo_of_zero_never_runs() {
        let mut stopped = Counters { tempo: 0, pending_epoch_at: 1_001, ..clock() };
        assert!(!stopped.due(1_200));
        assert!(!Counters { blocks_since_last_step: u64::MAX, ..stopped }.due(1_200));
        assert_eq!(stopped.enter_block(1_200, &mut 0, 2, true), EpochDecision::Wait);
        assert_eq!(stopped.pending_epoch_at, 1_001);
        assert_eq!(stopped.blocks_until_epoch(1_200), None);
    }

    #[test]
    fn a_deferred_epoch_is_due_in_the_next_block() {
        let mut full = Counters { blocks_since_last_step: 99, ..clock() };
        let mut epochs_run = 2;
        assert_eq!(full.enter_block(1_100, &mut epochs_run, 2, true), EpochDecision::Deferred);
        assert_eq!(full, Counters { blocks_since_last_step: 100, pending_epoch_at: 1_101, ..clock() });
        assert_eq!(full.epoch_of_transactions(1_100), 8);
        assert_eq!(full.enter_block(1_101, &mut 0, 2, true), EpochDecision::Run);
        assert_eq!(full, Counters { last_epoch_block: 1_101, epoch_index: 8, ..clock() });
        assert_eq!(full.epoch_of_transactions(1_101), 8);
    }

    #[test]
    fn a_skipped_slot_passes_without_an_epoch() {
        let mut twice = clock();
        let mut epochs_run = 1;
        assert_eq!(twice.enter_block(1_100, &mut epochs_run, 2, false), EpochDecision::Skipped);
        assert_eq!(epochs_run, 1);
        let passed =
            Counters { last_epoch_block: 1_100, epoch_index: 8, blocks_since_last_step: 1, ..clock() };
        assert_eq!(twice, passed);
    }

    #[test]
    fn an_epoch_is_due_after_too_many_blocks_without_one() {
        let far = Counters { last_epoch_block: 2_000, ..clock() };
        assert!(!Counters { blocks_since_last_step: 50_400, ..far }.due(1_500));
        assert!(Counters { blocks_since_last_step: 50_401, ..far }.due(1_500));
    }

    #[test]
    fn parameters_are_frozen_right_before_an_epoch() {
        assert!(!clock().frozen(1_090, 10));
        assert!(clock().frozen(1_091, 10));
        assert!(!clock().frozen(1_099, 0));
        let triggered = Counters { pending_epoch_at: 1_060, ..clock() };
        assert!(triggered.frozen(1_059, 10));
        assert!(!triggered.frozen(1_060, 10), "the freeze ends when the triggered epoch is due");
        assert!(!Counters { tempo: 0, ..clock() }.frozen(1_099, 10));
    }

    #[test]
    fn the_netuid_shifts_the_epochs_of_a_new_subnet() {
        assert_eq!(Counters::new(7, 5, 1_000).last_epoch_block, 998);
        assert_eq!(Counters::new(7, 0, 1_000).last_epoch_block, 1_000);
        assert_eq!(Counters::new(7, 360, 3).last_epoch_block, 0);
    }

    #[test]
    fn a_new_tempo_starts_in_its_block() {
        let mut slower = clock();
        slower.set_tempo(300, 1_050);
        assert_eq!(slower.blocks_until_epoch(1_050), Some(300));
    }

    /// Runs the scheduler for subnets 1, 2, ...
    struct Simulation {
        clocks: Vec<Counters>,
        cap: u8,
        block: u64,
        /// The number of epochs of each subnet.
        runs: Vec<u64>,
        /// For each subnet, the current wait in blocks. `longest` holds the longest wait so far.
        waiting: Vec<u64>,
        longest: Vec<u64>,
    }

    impl Simulation {
        /// Subnets that were all created in block 0.
        fn new(tempos: &[u16], cap: u8) -> Simulation {
            let clocks: Vec<Counters> =
                (1..).zip(tempos).map(|(netuid, &tempo)| Counters::new(netuid, tempo, 0)).collect();
            let zeros = vec![0; tempos.len()];
            Simulation { clocks, cap, block: 0, runs: zeros.clone(), waiting: zeros.clone(), longest: zeros }
        }

        fn run(&mut self, blocks: u64) {
            for _ in 0..blocks {
                self.block += 1;
                let mut epochs_run = 0;
                for (rank, clock) in self.clocks.iter_mut().enumerate() {
                    match clock.enter_block(self.block, &mut epochs_run, self.cap, true) {
                        EpochDecision::Run => {
                            self.runs[rank] += 1;
                            self.waiting[rank] = 0;
                        }
                        EpochDecision::Deferred => {
                            self.waiting[rank] += 1;
                            self.longest[rank] = self.longest[rank].max(self.waiting[rank]);
                        }
                        EpochDecision::Wait | EpochDecision::Skipped => {}
                    }
                }
            }
        }

        /// The netuids of the subnets that have not run since the counts were cleared.
        fn starved(&self) -> Vec<u16> {
            (1..).zip(&self.runs).filter(|(_, runs)| **runs == 0).map(|(netuid, _)| netuid).collect()
        }
    }

    /// A multiple of all numbers below 40, so that the sum of 1 / tempo is exact.
    const MULTIPLE: u128 = 5_342_931_457_063_200;

    const SUBNETS: u16 = 1_028;
    const TEMPO: u16 = 360;

    #[test]
    fn two_epochs_per_block_starve_the_highest_of_1028_subnets() {
        let mut simulation = Simulation::new(&[TEMPO; SUBNETS as usize], 2);
        simulation.run(20 * u64::from(TEMPO));
        assert_eq!(simulation.starved(), (721..=SUBNETS).collect::<Vec<u16>>());
        // The others run once per tempo and fill every block.
        simulation.runs.fill(0);
        simulation.run(10 * u64::from(TEMPO));
        assert!(simulation.runs[..720].iter().all(|runs| *runs == 10));
        assert_eq!(simulation.runs.iter().sum::<u64>(), 2 * 10 * u64::from(TEMPO));
    }

    #[test]
    fn the_limit_of_blocks_without_an_epoch_does_not_help() {
        let mut simulation = Simulation::new(&[TEMPO; SUBNETS as usize], 2);
        for clock in &mut simulation.clocks {
            clock.blocks_since_last_step = MAX_BLOCKS_WITHOUT_STEP;
        }
        simulation.run(3 * u64::from(TEMPO));
        assert_eq!(simulation.starved(), (721..=SUBNETS).collect::<Vec<u16>>());
    }

    #[test]
    fn three_epochs_per_block_are_enough_for_1028_subnets() {
        let mut simulation = Simulation::new(&[TEMPO; SUBNETS as usize], 3);
        simulation.run(20 * u64::from(TEMPO));
        assert!(simulation.starved().is_empty());
        simulation.runs.fill(0);
        simulation.run(10 * u64::from(TEMPO));
        assert!(simulation.runs.iter().all(|runs| *runs == 10), "each subnet runs once per tempo");
    }

    #[test]
    fn the_lowest_sufficient_limit_is_the_number_of_subnets_over_the_tempo() {
        for (subnets, tempo) in [(1, 1), (7, 3), (8, 4), (9, 4), (40, 20), (41, 20), (128, 360), (255, 1)] {
            let least = u8::try_from(u16::div_ceil(subnets, tempo)).expect("a small network");
            for cap in [least - 1, least].into_iter().filter(|cap| *cap > 0) {
                let mut simulation = Simulation::new(&vec![tempo; subnets.into()], cap);
                simulation.run(5 * u64::from(subnets) + 5 * u64::from(tempo));
                simulation.runs.fill(0);
                simulation.run(2 * u64::from(tempo));
                let served = (u16::from(cap) * tempo).min(subnets);
                assert_eq!(
                    simulation.starved(),
                    (served + 1..=subnets).collect::<Vec<u16>>(),
                    "{subnets} subnets, tempo {tempo}, limit {cap}"
                );
            }
        }
    }

    proptest! {
        #[test]
        fn a_subnet_waits_only_while_lower_numbers_fill_the_limit(
            tempos in prop::collection::vec(1u16..40, 1..30),
            cap in 1u8..5,
        ) {
            let mut simulation = Simulation::new(&tempos, cap);
            simulation.run(400);
            let mut load = 0;
            for (rank, &wait) in simulation.longest.iter().enumerate() {
                let seen: u64 = tempos[..rank].iter().map(|tempo| wait.div_ceil(u64::from(*tempo))).sum();
                prop_assert!(u64::from(cap) * wait <= seen, "rank {rank} waited {wait} blocks");
                let room = (u128::from(cap) * MULTIPLE).saturating_sub(load);
                let bound = rank as u128 * MULTIPLE;
                prop_assert!(wait == 0 || u128::from(wait) * room < bound, "rank {rank} waited {wait} blocks");
                load += MULTIPLE / u128::from(tempos[rank]);
            }
        }
    }

    #[test]
    fn an_epoch_is_overdue_after_more_than_a_tempo_unless_epochs_are_disabled() {
        for (tempo, blocks_since_last_step, pending_epoch_at) in [(100, 100, 0), (100, 101, 1_050), (0, 1, 0)]
        {
            let mut clock = Counters { tempo, blocks_since_last_step, ..clock() };
            clock.demand_if_overdue(1_050);
            assert_eq!(clock.pending_epoch_at, pending_epoch_at, "{clock:?}");
        }
    }

    #[test]
    fn a_triggered_epoch_is_due_from_its_block_on() {
        let triggered = Counters { pending_epoch_at: 1_060, ..clock() };
        assert_eq!([1_059, 1_060, 1_061].map(|block| triggered.due(block)), [false, true, true]);
        assert!(Counters { pending_epoch_at: 1, ..clock() }.due(1));
    }

    #[test]
    fn a_late_epoch_is_zero_blocks_away() {
        let blocks = [1_099, 1_100, 1_101].map(|block| clock().blocks_until_epoch(block));
        assert_eq!(blocks, [Some(1), Some(0), Some(0)]);
    }

    #[test]
    fn counters_saturate() {
        let last = u64::MAX;
        let mut full = Counters { blocks_since_last_step: last, epoch_index: last, ..clock() };
        assert_eq!(full.enter_block(last, &mut 1, 1, true), EpochDecision::Deferred);
        assert_eq!(full.blocks_since_last_step, last);
        assert_eq!(full.pending_epoch_at, last);
        assert_eq!(full.epoch_of_transactions(last), last);

        assert_eq!(full.enter_block(last, &mut 0, 1, true), EpochDecision::Run);
        assert_eq!(full.epoch_index, last);
        assert_eq!(full.blocks_until_epoch(last - 1), Some(1));
    }
}
