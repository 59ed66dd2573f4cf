"""The rows must be the API's records, byte for byte, each once."""
import collections
import json
import random
import time
import urllib.parse

import pytest

from connected import Connected
from harness import check, check_equal
from moving_source import GO_ON, INTO, WAYS, WITHOUT, Counting, way_in
from paged_api import STYLES, answer_page, paged_api, record
from web_server import serve


def reader(place, url, options="", **env):
    return Connected(place, f'job:poll_http {{ url = "{url}", {options} }}:to_files("out")', **env)


@pytest.mark.parametrize("style", STYLES)
def test_pages_grow_while_the_job_is_killed_and_the_server_is_down(place, style):
    with paged_api(style) as api:
        job = Connected(place, api.source + ':to_files("out")').start()
        for number, count in enumerate((1, 2, 4, 5, 60, 62)):
            before = len(api.records)
            api.records += map(record, range(before, count))
            job.wait_for_rows(before + 1)
            if number in (1, 4):
                job.kill_and_start(number)
            elif number == 2:
                api.is_down, asked = True, len(api.requests)
                job.wait_until(lambda: len(api.requests) > asked + 1, "it asks in vain")
                api.is_down = False
        job.running.kill()
        job.once().exits(0).says_not("warning")
        check_equal(job.lines(), api.records, "rows")


@pytest.mark.parametrize("style", ("link", "since"))
def test_it_passes_the_kit(place, style):
    counts = collections.defaultdict(lambda: 5)

    def answer(request):
        trial = request.headers["X-Trial"]
        counts[trial] += request.command == "POST"
        answer_page(request, style, [record(n) for n in range(counts[trial])])

    with serve(answer) as api:
        Connected(place, """job:poll_http { url = "%s", %s }:to_stdout()
            job:test("kit", function(t) t:connector { reads = { %s }, server = function(net, trial)
               local headers, left = { ["X-Trial"] = tostring(trial) }, 2
               return { options = { headers = headers }, more = function()
                  left = left - 1
                  return left >= 0 and net.http { url = "%s", headers = headers, body = "+" } ~= nil
               end }
            end } end)""" % (api.url, STYLES[style], ", ".join(f"[[{record(n)}]]" for n in range(7)),
                             api.url)).passes_the_kit()


def test_it_waits_as_long_as_the_server_says(place):
    times = []

    def answer(request):
        times.append(time.monotonic())
        request.answer(429 if request.number == 1 else 200, '{"id":1}\n{"id":1}\n', Retry_After=2)

    with serve(answer) as api:
        job = reader(place, api.url)
        job.once().exits(0)
    check(times[1] - times[0] > 1.95, "it asked again after {} s", times[1] - times[0])
    check_equal(job.rows(), [{"id": 1}] * 2, "rows")


@pytest.mark.parametrize("status", (200, 302))
def test_the_login_goes_to_no_other_origin(place, status):
    with serve() as other, serve(lambda r: r.answer(
            status, "[]", Location=other.url, Link=f"<{other.url}>; rel=next")) as api:
        job = reader(place, api.url, 'token = mill.secret("T")', T="s3cret-token")
        job.once().exits(1).says(other.url, "make it the url").says_not("s3cret")
    check_equal(api.requests[0].headers["Authorization"], "Bearer s3cret-token", "the login")
    check_equal(other.requests, [], "requests to the other server")


def test_a_secret_in_a_link_stays_off_the_disk(place):
    def answer(request):
        number = 1 + ("page" in request.path)
        request.answer(200, [f'[{{"n":{number}}}]', "[]"]["k=s3cret" not in request.path],
                       Link="<?page=2&k=s3cret%2Bkey>; rel=next")

    with serve(answer) as api:
        job = reader(place, api.url + '?k=" .. mill.secret("K") .. "', K="s3cret%2Bkey")
        job.once().exits(0)
        job.once().exits(0)
    check_equal(job.rows(), [{"n": 1}, {"n": 2}], "rows")
    check_equal([p for p in place.folder.rglob("*") if p.is_file() and b"s3cret" in p.read_bytes()],
                [], "files with the secret")


