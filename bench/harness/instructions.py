"""Counts the instructions of a workload with Valgrind. Unlike its time, they do not depend on the
machine's other load. The programs must be those of relink.py."""
import re
import shlex
import shutil
from pathlib import Path

from .growth import Growth
from .nexmark import Nexmark
from .parquet import Parquet
from .passthrough import JsonPassthrough
from .percentile import Percentile
from .places import AUCTION_EVENTS, BENCH, BUILD, EVENTS, GROWTH_RECORDS, WORDS, Sizes
from .programs import CFLAGS, Build, Failure, call
from .rules import Rules
from .sizing import SizingKeys
from .workloads import WordCount, Workload
from .ysb import Ysb

WORKLOADS: dict[str, type[Workload]] = {w.name: w for w in (
    WordCount, Ysb, JsonPassthrough, Percentile, Parquet, Nexmark, Rules, Growth, SizingKeys)}
# Other programs or settings.
NOT_COUNTED = r"c-1|hand-1|.*-(2|cc|duckdb|random|tenth|small|wide|backlog)"
FOLDER = BUILD / "count"

# A job is slower under Valgrind, so it gets a longer deadline, and longer batches if cut by time.
SCRIPT = """#!/bin/sh
case " $* " in *" --cut time "*) set -- "$@" --option batch=10s ;; esac
VALGRIND_LIB={folder} exec valgrind --quiet --tool=count --smc-check=none --log-file={folder}/log \\
   {program} "$@" --option deadline=250s --option workers=1
"""


def variants_of(name: str, only: list[str] | None = None) -> list[str]:
    """Those that run tidemill with one worker."""
    return [v for v in WORKLOADS[name].variants if not re.fullmatch(NOT_COUNTED, v)
            and (not only or v in only or v.partition("-")[0] in only)]


def sizes_of(share: float) -> Sizes:
    return Sizes(words=round(WORDS * share), events=round(EVENTS * share),
                 auction_events=round(AUCTION_EVENTS * share),
                 growth_records=round(GROWTH_RECORDS * share))


def make_tool() -> None:
    """Builds count.c as Valgrind builds its own tools: without libc, at a fixed address."""
    def ask(option: str) -> str:
        return str(call(["pkg-config", option, "valgrind"])).strip()

    if not shutil.which("valgrind"):
        raise Failure("valgrind is missing, which counts the instructions: install it")
    arch, platform = ask("--variable=arch"), ask("--variable=platform")
    tool, source = FOLDER / f"count-{platform}", BENCH / "count.c"
    if tool.exists() and tool.stat().st_mtime > source.stat().st_mtime:
        return
    FOLDER.mkdir(parents=True, exist_ok=True)
    shutil.copy(Path(ask("--variable=prefix"), f"libexec/valgrind/vgpreload_core-{platform}.so"),
                FOLDER)
    call(["cc", *CFLAGS, "-isystem", ask("--variable=includedir"), f"-DVGA_{arch}", "-DVGO_linux",
          f"-DVGP_{arch}_linux", "-fno-stack-protector", "-fno-builtin", "-static", "-nostdlib",
          "-u", "_start", f"-Wl,-Ttext-segment={ask('--variable=valt_load_address')}",
          "-o", tool, source, *ask("--libs").split(), f"-lgcc-sup-{platform}"])


class Counter:
    """Runs the variants of a workload with any of the programs."""

    def __init__(self, name: str, variants: list[str], share: float) -> None:
        make_tool()
        self.workload = WORKLOADS[name](Build(FOLDER / "tidemill", is_given=True), sizes_of(share))
        self.workload.variants = variants
        left_out = self.workload.prepare()
        if left_out:
            raise Failure(f"{name} cannot run: {left_out}")

    def count(self, program: Path, variant: str) -> int:
        """@return the instructions of all threads, in a run whose rows were right"""
        script = self.workload.build.tidemill
        script.write_text(SCRIPT.format(folder=shlex.quote(str(FOLDER)),
                                        program=shlex.quote(str(program))))
        script.chmod(0o755)
        wrong = self.workload.run_in_full(variant).get("note")
        if wrong:
            raise Failure(f"{self.workload.name} {variant} with {program}: {wrong}")
        return int((FOLDER / "log").read_bytes().rpartition(b"instructions:")[2])
