--- Goal: a loop changes the running values only after all functions of the script have run, and the
--- code fits into a function however many aggregates there are. Method: a row's function with
--- columns of the test. tests/operators/windows/summarize.case has the results, and
--- tests/engine/pipeline/data/aggregate/test_summary.c how they are merged.
local half = require "half"
local abi = require "tidemill.abi"
local aggregates = require "tidemill.api.aggregates"

local ffi = abi.ffi
local SLOT = 2

--- Load the module with functions of C that only note their calls, and make what adds a record.
---@return function add(value)  @return ffi.cdata* columns  @return table calls: how many by name
local function make_add(given)
   local calls = {}
   local C = abi.C
   abi.C = setmetatable({}, { __index = function(_, name)
      local is_noted = name:match("^mill_summary") or name == "mill_table_touch"
      if not is_noted and name ~= "mill_place" then return C[name] end
      return function()
         calls[name] = (calls[name] or 0) + 1
         return true
      end
   end })
   local summary = half.load_again("tidemill.api.stages.summary")
   abi.C = C
   local node = aggregates.check_row("summarize", given)
   node.id = 1
   local columns = ffi.new("struct mill_column[?]", (SLOT + 1) * #node.parts)
   local summaries = ffi.new("struct mill_summaries", { columns = columns })
   local slots = ffi.new("struct mill_slot[?]", SLOT + 1)
   local t = ffi.new("struct mill_table", { slots = slots })
   local linker = {
      plan = { stage_of = { [node] = 1 } }, host = { summaries = { summaries } },
      shuffle_of = function() end, table = function() return { pointer = t } end,
      callable = function(_, f) return f end,
   }
   local add
   local w = setmetatable({ value = "v", key = "k", origin = "i" }, { __index = {
      add = function() end, table = function() return "t" end,
      made = function(_, _, n, make, part)
         if part == "add" then add = make(linker, n).add end
         return part
      end,
   } })
   summary.add(w, 1, node)
   return function(v) add(SLOT, v, "k", 0, 0) end, columns + SLOT * #node.parts, calls, slots
end

it("numbers are added in place", function()
   local add, columns = make_add {
      a = aggregates.count(), b = aggregates.count(function(v) return v > 1 end),
      c = aggregates.sum(), d = aggregates.min(), e = aggregates.max(),
   }
   for _, v in ipairs { 2, 1, 3 } do add(v) end
   assert.same({ 3, 2, 6, 1, 3 }, { columns[0].count, columns[1].count, columns[2].value,
      columns[3].value, columns[4].value })
end)

it("nothing changes if a function fails, or a value does not fit", function()
   local add, columns, calls, slots = make_add {
      a = aggregates.count(), b = aggregates.sum("n"), c = aggregates.distinct("d"),
      d = aggregates.last("d"),
   }
   for _, v in ipairs { { n = "x", d = 1 }, { n = 1, d = 0 / 0 }, { n = 1, d = ("x"):rep(65536) },
      { n = 1, d = print } } do
      assert.is_false(pcall(add, v))
   end
   assert.same({ 0, 0 }, { columns[0].count, slots[SLOT].kind })
   assert.is_nil(calls.mill_table_touch)
   add { n = 1, d = 1 }
   assert.same({ 1, 1, 1, 1 }, { columns[0].count, calls.mill_table_touch,
      calls.mill_summary_number, calls.mill_summary_keep })
end)

it("there may be 50 aggregates of each kind", function()
   for _, kind in ipairs { "count", "sum", "avg", "min", "max", "distinct", "first", "last" } do
      local given = {}
      for i = 1, 50 do given["a" .. i] = aggregates[kind](function(v) return v end) end
      local add = make_add(given)
      add(1)
      add(2)
   end
end)
