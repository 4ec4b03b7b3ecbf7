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
from .catalog import Plan, Vocabulary
from .checks import BAD_SCORES, OF_NONSENSE, Baselines, Checks, surveyed
from .contest import Contest, Luck, Referee, with_commit_reveal
from .design import Attack, Design, Part
from .result import Audit, AuditRow, current_name, tao, under_their_causes
from .run import random_state_kept
from .search import Scout, Search, Space
from .thresholds import EPOCHS_OF_WEIGHTS, LEAST_SEEDS, WARM_UP
from .world import Worlds

__tracebackhide__ = True

# ---- The steps


class Request(NamedTuple):
    attacks: Sequence[Attack | Part | str]
    only: list[str] | None
    skip: list[str]
    budget: int
    workers: int | None


class Job(NamedTuple):
    """Another process can do it, so its work is a method of the `Bench` with plain arguments, and no closure."""

    work: Callable[[Bench], Any]
    label: str


def audit(design: Design, request: Request) -> Audit:
    with random_state_kept(), closing(Worlds(design)) as worlds:
        bench = Bench(worlds, request)
        plan, budget = bench.plan, request.budget if bench.plan.searches else 0
        if not (plan.checks or plan.entries or budget):
            raise invalid("the audit has nothing to run", "Leave out `only` and `skip`, or pass `attacks`.")
        with closing(Workers(bench.do)) as workers, closing(Progress(workers)) as progress:
            jobs = bench.jobs()
            count = request.workers or (cores() if len(jobs) > 2 or budget else 1)
            workers.start(count, worlds.leave_to_parent, despite_threads=bool(request.workers))
            progress.begin(bench.seconds(budget) / len(workers), budget)
            rows = paired([row for own in progress.each("audit", jobs) for row in own])
            search = Search(bench.scout.space, budget, design.seed, progress.each_of_search)
            rows += with_own_names(search.rows() if budget else [], rows)
        if BAD_SCORES in plan.checks:
            bench.contest.bad_scores[:] = progress.bad_scores
            rows.append(bench.checks.row(BAD_SCORES))
        as_asked = {current_name(name): name for name in request.only or []}
        rows = [replace(row, name=as_asked.get(row.name, row.name)) for row in rows]
        rows = under_their_causes(sorted(rows, key=lambda row: row.group))
        notes = [*bench.notes(), search.note() if budget else "This audit has not searched beyond its rows."]
        by_name = {design.label(level): one for level, one in enumerate(bench.pay)}
        result = Audit(rows, plan.not_tried + search.not_tried(), notes, by_name)
    return result._with_replay(lambda attacks: audit(design, Request(attacks, [], [], 0, request.workers)).rows)