MISTAKES = {
    "newest records come first": (STYLES["after"], [{"id": n} for n in range(19, 9, -1)], 0),
    "check parameter": (STYLES["after"], [{"id": 9}, {"id": 10}], 0),
    "check cursor and records": (STYLES["after"], {"items": [{"id": 1}]}, 1),
    "check the option next": ('records = "a", next = "b"', {"a": [{}], "b": {"href": "?p=2"}}, 1),
    "ask for smaller pages": ("", [{"id": n} for n in range(3001)], 1),
}


@pytest.mark.gate("newest_records_come_first")
@pytest.mark.parametrize("words", MISTAKES)
def test_an_api_that_does_not_fit_is_named(place, words):
    options, body, code = MISTAKES[words]
    with serve(lambda request: request.answer(200, json.dumps(body))) as api:
        job = reader(place, api.url, options)
        job.once().exits(code).says(words)
    check_equal(job.rows(), [] if code else body, "rows")


def test_a_key_identifies_the_changed_records_of_the_largest_page(place):
    def answer(request):
        request.answer(200, json.dumps([{"id": n, "age": request.number} for n in range(count)]))

    with serve(answer) as api:
        job = reader(place, api.url, 'key = "id"')
        for count in 2999, 5, 3000:
            job.once().exits(0)
    check_equal([row["id"] for row in job.rows()], list(range(3000)), "ids")


def test_empty_pages_are_passed_but_not_for_ever(place):
    with serve(lambda r: r.answer(200, '[{"id":1}]' if r.number == 3 else "[]",
                                  Link=f"<?page={r.number}>; rel=next")) as api:
        job = reader(place, api.url)
        job.once().exits(0).says("rests after 100 empty pages")
        check_equal((job.rows(), len(api.requests)), ([{"id": 1}], 103), "rows and requests")


def test_a_stored_link_does_not_outlive_its_query(place):
    with paged_api("link", 30) as api:
        for _ in range(2):
            reader(place, api.url, 'overlap = "0s"').once().exits(0)
        reader(place, api.url + "?state=open").once().exits(1).says("belongs to another url")


@pytest.mark.gate("newest_first")
@pytest.mark.parametrize("cause", ("newest first", "deleted"))
def test_numbered_pages_that_shift_lose_nothing(place, cause):
    with paged_api("link", 6) as api:
        api.records = api.records[::1 if cause == "deleted" else -1]
        job = reader(place, api.url)
        job.once().exits(0).says_not("warning")
        new = [record(6), record(7)]
        api.records = [*api.records[3:], *new] if cause == "deleted" else [*new[::-1], *api.records]
        job.once().exits(0).says_not("warning")
    check_equal(sorted(job.lines()), sorted(map(record, range(8))), "rows")


@pytest.mark.gate
def test_pages_in_a_circle_are_named(place):
    with serve(lambda r: r.answer(200, "[{}]", X_Next=r.number % 3 if r.number < 50 else "")) as api:
        job = reader(place, api.url, 'next_header = "X-Next", parameter = "page"')
        job.once().exits(1).says("in a circle")


