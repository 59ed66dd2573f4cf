--- Finds a function that changes its default for a state, as in `state:get() or {}`, and may return
--- without storing it. Such a key may never get a state that a worker could compare.
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local given = require "tidemill.analysis.given"

local M = {}

--- Whether a site, or one in the functions that it calls, passes a test.
---@param site tidemill.Site
---@param test fun(site: tidemill.Site): boolean?
---@param seen table<tidemill.Frame, true>
---@return boolean
local function does(site, test, seen)
   if test(site) then return true end
   for _, frame in pairs(site.ins.op ~= "FNEW" and site.called or {}) do
      local sites = not seen[frame] and frame.sites or {}
      seen[frame] = true
      for _, inner in ipairs(sites) do
         if does(inner, test, seen) then return true end
      end
   end
   return false
end

--- Whether an instruction's operands are computed from some objects.
---@param site tidemill.Site
---@param objects table<tidemill.Object, true>
---@param seen table<tidemill.Site, true>
---@return boolean
local function rests_on(site, objects, seen)
   seen[site] = true
   for _, register in ipairs(site.ins.reads) do
      for _, origin in ipairs(flow.origins(site.frame.list, site.ins, register)) do
         local from = site.frame.sites[origin.at]
         local values = from and from.results[1] or not from and site.frame.arguments[origin.a + 1]
         if given.has_any(values or {}, objects) then return true end
         if from and not seen[from] and rests_on(from, objects, seen) then return true end
      end
   end
   return false
end

---@class tidemill.DefaultSearch
---@field lent table<tidemill.Object, true> the state, and its members
---@field changes fun(site: tidemill.Site): boolean? a table that is the state or a default
---@field stores fun(site: tidemill.Site): boolean?
---@field commits fun(site: tidemill.Site): boolean? it stores or removes the state

--- The one way of a branch that can store the state, if something else than the state decides. That
--- may be a flag of the change. If it is not, a state gets stored, and a worker sees the next loss.
---@param search tidemill.DefaultSearch
---@param site tidemill.Site
---@return integer? at
local function storing_way(search, site)
   local is_test = site.ins.op:find("^IS") and not site.ins.goal
   if not is_test or rests_on(site, search.lent, {}) then return nil end
   local list, stores = site.frame.list, {}
   for way = 1, 2 do
      for at in pairs(flow.reached(list, site.ins.at + way)) do
         stores[way] = stores[way] or does(site.frame.sites[at], search.stores, {})
      end
   end
   if stores[1] == stores[2] then return nil end
   return site.ins.at + (stores[1] and 1 or 2)
end

---@param search tidemill.DefaultSearch
---@param frame tidemill.Frame
---@return boolean
local function loses_in(search, frame)
   local list, commits, ways = frame.list, {}, {}
   for at, site in ipairs(frame.sites) do commits[at] = does(site, search.commits, {}) end
   local function is_unstored(ins, to)
      if ways[ins] == nil then ways[ins] = storing_way(search, frame.sites[ins.at]) or false end
      return not commits[ins.at] and (ways[ins] or to) == to
   end
   for from in pairs(flow.reached(list, 1, function(ins) return not commits[ins.at] end)) do
      local changes = does(frame.sites[from], search.changes, {})
      for at in pairs(changes and flow.reached(list, from, is_unstored) or {}) do
         if bytecode.returns(list[at]) and not commits[at] then return true end
      end
   end
   return false
end

---@param frames tidemill.Frame[]
---@param argument integer of the state object
---@return tidemill.DefaultSearch
local function new_search(frames, argument)
   local lent, methods = {}, frames[1].arguments[argument][1].members
   for object, n in pairs(given.objects(frames)) do
      lent[object] = n == argument and not object.argument or nil
   end
   local function calls(site, name)
      return given.called_argument(site) and site.operands[1][methods[name] or false]
   end
   return {
      lent = lent,
      stores = function(site) return calls(site, "update") end,
      commits = function(site) return calls(site, "update") or calls(site, "remove") end,
      changes = function(site)
         local change, kinds = site.change, {}
         if not change or (change.effect or {}).key == "metatable" then return false end
         for _, target in ipairs(change.targets) do kinds[lent[target] or false] = true end
         return kinds[true] and kinds[false]
      end,
   }
end

--- It looks into the function, and into the helpers that store or remove the state themselves.
---@param frames tidemill.Frame[]
---@param argument integer of the state object
---@return boolean
function M.may_be_lost(frames, argument)
   if not (frames[1] and frames[1].arguments[argument]) then return false end
   local search = new_search(frames, argument)
   for i, frame in ipairs(frames) do
      local decides = i == 1
      for _, site in ipairs(frame.sites) do decides = decides or search.commits(site) == true end
      if decides and loses_in(search, frame) then return true end
   end
   return false
end

return M
