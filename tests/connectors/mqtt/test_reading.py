"""job:mqtt with real brokers."""
import json
import re
import urllib.request

import pytest
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

import inlet
import oracle
import stepping
from certificates import Authority, Certificate
from harness import DEBUG, check, check_equal, wait_until
from mosquitto import HOST, VERSIONS, Broker, finish, free_port, start, stats, wait_for_row, write

WITH_TOPIC = ":map(function(v) return mill.origin().topic .. ' ' .. v end)"
SUBSCRIBED_TWICE = r"(?s)subscribed at.*subscribed at"


@pytest.mark.parametrize("version", VERSIONS)
def test_a_message_is_one_record_with_its_origin(place, version):
    broker = Broker(place)
    write(place, broker, f"version = '{version}', format = 'json'",
          ":map(function(e) local o = mill.origin() o.n, o.offset = e.n, nil return o end)",
          "{'t/+/c', 'u/#'}")
    running = start(place)
    more = Properties(PacketTypes.PUBLISH)
    more.UserProperty = [("unit", "K"), ("site", "北"), ("unit", "C")]
    more.ContentType, more.ResponseTopic, more.CorrelationData = "a/b", "back", b"\0\1"
    more.MessageExpiryInterval = 600
    broker.publish("t/北 1/c", '{\n"n": 0\n}\n', qos=0)
    broker.publish("t/1/other", '{"n":9}')
    broker.publish("u", '{"n":1}', qos=1)
    broker.publish("u/broken", "{broken")
    broker.publish("u/empty", "")
    broker.publish("u/a/b", '{"n":2}', properties=more)
    inlet.finish(place, running, 3).says(f"with MQTT {version}")
    wanted = [dict(n=n, qos=n, topic=topic, source="mqtt", retained=False, properties={})
              for n, topic in enumerate(["t/北 1/c", "u", "u/a/b"])]
    if version == "5":
        wanted[2].update(properties={"unit": "C", "site": "北"}, content_type="a/b",
                         response_topic="back", correlation_data="\0\1")
    check_equal(inlet.rows(place), wanted, "rows")
    check_equal([letter["topic"] for letter in oracle.dead_letters(place / ".tidemill/job")],
                [b"u/broken", b"u/empty"], "dead letters")


FORMS = {"": (b"a\nb\0\r\n", "a\nb\0\r\n"), "format = 'msgpack'": (b"\x81\xa1n\n", {"n": 10}),
         "encoding = 'latin1'": (b"\xb0C", "°C"),
         "format = 'csv', columns = {'a', 'b'}": (b"x,y", {"a": "x", "b": "y"})}


@pytest.mark.parametrize("form", FORMS)
def test_payloads_have_formats_and_batches_have_limits(place, broker, form):
    payload, row = FORMS[form]
    write(place, broker, "max_records_per_batch = 3, max_bytes_per_batch = '70B', " + form)
    inlet.finish(place, start(place), 0)
    broker.publish("t", *[payload] * 20)
    inlet.finish(place, start(place), 20)
    check_equal(inlet.rows(place), [row] * 20, "rows")
    check(len(oracle.parts_of(place / "out")) >= 7, "a batch has more than 3 records")


@pytest.mark.parametrize("case", [
    (version, counts) for version in VERSIONS for counts in ("true", "false")])
def test_retained_messages_count_once_or_never(place, case):
    broker = Broker(place)
    broker.publish("t/a", "old", retain=True)
    write(place, broker, "version = '{}', retained = {}".format(*case),
          ":map(function(v) return mill.origin().retained and v .. '!' or v end)")
    for row in "first", "second":
        running = start(place)
        broker.publish("t/b", row, retain=True)
        finish(place, running, row)
    check_equal(inlet.rows(place), ["old!"] * (case[1] == "true") + ["first", "second"], "rows")


@pytest.mark.parametrize("version", VERSIONS)
def test_shared_subscriptions_divide_the_messages(place, version):
    broker = Broker(place)
    source = f"mqtt{{url = '{broker.url}', topics = '$share/g/t/#', version = '{version}'}}"
    tag = ":map(function(v) return {mill.origin().source, tonumber(v)} end)"
    inlet.write(place, f"{source}:named('a'){tag}:union(job:{source}:named('b'){tag})")
    for first in 0, 20:
        running = start(place)
        running.wait_for_text(SUBSCRIBED_TWICE)
        broker.publish("t", *range(first, first + 20))
        inlet.finish(place, running, first + 20)
    check_equal(sorted(n for _, n in inlet.rows(place)), list(range(40)), "numbers")
    check_equal({name for name, _ in inlet.rows(place)}, {"a", "b"}, "sources")


