"""file_stream("s3://...") reads what a folder with the same files gives, and each object once."""
import bz2
import gzip
import lzma
import re

import pytest

import oracle
from buckets import Bucket
from control import wait_for_job
from harness import DEBUG, check, check_equal, wait_until
from s3_proxy import BUSY, SLOW, Proxy
from s3_reading import FETCH, Reader, lines

ORIGIN = (':map(function(e) local o = mill.origin() '
          'return { e, o.file:match("in/.*"), o.offset, o.line } end)')
CSV = "id,name\n" + "".join(f'{i},"Zoë {i}"\n' for i in range(40))
MIXED = {"1": lines(*range(25)), "2.gz": gzip.compress(lines(*range(9))), "3": b"a\r\nb", "4": b"",
         "5.gz": gzip.compress(lines(*range(99)))[:-9], "6": lines(*range(12)),
         "7.zip": b"PK\3\4" + bytes(40)}
FOLDERS = {
    "csv": ('format = "csv", max_bytes_per_batch = "200B"', {
        "a.csv": CSV.encode(), "b.gz": gzip.compress(CSV.encode()), "c": CSV.encode("utf-16"),
        "d": lzma.compress(CSV.encode()), "e.bz2": bz2.compress(b"name;id\nx;1\n")}),
    "encoding": ('format = "csv", encoding = "windows-1252"', {"a": CSV.encode("cp1252")}),
    "json": ('format = "json"', {"a": b'[{"a": 1},\n {"a": 2}]', "b": b'{"a": 3}\n{"a": 4}'}),
    "msgpack": ('format = "msgpack"', {"a": b"\x81\xa1a\x01\x81\xa1a\x02\x81\xa1"}),
    "joined": ('format = "text", record_begins = "^E", max_records_per_batch = 2',
               {"a": b"E1\n x\nE2\nE3\n y\n", "b": b"E4\n z"}),
    "ends": ('format = "csv"', {
        "a": CSV.encode("utf-16") + b"x", "b": b"\xef\xbb\xbf", "c": b"id,name", "d": b"\xff\xfe",
        "e.gz": gzip.compress(CSV.encode()) + b"rest", "f.gz": gzip.compress(b""), "g": b"\x1f",
        "h": b'id,name\n1,"open', "i.gz": CSV.encode(), "j": CSV.encode(), "k": CSV.encode(),
        "l": CSV.encode() + b"40,more\n"}),
    "zeros": ('format = "text"', {"a.gz": bytes(100), "b": b"b\n"}),
    "mixed": ('format = "text"', MIXED),
    "counted": ('format = "text", max_records_per_batch = 7', MIXED),
}


def put(bucket, key, data):
    """An empty object spoils a connection of Debian's boto3, so it gets its own."""
    client = bucket.client if data else bucket.server.connect("s3")
    client.put_object(Bucket=bucket.name, Key=key, Body=data)


def reader(place, objects, *how, **named):
    bucket = Bucket()
    for key, data in objects.items():
        put(bucket, f"in/{key}", data)
    return bucket, Reader(place, bucket.url, bucket.env, *how, **named)


@pytest.mark.gate("csv")
@pytest.mark.parametrize("name", FOLDERS)
def test_a_source_gives_the_batches_of_a_folder(place, name):
    options, files = FOLDERS[name]
    options += ', order = "name"'
    _, job = reader(place, files, options, ORIGIN)
    for key, data in files.items():
        place.write(f"in/{key}", data)
    place.write("local.lua", 'local mill = require "tidemill" '
                'local job = mill.job("local", { batch = "10ms", max_error_ratio = 1 }) '
                f'job:file_stream("in", {{ {options} }}){ORIGIN}:to_files("wanted") return job')
    code = place.run("run", "--once", "local.lua", program=DEBUG).code
    job.once().exits(code)
    job.once()
    came, wanted = ([path.read_bytes() for _, path in oracle.parts_of(place / folder)]
                    for folder in ("out", "wanted"))
    check(wanted, "the folder gives no rows")
    check_equal(came, wanted, "the batches")
    check_equal(job.copies(), [], "copies that are left")
    job.command("diff", "job").exits(0)


