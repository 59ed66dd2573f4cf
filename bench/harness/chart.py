"""The headline's chart as SVG. It has its own background, so it is legible on a page of any colour."""
import itertools
import math
from dataclasses import dataclass
from statistics import median

TITLE = "CPU time of other engines, as a multiple of tidemill's"
WIDTH, MARGIN, LEFT, RIGHT, TOP = 760, 16, 190, 630, 92  # the bars lie between LEFT and RIGHT
ROW, BAR, GAP = 19, 14, 9
TICKS_MAX = 10
STYLE = """<style>
text { font: 13px sans-serif; fill: #1f2328 } .strong { font-weight: bold }
.back { fill: #ffffff } .work { fill: #4b93e0 } .compilers { fill: #f3c880 }
.grid { stroke: #d8dee4 } .ink { stroke: #1f2328 }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 } .back { fill: #0d1117 } .work { fill: #2f6fbd } .compilers { fill: #a5762a }
  .grid { stroke: #30363d } .ink { stroke: #e6edf3 }
}
</style>"""


@dataclass
class Bar:
    job: str
    peer: str
    ratios: list[float]  # of the peer's CPU time to tidemill's, by round
    without_compilers: list[float]


def _text(x: float, y: float, words: str, anchor: str = "start", is_strong: bool = False) -> str:
    style = ' class="strong"' if is_strong else ""
    return f'<text x="{x:.1f}" y="{y + 4.5}" text-anchor="{anchor}"{style}>{words}</text>'


def _box(style: str, x: float, y: float, width: float) -> str:
    return f'<rect class="{style}" x="{x}" y="{y - BAR / 2}" width="{width:.1f}" height="{BAR}"/>'


def _whisker(low: float, high: float, y: float) -> str:
    return f'<path class="ink" d="M{low:.1f} {y - 4}v8m0 -4H{high:.1f}m0 -4v8"/>'


def _heading() -> list[str]:
    return [_text(MARGIN, 22, TITLE, is_strong=True),
            _box("work", MARGIN, 47, BAR), _text(36, 47, "without the JVM's compilers"),
            _box("compilers", 240, 47, BAR), _text(260, 47, "compilers"),
            _whisker(350, 374, 47), _text(382, 47, "lowest and highest round"),
            _text(RIGHT + 45, TOP - 16, "in all", "end"), _text(WIDTH - MARGIN, TOP - 16, "without", "end")]


def _row(bar: Bar, y: float, unit: float) -> list[str]:
    whole, work = median(bar.ratios), median(bar.without_compilers)
    digits = 2 if whole < 1 else 1
    parts = [_text(LEFT - 8, y, bar.peer, "end"), _text(RIGHT + 45, y, f"{whole:.{digits}f}", "end")]
    if work < whole:
        parts += [_box("compilers", LEFT, y, whole * unit),
                  _text(WIDTH - MARGIN, y, f"{work:.{digits}f}", "end")]
    return [*parts, _box("work", LEFT, y, work * unit),
            _whisker(LEFT + min(bar.ratios) * unit, LEFT + max(bar.ratios) * unit, y)]


def svg(bars: list[Bar]) -> str:
    most = max(max(bar.ratios) for bar in bars)
    step = math.ceil(most / TICKS_MAX)
    ticks = range(0, math.ceil(most) + step, step)
    unit, y = (RIGHT - LEFT) / ticks[-1], TOP + GAP
    rows = []
    for job, own in itertools.groupby(bars, lambda bar: bar.job):
        rows.append(_text(MARGIN, y, job, is_strong=True))
        for bar in own:
            rows += _row(bar, y, unit)
            y += ROW
        y += GAP
    height = y + MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}" role="img">', f"<title>{TITLE}</title>", STYLE,
        f'<rect class="back" width="{WIDTH}" height="{height}" rx="6"/>', *_heading(),
        *(f'<path class="grid" d="M{LEFT + tick * unit:.1f} {TOP - 4}V{y - BAR}"/>' for tick in ticks),
        *(_text(LEFT + tick * unit, y - 3, str(tick), "middle") for tick in ticks), *rows,
        f'<path class="ink" stroke-dasharray="4 3" d="M{LEFT + unit:.1f} {TOP - 6}V{y - BAR}"/>',
        _text(LEFT + unit, TOP - 16, "tidemill", "middle"), "</svg>\n"])
