"""JSON to Parquet, beside DuckDB's COPY: CPU time, memory, and the size of the files."""
from collections.abc import Iterator

from . import machine
from .parquet_input import KINDS, generated
from .places import BENCH, PEERS, ROOT
from .programs import Failure, call, run, scratch
from .report import Measure
from .workloads import MEMORY, Result, Workload

COPY = PEERS / "duckdb" / "parquet_copy.py"


class Parquet(Workload):
    name = "parquet"
    title = "a JSON file to Parquet with zstd; of DuckDB, only the CPU time of COPY counts"
    variants = [kind + peer for kind in KINDS for peer in ("", "-duckdb")]
    base = {kind: f"{kind}-duckdb" for kind in KINDS}
    measures = [Measure("cpu_s", "CPU s", in_full=True, ratio=True),
                Measure("file_bytes", "MB", scale=1e-6, ratio=True), MEMORY]
    is_only_named = True

    def prepare(self) -> str | None:
        self.measure = self.build.measure()
        try:
            self.python = call([ROOT / "tools" / "readers"]).strip()
        except Failure as why:
            return str(why).splitlines()[-1]
        return None

    def groups(self) -> Iterator[list[str]]:
        for kind in KINDS:
            yield [v for v in self.variants if v.partition("-")[0] == kind]

    def run(self, variant: str) -> Result:
        kind, _, peer = variant.partition("-")
        source, folder = generated(kind, self.sizes.events // 10), scratch(self.name)
        out = folder / "out"
        out.mkdir()
        machine.warm([source])
        result = run(self.measure, folder, [self.python, COPY, "copy", source, out] if peer else [
            self.build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
            "--set", f"input={source.parent}", "--set", f"output={out}", BENCH / "parquet.lua"])
        if "note" in result:
            return result
        if peer:
            result["cpu_s"] = float((folder / "output").read_text())
        result["file_bytes"] = sum(path.stat().st_size for path in out.glob("part-*"))
        verdict = call([self.python, COPY, "check", source, out]).strip()
        return result if verdict == "equal" else {**result, "note": verdict}
