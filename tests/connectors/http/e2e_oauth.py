"""Each client of HTTP gets a token by OAuth 2, keeps it, and replaces it when it is refused."""
import base64
import contextlib
import json
import urllib.parse

import pytest

import oracle
from connected import Connected
from harness import check, check_equal
from web_server import serve

USES = {
    "to_http": "job:queue_stream({ { 1, 2, 3 } }):to_http { %s, max_rows = 1 }",
    "lookup": 'job:queue_stream({ { { k = 1 }, { k = 2 }, { k = 3 } } }):lookup("k", { %s, '
              'concurrency = 1, as = "a" }):to_files("out")',
    "poll_http": 'job:poll_http { %s }:to_files("out")',
}


@contextlib.contextmanager
def guarded_api():
    """A token holds for two requests, although the server promises an hour."""
    def answer(request):
        login = request.headers["Authorization"]
        if request.path == "/token":
            if login != "Basic " + base64.b64encode(b"me:s3cret-word").decode():
                return request.answer(400, '{"error":"invalid_client"}')
            api.tokens.append(request.body)
            return request.answer(200, json.dumps({"access_token": f"t{len(api.tokens)}",
                                                   "expires_in": 3600}))
        if login != f"Bearer t{len(api.tokens)}" or api.taken.count(login) == 2:
            return request.answer(401, Link="<?wrong>; rel=next")
        api.taken.append(login)
        number = len(api.taken)
        request.answer(200, f'[{{"id":{number}}}]', Link=f"<?p={number}>; rel=next" * (number < 3))

    with serve(answer) as api:
        api.tokens, api.taken = [], []
        yield api


def job_of(place, api, use, secret, text=None):
    text = text or ALL_USES[use]
    return Connected(place, text % f"""url = "{api.url}{"/{key}" * (use == "lookup")}", oauth = {{
        ["token.endpoint.url"] = "{api.url[:-1]}token", scope = "a b",
        ["client.id"] = "me", ["client.secret"] = mill.secret("S") }}""", S=secret)


@pytest.mark.gate("poll_http")
@pytest.mark.parametrize("use", USES)
def test_a_token_is_kept_until_it_is_refused(place, use):
    with guarded_api() as api:
        job_of(place, api, use, "s3cret-word").once().exits(0).says_not("warning")
    check_equal(api.taken, ["Bearer t1", "Bearer t1", "Bearer t2"], "logins")
    check_equal(api.tokens, [b"grant_type=client_credentials&scope=a%20b"] * 2, "requests for tokens")
    check_equal([p for p in place.folder.rglob("*") if p.is_file() and b"s3cret" in p.read_bytes()],
                [], "files with the secret")


@pytest.mark.parametrize("use", USES)
def test_a_wrong_secret_is_named_and_no_row_is_blamed(place, use):
    with guarded_api() as api:
        job = job_of(place, api, use, "wrong-word")
        job.once().exits(1).says("cannot get a token", "invalid_client").says_not("wrong-word")
    check_equal((api.taken, job.refused()), ([], []), "requests, and refused rows")


TOKEN = "ey" + "0123456789abcdef" * 40  # longer than the excerpt of a message
ALL_USES = USES | {
    "http_stream": 'job:http_stream { %s }:to_files("out")',
    "to_influxdb": 'job:queue_stream({ { { v = 1, time = 1714557600000 } } }):to_influxdb { %s, '
                   'database = "d", measurement = "m" }',
    "net.http": 'job:from(mill.connector { name = "own", options = { url = "url", oauth = "table" }, '
                "read = function(o, _, net) net.http { url = o.url, oauth = o.oauth } end }, "
                "{ %s }):to_stdout()",
}


def run_until_said(place, use, answer, words):
    """@return what the job has said, and the API's server"""
    def answer_or_give_token(request):
        if request.path == "/token":
            return request.answer(200, json.dumps({"access_token": TOKEN}))
        answer(request)

    with serve(answer_or_give_token) as api:
        job = job_of(place, api, use, "s3cret-word").start("--allow", "net")
        job.running.wait_for_text(words)
        job.running.kill()
    return job.running.err(), api


@pytest.mark.parametrize("use", ALL_USES)
def test_a_token_that_the_server_repeats_is_hidden(place, use):
    said, _ = run_until_said(
        place, use, lambda r: r.answer(403, f'no rights for {r.headers["Authorization"]}.'), "no rights")
    check("no rights for Bearer ***." in said, "it says: {}", said)
    check_equal([p for p in place.folder.rglob("*")
                 if p.is_file() and TOKEN[:30].encode() in p.read_bytes()], [], "files with the token")


@pytest.mark.parametrize("use", ALL_USES)
def test_no_login_follows_a_redirect_to_another_server(place, use):
    follows = use in ("lookup", "http_stream", "net.http")
    with serve(lambda r: r.answer(401, "who are you")) as other:
        words = "who are you" if follows else "redirect" if use == "poll_http" else "307"
        _, api = run_until_said(place, use, lambda r: r.answer(307, Location=other.url), words)
    check_equal(api.requests[1].headers["Authorization"], "Bearer " + TOKEN, "the login")
    check_equal({r.headers["Authorization"] for r in other.requests}, {None} if follows else set(),
                "logins at the other server")


def test_no_login_follows_a_link_to_another_server(place):
    with serve() as other:
        run_until_said(place, "poll_http", lambda r: r.answer(200, "[]", Link=f"<{other.url}>; rel=next"),
                       "make it the url")
    check_equal(other.requests, [], "requests to the other server")


