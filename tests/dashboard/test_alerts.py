"""The rules of deploy/alerts.yml, judged by promtool.

The series come from /metrics of a real job that is well, so a rule that names a metric or a label
which no job has cannot fire. Each story changes a few of them, and says which alerts then fire. All
others must stay quiet.
"""
import functools
import json
import re
import subprocess

import yaml
from prometheus_client.parser import text_string_to_metric_families

from certificates import Authority
from harness import REPOSITORY, check, check_equal
from served import NOON_MS, Served

RULES = REPOSITORY / "deploy/alerts.yml"
MINUTES = 120  # of each story; the alerts are those at its end
GIB = 2**30
DAY = 24 * 3600

JOB = """local mill = require "tidemill"
local job = mill.job("shop", { batch = "200ms", workers = 1 })
local names = mill.table("names.csv", { key = "item", format = "csv" })
job:file_stream("in", { format = "json" })
   :union(job:listen("https://127.0.0.1:0/sales",
      { tls = { certificate_file = "server.pem", key_file = "server.key" } }))
   :event_time("time")
   :lookup("item", { file = "empty.db", query = "SELECT 1 AS n WHERE ? <> ''" })
   :key_by("item")
   :match({ { "a", function(e) return names[e.item] ~= nil end } }, { within = "1m" })
   :to_sqlite { file = "out.db", table = "matches", create = true }
return job
"""


def steady(value):
    return lambda minute: value


def rising(step, since=0, begin=0):
    return lambda minute: begin + step * max(0, minute - since)


def lately(minutes, value, before=0):
    return lambda minute: value if minute > MINUTES - minutes else before


def trouble(kind):
    return f'troubles{{kind="{kind}"}}'


# What depends on the time or the machine. The job reads 1,000 records and 100 kB a second.
WELL = {
    "up": steady(1),
    "uptime_seconds": rising(60),
    "last_batch_timestamp_seconds": rising(60),
    "watermark_timestamp_seconds": rising(60),
    "records_total": rising(60_000),
    "operator_records_in_total": rising(60_000),
    "read_bytes_total": rising(6e6),
    "processing_delay_seconds_count": rising(300),
    "processing_delay_seconds_sum": rising(3),
    "disk_size_bytes": steady(100 * GIB),
    "disk_free_bytes": steady(50 * GIB),
}
EXPIRY = "tls_certificate_expiry_timestamp_seconds"
NO_BATCHES = {"last_batch_timestamp_seconds": steady(1)}