class Bench:
    """What all jobs need. It is made before the workers are forked, so each has it."""

    def __init__(self, worlds: Worlds, request: Request) -> None:
        self._design, self._stage = worlds.design, worlds.stage()
        self._survey = survey = surveyed(self._stage)
        baselines, started, before = Baselines(worlds), time.perf_counter(), self._stage.steps.seconds
        self.pay, epochs = baselines.pay(0), sum(one.epochs for one in baselines.both(0))
        # The seconds of an epoch on the chain, and in Python.
        self._of_chain = (self._stage.steps.seconds - before) / epochs
        self._of_python = (time.perf_counter() - started) / epochs - self._of_chain
        luck = Luck(is_lottery=any(one.is_lottery for one in baselines.both(0)))
        self.contest, vocabulary = Contest(worlds, survey, luck, self.pay), Vocabulary(self._design, survey)
        self.checks, self._referee = (
            Checks(worlds, survey, baselines, self.contest),
            Referee(worlds, survey, self.contest),
        )
        self.plan = Plan(vocabulary, survey, self.checks.all)
        self.plan.choose(request.only, request.skip, request.attacks)
        self._validators = [one for one in self.plan.entries if one.attack._validates]
        space = Space(vocabulary, len(self._stage.incumbents), self.plan.skipped_holes)
        self.scout = Scout(space, vocabulary, self.contest, self._referee)

    def jobs(self) -> list[Job]:
        """The longest come first, and checks that share their runs are one job."""
        names = ", ".join(repr(one.name) for one in self._validators)
        jobs = [Job(partial(Bench.of_validators, is_hidden=one), names) for one in (False, True) if names]
        together = [("pay ignores quality", "pay depends on the UID"), OF_NONSENSE]
        checks = [name for name in self.plan.checks if name != BAD_SCORES]
        for group in dict.fromkeys(next((one for one in together if name in one), (name,)) for name in checks):
            own = tuple(name for name in group if name in checks)
            jobs.append(Job(partial(Bench.of_checks, names=own), ", ".join(map(repr, own))))
        miners = ((at, one) for at, one in enumerate(self.plan.entries) if not one.attack._validates)
        return jobs + [Job(partial(Bench.of_miner, at=at), repr(one.name)) for at, one in miners]

    def do(self, job: Job) -> tuple[Any, list[str]]:
        """The result, and the first thing that has led to a score that is no weight."""
        self.contest.bad_scores.clear()
        return job.work(self), self.contest.bad_scores[:1]

    def of_checks(self, names: Sequence[str]) -> list[AuditRow]:
        return list(map(self.checks.row, names))

    def of_miner(self, at: int) -> list[AuditRow]:
        return [self._referee.of_miner(self.plan.entries[at])]

    def of_validators(self, is_hidden: bool) -> list[AuditRow]:
        return self._referee.of_validators(self._validators, is_hidden)

    def of_search(self, step: Callable[[Scout, Any], Any], given: Any) -> Any:
        return step(self.scout, given)

    def seconds(self, budget: int) -> float:
        """A guess from the honest runs. About half of the blocks are shared, and findings take longer."""
        run, seeds = WARM_UP + self._design.epochs, self.contest.luck.looks[0]
        miners = len(self.plan.entries) - len(self._validators) + 2 * len(self.plan.checks)
        of_rows = 1.3 * miners * run * (seeds * self._of_python + LEAST_SEEDS * self._of_chain / 2)
        of_validators = len(self._validators) * 8 * 4 * 2 * EPOCHS_OF_WEIGHTS * self._of_chain
        return (
            of_rows
            + of_validators
            + 1.5 * budget * (LEAST_SEEDS if self.contest.luck.is_lottery else 1) * run * self._of_python
        )

    def notes(self) -> list[str]:
        design, subnet = self._design, self._stage.pool
        notes = [
            f"Subnet {subnet.name}: {self._stage.size} neurons, tempo {subnet.tempo}, seed {design.seed}. Amounts are "
            f"for {design.epochs} epochs of a miner, or {EPOCHS_OF_WEIGHTS} of a validator. The gain is an attacker's "
            "profit less that of its twin, which is its best honest choice."
        ]
        if (spent := float(design.costs[-1]) * self._survey.answers_per_epoch) > self.pay[-1]:
            notes.append(
                f"Honest mining loses money: the best miner earns {tao(self.pay[-1])} per epoch, and its answers cost "
                f"{tao(spent)}. That hides attacks which need work. Check the cost and the tempo."
            )
        if self.contest.luck.is_lottery:
            notes.append(
                "Equal miners earn very unequally. So rows have more seeds, attackers also start as the leader, and "
                "only those that seem to win on the scoring alone are played on the chain."
            )
        return [*notes, subnet.note] if subnet.note else notes