@pytest.mark.parametrize("seed", range(6))
def test_an_api_with_ties_late_records_and_errors_while_the_job_is_killed(place, seed):
    chance, is_falling, paging = random.Random(seed), seed % 2, seed // 2
    rows, hidden = [], set()

    def answer(request):
        if chance.random() < 0.1:
            return request.answer(503)
        query = dict(urllib.parse.parse_qsl(request.path.partition("?")[2]))
        found = [r for r in list(rows) if r["created"] > int(query.get("since", 0))]
        found = found[::-1 if is_falling else 1]
        if "after" in query:
            found = found[[r["id"] for r in found].index(query["after"]) + 1:]
        skip, found = int(query.get("skip", 0)), [r for r in found if r["id"] not in hidden]
        link = f'<?since={query.get("since", 0)}&skip={skip + 5}>; rel=next'
        request.answer(200, json.dumps(found[skip:skip + 5]),
                       Link=link if paging < 2 and len(found) > skip + 5 else "")

    options = ("", 'cursor = "created", parameter = "since"', 'cursor = "id", parameter = "after"')
    with serve(answer) as api:
        job = reader(place, api.url, 'every = "20ms", overlap = "1h", ' + options[paging]).start()
        for number in range(4):
            new = [{"id": f"r{chance.getrandbits(40):x}", "created": 1714557600 + n // 7}
                   for n in range(len(rows), len(rows) + 12)]
            hidden = {new[3]["id"]}
            rows = rows + new
            job.wait_for_rows(len(rows) - 8)
            job.kill_and_start(number)
        job.running.kill()
        hidden = set()
        job.start().wait_for_rows(len(rows))
        job.stop()
    check_equal(sorted(job.lines()), sorted(map(json.dumps, rows)), "rows")


def test_why_names_a_parameter_that_is_ignored(place):
    with serve(lambda request: request.answer(200, '[{"id":1},{"id":2}]')) as api:
        job = reader(place, api.url, STYLES["after"]).start()
        job.running.wait_for_text("check parameter")
        job.wait_for_rows(2)
        said = place.run("why", "job").out.decode()
    check("check parameter" in said and "keeps up" not in said, "why says: {}", said)


def test_the_first_edition_warns_of_a_status_page(place):
    with serve(lambda request: request.answer(200, '{"celsius":-18}')) as api:
        job = reader(place, api.url)
        job.once().exits(0).says_not("warning")
        job.once().exits(0).says("write repeats = true")
    check_equal(len(job.rows()), 1, "rows")


@pytest.mark.parametrize("shop", ("test", "real"))
def test_a_position_follows_its_records_to_another_server(place, shop):
    def api_of(name, count):
        return serve(lambda r: r.answer(200, json.dumps([
            {"id": n, "shop": name} for n in range(int(r.path.partition("=")[2] or 0) + 1, count)])))

    with api_of("test", 4) as first, api_of(shop, 6) as second:
        for api in first, second:
            job = reader(place, api.url, STYLES["after"])
            job.once().exits(0)
    check_equal([row["id"] for row in job.rows()],
                [1, 2, 3, 4, 5] if shop == "test" else [1, 2, 3, 1, 2, 3, 4, 5], "ids")


def shop_api(shop):
    """`shop` has the name and the number of the orders, and may change."""
    return serve(lambda r: r.answer(200, json.dumps([
        {"id": n, "shop": shop["name"]}
        for n in range(int(r.path.partition("=")[2] or 0) + 1, shop["count"] + 1)][:5])))


def orders(api):
    return f'poll_http {{ url = "{api.url}", every = "20ms", {STYLES["after"]} }}'


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("move", ("same address", "start", "reload"))
def test_other_data_is_refused_with_ways_that_work(place, move, way):
    test, real = {"name": "test", "count": 12}, {"name": "real", "count": 20}
    with shop_api(test) as first, shop_api(real) as second:
        job = Counting(place, orders(first))
        job.counts(12)
        if move == "same address":
            test.update(real)
        job.takes(way, orders(first if move == "same address" else second),
                  {GO_ON: 20, INTO: 32, WITHOUT: 20}[way], move == "reload")


def test_a_running_source_stops_at_other_data_until_a_reload_decides(place):
    shop = {"name": "test", "count": 12}
    with shop_api(shop) as api:
        job = Counting(place, orders(api)).start().reaches(12)
        shop.update(name="real", count=20)
        job.running.wait_for_text("seems to be of other data")
        job.reaches(12).reload("--reread", "poll_http", "--reset-state", "running_count").exits(0)
        job.reaches(20).stop()


def test_suspect_data_without_a_state_is_refused_and_the_first_edition_warns(place):
    for edition in 1, 2:
        shop = {"name": "test", "count": 12}
        with shop_api(shop) as api:
            job = Counting(place, orders(api), edition, steps="")
            job.rows("--fresh")
            shop.update(name="real", count=14)
            options = way_in(job.once(), "from the position") if edition == 2 else ()
            check_equal([row["id"] for row in job.rows(*options)], [13, 14], "ids")
            job.said.says("warning: .* seems to be of other data")
            job.once().exits(0).says_not("warning")
