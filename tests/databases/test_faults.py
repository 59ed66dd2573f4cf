"""Each row arrives once, whatever is killed or lost. The oracle is computed from the input."""
import collections
import random
import signal
import time

import pytest

import servers
from harness import DEBUG, SLOW, check, check_equal, wait_until
from relay import Relay
from targets import ALL, SERVERS, Job, Postgres, Redis, Sqlite, logging

TOTALS = """records:map_to_pair(function(r) return "k" .. r.n % 97, r.n end)
   :update_state_by_key(function(new, sum)
      for _, n in ipairs(new) do sum = (sum or 0) + n end
      return sum
   end)
   :map_values(function(sum) return sum % 5 == 0 and mill.null or sum end)"""


def totals_of(count):
    sums = collections.Counter()
    for n in range(count):
        sums[f"k{n % 97}"] += n
    return {key: total for key, total in sums.items() if total % 5 != 0}


def keep_busy(job, running, target, chance):
    """Return at a random moment of a job that has written rows, and has more to write."""
    job.add(100).wait_for_log(running, target)
    for _ in range(chance.randint(1, 3)):
        job.add(1500)
        time.sleep(chance.uniform(0, 0.08))


@pytest.mark.parametrize("kind", ALL)
def test_kills_of_the_engine_and_the_server_lose_nothing_and_repeat_nothing(place, kind):
    chance = random.Random(21)
    with kind.server_kind() as server:
        target = kind(place, server)
        job = Job(place, f"records:{target.to_log()}\n{TOTALS}:{target.to_totals()}")
        for number in range(30 if SLOW else 4):
            running = job.start()
            keep_busy(job, running, target, chance)
            if server and number % 6 == 2:
                server.kill()
                job.add()
                running.wait_for_text("keeps trying")
                server.start()
                keep_busy(job, running, target, chance)
            check(running.kill(), "the job had ended:\n{}", running.err())
        job.once().exits(0)
        job.check_log(target)
        check_equal(target.totals(), totals_of(job.count), "the totals")


@pytest.mark.parametrize("kind", ALL)
def test_a_crash_before_or_after_the_transaction_repeats_nothing(place, kind):
    target, job = logging(place, kind)
    for point in "commit_after_write", "publish_after":
        running = job.add().start("--once", program=DEBUG,
                                  env={"TIDEMILL_FAILPOINT": f"{point}:kill@1"})
        running.wait(may_die=True).exits(-signal.SIGKILL)
        job.once().exits(0)
        job.check_log(target)


def relayed(place, kind, options=""):
    target = kind(place)
    relay = Relay(target)
    job = Job(place, f"records:{target.to_log(options)}").add()
    running = job.start()
    job.wait_for_log(running, target)
    return target, relay, job, running


def finish(job, running, target):
    job.add()
    wait_until(lambda: job.count - 1 in target.log() or not running.is_running(), "the last row")
    running.signal(signal.SIGTERM).wait().exits(0)
    job.check_log(target)


@pytest.mark.parametrize("kind", SERVERS)
def test_a_commit_or_its_answer_is_lost(place, kind):
    target, relay, job, running = relayed(place, kind)
    commit = relay.catch(job.add)
    commit.deliver()
    job.check_log(target)
    commit.end()
    running.wait_for_text("works again")
    relay.catch(job.add).end()
    finish(job, running, target)


def test_a_retry_waits_for_a_commit_that_is_late(place):
    target, relay, job, running = relayed(place, Postgres)
    commit = relay.catch(job.add)
    commit.hang_up()
    wait_until(lambda: target.sql("SELECT 1 FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE "
                                  "relation = 'tidemill_marks'::regclass "
                                  "AND wait_event_type = 'Lock'"), "the retry waits")
    commit.deliver()
    finish(job, running, target)


@pytest.mark.parametrize("winner", ("first", "second"))
def test_of_a_late_exec_and_its_retry_only_one_runs(place, winner):
    target, relay, job, running = relayed(place, Redis)
    first = relay.catch(job.add)
    second = relay.catch(first.hang_up)
    if winner == "first":
        first.deliver()
    second.pass_on()
    job.wait_for_log(running, target)
    if winner == "second":
        first.deliver()
    finish(job, running, target)


def test_a_key_that_changes_its_type_before_exec_loses_no_row(place):
    target, relay, job, running = relayed(place, Redis)
    commit = relay.catch(job.add)
    target.client.rename("log", "aside")
    target.client.set("log", "a string")
    commit.pass_on()
    running.wait_for_text("WRONGTYPE")
    target.client.rename("aside", "log")
    finish(job, running, target)


@pytest.mark.parametrize("kind", SERVERS)
def test_a_silent_server_is_given_up_after_the_timeout(place, kind):
    target, relay, job, running = relayed(place, kind, 'timeout = "3s"')
    relay.catch(job.add).deliver()
    running.wait_for_text("has not answered for 3 s")
    finish(job, running, target)


@pytest.mark.parametrize("kind", SERVERS)
def test_ctrl_c_ends_a_job_whose_server_is_down(place, kind):
    target = kind(place)
    with servers.reserve_port() as closed:
        target.port = closed.getsockname()[1]
        job = Job(place, f"records:{target.to_log()}").add()
        running = job.start()
        running.wait_for_text("Connection refused.*keeps trying")
        running.signal(signal.SIGINT).wait().exits(0)
        running = job.start("--once")
        running.wait_for_text("keeps trying")
        running.signal(signal.SIGINT).wait().exits(1).says("before it read any input")


@pytest.mark.parametrize("kind", SERVERS)
def test_ctrl_c_ends_a_job_whose_server_is_silent(place, kind):
    target, relay, job, running = relayed(place, kind, 'timeout = "1h"')
    commit = relay.catch(job.add)
    running.signal(signal.SIGINT).wait()
    commit.end()
    job.once().exits(0)
    job.check_log(target)


def test_a_locked_file_is_waited_for_and_a_deleted_one_is_noticed(place):
    target = Sqlite(place)
    job = Job(place, "records:" + target.to_log('timeout = "200ms"'))
    with target.connect() as other:
        other.execute("BEGIN EXCLUSIVE")
        running = job.add().start()
        running.wait_for_text("database is locked")
    job.wait_for_log(running, target)
    target.path.unlink()
    job.add()
    running.wait().exits(3).says("has no mark")


def test_an_error_that_is_not_about_a_row_is_waited_out(place):
    target = Postgres(place)
    target.add_user("sesame")
    job = Job(place, "records:" + target.to_log('password = mill.secret("WORD")')).add()
    running = job.start(env={"WORD": "sesame"})
    job.wait_for_log(running, target)
    target.sql(f"REVOKE INSERT ON log FROM {target.login}")
    job.add()
    running.wait_for_text("permission denied for table log.*keeps trying")
    target.sql(f"ALTER USER {target.login} NOLOGIN")
    running.wait_for_text("not permitted to log in")
    target.sql(f"ALTER USER {target.login} LOGIN; GRANT INSERT ON log TO {target.login}")
    finish(job, running, target)
