-- Goal: a for_each_batch function goes through its rows as often as it likes, in parts or whole,
-- and is told when they are too many. Method: rows from lists, as the engine would open them.
local half = require "half"
local aggregates = require "tidemill.api.aggregates"
local marks = require "tidemill.values.marks"
local rows_module = require "tidemill.api.rows"

require("tidemill.values.values").unpack = require "msgpack_reader"

local function rows_of(list, keyed, max)
   local opened = 0
   local native = {
      row_count = #list, byte_count = 10 * #list, keyed = keyed or false, collect_max = max or 30,
      spill_folder = ".",
      open = function()
         opened = opened + 1
         local i = 0
         return function()
            i = i + 1
            if keyed and list[i] then return list[i][1], list[i][2] end
            return list[i]
         end
      end,
   }
   return rows_module.make(native), function() return opened end
end

describe("rows", function()
   it("are gone through as often as wanted", function()
      local rows, opened = rows_of { "a", "b" }
      for _ = 1, 2 do
         local seen = {}
         for record in rows:each() do seen[#seen + 1] = record end
         assert.same({ "a", "b" }, seen)
      end
      assert.equal(2, opened())
   end)

   it("that are pairs come as key and value", function()
      local seen = {}
      for k, v in rows_of({ { "a", 1 }, { "b", false } }, true):each() do
         seen[#seen + 1] = { k, v }
      end
      assert.same({ { "a", 1 }, { "b", false } }, seen)
   end)

   it("are counted without being read", function()
      local rows, opened = rows_of { "a", "b", "c" }
      assert.equal(3, rows:count())
      assert.equal("3 rows", tostring(rows))
      assert.equal(0, opened())
   end)

   it("give their first few", function()
      local rows, opened = rows_of { "a", "b", "c" }
      assert.same({ "a", "b" }, rows:take(2))
      assert.same({ "a", "b", "c" }, rows:take(7))
      assert.same({ "a", "b" }, rows:take(1.5))
      assert.equal("a", rows:first())
      assert.equal(4, opened())
      assert.same({}, rows:take(0))
      assert.same({}, rows:take(0.5))
      assert.equal(4, opened())
      assert.is_nil((rows_of {}):first())
      assert.same({ { "a", 1 } }, rows_of({ { "a", 1 }, { "b", 2 } }, true):take(1))
      assert.same({ "a", 1 }, rows_of({ { "a", 1 } }, true):first())
   end)

   it("are collected as long as they fit into memory", function()
      assert.same({ 1, 2, 3 }, rows_of({ 1, 2, 3 }):collect())
      assert.same({ { "a", 1 } }, rows_of({ { "a", 1 } }, true):collect())
      assert.equal("rows:collect: the batch has 40 bytes of rows, more than the 30 that fit into "
         .. "memory; use each(), or raise collect_max",
         half.failure(rows_of({ 1, 2, 3, 4 }).collect,
         (rows_of { 1, 2, 3, 4 })))
   end)

   it("that are pairs become a table, where the last of equal keys counts", function()
      assert.same({ a = 3, b = 2 },
         rows_of({ { "a", 1 }, { "b", 2 }, { "a", 3 } }, true):to_table())
      local many = rows_of({ { 1, 1 }, { 2, 2 }, { 3, 3 }, { 4, 4 } }, true)
      assert.equal("rows:to_table: the batch has 40 bytes of rows, more than the 30 that fit into "
         .. "memory; use each(), or raise collect_max", half.failure(many.to_table, many))
   end)

   it("say what they cannot", function()
      local rows = rows_of { 1 }
      local function failure(text) return half.failure(half.as_script, text, rows) end
      assert.equal("job.lua:1: rows:to_table: the rows are not pairs",
         failure("local rows = ... local t = rows:to_table() return t"))
      assert.equal('job.lua:1: rows:take: needs how many, not "2"',
         failure("local rows = ... local t = rows:take('2') return t"))
      assert.equal("job.lua:1: rows:take: needs how many, not -1",
         failure("local rows = ... local t = rows:take(-1) return t"))
      assert.equal("job.lua:1: rows:take: needs how many, not nil",
         failure("local rows = ... local t = rows:take() return t"))
      assert.equal("job.lua:1: rows:reduce: works on records; make them with map first",
         half.failure(half.as_script, "local rows = ... local t = rows:reduce(print) return t",
            (rows_of({}, true))))
      assert.equal("job.lua:1: rows:join: needs rows, not 3",
         half.failure(half.as_script, "local rows = ... local t = rows:join(3) return t",
            (rows_of({}, true))))
      assert.equal('job.lua:1: rows have no "show"; there are collect, count, distinct, each, '
         .. "filter, first, group, join, map, map_to_pair, reduce, sort_by, take, to_table",
         failure("local rows = ... local t = rows:show() return t"))
   end)
end)

describe("rows made of rows", function()
   local function records_of(list) return rows_of(list, false, 1000) end
   local function pairs_of(...) return (rows_of({ ... }, true, 1000)) end

   it("are computed anew in each loop", function()
      local rows, opened = records_of { 1, 2, 3 }
      local made = rows:map(function(x) return x * 2 end):filter(function(x) return x > 2 end)
      assert.equal(0, opened())
      assert.same({ 4, 6 }, made:collect())
      assert.equal(2, made:count())
      assert.equal(2, opened())
      assert.equal("rows", tostring(made))
   end)

   it("change between records and pairs", function()
      local made = records_of({ 1, 2 }):map_to_pair(function(x) return x, marks.null end)
      assert.same({ { 1, marks.null }, { 2, marks.null } }, made:collect())
      assert.same({ 1, 2 }, made:map(function(k, v) return v == nil and k end):collect())
      assert.truthy(half.failure(function() records_of({ 1 }):map(function() end):count() end)
         :find "returned nothing")
      assert.equal("returned a key without a value", half.failure(function()
         records_of({ 1 }):map_to_pair(function(x) return x end):count()
      end))
   end)

   it("are reduced to one value", function()
      local function add(a, b) return a + b end
      assert.equal(6, records_of({ 1, 2, 3 }):reduce(add))
      assert.equal(1, records_of({ 1 }):reduce(add))
      assert.is_nil(records_of({}):reduce(add))
      assert.equal(2, records_of({ 1, 2, 3 }):reduce(aggregates.avg))
      assert.is_nil(records_of({}):reduce(aggregates.count))
      assert.equal("returned nothing", half.failure(function()
         records_of({ 1, 2 }):reduce(function() end)
      end))
   end)

   it("are distinct by value", function()
      assert.same({ { 1 }, "a", 1, { 2 } },
         records_of({ { 1 }, "a", 1, { 1 }, 1, { 2 }, "a" }):distinct():take(9))
      assert.same({ { 1, 2 }, { 1, 3 } },
         pairs_of({ 1, 2 }, { 1, 3 }, { 1, 2 }):distinct():take(9))
   end)

   it("are sorted by keys, and keep the order of equal ones", function()
      local rows = records_of { "bb", "a", "cc", "d" }
      local function size(s) return #s end
      assert.same({ "a", "d", "bb", "cc" }, rows:sort_by(size):take(9))
      assert.same({ "bb", "cc", "a", "d" }, rows:sort_by(size, { descending = true }):take(9))
      assert.same({ { 2, 1 }, { 1, 2 } },
         pairs_of({ 1, 2 }, { 2, 1 }):sort_by(function(_, v) return v end):take(9))
      assert.truthy(half.failure(function() rows:sort_by(print):count() end)
         :find "^nil cannot be a key")
   end)

   it("are grouped by key", function()
      assert.same({ { "a", { marks.null } }, { "b", { 1, 3 } } },
         pairs_of({ "b", 1 }, { "a" }, { "b", 3 }):group():take(9))
      assert.same({ { 0, { 4 } }, { 1, { 3, 5 } } },
         records_of({ 3, 4, 5 }):group(function(x) return x % 2 end):take(9))
   end)

   it("are joined by key", function()
      local left = pairs_of({ "a", 1 }, { "b", 2 }, { "a", 3 })
      local right = pairs_of({ "a", "x" }, { "c", "y" }, { "a", "z" })
      assert.same({
         { "a", { left = 1, right = "x" } }, { "a", { left = 1, right = "z" } },
         { "a", { left = 3, right = "x" } }, { "a", { left = 3, right = "z" } },
      }, left:join(right):take(9))
   end)

   it("say what to use when they do not fit into memory", function()
      local big = ("x"):rep(20)
      local message = "rows:%s: the rows take more than the 30 bytes that may be kept in memory; "
         .. "use %s, or raise collect_max"
      local rows = rows_of({ big, 2 }):map(function(x) return x end)
      assert.equal(message:format("collect", "each()"), half.failure(rows.collect, rows))
      rows = rows_of({ { 1, big } }, true)
      assert.equal(message:format("group", "reduce_by_key(f) of the stream"),
         half.failure(function() rows:group():count() end))
      assert.equal(message:format("join", "join(stream) of the streams"),
         half.failure(function() rows:join(rows):count() end))
   end)

   it("are distinct when they are large, too", function()
      local a, b = ("a"):rep(5000), ("a"):rep(4999) .. "b"
      assert.same({ b, a }, rows_of({ b, a, b, a }, false, 1e6):distinct():take(9))
   end)

   it("may be a list", function()
      assert.same({ 1, 2 }, rows_module.from({ 1, 2 }, false):take(9))
      assert.same({ { 1, 2 } }, rows_module.from({ { 1, 2 } }, true):take(9))
      assert.equal("returned a number; return rows or a list", half.failure(rows_module.from, 3))
      assert.equal("returned nothing; return rows or a list", half.failure(rows_module.from))
   end)
end)

describe("a call", function()
   local got
   local plan = { outputs = { {}, { node = { fn = function(...)
      got = { ... }
      return "result"
   end } } } }

   it("gives the output's function the rows, the batch time and the epoch", function()
      local native = { row_count = 2, open = print }
      assert.equal("result", rows_module.call(plan, 2, native, 5000, 7))
      assert.equal(2, got[1]:count())
      assert.same({ 5000, 7 }, { got[2], got[3] })
   end)

   it("is in no traceback", function()
      local trace
      plan.outputs[1].node = { fn = function() trace = debug.traceback() end }
      rows_module.call(plan, 1, {}, 0, 1)
      assert.is_nil(trace:find("rows.lua", 1, true))
      assert.is_nil(trace:find("tidemill.api.rows", 1, true))
   end)
end)
