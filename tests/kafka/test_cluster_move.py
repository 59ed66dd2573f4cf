"""A single job becomes a cluster, and a cluster a single job or another cluster. The rows must be
those of a job that has never moved."""
import json
import random
import re
import shutil
import signal
import time

import pytest

import broker
import control
from harness import DEBUG, check, check_equal
from instances import WORDS, Counting
from test_cluster_exchange import BEGINNING, EVERY_KIND, Timed


def command(job, *words, **env):
    return job.place.run(*words, program=DEBUG, env=env, may_die=True)


def adopt(job, data, *options, **env):
    return command(job, "cluster", "adopt", "--data", data, *options, **env)


def write_single(job, **parts):
    job.write(**parts)
    text = (job.place / "job.lua").read_text()
    job.place.write("job.lua", re.sub(r"cluster = .* \}\)", "})", text))
    return job


def end(job, data, folder):
    command(job, "backup", "--data", data, folder, "--end-cluster", "--verify").exits(0)
    for name in list(job.running):
        job.ended(name).exits(0).says("has ended with a backup")


def is_refused(job, data, why):
    job.start(data)
    job.ended(data).exits(3).says(why)


MORE_KINDS = """
show("deep", all:tumbling("100ms"):count():named("first"):map_to_pair(by_rest)
   :sliding("600ms", "200ms"):sum():named("second"), true)
show("large", even:map_values(function(n) return { n, ("x"):rep(9000) } end)
   :join(odd, { within = "300ms" }):named("large")
   :map_values(function(v) return { v.left[1], #v.left[2], v.right } end))
"""


