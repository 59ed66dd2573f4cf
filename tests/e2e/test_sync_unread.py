"""Syncs of targets behind HTTP, which cannot be read back: Elasticsearch, and an output in Lua. The
oracle is the table that each test writes down."""
import json

import pytest

from harness import check, check_equal
from syncing import Desk, lose_two_batches, ticket
from web_server import serve

RECORDS = ':key_by("id"):latest():filter(function(_, t) return t.open end):values()'
ELASTIC = 'to_http { url = "URL", format = "elastic", key = "id" }'
IN_LUA = """to(mill.connector {
   name = "index", key = function(_, row) return tostring(row.id) end,
   send = function(_, rows, batch, net)
      for i, row in ipairs(rows) do
         local action = mill.json.encode {
            [batch.deleted[i] and "delete" or "index"] = { _id = batch.keys[i] } }
         net.http { url = "URL", body = action .. "\\n" .. (batch.deleted[i] and "" or row) }
      end
   end,
})"""


class IndexDesk(Desk):
    def __init__(self, place, output):
        self.owners, self.text = {}, output
        super().__init__(place, RECORDS)

    def output(self, table):
        return self.text

    def take(self, request):
        actions = map(json.loads, request.body.splitlines())
        for action in actions:
            (verb, target), = action.items()
            self.owners.pop(target["_id"], None)
            self.owners.update({target["_id"]: next(actions)["owner"]} if verb == "index" else {})
        request.answer(200, '{"errors":false}')


@pytest.fixture(params=[ELASTIC, IN_LUA], ids=["elastic", "lua"])
def desk(request, place):
    with serve(lambda asked: desk.take(asked)) as server:
        desk = IndexDesk(place, request.param.replace("URL", server.url))
        script = (place / "j.lua").read_text()
        place.write("j.lua", script.replace('batch = "50ms"', 'batch = "50ms", allow = { "net" }'))
        yield desk


def test_the_command_sends_all_rows_and_a_check_sends_none(desk):
    desk.once(ticket(1), ticket(2), ticket(3))
    desk.once(ticket(3, is_open=False))
    spoiled = {"2": "x", "theirs": "x"}
    desk.owners = dict(spoiled)
    check("cannot be read back" in desk.sync("--check", code=1)["unread"], "the check")
    check_equal(desk.owners, spoiled, "the index after the check")
    check_equal(desk.sync()["rows"], 2, "the rows of the sync")
    check_equal(desk.owners, {"1": "ann", "2": "ann", "theirs": "x"}, "the index")


def test_a_restore_corrects_the_jobs_keys_and_tells_of_the_others(desk):
    lose_two_batches(desk)
    desk.once().says("cannot be read back, so it may also have keys from after the backup")
    check_equal(desk.owners["1"], "ann", "the row that the lost job had changed")
    desk.sync()
    desk.once().says_not("sync")