def files_with(place, text):
    return [p for p in place.folder.rglob("*") if p.is_file() and text.encode() in p.read_bytes()]


LINKED = """job:from(mill.connector { name = "linked", options = { url = "url", login = "table" },
   read = function(o, link, net, give)
      local answer = net.http { url = o.url .. (link or ""), oauth = LOGIN }
      local following = (answer.headers.link or ""):match("<(.*)>")
      if not following then return net.sleep("1s") end
      give(mill.json.decode(answer.body), following)
   end }, { %s }):to_files("out")"""


@contextlib.contextmanager
def linking_api():
    """Its links have the newest token. The page `last` has no link."""
    def answer(request):
        if request.path == "/token":
            tokens.append(f"token/{len(tokens)}+{TOKEN[:20]}")
            return request.answer(200, json.dumps({"access_token": tokens[-1]}))
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(request.path).query)
        if query.get("access_token", tokens[-1:]) != tokens[-1:]:
            return request.answer(400, "the token has expired")
        page = int(query.get("p", ["1"])[0])
        link = "<?" + urllib.parse.urlencode({"p": page + 1, "access_token": tokens[-1]})
        request.answer(200, f'[{{"id":{page}}}]', Link=f"{link}>; rel=next" * (page < api.last))

    tokens = []
    with serve(answer) as api:
        api.tokens, api.last = tokens, 2
        yield api


def linked_job(place, api, login):
    job = job_of(place, api, "poll_http", "s3cret-word", LINKED.replace("LOGIN", login))
    script = (place / "job.lua").read_text()
    place.write("job.lua", script.replace("oauth = {\n", "login = {\n"))
    return job


@pytest.mark.parametrize("is_own", (False, True), ids=("poll_http", "an option of another name"))
def test_a_link_is_stored_without_its_token_and_gets_the_next_one(place, is_own):
    with linking_api() as api:
        job = (linked_job(place, api, "o.login") if is_own
               else job_of(place, api, "poll_http", "s3cret-word"))
        for api.last in (2, 4 + is_own):
            job.once("--allow", "net").exits(0).says_not("warning")
    check_equal([json.loads(line)["id"] for line in oracle.part_bytes(place / "out").splitlines()],
                [1, 2, 3, 4], "the records")
    check_equal((len(api.tokens), files_with(place, TOKEN[:20])), (2, []),
                "tokens, and files with one")


def test_a_token_in_a_position_is_named_if_no_option_has_its_login(place):
    with linking_api() as api:
        job = linked_job(place, api, 'mill.pick(o.login, "token.endpoint.url", "client.id", '
                         '"client.secret")')
        job.once("--allow", "net").exits(0).says("warning: .*the position has an OAuth token")


def test_a_connector_parses_a_refusal_that_has_a_secret_of_its_options(place):
    with serve(lambda request: request.answer(409, '{"account":123456789012}')) as api:
        job = Connected(place, f"""job:from(mill.connector {{ name = "own",
           options = {{ account = "secret" }},
           read = function(o, position, net, give)
              if position then return end
              local body = net.http {{ url = "{api.url}", accept = {{ 409 }} }}.body
              local is_own = mill.json.decode(body).account == tonumber(o.account)
              give({{ {{ is_own = is_own, said = net.mask(body) }} }}, 1)
           end }}, {{ account = mill.secret("S") }}):to_stdout()""", S="123456789012")
        said = job.once("--allow", "net").exits(0)
    check_equal(json.loads(said.out), {"is_own": True, "said": '{"account":***}'}, "the record")


FAILING = 'job:poll_http { %s }:map(function(e) error("bad " .. e.seen) end):to_stdout()'


def test_a_token_in_a_record_stays_there_and_is_in_no_message(place):
    def answer(request):
        token = request.path == "/token"
        request.answer(200, json.dumps({"access_token": TOKEN} if token else [{"seen": TOKEN}]))

    with serve(answer) as api:
        said = job_of(place, api, "poll_http", "s3cret-word", FAILING).once().exits(0)
    said.says("repeats the OAuth token in its records", r"bad \*\*\*").says_not(TOKEN[:12])
    letter = json.loads(oracle.part_bytes(place / ".tidemill/job/dead_letters"))
    check(letter["reason"].endswith("bad ***") and TOKEN in letter["record"], "{}", letter)
    check_equal([p for p in files_with(place, TOKEN[:12]) if "events" in p.name], [], "events")


def test_a_secret_that_is_too_short_to_hide_in_a_position_is_named(place):
    def answer(request):
        if "p=2" in request.path:
            return request.answer(200, "[]")
        request.answer(200, '[{"pin":"x7z"}]', Link="<?p=2&pin=x7z>; rel=next")

    with serve(answer) as api:
        job = Connected(place, f'job:poll_http {{ url = "{api.url}?pin=" .. mill.secret("S") }}'
                        ':to_stdout()', S="x7z")
        said = job.once().exits(0).says(r"secret:S\}, which is too short to hide")
    check_equal(json.loads(said.out), {"pin": "x7z"}, "the record")


def test_a_secret_is_hidden_before_a_refusal_of_influxdb_is_shortened(place):
    with serve(lambda request: request.answer(401, " " * 385 + TOKEN[:40])) as api:
        job = Connected(place, f"""job:queue_stream({{ {{ {{ n = 1 }} }} }}):to_influxdb {{
           url = "{api.url}", bucket = "b", measurement = "m", token = mill.secret("S") }}""",
                        S=TOKEN[:40])
        job.once().says(r"answers 401: \*\*\*").says_not(TOKEN[:12])
