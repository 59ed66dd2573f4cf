"""A connector that answers for each row, in a real job."""
import collections
import json
import signal

import pytest

from connected import Connected
from harness import check, check_equal
from web_server import serve

POSTS = """local post = mill.connector { name = "post", max_rows = 3,
    encode = function(_, n, k) return mill.json.encode { k, n } end,
    send = function(_, rows, batch, net)
       for i, row in ipairs(rows) do
          if not batch:waits(i) then
             local answer = net.http { url = "%s", body = row, accept = { 409 } }
             if answer.status == 409 then batch:retry(i, "full") else batch:confirm(i) end
             if answer.status == 202 then error("cut off") end
          end
       end
    end }
    events:key_by("k"):map_values("n"):to(post)"""


def start(place, server, count, *more):
    job = Connected(place, POSTS % server.url).feed({"k": n % 3, "n": n} for n in range(count))
    script = (place / "job.lua").read_text()
    place.write("job.lua", script.replace('"json"', '"json", max_records_per_batch = 4')
                .replace("workers = 2", 'workers = 2, allow = { "net" }'))
    return job.once(*more)


@pytest.mark.gate("some")
@pytest.mark.parametrize("cuts", [(), (3, 17, 18), range(2, 40, 5)], ids=["none", "some", "many"])
def test_rows_come_once_and_in_the_order_of_their_pairs_key(place, cuts):
    """Key 0 has no room until key 1 is complete, and then refuses each first attempt."""
    taken, tried = collections.defaultdict(list), set()

    def answer(request):
        key, n = json.loads(request.body)
        is_full = key == 0 and (len(taken[1]) < 13 or n not in tried)
        tried.add(n)
        taken[key] += [n] * (not is_full)
        request.answer(409 if is_full else 202 if n in cuts else 204)

    with serve(answer) as server:
        start(place, server, 40).exits(0).says("full; these rows wait")
    check_equal(dict(taken), {k: [*range(k, 40, 3)] for k in range(3)}, "the rows")


def test_skip_epoch_tells_which_rows_were_sent(place):
    with serve(lambda request: request.answer(204 if json.loads(request.body)[0] else 409)) as server:
        start(place, server, 4).exits(1)
        end = place.run("run", "--once", "--skip-epoch", "1", "job.lua").exits(0)
    end.says("2 rows of to post.* are given up.* with 2 that were sent or refused")


@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGKILL])
def test_a_restart_knows_that_a_probe_has_passed_a_row_of_its_key(place, end):
    """The server takes only row 2, and then is down until the restart."""
    def answer(request):
        row = json.loads(request.body)[-1]
        status = 204 if restarts else 503 if taken else 204 if row == 2 else 400
        taken.extend([row] * (status == 204))
        request.answer(status)
    taken, restarts = [], []
    with serve(answer) as server:
        job = Connected(place, """events:key_by("k"):map_values("n"):to(mill.connector {
            name = "post", max_rows = 1, encode = function(_, n) return "[" .. n .. "]" end,
            send = function(_, rows, batch, net)
               local answer = net.http { url = "%s", body = rows[1], accept = { 400 } }
               if answer.status == 400 then batch:reject("no") end
            end })""" % server.url).feed({"k": "a", "n": n} for n in (1, 2))
        job.start("--allow", "net").running.wait_for_text("503")
        restarts.append(job.running.signal(end).wait(may_die=True))
        said = job.once("--allow", "net").exits(0).err
    is_told = "newest value" in said
    check(taken == [2, 1] and is_told or end == signal.SIGKILL and taken == [2, 1, 2], "{} {}",
          taken, said)
