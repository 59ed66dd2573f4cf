--- Warns of a change that reaches only one of two places in a state. A stored state has a copy of a
--- table in each place that held it. The writer of states sees each such table, however it got
--- there, and the analysis says whether the operator may change it.
local captured = require "tidemill.compile.captured"
local ignored = require "tidemill.api.ignored"
local lost_lists = require "tidemill.compile.lost_lists"
local marshal = require "tidemill.values.marshal"
local MIGRATING = require("tidemill.api.migration").MIGRATING
local values = require "tidemill.values.values"

local M = {}

local PROBLEM = "this changes the table %s of the state, which is also in another place of it; "
   .. "each place gets its own copy when the state is stored, and misses later changes of the "
   .. "other; keep the table in one place, and its key or mill.copy of it in the other"

---@param t any
---@param tree tidemill.Changed
---@param is_twice table<table, boolean>
---@return tidemill.Changed? changed
---@return string? route such as ".by_id[...]"
local function search(t, tree, is_twice)
   if type(t) ~= "table" then return nil end
   if tree.place and is_twice[t] then return tree, "" end
   for key, branch in next, tree.members do
      local changed, route = search(rawget(t, key), branch, is_twice)
      local form = type(key) == "string" and ".%s%s" or "[%s]%s"
      if changed then return changed, form:format(key, route) end
   end
   if not tree.any then return nil end
   for _, member in next, t do
      local changed, route = search(member, tree.any, is_twice)
      if changed then return changed, "[...]" .. route end
   end
   return nil
end

--- Find a change of a table that a state has twice.
---@param state table that could be written
---@param trees tidemill.Changed[]
---@return tidemill.Changed? changed
---@return string? route
function M.find(state, trees)
   local is_twice = marshal.aliases(state)
   for _, tree in ipairs(trees) do
      local changed, route = search(state, tree, is_twice)
      if route then return changed, (route:gsub("^%.", "")) end
   end
   return nil
end

--- Warn of the changes that a state shows, and take them out.
---@param plan table
---@param state table
---@param trees tidemill.Changed[]
local function warn(plan, state, trees)
   while true do
      local changed, route = M.find(state, trees)
      if not changed then return end
      local place = assert(changed.place)
      changed.place = nil
      if not ignored.in_file(plan.files, lost_lists.CODE, place.path, place.line) then
         lost_lists.say(place, PROBLEM:format(route))
      end
   end
end

---@param plan table
---@param linker {control: table, summary_of: fun(f: any): tidemill.Summary}
function M.watch(plan, linker)
   local control, by_operator = linker.control, {}
   for id, operator in ipairs(plan.operators) do
      local trees = {}
      for _, f in ipairs(captured.functions_of(operator.node)) do
         local own = linker.summary_of(f):inner_changes()
         table.move(own, 1, #own, #trees + 1, trees)
      end
      by_operator[id] = trees[1] and trees
   end
   values.watch_aliases(function(state)
      local trees = by_operator[control.op % MIGRATING]
      if trees then warn(plan, state, trees) end
   end)
end

return M
