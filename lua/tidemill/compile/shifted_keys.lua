--- Finds joins of windows whose keys are computed from the window, and shifted on one side:
--- `w.start_ms` and `w.start_ms + WEEK`. Rows match by key and window, so these never do.
---
--- Their stage has `window_sides`: the two nodes, and a function `report`. It gets
--- `shifts_windows`, so that the engine shows an example (engine/pipeline/flow/join_keys.h).
local lineage = require "tidemill.compile.lineage"
local terms = require "tidemill.compile.terms"
local timing = require "tidemill.api.timing"

local M = {}

local START, END = terms.symbol("window start"), terms.symbol("window end")
local SIGNS = { ["+"] = 1, ["-"] = -1 }
local IS_BOUND = { [START] = true, [END] = true }

---@param term table
---@return number?
local function number_of(term)
   return term.op == "constant" and type(term.value) == "number" and term.value or nil
end

--- Split a term into the number that it adds, and the rest.
---@param term table
---@param side table {window = its term, size = ms, if all windows have the same}
---@return table rest, number added
local function split(term, side)
   if term == terms.field(side.window, "start_ms") then return START, 0 end
   if term == terms.field(side.window, "end_ms") then
      return side.size and START or END, side.size or 0
   end
   local sign = SIGNS[term.op]
   if not (sign and term[2]) then return term, 0 end
   local at = sign == 1 and number_of(term[1]) and 1 or 2
   if not number_of(term[at]) then return term, 0 end
   local rest, added = split(term[3 - at], side)
   return rest, added + sign * number_of(term[at])
end

-- How two terms compare. The highest of their operands applies.
local EQUAL, SAME_WINDOW, SHIFTED, UNKNOWN = 1, 2, 3, 4
local WITH_DISTANCE = { UNKNOWN, SHIFTED, UNKNOWN, UNKNOWN } -- if they also add different numbers
local STEPS_MAX = 1000 -- terms share their operands, so a walk could take very long

---@param a table
---@param b table
---@return boolean
local function have_same_operation(a, b)
   if a.op == "result" or SIGNS[a.op] then return false end -- the other term may undo a shift
   return a.op == b.op and a.name == b.name and #a == #b and a[1] ~= nil
end

---@param left table a term
---@param right table
---@param sides table as split takes them, with the `slide` of their windows, and `steps`
---@return integer
local function compare(left, right, sides)
   local a, added_a = split(left, sides[1])
   local b, added_b = split(right, sides[2])
   local distance, found = math.abs(added_a - added_b), a == b and EQUAL or UNKNOWN
   sides.steps = sides.steps + 1
   if a == b and IS_BOUND[a] then
      -- A smaller distance may be rounded away, as in the date of w.end_ms - 1.
      return distance >= sides.slide and SHIFTED or SAME_WINDOW
   elseif have_same_operation(a, b) and sides.steps < STEPS_MAX then
      found = EQUAL
      for i = 1, #a do found = math.max(found, compare(a[i], b[i], sides)) end
   end
   if distance == 0 then return found end
   return WITH_DISTANCE[found]
end

---@param a table the term of a key
---@param b table
---@param sides table
---@return boolean
local function has_shifted_part(a, b, sides)
   if a.op ~= "table" and a.op ~= ".." or not have_same_operation(a, b) then
      return compare(a, b, sides) == SHIFTED
   end
   for i = 1, #a do
      if has_shifted_part(a[i], b[i], sides) then return true end
   end
   return false
end

--- Whether equal keys of two nodes always have different windows, as far as the script shows it.
---@param plan table
---@param left table
---@param right table
---@return boolean
local function are_shifted(plan, left, right)
   local window = timing.window_of { inputs = { left, right } }
   if not window then return false end
   local traced = lineage.new(plan)
   local varies = window.kind == "session" or window.unit
   local size = not varies and (window.shown_size or window.size) or nil
   for _, a in ipairs(traced:trace(left).rows) do -- a union has several
      for _, b in ipairs(traced:trace(right).rows) do
         local sides = { { window = a.window, size = size }, { window = b.window, size = size },
            slide = window.slide, steps = 0 }
         if not has_shifted_part(a.key, b.key, sides) then return false end
      end
   end
   return true
end

--- Report each such join of a plan, once.
---@param plan table
function M.check(plan)
   for _, stage in ipairs(plan.stages) do
      local node, sides = stage.node, stage.node.window_sides
      if sides and not node.shifts_windows and are_shifted(plan, sides[1], sides[2]) then
         node.shifts_windows = true
         sides.report()
      end
   end
end

return M
