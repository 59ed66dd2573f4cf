"""What --http answers, and to whom. Expected values are computed here from the input."""
import concurrent.futures
import contextlib
import glob
import http.client
import json
import random
import re
import shutil
import urllib.parse

from prometheus_client.parser import text_string_to_metric_families

from harness import REPOSITORY, check, check_equal, wait_until
from served import NOON_MS, SHOP, Served, sell, shop

OPEN = ["/", "/health", "/metrics"]
PRIVATE = [("GET", "/state"), ("GET", "/state/sums/tea"), ("GET", "/script"), ("POST", "/reload"),
           ("GET", "/changes"), ("POST", "/diff")]
TEA = [(0, "tea", 4)]


def wait_for_chart(job, title, is_wanted=bool):
    """The chart's rows as [key, value]."""
    def rows(charts):
        return [row[1:] for chart in charts if chart["title"] == title for row in chart["rows"]]
    return rows(job.wait_for("charts", lambda charts: is_wanted(rows(charts))))


def in_forks(place, pattern):
    """Path.glob fails if a folder goes meanwhile."""
    return glob.glob("data/past/forks/" + pattern, root_dir=place.folder)


def test_on_loopback_state_and_script_need_the_token(place):
    job = shop(place, TEA)
    job.wait_for_records(1)
    for path in OPEN:
        job.ask(path, Authorization="")
        job.ask(path, 403, Host="other.example")
    for method, path in PRIVATE:
        job.ask(path, 401, method=method, Authorization=f"Bearer {job.token[:-1]}")
        job.ask(path, 403, method=method, Host="other.example")
        job.ask(path, method=method)
    job.stop().says_not(job.token)


def test_a_changed_file_is_compared_but_not_loaded(place):
    job = shop(place, TEA + [(0, "salt", 9)])
    job.wait_for_records(2)
    check_equal(job.ask("/changes")["diff"], "", "changes of the same text")
    place.write("shop.lua", SHOP.replace("or 0) + price", "or 0) + math.min(price, 5)"))
    check("\n+   state:update((state:get() or 0) + math.min" in job.ask("/changes")["diff"], "text")
    found = job.ask("/diff", method="POST")
    check_equal([(s["same"], s["changed"]) for s in found["states"] if "sums" in s["name"]],
                [(1, 1)], "keys")
    job.ask("/diff", 405)
    place.write("shop.lua", "return nothing(")
    check("shop.lua:1" in job.ask("/diff", 422, method="POST")["error"], "no reason")
    (place / "shop.lua").unlink()
    check("shop.lua" in job.ask("/changes", 422)["error"], "no reason")
    check_equal(job.wait_for("job", bool)["reloads"], [], "reloads")
    job.stop()


def test_a_comparison_without_end_holds_up_neither_the_next_nor_a_stop(place):
    job = shop(place, TEA)
    job.wait_for_records(1)
    endless = SHOP.replace("workers = 1", 'workers = 1, deadline = "10m"').replace(
        "return item, state", "while true do end return item, state")

    def begin():
        place.write("shop.lua", endless)
        connection = http.client.HTTPConnection("127.0.0.1", int(job.port))
        connection.request("POST", "/diff", headers={"Authorization": f"Bearer {job.token}"})
        wait_until(lambda: in_forks(place, "*/after-input"), "it runs")
        return connection

    with contextlib.closing(begin()) as first:
        place.write("shop.lua", SHOP)
        check_equal(job.ask("/diff", method="POST")["differs"], False, "the newer answer")
        check_equal(first.getresponse().status, 409, "the older answer")
    with contextlib.closing(begin()):
        job.stop()
    wait_until(lambda: not in_forks(place, "*"), "the comparison ends")


def test_from_other_machines_everything_needs_the_token(place):
    job = shop(place, TEA, "--http-host", "mill.example", token="sesame")
    for path in OPEN + ["/events", "/ready", "/state", "/nothing"]:
        job.ask(path, 401, Authorization="")
    job.ask("/health", Host="mill.example")
    job.ask("/health", 403, Host="other.example")


def test_the_token_can_be_a_credential_of_systemd(place):
    sell(place, *TEA)
    (place / "credentials").mkdir()
    credentials = {"CREDENTIALS_DIRECTORY": str(place / "credentials")}
    words = ["run", "--once", "--http", 0, "--http-host", "mill.example", place.write("shop.lua", SHOP)]
    place.run(*words, env=credentials).exits(2).says("set .* TIDEMILL_HTTP_TOKEN")
    place.write("credentials/TIDEMILL_HTTP_TOKEN", "high-tide\n")
    job = Served(place, "shop.lua", token="high-tide", env=credentials)
    job.ask("/state")
    job.ask("/state", 401, Authorization="Bearer low-tide")


def test_a_wrong_start_says_what_to_do(place):
    job = shop(place, TEA)
    for words, code, message in [
        (["--http", job.port], 1, "Address already in use"),
        (["--http", "0", "--http-host", "mill.example"], 2, "set .* TIDEMILL_HTTP_TOKEN"),
        (["--http", "here"], 2, "such as 127.0.0.1:8080"),
        (["--http-host", "mill.example"], 2, "needs --http"),
    ]:
        place.run("run", "shop.lua", *words).exits(code).says(message)
    place.run("run", "shop.lua", "--once", "--http", 0).exits(0)


def test_a_paused_job_is_healthy_but_not_ready(place):
    job = shop(place, TEA)
    job.wait_for_records(1)
    place.run("pause", "--data", "data").exits(0)
    check("pause" in job.ask("/ready", 503), "no reason")
    check("\ntidemill_paused 1\n" in job.ask("/metrics"), "the metrics do not show the pause")
    job.ask("/health")
    place.run("resume", "--data", "data").exits(0)
    wait_until(lambda: job.request("/ready").status == 200, "it is ready")


