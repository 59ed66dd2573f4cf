--- Warns of a line that counts on one table in two places of a state. A stored state has a copy in
--- each place. The writer of states sees such a table, and the analysis says whether the operator
--- may notice the copies.
local captured = require "tidemill.compile.captured"
local ignored = require "tidemill.api.ignored"
local lost_lists = require "tidemill.compile.lost_lists"
local marshal = require "tidemill.values.marshal"
local MIGRATING = require("tidemill.api.migration").MIGRATING
local values = require "tidemill.values.values"

local M = {}

-- A search costs about as much as the write, and a state may have a harmless alias at each write.
local SEARCHES_MAX = 1000 -- for an operator in a worker's batch, before they are sampled
local SAMPLE = 17 -- after that, one of this many states is searched
local KEY_MAX = 40 -- bytes of a key that a warning shows

local PROBLEM = "%s and %s are one table, but they become two when the state is stored, so this "
   .. "line %s; keep the table in one place, and its key in the other"

---@param t any
---@param tree tidemill.UseTree
---@param is_twice table<table, boolean>
---@return tidemill.UseTree? used
---@return table? alias
local function search(t, tree, is_twice)
   if type(t) ~= "table" then return nil end
   if tree.use and is_twice[t] then return tree, t end
   for key, branch in next, tree.members do
      local used, alias = search(rawget(t, key), branch, is_twice)
      if used then return used, alias end
   end
   if not tree.any then return nil end
   for _, member in next, t do
      local used, alias = search(member, tree.any, is_twice)
      if used then return used, alias end
   end
   return nil
end

--- Find a use of a table that a state has twice.
---@param state table that could be written
---@param trees tidemill.UseTree[]
---@return tidemill.UseTree? used
---@return table? alias
function M.find(state, trees)
   local is_twice = marshal.aliases(state)
   for _, tree in ipairs(trees) do
      local used, alias = search(state, tree, is_twice)
      if used then return used, alias end
   end
   return nil
end

--- Keys come from records, so only plain names and numbers are shown.
---@param key any
---@return string
local function step_to(key)
   local is_name = type(key) == "string" and #key <= KEY_MAX and key:find("^[%a_][%w_]*$")
   return is_name and "." .. key or ("[%s]"):format(type(key) == "number" and key or "...")
end

--- Name two places of a table in a state, in the order of their texts.
---@param state table
---@param alias table
---@return string[]
function M.places_of(state, alias)
   local places = {}
   local function enter(t, place)
      if rawequal(t, alias) then return table.insert(places, place) end
      for key, member in next, t do
         if type(member) == "table" and not places[2] then enter(member, place .. step_to(key)) end
      end
   end
   enter(state, "state")
   table.sort(places)
   return places
end

--- Warn of the uses that a state shows, and take them out.
---@param state table
---@param trees tidemill.UseTree[]
local function warn(state, trees)
   local used, alias = M.find(state, trees)
   while used and alias do
      local use, places = assert(used.use), M.places_of(state, alias)
      local result = use.is_change and "changes only one of them" or "does not find them equal"
      lost_lists.say(use, PROBLEM:format(places[1], places[2], result), "alias")
      used.use = nil
      used, alias = M.find(state, trees)
   end
end

--- The uses of a node's state. Any argument of a function such as that of `reduce` may be one.
---@param node table
---@param summary_of fun(f: any): tidemill.Summary
---@param is_meant tidemill.IsMeant
---@return tidemill.UseTree[]
local function trees_of(node, summary_of, is_meant)
   local trees, names_state = {}, node.acc or node.state_argument
   for _, f in ipairs(captured.functions_of(node)) do
      for _, tree in ipairs(summary_of(f):inner_uses(is_meant)) do
         local argument = names_state and tree.argument
         if not argument or lost_lists.is_state(node, f, argument) then trees[#trees + 1] = tree end
      end
   end
   return trees
end

---@param plan table
---@param linker {control: table, summary_of: fun(f: any): tidemill.Summary}
function M.watch(plan, linker)
   local control, by_operator = linker.control, {}
   local is_meant = ignored.of_lines(plan.files, lost_lists.CODE)
   for id, operator in ipairs(plan.operators) do
      local trees = trees_of(operator.node, linker.summary_of, is_meant)
      by_operator[id] = trees[1] and { trees = trees, count = 0 }
   end
   values.watch_aliases(function(state)
      local own = by_operator[control.op % MIGRATING]
      if not own then return end
      if own.time_ms ~= control.time_ms then own.time_ms, own.count = control.time_ms, 0 end
      own.count = own.count + 1
      if own.count <= SEARCHES_MAX or own.count % SAMPLE == 0 then warn(state, own.trees) end
   end)
end

return M
