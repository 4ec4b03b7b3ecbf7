"""The steps of an audit in their order, and the processes that share them."""

from __future__ import annotations

import logging
import os
import signal
import sys
import threading
import time
import traceback
import warnings
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import replace
from functools import partial
from multiprocessing import Pipe
from multiprocessing.connection import Connection, wait
from typing import Any, NamedTuple

from .._description import invalid
from .._stacks import reading_stacks
from .catalog import Plan, Vocabulary
from .checks import BAD_SCORES, NONSENSE_CHECKS, Checks
from .contest import Contest, SequentialTest
from .design import Attack, Design, Part
from .fields import beyond_caps, rank_fields
from .honest import Baselines, take_survey
from .referee import Referee, with_commit_reveal
from .result import Audit, AuditRow, attribute_to_root_causes, tao
from .run import random_state_kept
from .search import Evaluator, Search, Space
from .terminal import print_fitted, terminal_width
from .thresholds import EPOCHS_OF_WEIGHTS, MIN_SEEDS, WARM_UP
from .world import Worlds

__tracebackhide__ = True

# ---- The steps


class Request(NamedTuple):
    """The arguments of `Taonet.audit` that say what to run, and on how many processes."""

    attacks: Sequence[Attack | Part | str]
    only: list[str] | None
    skip: list[str]
    budget: int
    workers: int | None


class Job(NamedTuple):
    """Work for any process. It is pickled, so it must be a method of `AuditContext` with plain arguments."""

    work: Callable[[AuditContext], Any]
    label: str


def audit(design: Design, request: Request) -> Audit:
    with random_state_kept(), closing(Worlds(design)) as worlds:
        context = AuditContext(worlds, request)
        plan = context.plan
        budget = request.budget if plan.searches else 0
        if not (plan.checks or plan.entries or budget):
            raise invalid("the audit has nothing to run", "Omit `only` and `skip`, or pass `attacks`.")

        with closing(Workers(context.do)) as workers, closing(Progress(workers)) as progress:
            jobs = context.jobs()
            count = request.workers or (cores() if len(jobs) > 2 or budget else 1)
            workers.start(count, worlds.leave_to_parent, despite_threads=bool(request.workers))
            progress.begin(context.seconds(budget) / len(workers), budget)

            rows = paired([row for own in progress.each("audit", jobs) for row in own])
            search = Search(context.evaluator.space, budget, design.seed, progress.each_of_search)
            rows += with_own_names(search.rows() if budget else [], rows)

        # This check reports on the runs of all other rows, so it comes last.
        if BAD_SCORES in plan.checks:
            context.contest.bad_scores[:] = progress.bad_scores
            rows.append(context.checks.row(BAD_SCORES))

        rows = attribute_to_root_causes(sorted(rows, key=lambda row: row.group))

        notes = [*context.notes(), search.note() if budget else "This audit did not search for more attacks."]
        by_name = {design.label(level): reward for level, reward in enumerate(context.honest_rewards)}
        result = Audit(rows, plan.not_tried + search.not_tried(), notes, by_name)

    return result._with_replay(lambda attacks: audit(design, Request(attacks, [], [], 0, request.workers)).rows)


