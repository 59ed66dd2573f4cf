--- Changes the form of stored states. An operator's options (the group `migration`) name the
--- version that its functions use, and convert a state of the version before or after to it.
---
--- The store knows the version of each value. C marks a group whose state has another form
--- (GROUP_OLD), and the loop brings it into the present form before a function gets it.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local C = abi.C
local band = bit.band
local error = error

local M = {}

local OLD = 4 -- GROUP_OLD
local MIGRATING = 262144 -- enum mill_between
M.MIGRATING = MIGRATING

local VERSION = rooms.group("migration").version

function M.check_version(name, version)
   return options.check(name, { version = VERSION }, { version = version }).version
end

--- Take the options over into an operator's node.
---@param checked table as options.check returns it
---@return table node
function M.add(name, node, checked)
   if checked.migrate and checked.version == 1 then
      options.fail("%s: migrate changes the form of the state, so it needs a version: version = 2",
         name)
   end
   node.version = checked.version
   node.migrate, node.migrate_back = checked.migrate, checked.migrate_back
   return node
end

--- Which stored versions `migrate` or `migrate_back` converts: only the version next to the
--- script's, or any, if the function takes the stored version as its third argument.
function M.reach_of(f)
   if not f then return "none" end
   local info = debug.getinfo(f, "u")
   return (info.isvararg or info.nparams > 2) and "any" or "next"
end

--- Make the functions that change a form, for a node whose state may have another form.
local function make(linker, node)
   local rt, ctl = linker.runtime, linker.control
   local migrate, other_version = node.migration, node.other_version
   local made = {}

   local function call(old, k)
      ctl.op = node.id + MIGRATING
      local new = migrate(old, k, other_version)
      if new == nil then error("returned nothing", 0) end
      return new
   end

   --- The present form of a value, which is a part of a window.
   function made.value(old, k)
      local new = call(old, k)
      ctl.op = node.id
      return new
   end

   --- Bring the values of a group, in a list, into their present form.
   function made.list(list, g, cells, k)
      for i = 1, g.count do
         if cells[g.first + i - 1].known ~= 0 then list[i] = made.value(list[i], k) end
      end
   end

   --- Bring the state of a group into its present form.
   function made.state(g, k)
      if band(g.changed, OLD) == 0 then return end
      rt.set_state(g, call(rt.state_of(g), k))
      C.mill_state_renew(g)
      ctl.op = node.id
   end
   return made
end

--- Returns the functions of `make`. @return table? nil if all states have the present form
function M.of(linker, node)
   return node.migration and linker:make(node, make)
end

--- Write the code that brings the state of group g, whose key is k, into its present form.
function M.write(w, node)
   if not node.migration then return end
   w:enter(node)
   w:add("%s(g, k)", w:made("migrate", node, make, "state"))
end

--- Write the code that brings a value, whose key is k, into its present form.
---@param cell string the variable with the value's cell, which knows whether it has another form
---@param value string the variable with the value
function M.write_value(w, node, cell, value)
   if not node.migration then return end
   w:add("if %s.known ~= 0 then %s = %s(%s, k) end", cell, value,
      w:made("migrate", node, make, "value"), value)
end

--- Like M.write_value, for the list of the values of group g.
function M.write_list(w, node, list)
   if not node.migration then return end
   w:add("%s(%s, g, cells, k)", w:made("migrate", node, make, "list"), list)
end

return M