# The alerts that fire, and the series that differ from WELL.
STORIES = [
    ("", {}),
    ("Down", {"up": lately(4, 0, 1)}),
    ("", {"up": lately(1, 0, 1)}),
    ("Restarts", {"uptime_seconds": lambda minute: minute % 5 * 60}),
    ("", {"uptime_seconds": lambda minute: minute % 110 * 60}),
    ("Hangs", NO_BATCHES),
    ("", {"batch_interval_seconds": steady(3600),
          "last_batch_timestamp_seconds": lambda minute: (minute - 1) // 60 * 3600}),
    ("NotReady", {"ready": lately(10, 0, 1), **NO_BATCHES}),
    ("", {"ready": lately(3, 0, 1)}),
    ("Paused", {"ready": steady(0), "paused": steady(1), **NO_BATCHES}),
    ("", {"ready": lately(30, 0, 1), "paused": lately(30, 1)}),
    ("ReloadWithdrawn", {trouble("reload_withdrawn"): lately(1, 1)}),
    ("ReloadRefused", {trouble("reload_refused"): lately(20, 1)}),
    ("", {trouble("reload_refused"): lately(5, 1)}),
    ("OtherScript", {trouble("other_script"): lately(20, 1)}),
    ("", {trouble("other_script"): lately(5, 1)}),
    ("ClockJumped", {"clock_jumps_total": lately(5, 1)}),
    ("FallsBehind", {"source_file_lag_bytes": rising(1e6)}),
    ("FallsBehind", {"source_received_lag_bytes": rising(1e6)}),
    ("FallsBehind", {"source_lag_messages": rising(1e4)}),
    ("", {"source_file_lag_bytes": steady(6e6), "source_lag_messages": steady(60_000)}),
    ("", {"source_file_lag_bytes": steady(80), "source_lag_messages": steady(4),
          "read_bytes_total": steady(5), "records_total": steady(1)}),
    ("SlowBatches", {"processing_delay_seconds_count": rising(60),
                     "processing_delay_seconds_sum": rising(59)}),
    ("InputRefused", {"source_refused_total": rising(1)}),
    ("", {"source_refused_total": lately(10, 1)}),
    ("FileUnreadable", {trouble("file_unreadable"): steady(1)}),
    ("RecordsFail", {"failed_records_total": rising(1200)}),
    ("", {"failed_records_total": rising(300), "late_records_total": rising(30)}),
    ("DeadLetters", {"kept_dead_letters": steady(1), "kept_dead_letter_bytes": steady(0.7 * GIB)}),
    ("DeadLetters DeadLettersNearLimit",
     {"kept_dead_letters": steady(1e6), "kept_dead_letter_bytes": steady(0.9 * GIB)}),
    ("", {"kept_dead_letters": steady(1e6), "kept_dead_letter_bytes": steady(0.9 * GIB),
          "drops_dead_letters": steady(1)}),
    ("LateRecords", {"late_records_total": rising(120)}),
    ("WatermarkStuck", {"watermark_timestamp_seconds": steady(1)}),
    ("", {"watermark_timestamp_seconds": steady(1), "operator_records_in_total": steady(5)}),
    ("RecordsAhead", {"ahead_records_total": rising(1)}),
    ("RecordsAhead", {"feed_ahead": steady(1)}),
    ("MatchesDropped", {"operator_dropped_matches_total": lately(5, 1)}),
    ("LookupFails", {"lookup_up": steady(0)}),
    ("LookupFails", {"table_up": steady(0)}),
    ("OutputWaits", {"output_backlog_age_seconds": rising(60, since=110)}),
    ("", {"output_backlog_age_seconds": rising(60, since=117), "output_up": lately(3, 0, 1)}),
    ("BacklogNearLimit", {"output_backlog_bytes": steady(0.9 * GIB)}),
    ("", {"output_backlog_bytes": steady(500), "output_backlog_limit_bytes": steady(0)}),
    ("OutOfSync", {trouble("output_out_of_sync"): steady(1)}),
    ("RowsDropped", {"output_dropped_rows_total": lately(5, 1)}),
    ("RowsRefused", {"output_refused_rows_total": lately(5, 1)}),
    ("", {"output_dropped_rows_total": steady(9), "output_refused_rows_total": steady(9)}),
    ("ConnectorNotice", {trouble("connector_notice"): steady(1)}),
    ("", {trouble("connector_notice"): lately(5, 1)}),
    *(("Trouble", {trouble(kind): steady(1)})
      for kind in ("values_doubted", "metrics_left_out", "log_lost")),
    ("DiskNearlyFull", {"disk_free_bytes": steady(GIB / 2)}),
    ("", {"disk_free_bytes": steady(GIB / 2), "disk_size_bytes": steady(GIB)}),
    ("DiskFills", {"disk_free_bytes": rising(-GIB / 30, begin=20 * GIB)}),
    ("", {"disk_free_bytes": rising(-GIB / 1000, begin=20 * GIB)}),
    ("DiskFullSoon", {"disk_full_in_seconds": steady(13 * DAY)}),
    ("InodesGoneSoon", {"disk_inodes_full_in_seconds": steady(13 * DAY)}),
    ("", {"disk_full_in_seconds": lately(30, DAY, 15 * DAY)}),
    ("StateGrows", {"state_only_grows": lately(1, 1)}),
    ("PastShortened", {"past_cuts_total": lately(5, 1)}),
    ("PastShortened", {"past_drops_total": lately(5, 1)}),
    ("CertificateNotRenewed", {trouble("certificate"): steady(1), EXPIRY: steady(10 * DAY)}),
    ("CertificateNotRenewed CertificateExpires", {trouble("certificate"): steady(1), EXPIRY: steady(DAY)}),
    ("", {EXPIRY: steady(DAY)}),
    ("HandshakesFail", {"tls_failed_handshakes_total": rising(1)}),
    ("", {"tls_failed_handshakes_total": rising(1), "tls_handshakes_total": rising(9)}),
]


@functools.cache
def rules():
    return [rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]]


def promtool(place, *words):
    done = subprocess.run([REPOSITORY / "tools/unpacked", "promtool", *words], cwd=place.folder,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    check(done.returncode == 0, "promtool {}: {}", " ".join(words[:2]), done.stdout[-4000:])


def scrape(place):
    """The samples of a job that is well, as (name, labels, value), if a rule names them."""
    Authority(place)
    (place / "in").mkdir()
    place.write("in/1.json", json.dumps({"time": NOON_MS, "item": "tea"}) + "\n")
    place.write("names.csv", "item,name\ntea,Tea\n")
    place.write("empty.db", "")
    job = Served(place, place.write("shop.lua", JOB).name)
    job.wait_for_records(1)
    families = list(text_string_to_metric_families(job.ask("/metrics")))
    job.stop()
    samples = [(s.name, s.labels, s.value) for family in families for s in family.samples]
    # Only a source of Kafka has a lag in messages. All sources have the same labels.
    check("tidemill_source_lag_messages" in (family.name for family in families), "no lag of Kafka")
    source = next(labels for name, labels, _ in samples if name == "tidemill_source_up")
    samples += [("up", {}, 1), ("tidemill_source_lag_messages", source, 0)]
    # Only a disk that has been filling for a day has a forecast (tests/e2e/test_growth.py).
    disk = next(labels for name, labels, _ in samples if name == "tidemill_disk_free_inodes")
    for name in ("tidemill_disk_full_in_seconds", "tidemill_disk_inodes_full_in_seconds"):
        check(name in (family.name for family in families), "no {}", name)
        samples.append((name, disk, 400 * DAY))
    named = {"up", *re.findall(r"\btidemill_\w+", " ".join(rule["expr"] for rule in rules()))}
    check_equal(named - {name for name, _, _ in samples}, set(), "metrics that no job has")
    return [sample for sample in samples if sample[0] in named]


def series_of(samples, instance, changes):
    courses = {**WELL, **changes}
    for name, labels, value in samples:
        short = trouble(labels["kind"]) if "kind" in labels else name.removeprefix("tidemill_")
        course = courses.get(short, steady(value))
        yield {"series": name + braces({**labels, "job": "tidemill", "instance": instance}),
               "values": " ".join(str(course(minute)) for minute in range(MINUTES + 1))}


def braces(labels):
    return "{" + ",".join(f"{name}={json.dumps(value)}" for name, value in labels.items()) + "}"


def expect(selector, alerts):
    """Exactly these alerts fire, of those that the selector has."""
    return {"expr": f'group by (alertname) (ALERTS{{alertstate="firing", {selector}}})',
            "eval_time": f"{MINUTES}m",
            "exp_samples": [{"labels": braces({"alertname": name}), "value": 1} for name in alerts]}


def checks_of(instance, alerts):
    """An alert must also have each label that its texts name."""
    wanted = ["Tidemill" + name for name in alerts.split()]
    yield expect(f'instance="{instance}"', wanted)
    for rule in filter(lambda rule: rule["alert"] in wanted, rules()):
        labels = re.findall(r"\$labels\.(\w+)", str(rule["annotations"]))
        yield expect(f'instance="{instance}", alertname="{rule["alert"]}"'
                     + "".join(f', {label}!=""' for label in labels), [rule["alert"]])


def test_each_alert_fires_when_it_should_and_only_then(place):
    """Each story is a job of one Prometheus, so a rule that mixes two jobs fails too."""
    samples, series, checks = scrape(place), [], [expect('instance=""', [])]
    for number, (alerts, changes) in enumerate(STORIES):
        instance = f"story-{number}"
        series += series_of(samples, instance, changes)
        checks += checks_of(instance, alerts)
    place.write("stories.yml", json.dumps({"rule_files": [str(RULES)], "tests": [
        {"interval": "1m", "input_series": series, "promql_expr_test": checks},
        {"interval": "1m", "promql_expr_test": [expect("", ["TidemillNotScraped"])]},
    ]}))
    promtool(place, "test", "rules", "stories.yml")


def test_each_alert_has_a_story_a_severity_and_a_remedy(place):
    promtool(place, "check", "rules", "--lint-fatal", str(RULES))
    told = {"Tidemill" + name for alerts, _ in STORIES for name in alerts.split()}
    check_equal({rule["alert"] for rule in rules()}, {*told, "TidemillNotScraped"}, "the alerts")
    for rule in rules():
        check(rule["labels"]["severity"] in ("critical", "warning"), "{}: severity", rule["alert"])
        check_equal(sorted(rule["annotations"]), ["remedy", "summary"], rule["alert"])


def test_the_scrape_configuration_of_the_manual_loads_the_alerts(place):
    page = (REPOSITORY / "docs/guides/operating/monitoring.md").read_text()
    text = re.search(r"```yaml\n(.*?)```", page, re.S)[1]
    check_equal([job["job_name"] for job in yaml.safe_load(text)["scrape_configs"]], ["tidemill"], "jobs")
    place.write("prometheus.yml", text.replace("/usr/share/tidemill/alerts.yml", str(RULES)))
    promtool(place, "check", "config", "prometheus.yml")
    check_equal(set(re.findall(r"`(Tidemill\w+)`", page)), {rule["alert"] for rule in rules()},
                "the alerts that the page lists")