class AuditContext:
    """What all jobs need. It is made before the workers are forked, so each has it."""

    def __init__(self, worlds: Worlds, request: Request) -> None:
        self._design = worlds.design
        self._chain = worlds.on_chain()
        self._survey = survey = take_survey(self._chain)
        rank_fields(worlds, survey)

        # The first honest runs are timed, to estimate the duration of the audit.
        baselines = Baselines(worlds)
        started = time.perf_counter()
        before = self._chain.steps.seconds
        self.honest_rewards = baselines.rewards(0)
        epochs = sum(baseline.epochs for baseline in baselines.pair(0))

        # The seconds of an epoch on the chain, and in Python.
        self._chain_seconds = (self._chain.steps.seconds - before) / epochs
        self._python_seconds = (time.perf_counter() - started) / epochs - self._chain_seconds

        test = SequentialTest(is_high_variance=any(baseline.is_high_variance for baseline in baselines.pair(0)))
        self.contest = Contest(worlds, survey, test, self.honest_rewards)
        vocabulary = Vocabulary(self._design, survey)
        self.checks = Checks(worlds, survey, baselines, self.contest)
        self._referee = Referee(worlds, survey, self.contest)

        self.plan = Plan(vocabulary, survey, self.checks.all)
        self.plan.not_tried += beyond_caps(survey)
        self.plan.choose(request.only, request.skip, request.attacks)
        self._validators = [one for one in self.plan.entries if one.attack._validates]

        space = Space(vocabulary, len(self._chain.incumbents), self.plan.skipped_flaws)
        self.evaluator = Evaluator(space, vocabulary, self.contest, self._referee)

    def jobs(self) -> list[Job]:
        """The jobs for all rows, the longest first. Checks that share their runs are one job."""
        jobs = []

        if self._validators:
            label = ", ".join(repr(entry.name) for entry in self._validators)
            for commit_reveal in False, True:
                jobs.append(Job(partial(AuditContext.validator_rows, commit_reveal=commit_reveal), label))

        together = [("pay ignores quality", "pay depends on the UID"), NONSENSE_CHECKS]
        checks = [name for name in self.plan.checks if name != BAD_SCORES]
        groups = (next((group for group in together if name in group), (name,)) for name in checks)
        for group in dict.fromkeys(groups):
            names = tuple(name for name in group if name in checks)
            jobs.append(Job(partial(AuditContext.check_rows, names=names), ", ".join(map(repr, names))))

        for at, entry in enumerate(self.plan.entries):
            if not entry.attack._validates:
                jobs.append(Job(partial(AuditContext.miner_row, at=at), repr(entry.name)))

        return jobs

    def do(self, job: Job) -> tuple[Any, list[str]]:
        """Returns the job's result, and the first of its scores that was no valid weight, if any."""
        self.contest.bad_scores.clear()
        return job.work(self), self.contest.bad_scores[:1]

    def check_rows(self, names: Sequence[str]) -> list[AuditRow]:
        return list(map(self.checks.row, names))

    def miner_row(self, at: int) -> list[AuditRow]:
        return [self._referee.miner_row(self.plan.entries[at])]

    def validator_rows(self, commit_reveal: bool) -> list[AuditRow]:
        return self._referee.validator_rows(self._validators, commit_reveal)

    def search_step(self, step: Callable[[Evaluator, Any], Any], given: Any) -> Any:
        return step(self.evaluator, given)

    def seconds(self, budget: int) -> float:
        """Estimates the audit's duration in one process. About half of the blocks are cached; findings take longer."""
        run = WARM_UP + self._design.epochs
        seeds = self.contest.test.sample_sizes[0]
        miners = len(self.plan.entries) - len(self._validators) + 2 * len(self.plan.checks)
        search_seeds = MIN_SEEDS if self.contest.test.is_high_variance else 1

        row_seconds = 1.3 * miners * run * (seeds * self._python_seconds + MIN_SEEDS * self._chain_seconds / 2)
        validator_seconds = len(self._validators) * 8 * 4 * 2 * EPOCHS_OF_WEIGHTS * self._chain_seconds
        search_seconds = 1.5 * budget * search_seeds * run * self._python_seconds
        return row_seconds + validator_seconds + search_seconds

    def notes(self) -> list[str]:
        design = self._design
        subnet = self._chain.pool
        notes = [
            f"Subnet {subnet.name}: {self._chain.size} neurons, tempo {subnet.tempo}, seed {design.seed}. Amounts are "
            f"for {design.epochs} epochs ({EPOCHS_OF_WEIGHTS} for validator attacks). The gain is an attacker's "
            "profit minus that of the control, which follows the best honest strategy instead."
        ]

        if (spent := float(design.costs[-1]) * self._survey.answers_per_epoch) > self.honest_rewards[-1]:
            notes.append(
                f"Honest mining loses money: the best miner earns {tao(self.honest_rewards[-1])} per epoch, and its "
                f"answers cost {tao(spent)}. This can hide attacks that do real work. Check the cost and tempo."
            )

        if self.contest.test.is_high_variance:
            notes.append(
                "Equally good miners earn very different rewards here, so the audit uses more seeds and also tries "
                "attacks in which the attacker starts with the highest score. It runs an attack on the chain only if "
                "it seems to win off-chain."
            )

        return [*notes, subnet.note] if subnet.note else notes