@pytest.mark.parametrize("version", VERSIONS)
def test_changed_topics_replace_the_subscriptions(place, broker, version):
    def change(topics):
        write(place, broker, f"version = '{version}'", WITH_TOPIC, topics)

    def publish(n):
        for topic in "abcz":
            broker.publish(topic, n)
        wait_for_row(place, running, f"z {n}")
    change("{'a', 'z'}")
    running = start(place)
    publish(1)
    change("{'b', 'z'}")
    place.run("reload", "job").exits(0)
    running.wait_for_text(SUBSCRIBED_TWICE)
    publish(2)
    running.kill()
    change("{'c', 'z'}")
    running = start(place)
    publish(3)
    check_equal(inlet.rows(place), ["a 1", "z 1", "b 2", "z 2", "c 3", "z 3"], "rows")


def test_no_tool_takes_the_session_of_a_running_job(place):
    def change(then):
        write(place, broker, "client_id = 'only'", then)
    broker = Broker(place)
    change(":map(function(v) assert(v ~= 'bad') return v end)")
    running = start(place)
    broker.publish("t/a", "bad", "1")
    wait_for_row(place, running, "1")
    change(WITH_TOPIC)
    own = f"job:mqtt{{url = '{broker.url}', topics = 't', client_id = 'only'}}"
    for words in (["lint", "job.lua"], ["explain", "job.lua"], ["test", "job.lua"],
                  ["repl", "job.lua", "-e", "1"], ["repl", "-e", own],
                  ["profile", "job.lua"], ["run", "job.lua"]):
        place.run(*words).says_not("unknown", "subscribed")
    end = place.run("diff", "job", "job.lua", "--since", "batch:1")
    check(b"t/a 1" in end.out, "diff lacks the topic: {} {}", end.out, end.err)
    place.run("reload", "job").exits(0)
    place.run("retry", "job").exits(0)
    wait_for_row(place, running, "t/a bad")
    broker.publish("t/b", "2")
    finish(place, running, "t/b 2")
    check_equal(broker.running.err().count(" as only "), 1, "logins")
    place.run("check", "job").exits(0)


def test_a_repair_keeps_the_session(place, broker):
    write(place, broker)
    running = start(place)
    broker.publish("t", "1")
    wait_for_row(place, running, "1")
    write(place, broker, then=WITH_TOPIC)
    place.run("reload", "job", "--since", "batch:1", "--yes").exits(0)
    broker.publish("t", "2")
    finish(place, running, "t 2").says_not("forgotten", "earlier session", "client id")
    broker.publish("t", "3")
    finish(place, start(place), "t 3").says_not("forgotten", "earlier session", "client id")


@pytest.mark.parametrize("version", VERSIONS)
def test_a_broker_restarts_and_then_forgets_the_session(place, version):
    broker, port = Broker(place), free_port()
    write(place, broker, f"version = '{version}'")
    running = place.start("run", "--http", f"{HOST}:{port}", "job.lua")
    running.wait_for_text("subscribed at")
    broker.stop()
    running.wait_for_text("Connection refused; the job keeps trying")
    broker.start()
    broker.publish("t", "kept")
    wait_for_row(place, running, "kept")
    check("forgotten" not in running.err(), running.err())
    broker.stop()
    broker.file.unlink()
    broker.start()
    running.wait_for_text(r"(?s)has forgotten the session.*persistence.*subscribed at")
    check("lost connections: 2; lost sessions: 1" in stats(place), stats(place))
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    metrics = direct.open(f"http://{HOST}:{port}/metrics").read().decode()
    check(re.search(r"source_lost_sessions_total\{.*\} 1\n", metrics), metrics)
    broker.publish("t", "new")
    finish(place, running, "new")
    check_equal(inlet.rows(place), ["kept", "new"], "rows")


def test_a_second_client_with_the_id_and_a_changed_id_are_named(place):
    broker = Broker(place)
    write(place, broker, "client_id = 'twin'")
    running = start(place)
    broker.client("twin")
    running.wait_for_text(r"(?s)another client has the same id.*forgotten.*subscribed at")
    broker.publish("t", "1")
    finish(place, running, "1")
    write(place, broker, "client_id = 'single'")
    inlet.finish(place, start(place), 0).says("the client id is now single")
    place.start("run", "--fresh", "job.lua").wait_for_text("has an earlier session of single")


