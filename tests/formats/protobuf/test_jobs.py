"""Protobuf with the rest of the engine: tests, the prompt, reloads, the past, kills and files."""
import gzip
import json
import re
import signal
import urllib.request

import pytest

import jobs
import protoc
from harness import DEBUG, check, check_equal, wait_until

PB = 'local pb = { format = "protobuf", message = mill.protobuf("shop.desc", "shop.Order") }\n'
READ = PB + 'job:file_stream("orders", pb)'


def rows(place):
    return [json.loads(line) for line in jobs.lines_out(place)]


def test_the_first_example_runs_from_any_folder(place):
    order, sales = protoc.shop(place)
    place.run("test", "sales.lua").exits(0)
    place.run("lint", "sales.lua").exits(0)
    (place / "release").mkdir()
    for name in ("sales.lua", "shop.desc"):
        (place / name).rename(place / "release" / name)
    place.write("orders/a", protoc.join(
        order(item="tea", price=n, at={"seconds": 1714550400 + n, "nanos": n}) for n in range(70)))
    jobs.run_once(place, "release/sales.lua").exits(0)
    check_equal(protoc.read(place / "sales", sales)[0],
                sales(item="tea", total=sum(range(60)), minute={"seconds": 1714550400}), "the first minute")


@pytest.mark.gate
def test_a_job_test_finds_a_row_that_does_not_fit(place):
    protoc.shop(place)
    place.write("sales.lua", (place / "sales.lua").read_text().replace("total =", "sum ="))
    end = place.run("test", "sales.lua").exits(1)
    check("sum: shop.Sales has no such field" in end.out.decode() + end.err, "{}", end.describe())


def test_the_prompt_reads_a_file(place):
    order, _ = protoc.shop(place)
    place.write("a.pb", protoc.join([order(id=2**60 + 1, item="tea")]))
    with open(place.write("typed", 'Order = mill.protobuf("shop.desc", "shop.Order")\n'
                          'mill.file("a.pb", { format = "protobuf", message = Order })\n')) as typed:
        end = place.run("repl", stdin=typed).exits(0)
    check(re.search(rb"%d +\| tea" % (2**60 + 1), end.out), "{}", end.describe())


@pytest.mark.gate
def test_a_pipe_carries_messages_and_a_misspelt_field_is_said(place):
    order, _ = protoc.shop(place)
    data = protoc.join([order(), *(order(id=n, item="\n" * n) for n in range(300)), order()])
    jobs.script(place, PB + "job:stdin(pb):filter(function(e) return not e.Item end):to_stdout(pb)")
    with open(place.write("a.pb", data)) as file:
        end = jobs.run_once(place, stdin=file).exits(0).says('"Item", which is not a field of shop.Order')
    check_equal(end.out, data, "the bytes")


def test_a_changed_descriptor_set_is_a_version_of_the_script(place):
    order, _ = protoc.shop(place)
    jobs.script(place, READ + ':to_files("out")', 'batch = "50ms"')

    def next_row_has(name):
        n = len(rows(place))
        place.write(f"orders/{n}", protoc.join([order(id=n, item="tea")]))
        wait_until(lambda: len(rows(place)) > n, "a row")
        check_equal(rows(place)[n], {"id": n, name: "tea", "price": 0}, "the row")

    def shows(text, *command):
        end = place.run(*command)
        check(text in end.out.decode(), "{}", end.describe())
    (place / "orders").mkdir()
    running = place.start("run", "job.lua")
    next_row_has("item")
    place.write("shop.desc", "syntax")
    place.run("reload", "job").exits(2).says("not a descriptor set")
    protoc.rename_item(place)
    shows('"good"', "diff", "job")
    place.run("reload", "job").exits(0)
    next_row_has("good")
    shows("+++ shop.desc", "history", "job", "--diff", "1")
    shows("tea", "peek", "job")
    (place / "shop.desc").unlink()
    place.run("undo", "job").exits(0)
    next_row_has("item")
    running.signal(signal.SIGTERM).wait().exits(0)


def test_dead_letters_name_the_field_and_pass_with_a_better_schema(place):
    order, _ = protoc.shop(place)
    right = (place / "shop.proto").read_text()
    protoc.make(place, "shop", right.replace("double price", "float price").replace("int64", "int32"))
    place.write("orders/a", protoc.join([order(id=1), order(id=2, price=1), order(id=2**30)]))
    jobs.script(place, READ + ':map(function(e) return { id = e.id * 2 } end):to_files("out", pb)',
                "max_error_ratio = 1")
    jobs.run_once(place).says("price: it was written with another type", "id: int32 needs")
    protoc.make(place, "shop", right)
    jobs.run_once(place).exits(0)
    place.run("retry", "job").exits(0)
    check_equal(sorted(m.id for m in protoc.read(place / "out", order)), [2, 4, 2**31], "ids")


def test_unknown_fields_are_counted_once_for_a_record(place):
    protoc.shop(place)
    place.write("orders/a", protoc.join([b"\x08\x01\x48\x01", b"\x08\x02", b"\x48\x01\x08\x03\x48\x01"]))
    jobs.script(place, READ + ':map(function(e) return e.id + e.price end):to_files("out")')
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    running.wait_for_text("field 9 of shop.Order is left out")
    wait_until(lambda: rows(place) == [1, 2, 3], "the rows")
    check(b"unknown fields: 2" in place.run("stats", "job").out, "stats does not count them")
    web = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    metrics = web.open(re.findall(r"dashboard.*(http://[\d.:]+)", running.err())[0] + "/metrics").read()
    check(re.search(rb"source_unknown_field_records_total\{.*\} 2\n", metrics), "{}", metrics)


@pytest.mark.parametrize("failpoint", ("commit_after_write", "file_output_before_rename"))
def test_packed_partitions_have_each_message_once_after_a_kill(place, failpoint):
    order, _ = protoc.shop(place)
    sent = [order(id=n, item="ab"[n % 2], price=n / 7) for n in range(500)]
    place.write("orders/a", protoc.join(sent))
    jobs.script(place, PB + """job:file_stream("orders", { format = "protobuf", message = pb.message,
        max_bytes_per_batch = "2KiB" }):to_files("out", { format = "protobuf", message = pb.message,
        compress = "gzip", partition_by = "item" })""")
    jobs.run_once(place, program=DEBUG, may_die=True,
                  env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@2"}).exits(-signal.SIGKILL)
    jobs.run_once(place).exits(0)
    for n, item in enumerate("ab"):
        files = sorted(place.folder.glob(f"out/item={item}/*.pb.gz"))
        check_equal(b"".join(gzip.decompress(path.read_bytes()) for path in files),
                    protoc.join(sent[n::2]), item)
