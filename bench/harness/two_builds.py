"""Compares two builds of tidemill on a workload: `bench/run --against OTHER`.

Both run on the same data, and the rows of both are checked.
"""
from .programs import Build
from .report import Measure, ratio_notes, values_of
from .workloads import MEMORY, Result, Workload

OTHER = "-other"


class TwoBuilds(Workload):
    """Runs each of the workload's `own_variants`, and then the same with the other build."""

    measures = [Measure("cpu_s", "CPU s", digits=3, in_full=True, ratio=True),
                Measure("wall_s", "wall s", ratio=True), MEMORY]

    def __init__(self, workload: Workload, other: Build) -> None:
        super().__init__(workload.build, workload.sizes)
        self.this, self.other = workload, type(workload)(other, workload.sizes)
        self.name = workload.name
        self.measures = [*self.measures, *workload.compared]
        self.title = f"{workload.build.tidemill}; {OTHER} is {other.tidemill}"
        self.base = {name: name + OTHER for name in workload.own_variants}
        self.variants = [name for pair in self.base.items() for name in pair]

    def keep_only(self, names: list[str]) -> str | None:
        left_out = super().keep_only(names)
        self.variants = [name for pair in self.base.items() if pair[0] in self.variants
                         for name in pair]
        return left_out

    def prepare(self) -> str | None:
        self.this.variants = self.other.variants = [name for name in self.variants if name in self.base]
        return self.this.prepare() or self.other.prepare()

    def run(self, variant: str) -> Result:
        workload = self.other if variant.endswith(OTHER) else self.this
        return workload.run_in_full(variant.removesuffix(OTHER))

    def notes(self, records: list[Result]) -> list[str]:
        lines = []
        for name, other in self.base.items():
            lines += ratio_notes(records, [(name, other), (other, name)], key="cpu_s", digits=3)
            if peaks := values_of(records, name, MEMORY.key):
                lines.append(f"{name} takes at most {max(peaks.values()):.0f} MiB")
        return lines
