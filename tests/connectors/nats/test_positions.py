"""A position stays with its stream, whatever the address. The real server is the older one."""
import shutil

import pytest

from harness import check_equal, wait_until
from jetstream import Nats
from moving_source import GO_ON, INTO, WAYS, WITHOUT, Counting, way_in


def source(nats, stream="IN", host="127.0.0.1"):
    return f'nats {{ url = "nats://{host}:{nats.port}", stream = "{stream}", pull_wait = "100ms" }}'


def filled(place, store, count):
    nats = Nats(place, store=store).create("IN")
    nats.publish("in.a", [{store: n} for n in range(count)])
    return nats


def restart_with(nats, store, other):
    nats.stop()
    nats.settings = nats.settings.replace(f"store_dir: {store}", f"store_dir: {other}")
    nats.start()


@pytest.mark.parametrize("is_live", (False, True))
@pytest.mark.parametrize("way", WAYS)
def test_another_server_is_refused_with_ways_that_work(place, way, is_live):
    real, test = filled(place, "real", 50), filled(place, "test", 20)
    job = Counting(place, source(test))
    job.counts(20)
    job.takes(way, source(real), {GO_ON: 50, INTO: 70, WITHOUT: 50}[way], is_live)


@pytest.mark.parametrize("older, newer", ((50, 0), (5, 0), (5, 45)))
@pytest.mark.parametrize("edition, has_state", ((1, True), (2, False)))
def test_else_it_is_read_whole_with_a_warning(place, edition, has_state, older, newer):
    real, test = filled(place, "real", older), filled(place, "test", 20)
    real.publish("in.a", [{}] * newer)
    job = Counting(place, source(test), edition, **({} if has_state else {"steps": ""}))
    job.rows()
    rows = job.read(source(real)).rows()
    check_equal(rows[-1][1] - 20 if has_state else len(rows), older + newer, "new records")
    job.said.says("warning: .* other data")


def test_another_host_name_or_a_mirror_goes_on_and_another_stream_is_new(place):
    nats = filled(place, "real", 3).create("B")
    nats.publish("b.a", [{}] * 10)
    nats.api("STREAM.CREATE.M", name="M", mirror={"name": "IN"})
    job = Counting(place, source(nats))
    job.counts(3)
    job.read(source(nats, host="localhost") + ':named("a")').counts(None).says_not("warning")
    job.start().read(source(nats, "B")).reload().exits(0)
    job.reaches(13).read(source(nats)).reload().exits(0)
    nats.publish("in.a", [{}])
    job.reaches(14)
    place.run("replay", "job", "--key", "n").exits(0)
    wait_until(lambda: nats.state("M")["messages"] == 4, "the mirror has all")
    job.read(source(nats, "M")).reload().exits(0)
    nats.publish("in.a", [{}])
    job.reaches(15).stop().says_not("warning")


def test_other_data_behind_the_address_stops_only_the_source(place):
    filled(place, "real", 50).stop()
    nats = filled(place, "test", 20)
    job = Counting(place, source(nats)).start().reaches(20)
    restart_with(nats, "test", "real")
    wait_until(lambda: b"of other data" in place.run("why", "job").out, "why tells it")
    job.reload("--reread", "nats", "--reset-state", "running_count").exits(0)
    job.reaches(50).stop()


def test_a_start_that_runs_on_is_refused_too(place):
    real, test = filled(place, "real", 50), filled(place, "test", 20)
    job = Counting(place, source(test))
    job.counts(20)
    job.read(source(real))
    job.counts(50, *way_in(place.run("run", "job.lua"), WITHOUT))


def test_a_restored_stream_is_the_same_data(place):
    nats = filled(place, "real", 5)
    job = Counting(place, source(nats))
    nats.stop()
    shutil.copytree(place / "real", place / "backup")
    nats.start()
    nats.publish("in.a", [{}] * 5)
    job.counts(10)
    restart_with(nats, "real", "backup")
    nats.publish("in.a", [{}] * 7)
    job.counts(17).says("made again or restored")


@pytest.mark.parametrize("second, published, total", (("real", 0, 10), ("three", 7, 17)))
def test_a_second_restore_before_any_new_message_counts_right(place, second, published, total):
    nats = filled(place, "real", 3)
    job = Counting(place, source(nats))
    for backup, more in ("three", 2), ("five", 5):
        nats.stop()
        shutil.copytree(place / "real", place / backup)
        nats.start()
        nats.publish("in.a", [{}] * more)
    job.counts(10)
    restart_with(nats, "real", "five")
    job.counts(None).says("made again or restored")
    restart_with(nats, "five", second)
    nats.publish("in.a", [{}] * (published + 1))
    job.counts(total + 1)


def test_lines_of_influx_and_of_json_are_records(place):
    nats = Nats(place).create("IN")
    nats.publish("in.a", [b"a v=1 1\nb v=2 2\n", b"c v=3 3"])
    nats.publish("in.b", [b'{"a":1}\n{"a":2}\n'])
    for subject, form, count in (("in.a", "influx", 3), ("in.b", "json", 2)):
        text = source(nats).replace("}", f', subject = "{subject}", format = "{form}" }}')
        Counting(place, text, 1).counts(count, "--fresh", "--discard").says_not("warning")