def test_a_message_of_256_mib_is_a_dead_letter_and_costs_no_memory(place):
    def peak_kib():
        with open(f"/proc/{running.pid}/status") as status:
            return int(re.search(r"VmHWM:\s*(\d+)", status.read())[1])

    def publish(size):
        with open(place / "large", "wb") as file:
            file.truncate(size)
        place.run("-h", HOST, "-p", broker.port, "-t", "t/big", "-q", 2, "-f", "large",
                  program="mosquitto_pub").exits(0)
    broker = Broker(place)
    write(place, broker, then=":map(function(v) return #v end)")
    running = start(place)
    before = peak_kib()
    publish(2**28 - 20)
    broker.publish("t", "x")
    wait_for_row(place, running, 1)
    check(peak_kib() - before < 100_000, "the peak grew by {} KiB", peak_kib() - before)
    publish(2**24 - 16)  # the packet fits, but its record does not
    publish(2**24 - 100)
    finish(place, running, 2**24 - 100).says(r"larger than 16 MiB: 26843\d+ bytes .* t/big")
    check_equal(len(oracle.dead_letters(place / ".tidemill/job")), 2, "dead letters")


@pytest.mark.parametrize("limit", ["TIDEMILL_TEST_UNREAD_BYTES", "TIDEMILL_TEST_RECEIVED_BYTES"])
def test_a_backlog_passes_a_small_log(place, broker, limit):
    rows = [f"{n:5000}" for n in range(1000)]
    write(place, broker)
    inlet.finish(place, start(place), 0)
    broker.publish("t", *rows)
    env = {limit: "1200000", "TIDEMILL_TEST_LOG_FILE_BYTES": "100000"}
    inlet.finish(place, start(place, program=DEBUG, env=env), len(rows)).says_not("keeps trying")
    check_equal(inlet.rows(place), rows, "rows")


@pytest.mark.gate
def test_messages_that_wait_outlive_a_change_of_the_kind_of_source(place):
    broker = Broker(place, "log_type all")
    write(place, broker, then=":named('in')")
    running = stepping.start(place, "job.lua")
    running.advance()
    running.wait_for_text("subscribed at")
    broker.publish("t", "a\nb")
    broker.running.wait_for_text("Received PUBCOMP from tidemill")
    running.kill()
    inlet.write(place, "stdin{record_begins = 'x'}:named('in')")
    place.run("run", "--once", "job.lua").says("cannot be joined")
    inlet.write(place, "stdin():named('in')")
    with open(place.write("lines", "c\n")) as lines:
        place.run("run", "--once", "job.lua", stdin=lines).exits(0)
    check_equal(inlet.rows(place), ["a\nb", "c"], "rows")


def test_once_reads_what_waits_and_fails_without_a_broker(place):
    broker = Broker(place)
    write(place, broker)
    inlet.finish(place, start(place), 0)
    broker.publish("t", "1", "2")
    wait_until(lambda: place.run("run", "--once", "job.lua").exits(0) and "2" in inlet.rows(place),
               "the rows")
    check_equal(inlet.rows(place), ["1", "2"], "rows")
    broker.stop()
    end = place.run("run", "--once", "--option", "batch=1m", "job.lua").says("Connection refused")
    check(end.code != 0, end.describe())


@pytest.mark.parametrize("version", VERSIONS)
def test_tls_and_a_login_work_and_each_mistake_is_named(place, version):
    def fails(options, cause, password="sesame"):
        write(place, broker, f"version = '{version}', {options}")
        end = place.run("run", "--once", "--option", "batch=1m", "job.lua", env={"P": password})
        check(end.says(cause).says_not(password).code != 0, end.describe())
    Authority(place)
    Certificate("stranger", is_authority=True).write(place, "stranger")
    place.run("-b", "-c", "users", "ann", "sesame", program="mosquitto_passwd").exits(0)
    broker = Broker(place, listener="cafile ca.pem\ncertfile server.pem\nkeyfile server.key\n"
                                    "require_certificate true\npassword_file users")
    right = ("ca_file = 'ca.pem', certificate_file = 'client.pem', key_file = 'client.key', "
             "user = 'ann', password = mill.secret('P')")
    fails("", "need mqtts://")
    broker.url = f"mqtts://{HOST}:{broker.port}"
    fails("timeout = '1s'", "does the port have TLS")
    broker.url = f"mqtts://{HOST}:{broker.job_port}"
    fails("ca_file = 'stranger.pem'", "certificate")
    fails("ca_file = 'missing.pem'", "missing.pem")
    fails("ca_file = 'ca.pem'", "certificate")
    fails(right, "refuses the login: not authorized", "barley")
    place.write("job.lua", (place / "job.lua").read_text().replace("return job", f"""
        job:text_file_stream('in'):to_mqtt{{url = '{broker.url}', topic = 't', {right}}}
        return job"""))
    (place / "in").mkdir()
    running, line = start(place, env={"P": "sesame"}), "x" * 300_000
    place.write("in/a", line + "\n")
    finish(place, running, json.dumps(line))
    kept = [p for p in place.folder.glob(".tidemill/**/*") if p.is_file()]
    check(not any(b"sesame" in p.read_bytes() for p in kept), "the password is stored")