def test_a_source_reads_odd_keys_and_no_hidden_ones(place):
    keys = ["a b", "a+b", "a%20b", "day=2024-05-13/国家=中国/1", "a..b", "x&<y>?#", "_c=1/a",
            "/".join(["k" * 200] * 4)]
    hidden = [".tidemill-mark/mark", "_temporary/0/a", "d/_SUCCESS", "d/a.tmp"]
    bucket, job = reader(place, {key: lines(key) for key in keys + hidden},
                         steps=":map(function(line) return { line, mill.origin().file } end)")
    bucket.put("input/a", b"beside the prefix\n")
    put(bucket, "in/folder/", b"")
    for _ in range(2):
        job.once().exits(0)
        check_equal(sorted(job.rows()), [[k, f"{bucket.url}/in/{k}"] for k in sorted(keys)], "rows")


def test_a_source_chooses_objects_by_pattern(place):
    keys = ["d=1/a.log", "d=1/b.txt", "e=1/a.log"]
    _, job = reader(place, {k: lines(k) for k in keys}, 'format = "text", files = "d=*/*.log"')
    job.once().exits(0)
    check_equal(job.rows(), keys[:1], "rows")


DEEP = ["d=1/a.log", "d=1/x/a.log", "d=1/x/y/a.log", "e/a.log"]


@pytest.mark.parametrize("case", [("recursive = true", DEEP), ('files = "d=*/**/*.log"', DEEP[:3]),
                                  ('files = {"**/y/*", "e/**"}', DEEP[2:])])
def test_two_stars_stand_for_any_number_of_folders(place, case):
    options, wanted = case
    _, job = reader(place, {k: lines(k) for k in DEEP}, f'format = "text", {options}')
    job.once().exits(0)
    check_equal(sorted(job.rows()), wanted, "rows")


def test_a_source_reads_keys_in_any_order_and_fetches_each_once(place):
    bucket = Bucket()
    with Proxy(bucket) as proxy:
        job = Reader(place, bucket.url, proxy.env)
        job.start().wait_for_text("no objects to read under s3://")
        for count, key in enumerate("mza", 1):
            bucket.put(f"in/{key}", lines(key))
            job.wait_for_rows(count)
        wait_until(lambda: not job.copies(), "the copies are removed")
        job.stop()
        job.once().exits(0)
        check_equal(job.rows(), list("mza"), "rows")
        check_equal(sum(bool(re.search(FETCH, line)) for line in proxy.requests), 3, "fetches")


@pytest.mark.parametrize("clock", ["machine", "virtual"])
def test_a_source_can_leave_out_what_was_there(place, clock):
    bucket, job = reader(place, {"old": b"old\n"}, 'format = "text", new_files_only = true')
    job.once("--clock", clock).exits(0)
    bucket.put("in/new", b"new\n")
    job.once("--clock", clock).exits(0)
    check_equal(job.rows(), ["new"], "rows")


@pytest.mark.gate
def test_a_source_takes_as_new_what_came_before_its_first_listing(place):
    bucket = Bucket()
    bucket.put("in/old", b"old\n")
    with Proxy(bucket) as proxy:
        proxy.fail(BUSY)
        job = Reader(place, bucket.url, proxy.env, 'format = "text", new_files_only = true')
        running = job.start("--once")
        running.wait_for_text("the job tries again")
        bucket.put("in/new", b"new\n")
        proxy.heal()
        running.wait().exits(0)
        check_equal(job.rows(), ["new"], "rows")


def test_a_source_says_that_it_reads_what_was_left_out(place):
    bucket, job = reader(place, {"a": b"old\n"}, 'format = "text", new_files_only = true')
    job.once().exits(0)
    bucket.put("in/a", b"old\nnew\n")
    job.once().exits(0).says("in/a was left out, and has been replaced")
    bucket.put("in/a", b"old\nnew\nlast\n")
    job.once().exits(0).says_not("replaced")
    check_equal(job.rows(), ["old", "new", "last"], "rows")


