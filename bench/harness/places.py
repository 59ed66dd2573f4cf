"""Where everything is, and the sizes of a session of benchmarks."""
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BENCH = ROOT / "bench"
BUILD = ROOT / "build" / "bench"
DATA = BUILD / "data"
PEERS = BENCH / "peers"
BY_HAND = BENCH / "by_hand"

WORDS = 36_500_000  # 200 MB
FILES = 8
EVENTS = 10_000_000  # 2.5 GB
EVENT_FILES = 40
GROWTH_RECORDS = 300_000
AUCTION_EVENTS = 1_000_000  # 270 MB
BATCH_BYTES = "batch_bytes=8MiB"  # a job option: about as large as Flink's mini-batches


@dataclass
class Sizes:
    """How much is done: in full, or just enough to see that it works."""

    runs: int = 5
    words: int = WORDS
    events: int = EVENTS
    auction_events: int = AUCTION_EVENTS
    growth_records: int = GROWTH_RECORDS
    growth_runs: int = 1
    copies: int = 4  # of the files, for exactly_once: several seconds
    commits: int = 60
    commit_keys: int = 100_000
    starts: int = 20
    latency_ms: int = 5_000  # for which lines are sent
    quiet_s: float = 60  # most that a workload waits for a quiet machine
    warming_jobs: int = 2  # that a JVM of Flink runs before it is measured
    settle_s: float = 3  # for which a job must be idle before its store counts as settled
    results: Path = BUILD / "results.jsonl"

    @staticmethod
    def quick():
        return Sizes(runs=1, words=182_500, events=20_000, auction_events=2_000, copies=1,
                     commits=4, commit_keys=2_000, starts=2, quiet_s=0, warming_jobs=0,
                     latency_ms=100, growth_records=20_000, settle_s=0.1, results=BUILD / "quick.jsonl")
