--- Finds where a function changes a list in a field of an argument, and counts on the argument to
--- keep the change. A view does not: each read of the field makes a new list.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"

local M = {}

---@alias tidemill.ListChange {field: string, path: string, line: integer}

---@param site tidemill.Site that has a change
---@return "sorts"|"writes"? how nil if it changes no element
local function kind_of(site)
   local effect = site.change.effect or {}
   if site.ins.op == "TSETS" or effect.key == "metatable" then return nil end
   return effect.rearranges and "sorts" or "writes"
end

--- Whether a site, or a function that it calls, changes the elements of an object.
---@param site tidemill.Site
---@param object tidemill.Object
---@param seen table<tidemill.Frame, true>
---@return "sorts"|"writes"?
local function change_of(site, object, seen)
   if site.change and site.change.targets[object] then return kind_of(site) end
   local how
   for _, frame in pairs(site.called) do
      local sites = not seen[frame] and frame.sites or {}
      seen[frame] = true
      for _, inner in ipairs(sites) do
         how = how ~= "writes" and change_of(inner, object, seen) or how
      end
   end
   return how
end

--- Whether a reader stores, captures or returns the value.
---@param reader tidemill.Reader
---@return boolean
local function keeps(reader)
   local op = reader.ins.op
   return op:find("^TSET") and reader.operand > 1 or op:find("^[UG]SET") ~= nil or op == "FNEW"
      or op:find("^RET") ~= nil
end

--- What a function does with the holder of a field, after a change.
---@param get tidemill.Site that reads the field
---@param change tidemill.Instruction
---@return {returns: boolean?, looks: boolean?} `returns` it alone; `looks` at the field again, or
---   passes the holder on
local function use_of_holder(get, change)
   local holder, use = get.operands[1][1], {}
   for at in pairs(flow.reached(get.frame.list, change.at)) do
      local site = get.frame.sites[at]
      -- In a loop's next round, only the argument itself is surely the same holder.
      local is_same = at > change.at or at < change.at and holder.depth == 0
      for _, set in ipairs(is_same and not flow.copies(site.ins) and site.operands or {}) do
         if set[holder] and (site.ins.op ~= "TGETS" or site.ins.constant == get.ins.constant) then
            use.looks, use.returns = true, use.returns or site.ins.op == "RET1"
         end
      end
   end
   return use
end

--- Whether one of some instructions can run after a change, before the field is read anew.
---@param get tidemill.Site
---@param site tidemill.Site of the change; a helper may use the list after its own change
---@param users tidemill.Instruction[]
---@return boolean
local function is_used_after(get, site, users)
   local later = flow.reached(get.frame.list, site.ins.at, function(ins) return ins ~= get.ins end)
   for _, ins in ipairs(users) do
      if later[ins.at] and not (ins == site.ins and site.change) then return true end
   end
   return false
end

---@param ins tidemill.Instruction
---@return boolean
local function has_result(ins)
   return ins.op:find("^CALL") ~= nil and (ins.b ~= 1 or bytecode.returns(ins))
end

--- Whether a change is made for the holder, and not only for the function's own use of the list.
---@param get tidemill.Site
---@param site tidemill.Site
---@param how "sorts"|"writes"
---@param users tidemill.Instruction[] that take something out of the list
---@return boolean
local function is_for_holder(get, site, how, users)
   local use = use_of_holder(get, site.ins)
   if how == "writes" and use.returns then return true end
   if is_used_after(get, site, users) then return false end
   return use.looks or site.change ~= nil and not has_result(site.ins)
end

---@param get tidemill.Site
---@param object tidemill.Object the list that it gives
---@return tidemill.Instruction? change
local function find_change(get, object)
   local changes, users = {}, {}
   for _, reader in ipairs(arguments.readers(get.frame.list, get.ins)) do
      if keeps(reader) then return nil end
      local site = get.frame.sites[reader.ins.at]
      local how = change_of(site, object, {})
      if how then table.insert(changes, { site = site, how = how }) end
      local is_use = not how and not flow.copies(site.ins) or has_result(site.ins)
      if is_use then table.insert(users, site.ins) end
   end
   for _, change in ipairs(changes) do
      if is_for_holder(get, change.site, change.how, users) then return change.site.ins end
   end
   return nil
end

--- The reads of fields of the arguments, and the objects that are changed.
---@param frames tidemill.Frame[]
---@return tidemill.Site[] gets
---@return table<tidemill.Object, true> changed
local function gather(frames)
   local gets, changed = {}, {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local given = site.ins.op == "TGETS" and site.results[1] or {}
         if #given == 1 and site.operands[1][1].argument then table.insert(gets, site) end
         for _, target in ipairs((site.change or {}).targets or {}) do changed[target] = true end
      end
   end
   return gets, changed
end

--- A name that is read of two arguments is left out: one of them may be an accumulator.
---@param frames tidemill.Frame[]
---@return tidemill.ListChange[]
function M.changes(frames)
   local found, owners, gets, changed = {}, {}, gather(frames)
   for _, get in ipairs(gets) do
      local field, argument = get.ins.constant, get.results[1][1].argument
      owners[field] = (owners[field] or argument) == argument and argument or "several"
   end
   for _, get in ipairs(gets) do
      local field, object = get.ins.constant, get.results[1][1]
      local ins = changed[object] and owners[field] ~= "several" and find_change(get, object)
      if ins then table.insert(found, { field = field, path = ins.path, line = ins.line }) end
   end
   return found
end

return M