def test_a_source_keeps_no_copy_of_an_object_without_text(place):
    bucket = Bucket()
    bucket.put("in/a.zip", MIXED["7.zip"])
    bucket.put("in/b", b"b\n")
    with Proxy(bucket) as proxy:
        proxy.fail(SLOW, "/in/b$")  # so the batch does not end
        job = Reader(place, bucket.url, proxy.env, 'format = "text", timeout = "1h"')
        job.start("--once")
        wait_until(lambda: len(proxy.requests) == 3, "both copies are begun")
        wait_until(lambda: len(job.copies()) == 1, "the first copy is removed")


def test_a_source_fetches_the_same_bytes_with_another_etag_once(place):
    bucket = Bucket()
    bucket.put("in/a", b"a\n")
    with Proxy(bucket) as proxy:
        job = Reader(place, bucket.url, proxy.env)
        job.once().exits(0)
        at = {"Bucket": bucket.name, "Key": "in/a"}
        at["UploadId"] = bucket.client.create_multipart_upload(**at)["UploadId"]
        etag = bucket.client.upload_part(**at, PartNumber=1, Body=b"a\n")["ETag"]
        bucket.client.complete_multipart_upload(
            **at, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        for _ in range(2):
            job.once().exits(0).says_not("replaced")
        check_equal(job.rows(), ["a"], "rows")
        check_equal(sum(bool(re.search(FETCH, line)) for line in proxy.requests), 2, "fetches")


@pytest.mark.parametrize("kind", ["plain", "packed"])
def test_a_source_reads_on_only_if_an_object_has_grown(place, kind):
    pack = bytes if kind == "plain" else gzip.compress
    old = [str(n) for n in range(30000)]
    first, second = pack(lines(*old)), pack(b"more\n")
    bucket, job = reader(place, {})
    for data in (first, first, first + second):
        bucket.put("in/a", data)
        job.once().exits(0).says_not("replaced")
    check_equal(job.rows(), old + ["more"], "rows")
    job.command("diff", "job").exits(0)
    other = old[:15000] + ["other"] + old[15001:] + ["more", "last"]
    bucket.put("in/a", pack(lines(*other)))
    job.once().exits(0).says("in/a was replaced by other content")
    check_equal(job.rows(), old + ["more"] + other, "rows")


@pytest.mark.gate
def test_a_source_names_the_object_of_a_dead_letter(place):
    bucket, job = reader(place, {"a b": b'{"a":1}\n{oops\n{"a":2}\n'}, 'format = "json"')
    job.once().says(re.escape(f"{bucket.url}/in/a b") + "(:|, line )2")
    [letter] = oracle.dead_letters(place / ".tidemill/job")
    check_equal((letter["partition"], letter["offset"]), (f"{bucket.url}/in/a b".encode(), 8), "at")


@pytest.mark.gate
def test_a_source_skips_an_object_that_it_refuses(place):
    bucket, job = reader(place, {"a": b"x,z\n1,2\n", "b": b"id,y\n1,2\n"}, 'format = "csv"',
                         ":map(function(e) return { e.id, e.y } end)")
    job.once().exits(3).says(f"--skip-file {bucket.url}/in/a")
    job.once("--skip-file", f"{bucket.url}/in/a").exits(0)
    job.once().exits(0)
    check_equal(job.rows(), [["1", "2"]], "rows")


def test_a_source_says_why_an_override_is_refused(place):
    bucket, job = reader(place, {"a": b"a\n"})
    job.once().exits(0)
    job.once("--reread", f"{bucket.url}/in/a").exits(2).says("copy it to a new key")
    job.once("--skip-file", f"{bucket.url}/other/a").exits(2).says("no source .* reads")


def test_a_source_holds_the_watermark_for_unread_objects(place):
    _, job = reader(place, {"a": lines(1000, 90000), "b": lines(2000, 91000)},
                    'format = "text", max_records_per_batch = 1',
                    ':event_time(function(t) return 1.7e12 + t end, { max_delay = "1s" })'
                    ':map_to_pair(function() return "k", 1 end):tumbling("10s"):count()')
    job.once().exits(0)
    check_equal([row[1] for row in job.rows()], [2, 2], "counts")


def test_a_source_goes_on_through_reloads(place):
    wanted = [str(n) for n in range(400)]
    slowly = 'format = "text", max_records_per_batch = 1'
    bucket, job = reader(place, {"a": lines(*wanted[:390]), "b": lines(*wanted[390:])}, slowly)
    job.start()
    job.wait_for_rows(1)
    job.write(slowly, ":map(function(line) return line end)")
    job.command("reload", "job").exits(0)
    job.url = "s3://no-such-bucket"
    job.write(slowly)
    result = job.command("reload", "job").says("no-such-bucket")
    check(result.code != 0, "a missing bucket is taken")
    job.url = bucket.url
    job.write('format = "text", timeout = "100s"')
    job.command("reload", "job").exits(0)
    job.wait_for_rows(len(wanted))
    job.stop()
    check_equal((job.rows(), job.copies()), (wanted, []), "rows and copies")


@pytest.mark.parametrize("how", ["stopped", "running"])
def test_a_source_gives_its_past_again(place, how):
    steps = (':map_to_pair(function(n) return "k", n * mill.arg("factor", 1) end)'
             ':update_state_by_key(function(new, sum) sum = sum or 0 '
             'for _, n in ipairs(new) do sum = sum + n end return sum end):named("sums")')
    bucket, job = reader(place, {"a": b"3\n"}, steps=steps)
    job.once().exits(0)
    bucket.put("in/b", b"4\n")
    job.once("--set", "factor=100").exits(0)
    if how == "running":
        job.start("--set", "factor=100")
        wait_for_job(place / ".tidemill/job")
    story = job.command("replay", "job", "--key", "k").exits(0).out.decode()
    check("3 -> 403" in story, "the story is {}", story)
    job.command("reload", "job", "--set", "factor=1", "--since", "batch:2", "--yes").exits(0)
    bucket.put("in/c", b"5\n")
    if how == "running":
        wait_until(lambda: ["k", 12] in job.rows(), "the repaired job reads on")
        job.stop()
    job.once().exits(0)
    check_equal(job.rows()[-1], ["k", 12], "the repaired sum")
    for change in (lambda: bucket.put("in/c", b"6\n"), lambda: bucket.delete("in/c")):
        change()
        job.command("diff", "job").says("in/c was removed or replaced after the job had read it")


def test_a_source_works_at_the_prompt_and_in_tests(place):
    bucket, job = reader(place, {"a": b"first\n"}, more='''
job:test("t", function(t) t:input("x") t:advance("50ms") t:expect { "x" } end)''')
    shown = job.command("repl", "-e", f'job:text_file_stream("{bucket.url}/in")').exits(0).out
    check(b"first" in shown, "it shows {}", shown)
    job.command("repl", "-e", f'mill.file("{bucket.url}/in")').says("write job:file_stream")
    job.command("explain", "job.lua").exits(0)
    place.run("test", "job.lua", program=DEBUG).exits(0)  # without keys


def test_events_wait_for_a_table_in_a_bucket(place):
    place.write("events/1.txt", lines(*range(8)))
    _, job = reader(place, {str(i): lines(i) for i in range(8)},
                    'format = "text", max_records_per_batch = 1')
    job.place.write("job.lua", (place / "job.lua").read_text().replace(
        "job:file_stream", "local rows = job:file_stream").replace(':to_files("out")', """
        :map_to_pair(function(id) return id, 1 end):latest()
        job:text_file_stream("events"):key_by(|id| -> id):join(rows):keys():to_files("out")"""))
    job.start()
    job.wait_for_rows(8)
    check_equal(sorted(job.rows()), list("01234567"), "the rows")