def test_metrics_count_the_input_and_match_the_docs(place):
    sell(place, (0, "tea", 4), (1, "salt", 1), (1, "free", None))
    job = Served(place, place.write('a "b\\.lua', SHOP).name)
    job.wait_for_records(3)
    text = job.ask("/metrics")
    values = {(s.name, s.labels.get("operator", "")): s.value
              for family in text_string_to_metric_families(text) for s in family.samples}
    for name, operator, wanted in [
        ("paused", "", 0), ("kept_dead_letter_limit_bytes", "", 2**30), ("drops_dead_letters", "", 0),
        ("disk_size_bytes", "", shutil.disk_usage(place.folder).total),
        ("records_total", "", 3), ("failed_records_total", "", 1),
        ("read_bytes_total", "", (place / "in/sales.json").stat().st_size),
        ("operator_dead_letters_total", 'map_to_pair at a "b\\.lua:4', 1),
        ("state_keys", 'map_with_state "sums" at a "b\\.lua:6', 2),
    ]:
        check_equal(values.get((f"tidemill_{name}", operator)), wanted, name)
    check(0 < values["tidemill_disk_free_bytes", ""] < values["tidemill_disk_size_bytes", ""], "free")
    names = set(re.findall(r"# TYPE (\w+)", text))
    reference = REPOSITORY / "docs/reference"
    docs, board, of_rooms = (
        set(re.findall(r"\b((?:tidemill|process)_\w+?)(?:_bucket)?\b",
                       " ".join(path.read_text() for path in reference.glob(pattern))))
        for pattern in ("dashboard.md", "grafana.json", "connectors/*.md"))
    check_equal(docs - names, set(), "metrics that only the docs have")
    check_equal(names - docs - of_rooms, set(), "metrics that only the job has")
    check_equal(board - names, set(), "metrics that only the Grafana board has")


def read_range(job, bounds):
    found, page = [], {"next": ""}
    while "next" in page:
        page = job.ask("/state/sums?" + urllib.parse.urlencode({**bounds, "next": page["next"]}))
        found += [(state["key"], state["value"]) for state in page["states"]]
    return found


def test_states_come_by_key_and_by_sorted_range(place):
    chance = random.Random(1)
    texts = sorted({"".join(chance.choices("ab/%2F +é\"", k=4)) for _ in range(300)} | {"404"})
    sums = {key: n for n, key in enumerate([-1.5, 7, 10, 2**60 + 1, *texts])}
    job = shop(place, [(0, key, n) for key, n in sums.items()])
    job.wait_for_records(len(sums))
    keys = [*list(sums)[:4], "404", *[text for text in texts[::10] if text[0] != '"']]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        found = pool.map(job.ask, ["/state/sums/" + urllib.parse.quote(str(k), "") for k in keys])
    check_equal(list(found), [{"key": key, "value": sums[key]} for key in keys], "single states")
    for bounds, wanted in [
        ({}, sums), ({"from": 7, "to": 1e30, "limit": 1}, [7, 10, 2**60 + 1]),
        ({"from": "a", "to": json.dumps(texts[-1])}, [t for t in texts[:-1] if t >= "a"]),
        ({"prefix": "%", "limit": 7}, [t for t in texts if t.startswith("%")]),
    ]:
        check_equal(read_range(job, bounds), [(key, sums[key]) for key in wanted], str(bounds))


def test_a_chart_of_many_keys_outlives_a_stop_but_is_never_outdated(place):
    prices = random.Random(2).sample(range(10**6), 20000)
    wanted = [[f"item {price}", price] for price in sorted(prices, reverse=True)[:10]]
    job = shop(place, [(0, f"item {price}", price) for price in prices])
    wait_for_chart(job, "sums", wanted.__eq__)
    job.stop()
    job = Served(place, "shop.lua")
    check_equal(wait_for_chart(job, "sums"), wanted, "after a stop")
    job.stop()
    sell(place, (0, wanted[0][0], 1))
    place.run("run", "--once", "--keep-open", "--data", "data", "shop.lua").exits(0)
    check_equal(wait_for_chart(shop(place, TEA), "sums"), [["tea", 4]], "after a run without it")


def test_the_example_draws_its_sample(place):
    logs = REPOSITORY / "scripts/data/access"
    paths = re.findall(r'"\w+ ([^ ?]+)\S* HTTP\S+" [23]', (logs / "access.log").read_text())
    job = Served(place, REPOSITORY / "scripts/web_dashboard.lua", "--set", f"input={logs}")
    check_equal(dict(wait_for_chart(job, "Top pages")), {p: paths.count(p) for p in paths}, "views")


def test_open_windows_come_by_key_and_by_range(place):
    job = shop(place, [(0, "tea", 4), (0, "jam", 1), (0, "egg", 2)])
    job.wait_for_records(3)
    check_equal(job.ask("/state"), {"operators": ["tumbling_sum", "sums"]}, "the operators")
    jam = {"key": "jam", "value": [{"start": NOON_MS, "end": NOON_MS + 60000, "value": 1}]}
    check_equal(job.ask("/state/tumbling_sum/jam"), jam, "one key")
    page = job.ask("/state/tumbling_sum?from=f&limit=1")
    check_equal(page["states"], [jam], "a range")
    check_equal([s["key"] for s in job.ask("/state/tumbling_sum?next=" + page["next"])["states"]],
                ["tea"], "its rest")
