--- What loops do for dead letters, so that `tidemill retry` can feed them in again
--- (engine/pipeline/script/letters). Each variant of a segment is a segment too, for codegen.lua.
local summary = require "tidemill.analysis.summary"

local M = {}

--- @return boolean whether lists come before a segment, table the input of the first segment
local function look_back(plan, segment)
   local parent = segment.input.kind == "tee" and plan.tee_writers[segment.input.from]
   if not parent then return false, segment.input end
   local has_lists, first = look_back(plan, parent)
   return has_lists or parent.depth > 0, first
end

--- A record of a source may have become many elements in a tee. Each gets a number that tells it
--- from the others, its place. They have no windows, so the list of the windows' ends is free.
---@param before function() the pointer to the tee that the segment reads
---@return string? an expression for the element in hand; nil: the tee needs no places
function M.place(plan, segment, depth, before)
   local has_lists, first = look_back(plan, segment)
   local is_of_source = first.kind ~= "groups" and first.kind ~= "letter"
   if not is_of_source or not has_lists and depth == 0 then return nil end
   local place = has_lists and before() .. ".end_ms[i]" or nil
   for d = 0, depth - 1 do
      place = place and ("(%s * 1048573 + ctl.j%d + 1) %% 4294967296"):format(place, d)
         or ("(ctl.j%d + 1)"):format(d)
   end
   return place
end

--- The last reader of a tee gets its tables as they are. Returns whether the operators up to
--- `operator_id` may have changed the tables, or the tables are bytes already
--- (operators/state/waiting.lua).
local function spoils_tables(segment, operator_id)
   local has_function = false
   for _, operator in ipairs(segment.operators) do
      local node = operator.node
      if node.id <= operator_id and summary.of(node.fn):effects().changes_tables then
         return true
      end
      has_function = has_function or node.kind ~= "emitted"
   end
   return not has_function
end

local function with(segment, fields) return setmetatable(fields, { __index = segment }) end

local variants = {}

--- Writes what the segment begins with for record ctl.i, and returns 1; or returns nothing.
function variants.capture(plan, segment, operator_id)
   local input = segment.input
   if input.kind == "groups" and (input.head.next_group or input.head.reads_group) then return end
   local _, first = look_back(plan, segment)
   if first.node and first.node.kept_fields then return end -- the next script may read others
   local is_shared = input.kind == "tee" and segment.is_last_reader
   local is_spoiled = is_shared and (#segment.operators > 0 or first.head.may_repeat)
      and spoils_tables(segment, operator_id)
   return with(segment, { operators = {}, is_last_reader = true,
      terminal = { kind = "capture", refuses_tables = is_spoiled } }), false
end

--- Runs the segment on what a dead letter has captured.
function variants.result(_, segment)
   return with(segment, { input = { kind = "letter", stands_for = segment.input,
      keyed = segment.input.keyed,
      windowed = segment.input.windowed or segment.input.node and segment.input.node.windowed },
   }), true
end

--- Gives a letter's value to the stage at which the segment ends.
function variants.gather(_, segment)
   local before = segment.terminal.node
   return with(segment, { operators = {},
      input = { kind = "letter", keyed = before.keyed or false, windowed = before.windowed },
   }), true
end

---@param kind string "capture", "result" or "gather"
---@return table? segment, boolean whether its loop is a checked one
function M.variant(kind, plan, segment, operator_id)
   return variants[kind](plan, segment, operator_id)
end

--- The input of a loop: the chunk's one group, with the key in cell 0 and the value in cell 1.
function M.write_input(w, segment)
   w:upvalue("inp", { kind = "input" })
   w:upvalue("value_of", { kind = "runtime" })
   w:add("local g, k, v = inp.groups[0], value_of(inp.cells[0]), value_of(inp.cells[1])")
   w:unmark("k")
   w:unmark("v")
   w.value, w.time = "v", "tm"
   w.key = segment.input.keyed and "k" or nil
   if segment.input.windowed then
      w:add("local ws, we = g.start_ms, g.end_ms local tm = we - 1")
      w.window = { first = "ws", last = "we" }
   else
      w:add("local tm = g.start_ms")
   end
end

--- The end of a loop that captures.
function M.write_capture(w, _, ending)
   if ending.refuses_tables then w:add("if type(%s) == 'table' then return end", w.value) end
   w:add("%s(%s, %s, %s, %s)", w:upvalue("capture", { kind = "capture" }),
      w.window and w.window.first or w.time or 0, w.window and w.window.last or 0,
      w.keyed and w.key or "nil", w.value)
   w:add("do return 1 end")
end

return M
