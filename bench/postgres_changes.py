#!/usr/bin/python3
"""What job:postgres costs beside PostgreSQL's own clients, with the server's CPU time on both sides.

The snapshot of pgbench's tables is compared with COPY into a file. Following pgbench's transactions
is compared with pg_recvlogical into a file: first a backlog of them, then while pgbench runs.
"""
import argparse
import collections
import json
import os
import random
import runpy
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

BENCH = Path(__file__).resolve().parent
QUERIES = {"rows": "SELECT bid, bbalance FROM pgbench_branches",
           "rollup": "SELECT bid, sum(abalance) FROM pgbench_accounts GROUP BY 1"}
LIVE_S, LIVE_RATE, BATCH_MS = 10, 2000, 100


def cpu_s(pid: int | str, of_children: bool = False) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[13:15] if of_children else fields[11:13])) / os.sysconf("SC_CLK_TCK")


class Round:
    def __init__(self, server: Any, program: Path, folder: Path) -> None:
        self.server, self.program, self.folder = server, program, folder
        self.url = f"postgres://mill@127.0.0.1:{server.port}/postgres"
        self.psql = [server.programs / "psql", "-XAtq", "-vON_ERROR_STOP=1", self.url]
        self.receive = [server.programs / "pg_recvlogical", "-d", self.url, "--start", "-Speer",
                        "-oproto_version=1", "-opublication_names=rows", "-f", folder / "changes"]

    def sql(self, statement: str) -> list[str]:
        return subprocess.check_output([*self.psql, "-c", statement], text=True).split()

    def pgbench(self, *words: object) -> None:
        subprocess.run([self.server.programs / "pgbench", *map(str, words), self.url], check=True,
                       capture_output=True)

    def job(self, variant: str, *words: str) -> list[Any]:
        return [self.program, "run", "--quiet", *words, "--data", self.folder / variant, "--set",
                f"url={self.url}", "--set", f"variant={variant}", BENCH / "postgres_changes.lua"]

    def start(self, name: str, command: list[Any]) -> "subprocess.Popen[bytes]":
        with open(self.folder / f"{name}.out", "ab") as out:
            return subprocess.Popen(command, stdout=out)

    def of_ended_backends(self) -> float:
        time.sleep(0.3)  # the server counts a process once it has ended
        return cpu_s(self.server.process.pid, of_children=True)

    def measure(self, name: str, command: list[Any]) -> float:
        """The CPU time of a program that ends by itself, and of its processes in the server."""
        before = self.of_ended_backends()
        process = self.start(name, command)
        _, status, usage = os.wait4(process.pid, 0)
        total = usage.ru_utime + usage.ru_stime + self.of_ended_backends() - before
        if status != 0:
            sys.exit(f"{name} has failed")
        if name in QUERIES:
            rows = dict(map(json.loads, (self.folder / f"{name}.out").read_text().split()))
            if sorted(f"{k}|{v}" for k, v in rows.items()) != sorted(self.sql(QUERIES[name])):
                sys.exit(f"the rows of {name} are wrong")
        return total

    def run_jobs(self) -> dict[str, float]:
        return {name: self.measure(name, self.job(name, "--once")) for name in QUERIES}

    def snapshot(self, scale: int) -> dict[str, float]:
        self.pgbench("-i", "-s", scale)
        self.sql("ALTER TABLE pgbench_history REPLICA IDENTITY FULL")
        copy = [*self.psql, "-c", "COPY pgbench_accounts TO STDOUT"]
        return {"peer": self.measure("copy", copy), **self.run_jobs()}

    def catch_up(self) -> dict[str, float]:
        end = self.sql("SELECT pg_current_wal_lsn()")[0]
        return {"peer": self.measure("peer", [*self.receive, "-E", end]), **self.run_jobs()}

    def backlog(self, transactions: int) -> dict[str, float]:
        self.sql("SELECT pg_create_logical_replication_slot('peer', 'pgoutput')")
        self.pgbench("-n", "-M", "prepared", "-c", 2, "-t", transactions // 2)
        return self.catch_up()

    def live(self, name: str) -> float:
        process = self.start(name, self.job(name) if name in QUERIES else self.receive)
        time.sleep(3)  # the server reads its WAL from the slot's beginning
        pids = [str(process.pid), *self.sql("SELECT pid FROM pg_stat_activity WHERE "
                                            "application_name IN ('tidemill', 'pg_recvlogical')")]
        before = sum(map(cpu_s, pids))
        self.pgbench("-n", "-M", "prepared", "-R", LIVE_RATE, "-t", LIVE_RATE * LIVE_S)
        time.sleep(1.5)  # the last batch
        total = sum(map(cpu_s, pids)) - before
        process.send_signal(signal.SIGINT)
        process.wait()
        self.catch_up()
        return total

    def delays_ms(self) -> list[float]:
        """From sending an UPDATE until its row is read from the job's output."""
        pipe, delays = subprocess.PIPE, []
        command = self.job("rows", "--set", f"batch={BATCH_MS}ms")
        with subprocess.Popen(command, stdout=pipe) as job, \
                subprocess.Popen(self.psql, stdin=pipe, bufsize=0) as psql:
            assert job.stdout and psql.stdin
            for n in range(10**9, 10**9 + 51):
                time.sleep(random.random() * BATCH_MS / 1000)
                begun = time.monotonic()
                psql.stdin.write(b"UPDATE pgbench_branches SET bbalance = %d WHERE bid = 1;\n" % n)
                if json.loads(job.stdout.readline()) != [1, n]:
                    sys.exit("a row is wrong")
                delays.append((time.monotonic() - begun) * 1000)
            job.terminate()
        return delays[1:]  # the first includes the start


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=Path, default=BENCH.parent / "build/tidemill")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--scale", type=int, default=10, help="each has 100,000 accounts")
    parser.add_argument("--transactions", type=int, default=100000, help="each has 4 changes")
    given = parser.parse_args()
    kind = runpy.run_path(str(BENCH.parent / "tests/databases/servers.py"))["Postgres"]
    settings = ["wal_level=logical", "autovacuum=off", "fsync=off", "max_slot_wal_keep_size=9GB"]
    results, delays = collections.defaultdict(list), []
    for _ in range(given.runs):
        with kind(settings) as server, tempfile.TemporaryDirectory() as folder:
            one = Round(server, given.program, Path(folder))
            results["snapshot"].append(one.snapshot(given.scale))
            results["backlog"].append(one.backlog(given.transactions))
            results["live"].append({name: one.live(name) for name in ("peer", *QUERIES)})
            delays += one.delays_ms()
    for part, rounds in results.items():
        for name in QUERIES:
            ratios = sorted(r[name] / r["peer"] for r in rounds)
            print(f"{part}, {name}: {statistics.median(r[name] for r in rounds):.2f} CPU s, "
                  f"{statistics.median(ratios):.1f} times the peer's "
                  f"({ratios[0]:.1f} to {ratios[-1]:.1f})")
    print(f"with batches of {BATCH_MS} ms, a change reaches its row in "
          f"{statistics.median(delays):.0f} ms at the median, and {max(delays):.0f} ms at most")


if __name__ == "__main__":
    main()
