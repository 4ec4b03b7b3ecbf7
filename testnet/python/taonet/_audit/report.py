"""The audit as one HTML page without scripts, in the style of the program's reports."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from html import escape

from .._sim import Sim
from .cards import Card, cards, headline, side_notes
from .rows import AuditRow, tao

STYLE = """
header { padding-bottom: .8rem; }
main.audit { grid-template-columns: minmax(0, 68rem); justify-content: center; }
.lead { font-size: 1.15rem; font-weight: 600; }
h3 { font-size: 1rem; }
p, ul { margin-top: .3rem; }
ul { padding-left: 1.2rem; }
article { display: grid; grid-template-columns: minmax(0, 1fr) 22rem; gap: .6rem 2rem; }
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
code { overflow-wrap: anywhere; }
summary { cursor: pointer; }
.example { margin: .5rem 0; table-layout: fixed; }
.example caption { text-align: left; }
.example th, .example td { text-align: left; white-space: normal; vertical-align: top; }
.example tr > :first-child { width: 4.5rem; }
@media (max-width: 750px) { article { grid-template-columns: 1fr; } tr > :nth-child(n + 4) { display: none; } }
"""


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


def paragraphs(lines: Mapping[str, str]) -> str:
    return "".join(f"<p><b>{label}</b> {escape(line)}</p>" for label, line in lines.items() if line)


def listed(lines: Iterable[str]) -> str:
    return "<ul>" + "".join(f"<li>{prose(one)}</li>" for one in lines) + "</ul>"


def prose(text: str) -> str:
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text))


def example(row: AuditRow) -> str:
    """The honest and the forged answer side by side, each above its score."""
    if not row.example:
        return ""
    shown = {name: f"<code>{escape(text)}</code>" for name, text in row.example.items()}
    cells = {"Score": (shown["Honest score"], shown["Attacker's score"])}
    if "Question" in shown:
        cells = {"Answer": (shown["Honest answer"], shown["Forged answer"]), **cells}
    body = "".join(
        f'<tr><th scope="row">{name}</th><td>{one}</td><td>{two}</td></tr>' for name, (one, two) in cells.items()
    )
    caption = f"For {shown['Question']}, and after that round:" if "Question" in shown else "After the last round:"
    head = '<tr><td></td><th scope="col">Honest</th><th scope="col">Attacker</th></tr>'
    return f'<table class="example"><caption>{caption}</caption><thead>{head}</thead><tbody>{body}</tbody></table>'


def card(one: Card) -> str:
    row, facts = one.lead, amounts(one.lead)
    if row.smallest_stake:
        facts["Smallest stake"] = f"{row.smallest_stake:.0%}"
    numbers = "".join(f"<div><dt>{name}</dt><dd>{value}</dd></div>" for name, value in facts.items())
    lost = ", ".join(name if count == 1 else f"{count} times {name}" for name, count in Counter(row.lost).items())
    text = paragraphs({f"{escape(row.name)}:": f"{row.did} {row.detail}"}) + example(row)
    text += paragraphs({"Try:": row.advice})
    if attack := next((own.attack for own in (row, *one.others) if own.attack), None):
        text += f"<p><b>For a test:</b> <code>{escape(repr(attack))}</code></p>"
    text += paragraphs({"Lost a UID:": lost, "Same cause:": "; ".join(other.name for other in one.others)})
    plot = curves(row.earned_by_epoch) if row.earned_by_epoch else ""
    if len(row.gain_by_stake) > 1:
        plot = bars("Gain by share of the stake", {f"{at:.0%}": gain for at, gain in row.gain_by_stake.items()}, "+")
    side = f'{plot}<dl>{numbers}</dl><p class="hint">The twin: {escape(row.twin)}.</p>' if facts else ""
    return f"<article><div><h3>{escape(one.title)}</h3>{text}</div><div>{side}</div></article>"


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
    unclear = [f"{row.name}: {row.detail}" for row in rows if row.verdict == "unclear"]
    parts = {"Flaws of your scoring": "".join(map(card, cards(rows)))}
    lists = {
        "Unclear: neither found nor ruled out": unclear,
        "Also worth knowing": side_notes(rows),
        "Not tried": not_tried,
    }
    parts |= {title: listed(lines) for title, lines in lists.items() if lines}
    for group in dict.fromkeys(row.group for row in rows):
        own = [row for row in rows if row.group == group]
        title = "All checks" if group == "checks" else f"All attacks of {group}"
        verdicts = ", ".join(
            f"{count} {verdict}" for verdict, count in sorted(Counter(row.verdict for row in own).items())
        )
        parts[title] = f"<details><summary>{verdicts}</summary>{table(own)}</details>"
    about = "".join(f'<p class="hint">{prose(note)}</p>' for note in notes)
    body = "\n".join(f"<section><h2>{title}</h2>{part}</section>" for title, part in parts.items() if part)
    return f"""<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>taonet audit</title><style>{common_style()}{STYLE}</style></head>
<body><header><h1><b>τ</b> taonet <span>audit</span></h1></header><main class="audit">
<section><article><div><p class="lead">{headline(rows)}</p>{about}</div>
{bars("Pay of an honest miner per epoch", pay)}</article></section>
{body}</main></body></html>
"""
