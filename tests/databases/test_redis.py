"""What to_redis makes of rows."""
import json

import pytest

from harness import check, check_equal
from relay import Relay
from targets import Job, Redis


def test_each_type_of_redis_gets_its_commands(place):
    target = Redis(place)
    job = Job(place, "\n".join("keyed():" + target.to(f'type = "{name}"', name + ":")
                               for name in ("hash", "list", "stream", "string", "zset")))
    pairs = [["a", 1], ["b", 2], ["a", 3], ["b", None], ["a", 4.5], ["c\r\n", {"x": 1}]]
    job.pairs(*pairs[:2]).once().exits(0).says_not("appendonly")
    job.pairs(*pairs[2:]).once().exits(0).says("1 row, which is in tidemill_refused")
    client, values = target.client, {"a": "4.5", "c\r\n": '{"x": 1}'}
    check_equal(client.hgetall("hash:"), values, "the hash")
    check_equal({key[7:]: client.get(key) for key in client.keys("string:*")}, values, "strings")
    check_equal(client.zrange("zset:", 0, -1, withscores=True), [("a", 4.5)], "the sorted set")
    check_equal([json.loads(row) for row in client.lrange("list:", 0, -1)], pairs, "the list")
    check_equal([json.loads(e["row"]) for _, e in client.xrange("stream:")], pairs, "the stream")
    refused = [json.loads(entry) for entry in client.lrange("tidemill_refused", 0, -1)]
    check_equal([json.loads(entry["data"]) for entry in refused], pairs[-1:], "the refused rows")


def test_a_key_of_another_type_is_noticed_at_the_start(place):
    target = Redis(place)
    target.client.set("log", "x")
    Job(place, f"records:{target.to_log()}").once().exits(2).says("log is a string.* needs a list")


def test_a_full_redis_is_waited_for_and_one_without_appendonly_gets_a_warning(place):
    with Redis.server_kind() as server:
        target = Redis(place, server)
        target.client.config_set("appendonly", "no")
        job = Job(place, f"records:{target.to_log()}")
        running = job.add().start()
        job.wait_for_log(running, target)
        target.client.config_set("maxmemory", 1)
        job.add(20000)
        running.wait_for_text("(?s)without appendonly.*OOM.*keeps trying")
        target.client.config_set("maxmemory", 0)
        job.wait_for_log(running, target)
        job.check_log(target)


@pytest.mark.gate
def test_a_score_may_have_more_than_53_bits(place):
    target = Redis(place)
    Job(place, "keyed():" + target.to('type = "zset"')).pairs(("a", 2**60)).once().exits(0)
    check_equal(target.client.zscore("t", "a"), 2**60, "the score")


def test_rows_expire_after_their_ttl_but_the_mark_does_not(place):
    target = Redis(place)
    job = Job(place, "\n".join("keyed():" + target.to(f'type = "{name}", ttl = "2h"', name + ":")
                               for name in ("hash", "list", "string")))
    job.pairs(("a", 1), ("b", None)).once().exits(0)
    for key in "hash:", "list:", "string:a":
        check(3600 < target.client.ttl(key) <= 7200, "{} does not expire in two hours", key)
    check_equal([target.client.ttl(key) for key in target.client.keys("tidemill_marks:*")], [-1] * 3,
                "when the marks expire")


def test_a_redis_that_can_evict_rows_gets_a_warning(place):
    with Redis.server_kind() as server:
        target, job = Redis(place, server), Job(place, "")
        for policy, limit, options, warns in (
                ("allkeys-lru", "1gb", "", True), ("allkeys-lru", 0, "", False),
                ("volatile-ttl", "1gb", "", False), ("volatile-ttl", "1gb", 'ttl = "1h"', True)):
            target.client.config_set("maxmemory-policy", policy)
            target.client.config_set("maxmemory", limit)
            said = job.script(f"records:{target.to_log(options)}").once().exits(0).err
            check_equal(f"evicts keys when it is full ({policy})" in said, warns, "the warning")


def test_a_batch_whose_queue_exceeds_maxmemory_goes_in_parts_also_through_a_kill(place):
    with Redis.server_kind() as server:
        target = Redis(place, server)
        target.client.config_set("maxmemory", "5mb")
        relay, job = Relay(target), Job(place, f"records:{target.to_log()}").add()
        running = job.start()
        job.wait_for_log(running, target)
        commit = relay.catch(lambda: job.add(40000))
        commit.deliver()
        check(3 < target.client.llen("log") < job.count, "the first part is not a part")
        running.kill()
        commit.end()
        job.once().exits(0).says_not("keeps trying")
        job.check_log(target)


@pytest.mark.parametrize("setting", (("proto-max-bulk-len", "1mb"), ("maxmemory", "3mb")))
def test_a_row_that_is_too_large_for_redis_stays_in_the_data_directory(place, setting):
    with Redis.server_kind() as server:
        target = Redis(place, server)
        target.client.config_set(*setting)
        large = {"n": -1, "text": "x" * 3_200_000}
        job = Job(place, f"records:{target.to_log()}").write({"n": 0}, large, {"n": 1})
        job.once().exits(0).says("refused 1 row, which is in .*refused: the row is too large")
        check_equal(target.log(), [0, 1], "the rows")
        kept = [json.loads(path.read_text()) for path in (place / "data/refused").iterdir()]
        check([json.loads(entry["data"]) for entry in kept] == [large], "the row is not kept")
