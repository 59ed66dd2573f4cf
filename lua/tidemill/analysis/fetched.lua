--- Finds where a function changes a list in a field of an argument, and counts on the argument to
--- keep the change. A view does not: each read of the field makes a new list.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local given = require "tidemill.analysis.given"
local ANY = require("tidemill.analysis.heap").ANY

local M = {}

---@class tidemill.ListChange
---@field field string? nil if its name is computed
---@field argument integer that the list comes from
---@field above table<string, true> with a computed name: the fields that lead to it, and are not it
---@field path string
---@field line integer
---@field is_sure boolean the function has no use of its own for the change

---@class tidemill.Fetch the read of a field
---@field site tidemill.Site
---@field holder tidemill.Object that the function was given
---@field list tidemill.Object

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

--- Whether only the length is taken of what a site gives.
---@param site tidemill.Site
---@return boolean
local function is_counted(site)
   local readers = arguments.readers(site.frame.list, site.ins)
   return #readers == 1 and readers[1].ins.op == "LEN"
end

--- What a function does with the holder after a change.
---@param fetch tidemill.Fetch
---@param change tidemill.Instruction
---@return {passes: boolean?, reads: boolean?, counts: boolean?} the last two are about the field
local function use_of_holder(fetch, change)
   local get, use = fetch.site, {}
   flow.reached(get.frame.list, change.at, function(_, at)
      local site = get.frame.sites[at]
      for _, set in ipairs(at > change.at and site.operands or {}) do
         if set[fetch.holder] and site.ins.op ~= "TGETS" then
            use.passes = true
         elseif set[fetch.holder] and site.ins.constant == get.ins.constant then
            use[is_counted(site) and "counts" or "reads"] = true
         end
      end
      return not use.reads -- which decides alone
   end)
   return use
end

--- Whether a loop reads the field of the same holder again, after a change.
---@param fetch tidemill.Fetch
---@param change tidemill.Instruction
---@return boolean
local function is_repeated(fetch, change)
   local get = fetch.site
   return fetch.holder.depth == 0 and flow.reached(get.frame.list, change.at)[get.ins.at] == true
end

--- Whether one of some instructions can run after a change, before the field is read again.
---@param get tidemill.Site
---@param site tidemill.Site of the change; a helper may use the list after its own change
---@param users tidemill.Instruction[]
---@return boolean
local function is_used_after(get, site, users)
   local wanted, is_used = {}, false
   for _, ins in ipairs(users) do wanted[ins.at] = not (ins == site.ins and site.change) or nil end
   if wanted[site.ins.at] or not next(wanted) then return next(wanted) ~= nil end
   flow.reached(get.frame.list, site.ins.at, function(ins, to)
      is_used = is_used or ins ~= get.ins and wanted[to] == true
      return ins ~= get.ins and not is_used
   end)
   return is_used
end

---@param ins tidemill.Instruction
---@return boolean
local function has_result(ins)
   return ins.op:find("^CALL") ~= nil and (ins.b ~= 1 or bytecode.returns(ins))
end

--- Whether a change is made for the holder, and not only for the function's own use of the list.
---@param fetch tidemill.Fetch
---@param site tidemill.Site
---@param how "sorts"|"writes"
---@param is_used boolean the function uses the changed list
---@return boolean?
local function is_for_holder(fetch, site, how, is_used)
   if site.change and not (is_used or has_result(site.ins)) then return true end
   local use = use_of_holder(fetch, site.ins)
   if use.reads or how == "writes" and (use.passes or use.counts) then return true end
   if is_used then return false end
   return use.passes or site.change and is_repeated(fetch, site.ins)
end

