"""From a line on a socket to its row. Each millisecond has a key of its own, so a row tells when
its lines were sent."""
import json
import os
import select
import socket
import subprocess
import time
from collections import Counter

from . import machine
from .places import BENCH
from .programs import scratch
from .report import Measure, quantile
from .workloads import Workload

LINES_PER_MS = 10
PATIENCE_S = 60


def connect(port, job):
    """@return a connection, once the job listens"""
    while job.poll() is None:
        try:
            line = socket.create_connection(("127.0.0.1", port))
            line.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return line
        except ConnectionRefusedError:
            time.sleep(0.01)
    raise OSError(f"exit code {job.returncode}")


def exchange(line, rows, keys):
    """Send at a steady rate, and read. @return lines by key, and the milliseconds of each line"""
    counts, delays, rest, sent = Counter(), [], b"", 0
    begin = time.monotonic()
    while len(delays) < keys * LINES_PER_MS:
        while sent < keys and begin + sent / 1000 <= time.monotonic():
            line.sendall(b"%d\n" % sent * LINES_PER_MS)
            sent += 1
        is_ready = select.select([rows], [], [], 0.0005 if sent < keys else PATIENCE_S)[0]
        if not is_ready and sent < keys:
            continue
        text = os.read(rows, 1 << 16) if is_ready else b""
        if not text:
            break
        now_ms = (time.monotonic() - begin) * 1000
        *whole, rest = (rest + text).split(b"\n")
        for key, count in map(json.loads, whole):
            counts[key] += count
            delays += [now_ms - key] * count  # from when it was due: a late sender hides nothing
    return counts, delays


class Latency(Workload):
    name = "latency"
    title = "from a line on a socket to its row: 10,000 lines a second, batches of 20 ms"
    variants = ["listen"]
    measures = [Measure("p99_ms", "p99 ms", digits=1, in_full=True),
                Measure("median_ms", "median ms", digits=1),
                Measure("sync_p99_ms", "disk's sync, p99 ms", digits=1)]

    def run(self, variant):
        folder, keys = scratch(self.name), self.sizes.latency_ms
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        command = [self.build.tidemill, "run", "--quiet", "--data", folder / "data",
                   "--set", f"address=tcp://127.0.0.1:{port}", BENCH / "latency.lua"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as job:
            try:
                with connect(port, job) as line:
                    counts, delays = exchange(line, job.stdout.fileno(), keys)
            except (OSError, ValueError) as e:
                return {"note": str(e)}
            finally:
                job.kill()
        if counts != dict.fromkeys(range(keys), LINES_PER_MS):
            return {"note": f"wrong counts: {len(delays)} lines of {keys * LINES_PER_MS}"}
        syncs = [machine.sync_ms(folder / "sync") for _ in range(100)]
        return {"p99_ms": quantile(delays, 0.99), "median_ms": quantile(delays, 0.5),
                "sync_p99_ms": quantile(syncs, 0.99)}
