"""The audit as one HTML page without scripts, in the style of the program's reports."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from html import escape

from .._sim import Sim
from .rows import AuditRow, tao

TITLES = {
    "scoring": "Flaws of your scoring",
    "unclear": "Unclear: these may be luck",
    "network": "What your parameters and prices allow",
    "yuma": "What Yuma allows on every subnet",
}
STYLE = """
header { padding-bottom: .8rem; }
main.audit { grid-template-columns: minmax(0, 68rem); justify-content: center; }
.lead { font-size: 1.15rem; font-weight: 600; }
h3 { font-size: 1rem; }
p, ul { margin-top: .3rem; }
ul { padding-left: 1.2rem; }
article { display: grid; grid-template-columns: 1fr 22rem; gap: .6rem 2rem; }
h2 ~ article { margin-top: .8rem; padding-top: .8rem; border-top: 1px solid var(--line); }
article dl { display: flex; flex-wrap: wrap; gap: .2rem 1.4rem; margin-top: .5rem; }
article dd { font-size: 1rem; }
svg { display: block; width: 100%; max-width: 28rem; fill: var(--muted); font-size: 12px; }
polyline { fill: none; stroke: currentColor; stroke-width: 2; }
.twin { color: var(--accent); stroke-dasharray: 5 4; }
.bars { display: grid; grid-template-columns: auto 1fr auto; gap: .2rem .6rem; align-items: center; }
.bars i { height: .7rem; min-width: 1px; border-radius: 2px; background: var(--accent); }
.scroll { margin-top: .5rem; overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; }
th, td { padding: .3rem .5rem; border-bottom: 1px solid var(--line); text-align: right; white-space: nowrap; }
th:first-child { padding-left: 0; text-align: left; white-space: normal; }
th { font-weight: 400; }
th small { display: block; }
thead { color: var(--muted); }
@media (max-width: 750px) { article { grid-template-columns: 1fr; } tr > :nth-child(n + 4) { display: none; } }
"""


def sections(rows: Sequence[AuditRow]) -> dict[str, list[AuditRow]]:
    """What was found, by title: first the checks, and then the largest gains."""
    ordered = sorted(rows, key=lambda row: (row.group, -row.gain if row.group == "miners" else 0))
    # Many attacks end in the same exception, which is told once.
    ordered = list({row.name if row.earned_by_epoch else row.detail: row for row in ordered}.values())
    groups = {key: [row for row in ordered if key == (row.cause if row.found else row.verdict)] for key in TITLES}
    return {TITLES[key]: group for key, group in groups.items() if group}


def headline(rows: Sequence[AuditRow]) -> str:
    count = sum(row.found and row.cause == "scoring" for row in rows)
    sentence = f"{count or 'None'} of {len(rows)} checks and attacks found a flaw of the scoring."
    return sentence if count else f"{sentence} Others may."


def bars(caption: str, values: Mapping[str, float], sign: str = "") -> str:
    low = min(0, *values.values())
    span = max(0, *values.values()) - low or 1
    rows = "".join(
        f'<span>{escape(name)}</span><i style="margin-left:{(min(value, 0) - low) / span:.1%};'
        f'width:{abs(value) / span:.1%}"></i><span>{tao(value, sign)}</span>'
        for name, value in values.items()
    )
    return f'<figure><figcaption class="hint">{caption}</figcaption><div class="bars">{rows}</div></figure>'


def curves(epochs: Sequence[tuple[float, float]]) -> str:
    top, step = max(map(max, epochs)), 240 / (len(epochs) - 1)
    own, twin = (
        " ".join(f"{76 + at * step:.1f},{88 - 80 * value / (top or 1):.1f}" for at, value in enumerate(side))
        for side in zip(*epochs)
    )
    return f"""<figure><figcaption class="hint">Pay per epoch: <span class="failed">── attacker</span>
<span class="twin">- - honest twin</span></figcaption>
<svg viewBox="0 0 320 106" role="img" aria-label="The pay of the attacker and of its twin in each epoch">
<path d="M76 4V88H318" fill="none" stroke="var(--line)"/><text x="76" y="103">epoch 1</text><g text-anchor="end">
<text x="70" y="12">{tao(top)}</text><text x="70" y="90">0</text><text x="318" y="103">{len(epochs)}</text></g>
<polyline class="failed" points="{own}"/><polyline class="twin" points="{twin}"/></svg></figure>"""


def amounts(row: AuditRow) -> dict[str, str]:
    if not row.earned_by_epoch:
        return {}
    return {
        "Gain": tao(row.gain, "+"),
        "Earned": tao(row.earned),
        "Paid": tao(row.paid),
        "Twin earned": tao(row.twin_earned),
        "Twin paid": tao(row.twin_paid),
    }


def card(row: AuditRow) -> str:
    facts = amounts(row) | ({"Smallest stake": f"{row.smallest_stake:.0%}"} if row.smallest_stake else {})
    listed = "".join(f"<div><dt>{name}</dt><dd>{value}</dd></div>" for name, value in facts.items())
    lines = {"": row.detail, "Lost a UID: ": ", ".join(row.lost), "Try: ": row.advice}
    text = "".join(f"<p><b>{label}</b>{escape(line)}</p>" for label, line in lines.items() if line)
    plot = curves(row.earned_by_epoch) if row.earned_by_epoch else ""
    if len(row.gain_by_stake) > 1:
        plot = bars("Gain by share of the stake", {f"{at:.0%}": gain for at, gain in row.gain_by_stake.items()}, "+")
    return f"<article><div><h3>{escape(row.name)}</h3>{text}<dl>{listed}</dl></div>{plot}</article>"


def table(rows: Sequence[AuditRow]) -> str:
    columns = max((list(amounts(row)) for row in rows), key=len)
    head = "".join(f"<th>{name}</th>" for name in ["Name", "Verdict", *columns, "Seeds"])
    body = "".join(
        f'<tr><th scope="row">{escape(row.name)}<small>{escape(row.detail)}</small></th>'
        f'<td class="{"failed" if row.found else "hint"}">{row.verdict}</td>'
        + "".join(f"<td>{amounts(row).get(name, '')}</td>" for name in columns)
        + f"<td>{row.seeds}</td></tr>"
        for row in rows
    )
    return f'<div class="scroll" tabindex="0"><table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table></div>'


def common_style() -> str:
    with Sim({"subnet": [{"name": "empty"}]}) as sim:
        return str(sim._pipe.ask("report", about="")).partition("<style>")[2].partition("</style>")[0]


def page(rows: Sequence[AuditRow], not_tried: Sequence[str], notes: Sequence[str], pay: Mapping[str, float]) -> str:
    parts = {title: "".join(map(card, found)) for title, found in sections(rows).items()}
    parts["Not tried"] = "<ul>" + "".join(f"<li>{escape(one)}</li>" for one in not_tried) + "</ul>"
    for group in dict.fromkeys(row.group for row in rows):
        title = "All checks" if group == "checks" else f"All attacks of {group}"
        parts[title] = table([row for row in rows if row.group == group])
    about = "".join(f'<p class="hint">{escape(note)}</p>' for note in notes)
    body = "\n".join(f"<section><h2>{title}</h2>{part}</section>" for title, part in parts.items())
    return f"""<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>taonet audit</title><style>{common_style()}{STYLE}</style></head>
<body><header><h1><b>τ</b> taonet <span>audit</span></h1></header><main class="audit">
<section><article><div><p class="lead">{headline(rows)}</p>{about}</div>
{bars("Pay of an honest miner per epoch", pay)}</article></section>
{body}</main></body></html>
"""
