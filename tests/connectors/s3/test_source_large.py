"""file_stream("s3://...") with more objects and bytes than a test can put into MinIO. A mock on
loopback makes them up, and answers the first request for each page with 503."""
import bisect
import http.server
import pathlib
import re
import threading
import urllib.parse

import pytest

from harness import SLOW, check, check_equal
from s3_reading import Reader
from servers import HOST

LINE = 64


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize, disable_nagle_algorithm = "HTTP/1.1", -1, True

    def do_GET(self):
        path, _, query = self.path.partition("?")
        if query:
            return self.page(dict(urllib.parse.parse_qsl(query)))
        first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
        line = path.rpartition("/")[2].ljust(LINE - 1) + "\n"
        self.answer(206, line * ((last + 1 - first) // LINE),
                    {"ETag": '"1"', "Content-Range": f"bytes {first}-{last}/{self.server.size}"})

    def page(self, query):
        after = query.get("continuation-token") or query.get("start-after", "")
        if after not in self.server.asked:
            self.server.asked.add(after)
            return self.answer(503, "<Error><Code>SlowDown</Code></Error>", {})
        self.server.pages += 1
        at = bisect.bisect(self.server.keys, after)
        keys = self.server.keys[at:at + 1000]
        more = f"true</IsTruncated><NextContinuationToken>{keys[-1]}</NextContinuationToken>"
        self.answer(200, "<ListBucketResult><IsTruncated>" + (
            "false</IsTruncated>" if keys[-1] == self.server.keys[-1] else more) + "".join(
            f'<Contents><Key>{key}</Key><ETag>"1"</ETag><Size>{self.server.size}</Size>'
            "<LastModified>2024-05-13T10:00:00.000Z</LastModified></Contents>" for key in keys)
            + "</ListBucketResult>", {})

    def answer(self, status, body, headers):
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


class Mock(http.server.ThreadingHTTPServer):
    request_queue_size = 16

    def __init__(self, count, size):
        super().__init__((HOST, 0), Handler)
        self.keys, self.size = [f"in/{n:07}" for n in range(count)], size
        self.asked, self.pages = set(), 0
        self.env = {"AWS_ENDPOINT_URL": f"http://{HOST}:{self.server_port}",
                    "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def test_a_source_reads_the_objects_of_many_pages(place):
    count = 100000 if SLOW else 3000
    with Mock(count, LINE) as mock:
        job = Reader(place, "s3://mock", mock.env, steps=":map(function(n) return tonumber(n) end)")
        for run in (1, 2):
            job.once().exits(0)
            check_equal(job.rows(), list(range(count)), "rows")
            check_equal(mock.pages, run * count // 1000, "pages that were sent")


@pytest.mark.slow
def test_a_source_does_not_keep_an_object_in_memory(place):
    with Mock(1, 2 ** 30) as mock:
        job = Reader(place, "s3://mock", mock.env, steps=":count()")
        running = job.start()
        while sum(job.rows()) < 2 ** 30 // LINE:
            job.wait_for_rows(len(job.rows()) + 1)
        status = pathlib.Path(f"/proc/{running.pid}/status").read_text()
        job.stop()
        check_equal(sum(job.rows()), 2 ** 30 // LINE, "lines")
        peak = int(re.search(r"VmHWM:\s*(\d+)", status)[1])
        check(peak < 128 * 1024, "it took {} KiB", peak)


def test_a_source_does_not_fill_the_disk(place):
    with Mock(1, 2 ** 50) as mock:
        Reader(place, "s3://mock", mock.env).start().wait_for_text("no room for its copy")
