-- Goal: a row claims what the columns of the key get, and its deletion has only that. Method: the
-- rows of the table in docs/reference/databases.md.
local half = require "half"
local records = require "tidemill.values.records"
local row_writers = require "tidemill.compile.row_writers"
local sql_keys = require "tidemill.api.outputs.sql_keys"

local PAIRS = { keyed = true }

it("the pair's key and its window need no function", function()
   for by_window, names in pairs {
      start_ms = { "a", "window_start" }, [true] = { "window_end", "a", "window_start" },
   } do
      local target = sql_keys.target(names, nil, { keyed = true, windowed = true })
      assert.same({ by_window }, { target.by_window, target.key_of, target.needs_row })
   end
end)

it("the key comes before the fields, and case does not matter", function()
   local key_of = sql_keys.target({ "a", "b" }, nil, PAIRS).key_of
   assert.same({ 1, 2 }, key_of({ 1, 2 }, { a = 8, b = 9 }))
   assert.same({ 1, 2 }, key_of({ B = 2, a = 1 }, {}))
   assert.same({ 1, false }, key_of(1, { a = 8, B = false }))
   assert.matches('no value for the key "b"', half.failure(key_of, 1, { c = 1 }))
end)

it("a whole value fills its own column, and its fields do not", function()
   assert.equal(3, sql_keys.target({ "value" }, nil, {}).key_of(3))
   assert.same({ v = 1 }, sql_keys.target({ "v" }, "V", {}).key_of { v = 1 })
end)

it("long numbers differ by all their digits", function()
   local record = records.json.decode '{"id":123456789012345678901}'
   assert.equal("123456789012345678901", sql_keys.target({ "id" }, nil, {}).key_of(record))
end)

it("a deletion has only the key", function()
   local function deletion(v)
      local b, tools = half.buffer(), { keyed = true, rows_pair = row_writers.pack_pair }
      sql_keys.make_deleter({ "a", "b" }, nil, tools)(b.pointer, v, "k")
      return b.text()
   end
   assert.equal("\xdf\0\0\0\1\xa6delete\x92\xa1k\x81\xa1B\xa1x", deletion { B = "x", c = 1 })
   assert.equal("\x92\xa1k\xc0", deletion { c = 1 })
end)