class Progress:
    """Hands jobs to the workers, and says so on stderr. On a terminal, each job replaces the line of the last."""

    def __init__(self, workers: Workers) -> None:
        self._workers, self._is_terminal = workers, sys.stderr.isatty()
        self.bad_scores: list[str] = []

    def begin(self, seconds: float, budget: int) -> None:
        duration = f"{max(seconds, 1):.0f} s" if seconds < 100 else f"{seconds / 60:.0f} minutes"
        search = f", with a search of {budget:,} attacks" if budget else ""
        processes = f"{len(self._workers)} processes" if len(self._workers) > 1 else "one process"
        print(f"audit: about {duration} in {processes}{search}", file=sys.stderr, flush=True)
        if forgone := self._workers.forgone:
            remedy = f"If your scoring and your miners do not need them, pass workers={forgone}."
            print(f"audit: it uses one process because this program has threads. {remedy}", file=sys.stderr, flush=True)

    def each(self, what: str, jobs: Sequence[Job]) -> list[Any]:
        results = self._workers.map(jobs, partial(self._show, what, jobs))
        self.bad_scores += [one for _, bad_scores in results for one in bad_scores]
        return [result for result, _ in results]

    def each_of_search(self, label: str, step: Callable[[Scout, Any], Any], given: Iterable[Any]) -> list[Any]:
        return self.each("search", [Job(partial(Bench.of_search, step=step, given=one), label) for one in given])

    def _show(self, what: str, jobs: Sequence[Job], at: int) -> None:
        line = f"{what} {at + 1}/{len(jobs)}: {jobs[at].label}"
        if self._is_terminal:
            print(f"\r\x1b[K{line:.78}", end="", file=sys.stderr, flush=True)
        elif what == "audit" or at % 100 == 0:
            print(line, file=sys.stderr, flush=True)

    def close(self) -> None:
        if self._is_terminal:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)


def paired(rows: list[AuditRow]) -> list[AuditRow]:
    """Each row of a validator is followed by its row with commit-reveal."""
    own = [row for row in rows if row.group == "validators"]
    pairs = map(with_commit_reveal, own[: len(own) // 2], own[len(own) // 2 :])
    return [*(row for row in rows if row.group != "validators"), *(row for pair in pairs for row in pair)]


def with_own_names(searched: list[AuditRow], rows: list[AuditRow]) -> list[AuditRow]:
    """A searched attack with the name of a row may run another miner. It is kept if it says something new."""
    by_name, kept = {row.name: row for row in rows}, dict[str, AuditRow]()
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
    """On other systems than Linux, nothing shows whether a fork is safe."""
    return min(len(os.sched_getaffinity(0)), MOST_WORKERS) if sys.platform == "linux" else 1


def log_threads() -> int:
    """The threads that only write logs, as those of the SDK: each `QueueListener`, and the feeder of its queue."""
    modules = Counter[str]()
    for top in sys._current_frames().values():
        inwards = [frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(top)][::-1]
        modules[next((name for name in inwards if name != "threading"), "")] += 1
    listeners = modules["logging.handlers"]
    return listeners + min(listeners, modules["multiprocessing.queues"])


def leave_logs_to_parent() -> None:
    """After a fork. The threads that write logs are gone, and may have held the locks of their queue and streams."""
    logging.disable()
    sys.stdout, sys.stderr = (open(number, "w", buffering=1, encoding="utf-8", closefd=False) for number in (1, 2))


class Workers:
    """The result of a job must not depend on the jobs that its process has done before."""

    def __init__(self, do: Callable[[Any], Any]) -> None:
        self._do, self._processes = do, dict[Connection, int]()
        # The processes that were not used because of threads.
        self.forgone = 0

    def __len__(self) -> int:
        return len(self._processes) or 1

    def start(self, count: int, prepare: Callable[[], None], *, despite_threads: bool) -> None:
        """A fork loses all other threads. A child hangs if it waits for one, as ONNX Runtime or PyTorch may."""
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
        """Ends with the parent, and at the first error of any kind."""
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
        waiting, idle, busy = list(reversed(range(len(jobs)))), list(self._processes), dict[Connection, int]()
        while busy or (idle and waiting):
            while idle and waiting:
                busy[connection := idle.pop()] = at = waiting.pop()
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
