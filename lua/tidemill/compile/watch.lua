--- Watches, in a worker, the captured tables of which the analysis cannot tell whether a function
--- changes them (captured.lua). One that has changed gets its warning while the job runs.
local captured = require "tidemill.compile.captured"
local doubts = require "tidemill.api.doubts"

local M = {}

local MEMBERS_PER_RUN = 64 -- that are compared for each run of a loop, on average

---@param t table
---@return table copy of its members
---@return integer count
local function members_of(t)
   local copy, count = {}, 0
   for key, value in next, t do copy[key], count = value, count + 1 end
   return copy, count
end

---@param t table
---@param before table its members
---@param count integer of those
---@return boolean
local function differs(t, before, count)
   for key, value in next, t do
      local old = before[key]
      local is_nan = type(old) == "number" and old ~= old
      if not (rawequal(old, value) or is_nan) then return true end
      count = count - 1
   end
   return count ~= 0
end

--- Make the function that follows each run of a loop, and passes its results on.
---@param warnings table<table, string> by the tables to watch
---@return function
local function make_check(warnings)
   local watched, size, credit = {}, 0, 0
   for t, text in pairs(warnings) do
      local members, count = members_of(t)
      watched[t], size = { members = members, count = count, text = text }, size + count + 1
   end
   return function(...)
      credit = credit + MEMBERS_PER_RUN
      if credit <= 0 then return ... end
      credit = math.min(credit - size, 0)
      for t, one in pairs(watched) do
         if differs(t, one.members, one.count) then
            doubts.say(one.text, one.text)
            watched[t] = nil
         end
      end
      return ...
   end
end

--- Have the loops of a plan look at such tables after they have run. Most plans have none.
---@param plan table
---@param loops (function|false)[] are replaced
function M.wrap(plan, loops)
   local warnings = captured.doubted(plan)
   if not next(warnings) then return end
   local check = make_check(warnings)
   for i, loop in ipairs(loops) do
      loops[i] = loop and function(...) return check(loop(...)) end
   end
end

return M