---@param fetch tidemill.Fetch
---@return {site: tidemill.Site, how: "sorts"|"writes"}[]? changes nil if the list is kept
---@return tidemill.Instruction[] users that take something out of it
local function uses_of(fetch)
   local get, changes, users = fetch.site, {}, {}
   for _, reader in ipairs(arguments.readers(get.frame.list, get.ins)) do
      if keeps(reader) then return nil, users end
      local site = get.frame.sites[reader.ins.at]
      local how = change_of(site, fetch.list, {})
      if how then table.insert(changes, { site = site, how = how }) end
      local is_use = not how and not flow.copies(site.ins) or has_result(site.ins)
      if is_use then table.insert(users, site.ins) end
   end
   return changes, users
end

---@param list tidemill.Object
---@param changed table<tidemill.Object, true>
---@return boolean
local function has_changed_list(list, changed)
   for key, element in pairs(list.members) do
      if type(key) ~= "string" and element ~= list and changed[element] then return true end
   end
   return false
end

---@param fetch tidemill.Fetch
---@param changed table<tidemill.Object, true>
---@return tidemill.Instruction? change
---@return boolean? is_sure
local function find_change(fetch, changed)
   local get, is_nested = fetch.site, has_changed_list(fetch.list, changed)
   if not (is_nested or changed[fetch.list]) then return nil end
   local changes, users = uses_of(fetch)
   if not changes then return nil end
   if is_nested then table.insert(changes, { site = get, how = "writes" }) end
   for _, change in ipairs(changes) do
      local is_used = is_used_after(get, change.site, users)
      if is_for_holder(fetch, change.site, change.how, is_used) then
         return change.site.ins, change.site.change and not is_used and #get.operands[1] == 1
      end
   end
   return nil
end

--- Whether the key of a read may be a name, and not a position in a list.
---@param site tidemill.Site
---@return boolean
local function may_be_name(site)
   local list = site.frame.list
   for _, from in ipairs(flow.origins(list, site.ins, site.ins.c)) do
      local is_number = from.op == "LEN" or from.op:find("VN$")
      if not (is_number or flow.gives_position(list, from, site.ins.c)) then return true end
   end
   return false
end

---@param fetches tidemill.Fetch[]
---@param site tidemill.Site
---@param argument_of table<tidemill.Object, integer>
local function add_fetches(fetches, site, argument_of)
   for _, holder in ipairs(site.ins.op:find("^TGET[SV]") and site.operands[1] or {}) do
      local list = argument_of[holder] and holder.members[site.ins.constant or ANY]
      if list and (site.ins.constant or may_be_name(site)) then
         table.insert(fetches, { site = site, holder = holder, list = list })
      end
   end
end

---@param frames tidemill.Frame[]
---@param argument_of table<tidemill.Object, integer>
---@return tidemill.Fetch[]
---@return table<tidemill.Object, true> changed the objects whose elements are changed
local function gather(frames, argument_of)
   local fetches, changed = {}, {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         add_fetches(fetches, site, argument_of)
         for _, target in ipairs(site.change and kind_of(site) and site.change.targets or {}) do
            changed[target] = true
         end
      end
   end
   return fetches, changed
end

--- The names of the fields that lead to an object.
---@param object tidemill.Object
---@param fetches tidemill.Fetch[]
---@return table<string, true>
local function fields_above(object, fetches)
   local names = {}
   for _, fetch in ipairs(fetches) do
      local name = fetch.site.ins.constant
      if name and given.has_part(fetch.list, object) then names[name] = true end
   end
   return names
end

---@param frames tidemill.Frame[]
---@return tidemill.ListChange[]
function M.changes(frames)
   local argument_of = given.objects(frames)
   local found, fetches, changed = {}, gather(frames, argument_of)
   for _, fetch in ipairs(fetches) do
      local field, ins, is_sure = fetch.site.ins.constant, find_change(fetch, changed)
      found[#found + 1] = ins and { field = field, argument = argument_of[fetch.holder],
         path = ins.path, line = ins.line, is_sure = is_sure == true,
         above = field and {} or fields_above(fetch.holder, fetches) }
   end
   return found
end

return M