class Progress:
    """Hands jobs to the workers, and says so on stderr. On a terminal, each job replaces the line of the last."""

    def __init__(self, workers: Workers) -> None:
        self._workers = workers
        self._is_terminal = sys.stderr.isatty()
        self.bad_scores: list[str] = []

    def begin(self, seconds: float, budget: int) -> None:
        duration = f"{max(seconds, 1):.0f} s" if seconds < 100 else f"{seconds / 60:.0f} minutes"
        search = f", with a search of {budget:,} attacks" if budget else ""
        processes = f"{len(self._workers)} processes" if len(self._workers) > 1 else "one process"
        print_fitted(f"audit: about {duration} in {processes}{search}", sys.stderr)

        if forgone := self._workers.forgone:
            hint = f"If your scoring function and your miners do not need those threads, pass workers={forgone}."
            print_fitted(f"audit: using one process because this program has threads. {hint}", sys.stderr)

    def each(self, what: str, jobs: Sequence[Job]) -> list[Any]:
        results = self._workers.map(jobs, partial(self._show, what, jobs))
        self.bad_scores += [one for _, bad_scores in results for one in bad_scores]
        return [result for result, _ in results]

    def each_of_search(self, label: str, step: Callable[[Evaluator, Any], Any], given: Iterable[Any]) -> list[Any]:
        jobs = [Job(partial(AuditContext.search_step, step=step, given=argument), label) for argument in given]
        return self.each("search", jobs)

    def _show(self, what: str, jobs: Sequence[Job], at: int) -> None:
        line = f"{what} {at + 1}/{len(jobs)}: {jobs[at].label}"
        if self._is_terminal:
            # A line that reaches the edge would wrap, and the next one could not replace it.
            length = (terminal_width(sys.stderr) or 80) - 1
            print(f"\r\x1b[K{line[:length]}", end="", file=sys.stderr, flush=True)
        elif what == "audit" or at % 100 == 0:
            print(line, file=sys.stderr, flush=True)

    def close(self) -> None:
        if self._is_terminal:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)


