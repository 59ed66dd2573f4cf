"""What to_redis makes of rows."""
import json

from harness import check_equal, test
from targets import Job, Redis


@test
def each_type_of_redis_gets_its_commands(place):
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


@test
def a_key_of_another_type_is_noticed_at_the_start(place):
    target = Redis(place)
    target.client.set("log", "x")
    Job(place, f"records:{target.to_log()}").once().exits(2).says("log is a string.* needs a list")


@test
def a_full_redis_is_waited_for_and_one_without_appendonly_gets_a_warning(place):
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


@test
def a_score_may_have_more_than_53_bits(place):
    target = Redis(place)
    Job(place, "keyed():" + target.to('type = "zset"')).pairs(("a", 2**60)).once().exits(0)
    check_equal(target.client.zscore("t", "a"), 2**60, "the score")
