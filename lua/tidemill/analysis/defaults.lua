--- Finds a function that changes its default for a state, as in `state:get() or {}`, and may return
--- without storing it. Such a key may never get a state that a worker could compare.
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local given = require "tidemill.analysis.given"

local M = {}

---@class tidemill.DefaultSearch
---@field lent table<tidemill.Object, true> the state, and its members
---@field methods table<string, tidemill.Object> of the state object
---@field known table<function, table> answers by question and subject
local Search = {}
Search.__index = Search

--- Make a method that keeps its answers. Within a recursion, the answer is false.
---@param ask fun(self: tidemill.DefaultSearch, subject: any): any
---@return fun(self: tidemill.DefaultSearch, subject: any): any
local function remembered(ask)
   return function(self, subject)
      self.known[ask] = self.known[ask] or {}
      local known = self.known[ask]
      if known[subject] == nil then
         known[subject] = false
         known[subject] = ask(self, subject) or false
      end
      return known[subject]
   end
end

--- Whether a method says yes for one of the helpers that a site calls.
---@param site tidemill.Site
---@param ask fun(self: tidemill.DefaultSearch, frame: tidemill.Frame): any
---@return boolean
function Search:any_helper(site, ask)
   for _, frame in pairs(site.ins.op ~= "FNEW" and site.called or {}) do
      if ask(self, frame) then return true end
   end
   return false
end

--- Whether a site calls a method of the state, or passes that to pcall.
---@param site tidemill.Site
---@param name string
---@return boolean
function Search:calls(site, name)
   for _, objects in ipairs(site.ins.op:find("^CALL") and site.operands or {}) do
      if objects[self.methods[name] or false] then return true end
   end
   return false
end

--- Whether a site's operands are computed from the state.
Search.rests_on_state = remembered(function(self, site)
   for _, register in ipairs(site.ins.reads) do
      for _, origin in ipairs(flow.origins(site.frame.list, site.ins, register)) do
         local from = site.frame.sites[origin.at]
         local values = from and from.results[1] or not from and site.frame.arguments[origin.a + 1]
         if given.has_any(values or {}, self.lent) or from and self:rests_on_state(from) then
            return true
         end
      end
   end
end)

--- The instructions of a frame that can lead to an update; false if there are none.
Search.before_update = remembered(function(self, frame)
   local updates = {}
   for at, site in ipairs(frame.sites) do
      local stores = self:calls(site, "update") or self:any_helper(site, self.before_update)
      updates[#updates + 1] = stores and at or nil
   end
   return updates[1] and flow.reaching(frame.list, updates)
end)

--- What a test is about:
---
---     "flag"    a variable that the function sets to true or false
---     "limit"   whether the state has reached a limit: `#s >= 3`
---     "state"   anything else of the state, which may tell that nothing has changed: `#s > 0`
---     "other"
Search.subject_of = remembered(function(self, site)
   local ins = site.ins
   local is_limit = ins.op:find("^IS[LG]") or ins.op:find("N$") and ins.literal ~= 0
   for _, register in ipairs(ins.reads) do
      for _, origin in ipairs(flow.origins(site.frame.list, ins, register)) do
         if origin.op == "KPRI" and not self:rests_on_state(site) then return "flag" end
         is_limit = is_limit and bytecode.short_of(origin) ~= 0
      end
   end
   if not self:rests_on_state(site) then return "other" end
   return is_limit and "limit" or "state"
end)

--- Whether a site updates or removes the state, on each path through its helpers.
Search.commits = remembered(function(self, site)
   if self:calls(site, "update") or self:calls(site, "remove") then return true end
   return site.ins.op ~= "FNEW" and next(site.called) and not self:any_helper(site, self.may_skip)
end)

--- Whether a way of a branch is taken after a change. A test that may tell whether there was a
--- change is assumed to lead to the update.
---@param site tidemill.Site
---@param to integer
---@param is_changed boolean the site is reached only after the change
---@return boolean
function Search:may_go(site, to, is_changed)
   local ins, before = site.ins, self:before_update(site.frame)
   if not (before and before[ins.at] and ins.op:find("^IS")) or ins.goal then return true end
   local subject = self:subject_of(site)
   if subject == "limit" or subject ~= "state" and is_changed then return true end
   return subject ~= "flag" and before[to] == true
end

--- Whether a frame may return without a commit, after one of its instructions.
---@param frame tidemill.Frame
---@param from integer
---@param past integer the instructions from `from` to before this one run only after the change
---@param safe table<integer, true> the instructions from which an earlier search has found no way
---@return boolean
function Search:may_return(frame, from, past, safe)
   for at in pairs(flow.reached(frame.list, from, function(ins, to)
      local site, is_changed = frame.sites[ins.at], from <= ins.at and ins.at < past
      if safe[ins.at] and not is_changed or self:commits(site) then return false end
      return self:may_go(site, to, is_changed)
   end)) do
      if bytecode.returns(frame.list[at]) and not self:commits(frame.sites[at]) then return true end
      safe[at] = true
   end
   return false
end

Search.may_skip = remembered(function(self, frame) return self:may_return(frame, 1, 1, {}) end)

--- Whether a site changes a table that is the state in some calls, and a default in others.
---@param site tidemill.Site
---@return boolean?
function Search:changes(site)
   local change, kinds = site.change, {}
   if not change or (change.effect or {}).key == "metatable" then return false end
   for _, target in ipairs(change.targets) do kinds[self.lent[target] or false] = true end
   return kinds[true] and kinds[false]
end

--- Whether a frame may change a default, and return without a commit before or after that.
Search.loses = remembered(function(self, frame)
   local open = flow.reached(frame.list, 1, function(ins)
      return not self:commits(frame.sites[ins.at])
   end)
   local safe, goals = {}, {} -- the goals of the jumps that pass over the instruction in hand
   for at, site in ipairs(frame.sites) do
      goals[at] = nil
      if open[at] and (self:changes(site) or self:any_helper(site, self.loses)) then
         local past = #frame.sites + 1
         for goal in pairs(goals) do past = math.min(past, goal) end
         if self:may_return(frame, at, past, safe) then return true end
      end
      if (site.ins.goal or 0) > at then goals[site.ins.goal] = true end
   end
end)

---@param frames tidemill.Frame[]
---@param argument integer of the state object
---@return boolean
function M.may_be_lost(frames, argument)
   local objects = frames[1] and frames[1].arguments[argument]
   if not objects then return false end
   local self = setmetatable({ lent = {}, methods = objects[1].members, known = {} }, Search)
   for object, n in pairs(given.objects(frames)) do
      self.lent[object] = n == argument and not object.argument or nil
   end
   return self:loses(frames[1])
end

return M
