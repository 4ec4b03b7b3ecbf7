"""Draws the lessons' figures into docs/book/figures, from what the `taonet` on the path computes.

With --check, it writes nothing, and fails if a figure is out of date. Networks and commands are read from the lessons.
A figure is narrow enough for a phone. It has its own background, because a page's theme may differ from the system's.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from html import escape
from pathlib import Path
from typing import Any

BOOK = Path(__file__).resolve().parents[2] / "docs/book"
WIDTH = 400
UNIT = 10**9
BLOCKS_A_YEAR = 365.25 * 24 * 3600 / 12
# The row of the introduction's table with the public network's TAO, and its date.
PUBLIC_SUPPLY = re.compile(r"^\| TAO that exists.*?\| ([\d,]+) τ in (\w+ \d+) \|", re.MULTILINE)
# Each colour on light and on dark.
COLOURS = {
    "paper": ("#ffffff", "#0d1117"),
    "ink": ("#1f2328", "#e6edf3"),
    "grey": ("#59636e", "#9198a1"),
    "grid": ("#e4e8ec", "#2a313c"),
    "blue": ("#0969da", "#58a6ff"),
    "orange": ("#bc4c00", "#f0883e"),
}
Point = tuple[float, float]


class Figure:
    """An SVG picture. `at` turns the coordinates of its shapes into pixels."""

    def __init__(self, title: str, height: int = 300) -> None:
        self.height = height
        self.parts = [
            f"<title>{escape(title)}</title>",
            f'<rect class="paper" width="{WIDTH}" height="{height}" rx="6"/>',
            f'<text class="ink" x="10" y="22" font-weight="bold">{escape(title)}</text>',
        ]

    def at(self, point: Point) -> Point:
        return point

    def path(self, points: Sequence[Point]) -> str:
        return "M" + " ".join(f"{x:.1f},{y:.1f}" for x, y in map(self.at, points))

    def text(self, point: Point, text: str, colour: str = "ink", anchor: str = "middle", shift: Point = (0, 0)) -> None:
        x, y = self.at(point)
        place = f'x="{x + shift[0]:.1f}" y="{y + shift[1] + 5:.1f}" text-anchor="{anchor}"'
        self.parts.append(f'<text class="{colour}" {place}>{escape(text)}</text>')

    def line(self, points: Sequence[Point], colour: str, width: float = 2.5, dashes: str = "none") -> None:
        stroke = f'stroke="currentColor" stroke-width="{width}" stroke-dasharray="{dashes}"'
        self.parts.append(f'<path class="{colour}" d="{self.path(points)}" fill-opacity="0" {stroke}/>')

    def area(self, points: Sequence[Point], colour: str) -> None:
        self.parts.append(f'<path class="{colour}" d="{self.path(points)}Z" fill-opacity=".2" stroke="currentColor"/>')

    def box(self, one: Point, other: Point, colour: str) -> None:
        self.area([one, (other[0], one[1]), other, (one[0], other[1])], colour)

    def mark(self, point: Point, colour: str, shape: str = "m-4,0a4,4 0 1 0 0,-.1") -> None:
        self.parts.append(f'<path class="{colour}" d="{self.path([point])}{shape}z"/>')

    def arrow(self, start: Point, end: Point, colour: str) -> None:
        """A vertical or horizontal arrow, in pixels."""
        x, y = ((to > since) - (to < since) for since, to in zip(start, end))
        self.line([start, (end[0] - 8 * x, end[1] - 8 * y)], colour)
        self.mark(end, colour, f"l{5 * y - 9 * x},{5 * x - 9 * y}l{-10 * y},{-10 * x}")

    def card(self, one: Point, other: Point, colour: str, *lines: str) -> None:
        """A box with lines of text in its middle, in pixels."""
        self.box(one, other, colour)
        middle = ((one[0] + other[0]) / 2, (one[1] + other[1]) / 2)
        for number, line in enumerate(lines):
            self.text(middle, line, shift=(0, 17 * number - 8.5 * (len(lines) - 1)))

    def svg(self) -> str:
        light, dark = ("".join(f".{name}{{color:{both[i]}}}" for name, both in COLOURS.items()) for i in (0, 1))
        size = f'viewBox="0 0 {WIDTH} {self.height}" width="{WIDTH * 1.3:.0f}" height="{self.height * 1.3:.0f}"'
        font = 'font-family="Helvetica,Arial,sans-serif" font-size="13"'
        style = f"<style>*{{fill:currentColor}}{light}@media(prefers-color-scheme:dark){{{dark}}}</style>"
        return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size} {font}>', style, *self.parts, "</svg>\n"])


class Plot(Figure):
    """A figure whose coordinates are values, from 0 to the last tick of each axis."""

    def __init__(self, title: str, *, x: str, xs: Sequence[float], y: str, ys: Sequence[float]) -> None:
        super().__init__(title)
        self.right, self.top = xs[-1], ys[-1]
        for tick in xs:
            self.text((tick, 0), f"{tick:,g}", "grey", shift=(0, 15))
        for tick in ys:
            self.line([(0, tick), (self.right, tick)], "grid", 1)
            self.text((0, tick), f"{tick:,g}", "grey", "end", (-6, 0))
        self.text((self.right / 2, 0), x, "grey", shift=(0, 35))
        self.text((0, self.top), y, "grey", "start", (-46, -24))

    def at(self, point: Point) -> Point:
        return 56 + 320 * point[0] / self.right, 250 - 184 * point[1] / self.top


def run(command: str) -> str:
    done = subprocess.run(["taonet", *command.split()], capture_output=True, encoding="utf-8", check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}error: `taonet {command}` failed")
    return done.stdout


def ask(command: str) -> Any:
    return json.loads(run(f"{command} --json"))


def page(lesson: str) -> str:
    return (BOOK / f"lesson-{lesson}.md").read_text(encoding="utf-8")


def commands(lesson: str, name: str) -> list[str]:
    return re.findall(rf"^taonet ({name} .*)", page(lesson), re.MULTILINE)


@contextmanager
def network(lesson: str) -> Iterator[None]:
    for name, text in re.findall(r"cat > (\S+) <<'EOF'\n(.*?)EOF", page(lesson), re.DOTALL):
        Path(name).write_text(text, encoding="utf-8")
    run(commands(lesson, "up")[0])
    try:
        yield
    finally:
        run("down")


def overview() -> Figure:
    figure = Figure("Keys, subnets, root, and the flow of money", 516)
    figure.card((10, 38), (390, 66), "blue", "every block creates new TAO")
    figure.line([(10, 100), (390, 100), (390, 322), (10, 322), (10, 100)], "grey", 1.5, "4")
    figure.text((382, 112), "one of many subnets", "grey", "end")
    figure.arrow((105, 66), (105, 126), "blue")
    figure.text((114, 82), "shared by the price of each alpha", "blue", "start")
    figure.card((20, 126), (190, 170), "blue", "its pool trades", "TAO and alpha")
    figure.card((210, 126), (380, 170), "orange", "it creates its own", "token, alpha")
    figure.arrow((295, 170), (295, 192), "orange")
    figure.card((64, 192), (380, 220), "orange", "each epoch pays it out, by Yuma consensus")
    for x, share in ((100, 18), (190, 41), (300, 41)):
        figure.arrow((x, 220), (x, 262), "orange")
        figure.text((x - 6, 238), f"{share} %", "orange", "end")
        figure.arrow((x, 308), (x, 368), "orange")
    figure.card((64, 262), (132, 308), "grey", "owner's", "hotkey")
    figure.card((144, 262), (222, 308), "grey", "miners'", "hotkeys")
    figure.card((284, 262), (380, 308), "grey", "validators'", "hotkeys")
    figure.arrow((222, 294), (284, 294), "grey")
    figure.text((253, 277), "answers", "grey")
    figure.arrow((366, 262), (366, 220), "grey")
    figure.text((359, 243), "weights", "grey", "end")
    figure.text((245, 344), "rewards", "orange")
    figure.arrow((36, 270), (36, 170), "blue")
    figure.arrow((36, 270), (36, 368), "blue")
    figure.text((44, 344), "trade", "blue", "start")
    figure.card((10, 368), (330, 412), "grey", "coldkeys", "own the hotkeys, the stake and the TAO")
    figure.arrow((36, 412), (36, 460), "blue")
    figure.text((44, 434), "stake TAO", "blue", "start")
    figure.card((10, 460), (390, 504), "blue", "root (subnet 0)", "its stakers earn dividends from all subnets")
    figure.arrow((366, 460), (366, 308), "grey")
    figure.text((359, 436), "adds to validators' stake", "grey", "end")
    return figure


def agreement() -> Figure:
    figure = Figure("What each node receives, until a block is final", 270)
    marks = {
        "proposal": ("ink", "m-5,-5h10v10h-10"),
        "prevote": ("blue", "m-4,0a4,4 0 1 0 0,-.1"),
        "precommit": ("orange", "m0,-6l6,11h-12"),
        "final": ("ink", "m7,-11h3v22h-3"),
    }
    for x, (kind, mark) in zip((18, 115, 205, 315), marks.items()):
        figure.mark((x, 50), *mark)
        figure.text((x + 15, 50), kind, mark[0], "start")

    def at(milliseconds: float, node: float) -> Point:
        return 44 + 8.3 * milliseconds, 92 + 38 * node

    trace = [line.split() for line in run("sim replay --seed 13 --nodes 4 --short --trace").splitlines()]
    proposer = next(int(row[-1]) for row in trace if "proposal" in row)
    for node in range(4):
        figure.text(at(-3, node), f"n{node}")
        figure.line([at(0, node), at(40, node)], "grid", 1.5)
        has_proposal = node == proposer
        for seconds, _, _, kind, *_ in (row for row in trace if row[1:2] == [str(node)]):
            point = at(float(seconds) * 1000, node)
            if kind == "decided":
                figure.mark(point, *marks["final"])
                break
            if kind == "proposal" and not has_proposal:
                has_proposal = True
                figure.line([at(0, proposer), point], "grey", 1)
                figure.mark(point, *marks[kind])
            elif kind in ("prevote", "precommit"):
                figure.mark(point, *marks[kind])
    figure.mark(at(0, proposer), *marks["proposal"])
    for tick in range(0, 41, 10):
        figure.text(at(tick, 3.7), str(tick), "grey")
    figure.text(at(20, 4.25), "milliseconds, in a simulated network", "grey")
    return figure


def clipping() -> Figure:
    with network("epoch"):
        for command in [*commands("epoch", "weights"), "dev warp --epochs 1"]:
            run(command)
        neurons = ask("explain epoch")["neurons"]
    pal = next(one for one in neurons if one["name"] == "pal")
    votes = [(one, weight) for one in neurons for weight in one["weights"] if weight["uid"] == pal["uid"]]
    title = "The weight at half of the stake is the limit"
    plot = Plot(title, x="stake, added up, in %", xs=range(0, 101, 20), y="weight for Pal", ys=[0, 0.5, 1])
    left = 0.0
    for voter, weight in sorted(votes, key=lambda vote: -vote[1]["weight"]):
        right = left + 100 * voter["vote"]
        plot.box((left, 0), (right, weight["clipped"]), "blue")
        plot.text(((left + right) / 2, 0.052), voter["name"].title())
        if weight["weight"] > weight["clipped"]:
            plot.box((left, weight["clipped"]), (right, weight["weight"]), "orange")
            plot.text(((left + right) / 2, (weight["weight"] + weight["clipped"]) / 2), "clipped")
        left = right
    plot.line([(50, 0), (50, 0.8)], "grey", 1.5, "4")
    plot.text((50, 0.86), "half of the stake", "grey")
    plot.line([(0, pal["consensus"]), (100, pal["consensus"])], "ink", 1.5)
    plot.mark((50, pal["consensus"]), "ink")
    plot.text((100, pal["consensus"]), f"consensus: {pal['consensus']:.1f}", anchor="end", shift=(0, -12))
    return plot


def emission() -> Figure:
    with network("pool"):
        run("dev mine 1")
        block = ask("explain emission --block 1")
    figure = Figure("The path of one block's TAO", 290)
    figure.box((80, 40), (320, 70), "grey")
    figure.text((200, 55), f"the block creates {block['minted'] / UNIT:g} τ")
    left = 80.0
    for x, subnet in zip((103, 297), block["subnets"]):
        half = 120 * subnet["share"]
        figure.area([(left, 70), (left + 2 * half, 70), (x + half, 130), (x - half, 130)], "blue")
        figure.text(((left + half + x) / 2, 100), f"{subnet['offered'] / UNIT:.2f} τ")
        left += 2 * half
        figure.box((x - 92, 130), (x + 92, 178), "grey")
        figure.text((x, 145), f"the pool of “{subnet['name']}”")
        figure.text((x, 164), f"1 α costs {subnet['price']:.1f} τ")
        figure.line([(x - 12, 230), (x - 12, 186)], "orange")
        figure.mark((x - 12, 179), "orange", "l6,11h-12")
        figure.text((x - 22, 205), "sell α", "orange", "end")
        figure.line([(x + 12, 178), (x + 12, 222)], "blue")
        figure.mark((x + 12, 229), "blue", "l6,-11h-12")
        figure.text((x + 22, 205), "get τ", "blue", "start")
        figure.box((x - 92, 230), (x + 92, 278), "grey")
        figure.text((x, 245), "miners, validators, owner")
        figure.text((x, 264), f"earn {subnet['alpha_out'] / UNIT:g} α a block")
    return figure


def pool() -> Figure:
    with network("pool"):
        trades = {tao: ask(f"explain price -u small --block 0 --buy {tao}")["trade"] for tao in range(100, 2001, 100)}
    title = "Each alpha costs more than the one before"
    plot = Plot(title, x="TAO paid", xs=range(0, 2001, 500), y="alpha received", ys=[0, 5000, 10000])
    fixed, got = (trades[1000][key] / UNIT for key in ("at_old_price", "paid_out"))
    plot.line([(0, 0), (1000, fixed)], "grey", 1.5, "4")
    plot.text((750, fixed * 0.85), "at a fixed price", "grey", "end")
    plot.line([(1000, fixed), (1000, got)], "orange")
    plot.text((1050, (fixed + got) / 2), "slippage", "orange", "start")
    plot.line([(0, 0), *((tao, trade["paid_out"] / UNIT) for tao, trade in trades.items())], "blue")
    plot.mark((1000, got), "blue")
    plot.text((1000, got), f"the pool gives {got:,.0f} α", "blue", "start", (4, 16))
    return plot


def supply() -> Figure:
    title = "Each halving leaves half of the rest"
    plot = Plot(title, x="years", xs=range(0, 21, 4), y="million TAO issued", ys=[0, 10.5, 15.75, 21])
    years, issued = 0.0, 0.0
    with network("supply"):
        for count in range(5):
            halving = ask("explain halving")
            minted, start = halving["now"]["minted"], (years, issued / UNIT / 1e6)
            years += (halving["threshold"] - issued) / minted / BLOCKS_A_YEAR
            issued = halving["threshold"]
            end = (years, issued / UNIT / 1e6)
            plot.line([start, end], "blue")
            plot.mark(end, "blue")
            if count < 4:
                label = f"{minted / UNIT:g} τ" + ("" if count else " a block")
                plot.text(((start[0] + end[0]) / 2, (start[1] + end[1]) / 2), label, "blue", "start", (6, 11))
            run(f"dev fund //whale {(issued - halving['issuance']) // UNIT + 10}")
    [(amount, date)] = PUBLIC_SUPPLY.findall((BOOK / "differences.md").read_text(encoding="utf-8"))
    public = int(amount.replace(",", ""))
    # It has made blocks of 1 τ up to 10.5 million, and blocks of 0.5 τ since.
    today = ((10.5e6 + 2 * (public - 10.5e6)) / BLOCKS_A_YEAR, public / 1e6)
    plot.line([today, (8, 7.5)], "ink", 1)
    plot.mark(today, "ink")
    plot.text((8.2, 7.5), "mainnet,", anchor="start")
    plot.text((8.2, 7.5), f"{date}: {public / 1e6:.1f} million", anchor="start", shift=(0, 16))
    plot.line([(0, 21), (20, 21)], "orange", 1.5, "4")
    plot.text((0.3, 19.7), "the limit", "orange", "start")
    return plot


def selling() -> Figure:
    with network("staking"):
        before_exercise = page("staking").split("## Exercise")[0]
        for command in re.findall(r"^taonet ((?:weights|stake|dev) .*)", before_exercise, re.MULTILINE):
            run(command)
        rows = ask("history --all")["epochs"]
    plot = Plot("A sale moves TAO to the others", x="block", xs=range(0, 901, 150), y="TAO per block", ys=[0, 0.3, 0.6])
    for block, event, anchor in ((250, "Ann sells", "middle"), (550, "halving", "middle"), (650, "Ben sells", "start")):
        plot.line([(block, 0), (block, 0.6)], "grey", 1, "4")
        plot.text((block, 0.6), event, "grey", anchor, (0, -10))
    for index, (colour, dashes) in enumerate((("orange", "none"), ("ink", "6 3"), ("blue", "none"))):
        points = [(row["block"], row["subnets"][index]["tao_per_block"] / UNIT) for row in rows]
        plot.line(points, colour, dashes=dashes)
        plot.text(points[8], rows[8]["subnets"][index]["name"], colour, shift=(0, -12))
    return plot


def cabal() -> Figure:
    result = ask(commands("gaming", "lab")[0])
    title = "Half of the stake is a cliff"
    x, y = "the cabal's stake, in %", "the honest side's rewards, in %"
    plot = Plot(title, x=x, xs=range(0, 71, 10), y=y, ys=[0, 50, 100])
    plot.line([(0, 100), (70, 30)], "grey", 1.5, "4")
    plot.text((70, 56), "fair share", "grey", "end")
    rows = dict(zip(result["question"]["agreements"], result["maps"][0]["kept"]))
    for agreement, colour in ((60, "orange"), (100, "blue")):
        points = [(stake, kept / 10_000) for stake, kept in zip(result["question"]["cabals"], rows[agreement])]
        plot.line(points, colour)
        for point in points:
            plot.mark(point, colour)
    plot.text((43, 41), "if it judges carelessly", "orange", "end")
    plot.text((48, 90), "if it judges well", "blue", "start")
    return plot


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="fail if a figure is out of date")
    only_checks = parser.parse_args().check
    # These variables could point the commands at a network of the user.
    for name in [name for name in os.environ if name.startswith("TAONET_")]:
        del os.environ[name]
    with tempfile.TemporaryDirectory() as folder:
        os.environ["TAONET_HOME"] = folder
        os.chdir(folder)
        for draw in (overview, agreement, clipping, emission, pool, supply, selling, cabal):
            file, svg = BOOK / f"figures/{draw.__name__}.svg", draw().svg().encode()
            if not only_checks:
                file.parent.mkdir(exist_ok=True)
                file.write_bytes(svg)
            elif not file.is_file() or file.read_bytes() != svg:
                sys.exit(f"error: {file} is out of date\ntry:   make figures, and check that its lesson still fits it")


if __name__ == "__main__":
    main()