def test_cluster_move_keeps_every_kind_of_state_while_input_flows(place):
    job, chance = write_single(Timed(place, EVERY_KIND + MORE_KINDS)), random.Random(1)
    numbers = iter(range(10**6))

    def send(count):
        job.send_events((n % 3 + 3 * chance.randrange(8), n // 3 * 10 + chance.randrange(3) * 10, n)
                        for _, n in zip(range(count), numbers))

    def flow():
        before = len(job.rows())
        send(300)
        job.wait_until(lambda: len(job.rows()) > before, "more rows come")

    def move(*words):
        moving = place.start(*words, program=DEBUG)
        for _ in range(100):
            send(30)
            time.sleep(0.1)
            if not moving.is_running():
                break
        moving.wait().exits(0)
        for data in list(job.running):
            job.ended(data).exits(0).says_not("late")
    job.start("a")
    flow()
    job.write()
    move("cluster", "adopt", "--data", "a")
    job.start("a"), job.start("b")
    job.wait_for_shares()
    flow()
    with control.Client(place / "b") as client:  # the rows may all have come from the other one
        job.wait_until(lambda: send(3) or "error" not in client.ask("history", number=1),
                       "b has committed a batch, and with it the script")
    move("backup", "--data", "b", "single", "--end-cluster", "--verify")
    write_single(job).start("single")
    flow()
    job.send_events((key, 1_000_000, -10 - key) for key in range(3))
    alone = command(job, "run", "alone.lua", "--once", "--keep-open", "--data", "alone")
    job.wanted = alone.exits(0).out.decode().splitlines()
    check_equal(len({json.loads(row)[0] for row in job.wanted}), 11, "kinds of rows")
    job.check()
    job.stop("single").says_not("late", "--fresh")
    command(job, "check", "--data", "single").exits(0)


def test_cluster_move_keeps_watermarks_and_the_times_of_partitions(place):
    job = write_single(Timed(place, 'show("count", all:tumbling("1s"):count(), true)'))
    job.send_events([(0, 0, 0), (0, 9000, 0), (1, 1500, 0), (2, 9000, 0)])
    job.start("a")
    job.expect(0, 1, 0).check()
    job.stop("a")
    job.write()
    adopt(job, "a").exits(0)
    job.send_events([(2, 10, 0), (1, 2500, 0)])
    job.start("b").wait_for_text("late")
    job.expect(1, 1, 1000).check()
    end(job, "b", "single")
    job.send_events([(2, 1010, 0), (1, 3500, 0)])
    write_single(job).start("single").wait_for_text("late")
    job.expect(1, 1, 2000).check()


def test_cluster_move_keeps_the_order_of_records_with_one_time(place):
    job = write_single(Timed(place, 'show("list", all:tumbling("1s"):list(), true)'))
    job.send_events([(0, 2500, 0), (1, 0, 0), (1, 1100, 0)])
    job.start("a")
    job.wait_until(lambda: len(job.rows()) == 1, "the first window ends")
    job.stop("a")
    job.write()
    adopt(job, "a").exits(0)
    job.send_events([(0, 2500, 1), (1, 2100, 0)])
    job.start("b")
    job.wait_until(lambda: len(job.rows()) == 2, "the second window ends")
    end(job, "b", "single")
    job.send_events([(0, 2500, 2), (0, 9000, 0), (1, 9000, 0)])
    write_single(job).start("single")
    job.wait_until(lambda: any('"k0"' in row for row in job.rows()), "the last window ends")
    check_equal([json.loads(row)[2] for row in job.rows() if '"k0"' in row], [[0, 1, 2]], "values")


def test_ties_go_by_the_order_in_which_sources_were_added_also_after_a_move(place):
    topics = [broker.shared().topic(1) for _ in range(4)]

    def steps(order):
        sources = [f'job:kafka {{ brokers = brokers, topics = "{topics[n]}", format = "json" }}'
                   f':named("s{n}"):event_time("t", {{ max_delay = "50ms" }}):named("t{n}")' for n in order]
        united = sources[0] + "".join(f":union({source})" for source in sources[1:])
        return f'show("list", numbers({united}):tumbling("1s"):list():named("w"))'

    def send(at):
        for n, topic in enumerate(topics):
            job.kafka.send(topic, [{"value": json.dumps({"key": "k", "t": BEGINNING + at, "n": n})}])

    job = write_single(Timed(place, steps([0, 1, 2, 3])))
    send(0)
    send(1500)
    job.start("a")
    job.wait_until(lambda: len(job.rows()) == 1, "the first window ends")
    job.stop("a")
    write_single(job, steps=steps([3, 2, 1, 0])).start("a")
    send(2500)
    job.wait_until(lambda: len(job.rows()) == 2, "the second window ends")
    job.stop("a")
    job.write()
    adopt(job, "a").exits(0)
    send(3500)
    send(9000)
    job.start("b")
    job.wait_until(lambda: len(job.rows()) == 4, "the cluster ends two windows")
    check_equal([json.loads(row)[2] for row in job.rows()], [[0, 1, 2, 3]] * 4, "values")


def test_cluster_move_that_is_killed_lets_only_one_side_run(place):
    job = write_single(Counting(place, broker.shared()))
    job.run("a")
    shutil.copytree(place / "a", place / "old")
    adopt(job, "a").exits(2).says("has no cluster")
    job.write()
    is_refused(job, "a", "tidemill cluster adopt")
    check(adopt(job, "a", TIDEMILL_FAILPOINT="kafka_after_commit:kill@4",
                TIDEMILL_TEST_FILL_BYTES="500").code < 0, "it was not killed in the states")
    is_refused(job, "b", "only a part of the job's state")
    write_single(job).run("a", [f"{word} -" for word in WORDS[::2]])
    shutil.copytree(place / "a", place / "copy")
    job.write()
    adopt(job, "old").exits(3).says("rows would be written twice")
    check(adopt(job, "a", TIDEMILL_FAILPOINT="kafka_before_commit:kill@3").code < 0,
          "it was not killed before the notes")
    is_refused(write_single(job), "a", "belongs to an instance")
    job.write()
    adopt(job, "a").exits(0).says("100 entries")
    adopt(job, "a").exits(0).says("already")
    adopt(job, "copy").exits(3).says("has run before")
    job.run("b")
    job.run("a").says_not("rebuilding")
    is_refused(write_single(job), "copy", "was taken over")
    job.check()


@pytest.mark.slow
def test_cluster_move_by_a_backup_repeats_no_row_unless_told(place):
    job = Counting(place, broker.shared())
    job.start("a")
    job.send().check()
    for _ in range(2):
        command(job, "backup", "--data", "a", "--into", "all", "--keep", "1", "--verify").exits(0)
    earlier, = (place / "all").iterdir()
    job.send().check()
    end(job, "a", "lost")
    is_refused(job, "a", "was ended by")
    command(job, "backup", "--data", "a", "last").exits(0)
    adopt(job, "last").exits(3).says("has run before")
    job.write(cluster=f'id = "{job.name}-2"')
    command(job, "restore", earlier, "--data", "single").exits(0)
    adopt(job, "single").exits(3).says("which went on afterwards")
    is_refused(write_single(job), "single", "which went on afterwards")
    command(job, "restore", earlier, "--data", "single", "--publish-again").exits(0)
    job.wanted += job.wanted[len(WORDS):]
    job.run("single", []).says("are written again")


@pytest.mark.slow
def test_cluster_move_to_another_cluster_outlives_a_killed_backup_and_instance(place):
    job = Counting(place, broker.shared())
    job.run("a")
    command(job, "backup", "--data", "a", "none").exits(3).says("start one")
    job.start("a", TIDEMILL_TEST_VOTE_MS="8000")
    job.send().check()
    command(job, "backup", "--data", "a", "none", TIDEMILL_FAILPOINT="cluster_after_drain:kill@1")
    job.send().check()
    job.stop("a").says("a backup has not finished in time")
    job.start("a"), job.start("b")
    job.wait_for_shares()
    command(job, "pause", "--data", "a").exits(0)
    job.send().running["b"].signal(signal.SIGKILL)
    job.ended("b")
    end(job, "a", "last")
    job.write(cluster=f'id = "{job.name}-2"')
    adopt(job, "last").exits(0)
    job.run("c")


@pytest.mark.slow
def test_cluster_move_keeps_a_migration_that_is_under_way_and_a_new_name(place):
    job = write_single(Counting(place, broker.shared()))
    job.run("a")
    job.write(state="version = 2, migrate = function(v) return { v[1] + 100 } end")
    job.counts.update({word: 100 for word in WORDS})
    adopt(job, "a").exits(0)
    job.start("b")
    job.send(WORDS[::2]).check()
    job.write(state_name="totals")
    command(job, "reload", "job.lua", "--data", "b", "--was", "totals=counts").exits(0)
    end(job, "b", "single")
    write_single(job).run("single")


@pytest.mark.slow
def test_cluster_move_by_name_refuses_waiting_rows_and_stops_no_job_in_vain(place):
    job = write_single(Counting(place, broker.shared()))
    data = f".tidemill/{job.name}"
    job.run(data)
    job.send().start(data, TIDEMILL_FAILPOINT="kafka_before_commit:kill@1")
    job.ended(data)
    job.write()
    command(job, "cluster", "adopt", job.name).exits(3).says("not published yet")
    job.start(data, "--stored")
    job.check()
    job.write(state="version = 2")
    command(job, "cluster", "adopt", job.name).exits(2, 3).says_not("stopping")
    job.send([f"k{n}" for n in range(3000)]).check()
    job.write(state="")
    slow = place.start("cluster", "adopt", job.name, program=DEBUG,
                       env={"TIDEMILL_TEST_FILL_BYTES": "1"})
    slow.wait_for_text("filling")
    slow.signal(signal.SIGINT).wait(may_die=True).says("not adopted yet")
    job.ended(data).exits(0)
    command(job, "cluster", "adopt", "job.lua").exits(0)
    job.run("b")


@pytest.mark.slow
def test_cluster_move_warns_of_a_script_that_was_withdrawn(place):
    job = Counting(place, broker.shared())
    job.start("a")
    job.send().check()
    job.write(padding=1)
    command(job, "reload", "job.lua", "--data", "a").exits(0)
    command(job, "undo", "--data", "a").exits(0)
    command(job, "backup", "--data", "a", "single", "--end-cluster").exits(0).says("was withdrawn")
    job.ended("a").exits(0)


TIMEOUTS = """show("gone", all:map_with_state(function(key, n, state)
   if n == nil then return { key, state:get() } end
   state:update(n)
end, { timeout = "20s" }):named("waits"):map_to_pair(function(row) return row[1], row[2] end))
show("seen", all)"""


@pytest.mark.slow
def test_cluster_move_keeps_timeouts(place):
    job = write_single(Timed(place, TIMEOUTS))

    def see(data, keys):
        job.start(data)
        job.send_events((key, 0, 1) for key in keys)
        job.wanted += [f'["{kind}","k{key}",1]' for key in keys for kind in ("seen", "gone")]
        job.wait_until(lambda: f'["seen","k{keys[-1]}",1]' in job.rows(), "the keys are seen")
    see("a", range(30))
    job.stop("a")
    job.write()
    adopt(job, "a").exits(0)
    see("b", range(30, 60))
    end(job, "b", "single")
    write_single(job).start("single")
    job.check()
