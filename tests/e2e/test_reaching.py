"""Limits (base/limits.h) that are reached: what happens then is said, and nothing else is lost.
Where the real one is large a job option or a test's variable makes it less."""
import os
import signal
import subprocess
import threading
import time

import pytest

import jobs
import oracle
import stepping
from harness import DEBUG, check, check_equal, wait_until
from test_sockets import LISTEN, connect, job_of, send_all

MIB = 2**20


# --- records

@pytest.mark.parametrize("workers", (1, 4))
def test_a_line_of_a_file_longer_than_a_record_is_a_dead_letter(place, workers):
    fits = b"x" * 16 * MIB
    place.write("in/a.txt", b"before\n" + fits + b"y\nbetween\n" + fits + b"\nafter\n")
    jobs.copy_lines(place)
    jobs.run_once(place, "job.lua", "--option", f"workers={workers}").exits(0)
    check(jobs.lines_out(place) == [b"before", b"between", fits, b"after"], "lines: {}",
          [line[:20] for line in jobs.lines_out(place)])
    (letter,) = jobs.letters_of(place)
    check_equal((letter["record"], letter["reason"], letter["offset"]),
                (b"x" * 4096, b"a line of 16777217 bytes; a record has at most 16 MiB", 7),
                "letter")


# --- rows, dead letters

COLLECT = """lines:for_each_batch(function(rows)
   local count = #rows:collect()
   local f = io.open("came", "a") f:write(count, "\\n") f:close()
end)"""


def test_rows_that_do_not_fit_are_not_collected(place):
    jobs.script(place, COLLECT, options="allow = {'io'}, rows_max = '1MiB'")
    place.write("in/1.txt", (b"x" * 99 + b"\n") * 9_000)
    jobs.run_once(place).exits(0)
    place.write("in/2.txt", (b"x" * 99 + b"\n") * 12_000)
    jobs.run_once(place).exits(1).says(r"rows:collect: the batch has 12\d+ bytes of rows, more than "
                                       "the 1048576 that fit into memory; use each.., or raise "
                                       "collect_max")
    jobs.run_once(place, "job.lua", "--option", "rows_max=2MiB").exits(0)
    check_equal((place / "came").read_text(), "9000\n12000\n", "batches")


@pytest.mark.slow
def test_a_quarter_of_a_gigabyte_is_not_collected(place):
    with open(place.write("in/1.txt", b""), "wb") as file:
        for _ in range(20):
            file.write(b"x" * 14 * MIB + b"\n")
    jobs.script(place, COLLECT, options="allow = {'io'}")
    jobs.run_once(place).exits(1).says("more than the 268435456 that fit into memory")
    check(not (place / "came").exists(), "they were collected")


def test_dead_letters_beyond_their_limit_stop_the_job(place):
    jobs.script(place, "lines:map(function(s) error('no') end):to_files('out')",
                options="max_error_ratio = 1, dead_letters_max = '1MiB'")
    place.write("in/1.txt", (b"x" * 999 + b"\n") * 500)
    jobs.run_once(place).exits(0)
    place.write("in/2.txt", (b"y" * 999 + b"\n") * 500)
    jobs.run_once(place).exits(1).says(
        r"dead letters in .*dead_letters would exceed dead_letters_max = 1048576; "
        r"nothing of batch 2 was committed.*start again.*move the files part-\* away.*"
        r"--option dead_letters_max=.*map at job.lua:4 failed, \d+ times; the first: in/2.txt:1: "
        r"job.lua:4: no")
    check_equal(len(jobs.letters_of(place)), 500, "dead letters")
    place.write("in/3.txt", b"z\n")
    jobs.run_once(place).exits(1).says("dead_letters_max")  # also after a restart
    place.write("in/4.txt", b"z\n")
    jobs.run_once(place, "job.lua", "--option", "dead_letters_max=4MiB").exits(0)
    check_equal(len(jobs.letters_of(place)), 1002, "dead letters")
    for path in (jobs.data_of(place) / "dead_letters").glob("part-*"):
        path.unlink()
    place.write("in/5.txt", b"z\n")
    jobs.run_once(place).exits(0)


# --- what is received

UNREAD = 1_000_000


def numbered(count):
    """Lines of ten bytes."""
    return subprocess.check_output(["seq", str(10**8 + 1), str(10**8 + count)])


def start_behind(place, source, env, **options):
    """A job that receives, and runs no batch until `catch_up`."""
    job_of(place, source)
    return stepping.start(place, "job.lua", program=DEBUG, env=env, **options)


