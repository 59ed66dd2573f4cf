--- Tells which of the captured tables that a write may hit, it is *likely* to hit. Only those are
--- reported. The analysis ignores conditions and the order of writes, so a write that may also hit
--- another table, as in `copy[k] = {} copy[k].n = 1`, often hits only that one.
local flow = require "tidemill.analysis.flow"

local M = {}

--- Add the variables that a register is loaded from in the same function, also through members.
---@param site tidemill.Site
---@param register integer
---@param found table<tidemill.Variable|tidemill.Site, true> with the sites on the way
local function add_named(site, register, found)
   for _, origin in ipairs(flow.origins(site.frame.list, site.ins, register)) do
      local from = site.frame.sites[origin.at]
      if from and not found[from] then
         found[from.variable or from] = true
         if origin.op:find("^TGET") then add_named(from, origin.b, found) end
      end
   end
end

--- The variables that a write names, as in `local s = t[k] or {} s.n = 1`. Of the library's
--- functions, only those count that add or remove members: sorting an empty default is harmless.
---@param site tidemill.Site
---@return table<tidemill.Variable, true>
local function named_by(site)
   local ins, effect, found = site.ins, site.change.effect, {}
   if ins.op:find("^TSET[SVB]") then add_named(site, ins.b, found) end
   if effect and (effect.appends or effect.clears) then add_named(site, ins.a + 2, found) end
   return found
end

--- Whether a write to each of some objects changes a variable, or at least not another table.
---@param objects tidemill.Set
---@param stored tidemill.Set what the function puts into that variable
---@return boolean
local function all_captured(objects, stored)
   for _, object in ipairs(objects) do
      if not (object.variable or stored[object] or object.forwards[1]) then return false end
   end
   return true
end

--- Whether a frame belongs to a closure that is followed where it is made, without arguments.
---@param frame tidemill.Frame
---@return boolean
local function is_uncalled(frame)
   local caller = frame.caller
   return caller ~= nil and (caller.ins.op == "FNEW" or is_uncalled(caller.frame))
end

--- Note what a change surely puts into a variable. A later write to that is one to the variable.
---@param change tidemill.Change
---@param stored table<tidemill.Variable, tidemill.Set>
local function note_stored(change, stored)
   local values = all_captured(change.targets, {}) and change.values or {}
   for _, target in ipairs(change.targets) do
      if target.variable then
         stored[target.variable] = stored[target.variable] or {}
         for _, value in ipairs(values) do stored[target.variable][value] = true end
      end
   end
end

---@param site tidemill.Site that has a change
---@param stored table<tidemill.Variable, tidemill.Set>
local function judge(site, stored)
   local change, named, has_table = site.change, named_by(site), false
   ---@cast change -nil
   for _, target in ipairs(change.targets) do
      local variable = target.variable
      local is_sure = change.how == "assigns to" or named[variable]
      local is_possible = is_sure or not variable or target.may_be_table
      has_table = has_table or is_possible
      if variable and is_possible then
         change.may_be_outer = true
         if is_sure or all_captured(change.targets, stored[variable]) then
            table.insert(change.likely, target)
         end
      end
   end
   change.is_lost = not has_table and not is_uncalled(site.frame)
end

--- Set `likely`, `may_be_outer` and `is_lost` in all changes.
---@param frames tidemill.Frame[]
function M.judge(frames)
   local sites, stored = {}, {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do sites[#sites + 1] = site.change and site or nil end
   end
   for _, site in ipairs(sites) do note_stored(site.change, stored) end
   for _, site in ipairs(sites) do judge(site, stored) end
end

return M
