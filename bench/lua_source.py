#!/usr/bin/python3
"""How many lines a second a job gets from a source in Lua, beside the same lines from a file.

The source gives pages of 1,000: the bodies of a web server, strings that it makes, or tables. The
job decodes them and sums a field. Exit code 1 when a sum is wrong, or a second of the job's
processor time brings fewer than 500,000 lines.
"""
import argparse
import http.server
import json
import os
import shutil
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True

from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import TIMEOUT_S, scratch  # noqa: E402

PAGE, RATE_MIN = 1000, 500_000
WAYS = ("file", "http", "strings", "tables")
PAGES: dict[str, bytes] = {}


class Pages(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(PAGES[self.path])))
        self.end_headers()
        self.wfile.write(PAGES[self.path])


def measure(command: list[str], folder: Path, lines: int) -> tuple[float, float]:
    """@return seconds of the clock, and of the processor"""
    shutil.rmtree(folder / ".tidemill", ignore_errors=True)
    began, used = time.monotonic(), sum(os.times()[2:4])
    ended = subprocess.run(command, cwd=folder, capture_output=True, timeout=TIMEOUT_S)
    total = sum(json.loads(line)[1] for line in ended.stdout.splitlines())
    if ended.returncode != 0 or total != lines * (lines + 1) // 2:
        sys.exit(f"{command[-1]}: the sum is {total}\n{ended.stderr.decode()}")
    return time.monotonic() - began, sum(os.times()[2:4]) - used


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pages", type=int, default=2000)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--program", type=Path, default=ROOT / "build/tidemill")
    given = parser.parse_args()
    lines, folder = given.pages * PAGE, scratch("lua_source")
    for after in range(0, lines, PAGE):
        PAGES[f"/{after}"] = b"".join(b'{"n":%d,"device":"meter-17","watts":230.5}\n' % (after + i)
                                      for i in range(1, PAGE + 1))
    (folder / "in").mkdir()
    (folder / "in/all.json").write_bytes(b"".join(PAGES.values()))
    server = http.server.HTTPServer(("127.0.0.1", 0), Pages)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    command = [str(given.program.resolve()), "run", "--once", str(BENCH / "lua_source.lua"),
               "--set", f"lines={lines}", "--set", f"url=http://127.0.0.1:{server.server_port}/"]
    runs = [{way: measure([*command, "--set", f"way={way}"], folder, lines) for way in WAYS}
            for _ in range(given.runs)]
    shutil.rmtree(folder)
    wall, cpu = ({way: statistics.median(run[way][i] for run in runs) for way in WAYS}
                 for i in (0, 1))
    print("| lines from | a second | a second of CPU | CPU / file |\n|---|---|---|---|")
    for way in WAYS:
        print(f"| {way} | {lines / wall[way]:,.0f} | {lines / cpu[way]:,.0f} "
              f"| {cpu[way] / cpu['file']:.1f} |")
    return int(lines / max(cpu.values()) < RATE_MIN)


if __name__ == "__main__":
    sys.exit(main())