def paired(rows: list[AuditRow]) -> list[AuditRow]:
    """Puts each validator's row next to its row with commit-reveal. `rows` has all of the first kind first."""
    own = [row for row in rows if row.group == "validators"]
    pairs = map(with_commit_reveal, own[: len(own) // 2], own[len(own) // 2 :])
    return [*(row for row in rows if row.group != "validators"), *(row for pair in pairs for row in pair)]


def with_own_names(searched: list[AuditRow], rows: list[AuditRow]) -> list[AuditRow]:
    """The search's rows, under names that no other row has.

    A searched attack with the name of a catalog row may run another miner. It is kept only if it wins and that row does
    not.
    """
    by_name = {row.name: row for row in rows}
    kept: dict[str, AuditRow] = {}

    for row in searched:
        if row.name not in by_name:
            kept.setdefault(row.name, row)
        elif row.found and not by_name[row.name].found and row.attack:
            name = f"{row.name}, from the search"
            kept.setdefault(name, replace(row, name=name, attack=replace(row.attack, name=name)))
    return list(kept.values())


# ---- Forked processes. A scoring may be a closure, which only a fork can hand over

# Each process repeats the runs that all attacks share, so more would gain little.
MOST_WORKERS = 8


def cores() -> int:
    """The default number of processes. It is 1 outside Linux, where nothing shows whether a fork is safe."""
    return min(len(os.sched_getaffinity(0)), MOST_WORKERS) if sys.platform == "linux" else 1


def log_threads() -> int:
    """Counts the threads that only write logs, as the SDK's do: each `QueueListener`, and the feeder of its queue."""
    with reading_stacks():
        frames = sys._current_frames()

    # A thread is known by the outermost module on its stack, apart from `threading` itself.
    modules = Counter[str]()
    for top in frames.values():
        inwards = [frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(top)][::-1]
        modules[next((name for name in inwards if name != "threading"), "")] += 1

    listeners = modules["logging.handlers"]
    return listeners + min(listeners, modules["multiprocessing.queues"])


def leave_logs_to_parent() -> None:
    """After a fork. The threads that write logs are gone, and may have held the locks of their queue and streams."""
    logging.disable()
    sys.stdout, sys.stderr = (open(number, "w", buffering=1, encoding="utf-8", closefd=False) for number in (1, 2))


class Workers:
    """A pool of forked processes. The result of a job must not depend on the jobs that its process has done before."""

    def __init__(self, do: Callable[[Any], Any]) -> None:
        self._do = do

        # The ID of each process, by the connection to it.
        self._processes: dict[Connection, int] = {}

        # The processes that were not used because of threads.
        self.forgone = 0

    def __len__(self) -> int:
        return len(self._processes) or 1

    def start(self, count: int, prepare: Callable[[], None], *, despite_threads: bool) -> None:
        """Forks `count` workers, unless this program has threads.

        A fork loses all other threads, and a child hangs if it waits for one, as ONNX Runtime or PyTorch may.
        """
        logs = log_threads()
        if count > 1 and (despite_threads or threading.active_count() <= 1 + logs):
            for _ in range(count):
                self._fork([leave_logs_to_parent, prepare] if logs else [prepare])

            # Some libraries end their own threads before a fork, so those are counted afterwards.
            if not despite_threads and len(os.listdir("/proc/self/task")) > 1 + logs:
                self.close()

        self.forgone = count if len(self) < count else 0

    def _fork(self, preparations: Sequence[Callable[[], None]]) -> None:
        sys.stdout.flush()
        sys.stderr.flush()

        ours, theirs = Pipe()
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)
            process = os.fork()
        if process == 0:
            self._serve(theirs, [ours.close, *(one.close for one in self._processes), *preparations])

        theirs.close()
        self._processes[ours] = process

    def _serve(self, connection: Connection, preparations: Sequence[Callable[[], None]]) -> None:
        """The loop of a worker. It ends with the parent, and at the first error of any kind."""
        try:
            for prepare in preparations:
                prepare()
            while True:
                result = self._do(connection.recv())
                sys.stdout.flush()
                connection.send(result)
        finally:
            os._exit(0)

    def map(self, jobs: Sequence[Any], on_start: Callable[[int], None]) -> list[Any]:
        """If a worker fails, this process does what is left. So an error arises here, with its own traceback."""
        results: dict[int, Any] = {}
        try:
            results.update(self._spread(jobs, on_start))
        except (EOFError, OSError):
            self.close()

        for at, job in enumerate(jobs):
            if at not in results:
                on_start(at)
                results[at] = self._do(job)
        return [results[at] for at in range(len(jobs))]

    def _spread(self, jobs: Sequence[Any], on_start: Callable[[int], None]) -> Iterator[tuple[int, Any]]:
        """Yields the index and the result of each job as a worker finishes it. Without workers, it yields nothing."""
        waiting = list(reversed(range(len(jobs))))
        idle = list(self._processes)
        busy: dict[Connection, int] = {}

        while busy or (idle and waiting):
            while idle and waiting:
                connection = idle.pop()
                at = waiting.pop()
                busy[connection] = at
                on_start(at)
                connection.send(jobs[at])

            ready = wait(list(busy))
            for connection in [one for one in busy if one in ready]:
                yield busy.pop(connection), connection.recv()
                idle.append(connection)

    def close(self) -> None:
        """The `Sim`s of a worker end when their input closes."""
        for connection, process in self._processes.items():
            connection.close()
            with suppress(ProcessLookupError, ChildProcessError):
                os.kill(process, signal.SIGKILL)
                os.waitpid(process, 0)
        self._processes = {}