def catch_up(running, lines):
    """Run batches until they have read so many lines."""
    counts = []
    wait_until(lambda: counts.append(running.advance()["records"]) or sum(counts) >= lines,
               "all is there")


def run_to_the_end(running):
    wait_until(lambda: running.advance()["ended"], "the end of the input")
    running.wait().exits(0)


def received(place):
    return len(oracle.received_lines(jobs.data_of(place)))


def check_it_stands_still(place):
    """The log has as much as it may, and no more comes."""
    wait_until(lambda: received(place) >= UNREAD, "as much is received as may be unread")
    before = 0
    while before != received(place):  # the last read may still be on its way
        before = received(place)
        time.sleep(1)
    check(before <= UNREAD + 400_000, "{} bytes were received", before)  # the last read, and a pipe


def test_clients_are_not_read_while_too_much_is_unread(place):
    running = start_behind(place, LISTEN, {"TIDEMILL_TEST_UNREAD_BYTES": str(UNREAD)})
    client = connect(running)
    data = numbered(2_000_000)
    sender = threading.Thread(target=send_all, args=(client, data, 65536))
    sender.start()
    check_it_stands_still(place)
    check(sender.is_alive(), "all was taken at once")
    catch_up(running, data.count(b"\n"))
    sender.join()
    running.signal(signal.SIGTERM).wait().exits(0)
    check(oracle.part_bytes(place / "out") == data, "the lines are not what was sent")


@pytest.mark.parametrize("source", ("listen", "stdin"))
def test_a_full_log_is_said_and_peers_wait(place, source):
    env = {"TIDEMILL_TEST_RECEIVED_BYTES": "600000", "TIDEMILL_TEST_LOG_FILE_BYTES": "100000"}
    running = start_behind(place, "stdin()" if source == "stdin" else LISTEN, env,
                           stdin=subprocess.PIPE)
    peer = running.process.stdin if source == "stdin" else connect(running).makefile("wb")
    data = numbered(500_000)
    sender = threading.Thread(target=lambda: (peer.write(data), peer.close()))
    sender.start()
    running.wait_for_text("received/1 is full: the job cannot keep up; nothing is received until "
                          "there is room")
    least = 600_000 - 256 * 1024 - 1_000  # one read did not fit, nor the heads of records
    wait_until(lambda: received(place) > least, "the log is written")
    time.sleep(0.3)
    check(received(place) <= 600_000, "{} bytes are in the log", received(place))
    if source == "listen":
        catch_up(running, data.count(b"\n"))
        running.stop()
    else:
        run_to_the_end(running)
    sender.join()
    check(oracle.part_bytes(place / "out") == data, "the lines are not what was sent")


def test_standard_input_is_not_read_while_too_much_is_unread(place):
    reader, writer = os.pipe()
    running = start_behind(place, "stdin()", {"TIDEMILL_TEST_UNREAD_BYTES": str(UNREAD)},
                           stdin=reader)
    os.close(reader)
    place.write("given", numbered(800_000))
    with open(writer, "wb") as pipe, open(place / "given", "rb") as given:
        feeder = subprocess.Popen(["cat"], stdin=given, stdout=pipe)
    check_it_stands_still(place)
    check(feeder.poll() is None, "all was taken at once")
    run_to_the_end(running)
    feeder.wait()
    check(oracle.part_bytes(place / "out") == (place / "given").read_bytes(),
          "the lines are not what was given")


def test_of_lines_that_do_not_end_the_longest_is_given_up(place):
    job_of(place, "listen('tcp://127.0.0.1:0')")
    running = place.start("run", "job.lua")
    clients = [connect(running) for _ in range(5)]
    for n, client in enumerate(clients):  # 15, 14, 13, 12 and 11 MiB
        client.sendall(b"%d" % n * (15 - n) * MIB)
    wait_until(lambda: jobs.letters_of(place), "one is given up")
    for client in clients:
        client.sendall(b"end\n")
        client.close()
    wait_until(lambda: oracle.part_bytes(place / "out").count(b"\n") == 4, "the others are there")
    running.signal(signal.SIGTERM).wait().exits(0)
    (letter,) = jobs.letters_of(place)
    check("lines of all connections together were more than 64 MiB" in letter["reason"].decode(),
          "it says {}", letter["reason"])
    check_equal(letter["record"][:1], b"0", "whose line is given up")
    check_equal(sorted(len(line) for line in jobs.lines_out(place)),
                [(15 - n) * MIB + 3 for n in (4, 3, 2, 1)], "lines of the others")
