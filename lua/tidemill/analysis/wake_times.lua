--- Finds what the times that a function gives to state:wake_at are computed from. In the first
--- edition, a time that comes from mill.now() has the lead of the batch time, and others do not.
---
--- A value counts as a sum that has a *basis* some number of times: once in `mill.now() + 5`, and
--- not at all in `mill.now() - mill.now()`. A time that is rounded, as to the next midnight, means
--- a moment on the clock, and so has no basis. In doubt, the answer is OTHER.
local bytecode = require "tidemill.analysis.bytecode"
local effects = require "tidemill.analysis.effects"
local flow = require "tidemill.analysis.flow"
local set_of = require("tidemill.values.collections").set_of

local M = { OTHER = 0, CLOCK = 1, TIMER = 2, EITHER = 3 } -- enum mill_wake_basis

local CHOOSES, ROUNDS = set_of "min max", set_of "floor ceil"
local SIGNS = { ADD = 1, SUB = -1 }
local RETURNS_ONE = set_of "RET RET1 RETM"

---@class tidemill.TimeSum
---@field count number? how often it has the basis; nil: that is not known
---@field basis integer?
---@field is_of_call boolean? from state.time, which the call for a record has too
---@field is_scaled boolean? it was multiplied or divided, so its unit may be a day

---@type tidemill.TimeSum, tidemill.TimeSum, tidemill.TimeSum
local PLAIN, UNKNOWN, NOW = { count = 0 }, {}, { count = 1, basis = M.CLOCK }
local OF_STATE = {
   woke_at = { count = 1, basis = M.TIMER },
   time = { count = 1, basis = M.TIMER, is_of_call = true },
}

--- One of two values. nil stands for no value, as for `nil` in the script.
---@param a tidemill.TimeSum?
---@param b tidemill.TimeSum?
---@return tidemill.TimeSum?
local function either(a, b)
   if not a or not b or a == b then return a or b end
   if not a.count or a.count ~= b.count then return UNKNOWN end
   local basis, is_of_call = bit.bor(a.basis, b.basis), a.is_of_call or b.is_of_call
   if basis == M.EITHER and is_of_call then return UNKNOWN end
   return { count = a.count, basis = basis, is_of_call = is_of_call,
      is_scaled = a.is_scaled or b.is_scaled }
end

---@param a tidemill.TimeSum
---@param b tidemill.TimeSum
---@param sign integer of b
---@return tidemill.TimeSum
local function add(a, b, sign)
   if not (a.count and b.count) or a.basis and b.basis and a.basis ~= b.basis then
      return UNKNOWN
   end
   local count = a.count + sign * b.count
   return count == 0 and PLAIN
      or { count = count, basis = a.basis or b.basis, is_of_call = a.is_of_call or b.is_of_call,
         is_scaled = a.is_scaled or b.is_scaled }
end

---@param a tidemill.TimeSum
---@return tidemill.TimeSum
local function scale(a)
   return a.basis and { count = a.count, basis = a.basis, is_of_call = a.is_of_call,
      is_scaled = true } or a
end

---@param objects tidemill.Set?
---@param others tidemill.Set
---@return boolean
local function overlap(objects, others)
   for _, object in ipairs(objects or {}) do
      if others[object] then return true end
   end
   return false
end

---@class tidemill.WakeSearch
---@field sites tidemill.Site[] of all frames
---@field state tidemill.Set
---@field known table<tidemill.Site, tidemill.TimeSum|false> false: it is being computed, or nil
---@field is_open table<string, boolean> the parameters that are being computed
local Search = {}
Search.__index = Search

--- The calls of a method of the state.
---@param name string
---@return tidemill.Site[]
function Search:calls_of(name)
   local found, method = {}, self.state[1].members[name]
   for _, site in ipairs(method and self.sites or {}) do
      if site.ins.op:find("^CALL") and site.operands[1][method] then found[#found + 1] = site end
   end
   return found
end

---@param frame tidemill.Frame
---@param register integer
---@return tidemill.TimeSum?
function Search:parameter(frame, register)
   local key, sum = ("%p %d"):format(frame, register), nil
   if not frame.caller then return PLAIN end
   if self.is_open[key] then return nil end
   self.is_open[key] = true
   for _, site in ipairs(self.sites) do
      for _, called in pairs(site.ins.op:find("^CALL") and site.called or {}) do
         if called == frame then sum = either(sum, self:operand(site, register + 2)) end
      end
   end
   self.is_open[key] = false
   return sum
end

--- The value that a site reads as its nth register.
---@param site tidemill.Site
---@param n integer
---@return tidemill.TimeSum?
function Search:operand(site, n) return self:register(site, site.ins.reads[n]) end

---@param site tidemill.Site
---@param register integer?
---@return tidemill.TimeSum?
function Search:register(site, register)
   local frame, sum = site.frame, nil
   for _, origin in ipairs(register and flow.origins(frame.list, site.ins, register) or {}) do
      if origin.at == 0 then
         sum = either(sum, self:parameter(frame, origin.a))
      else
         sum = either(sum, self:result(frame.sites[origin.at]))
      end
   end
   return sum
end

--- What the sites give that store a value. A later call may read it, which is for another timer.
---@param stores tidemill.Site[]
---@param n integer the operand that is stored
---@return tidemill.TimeSum
function Search:stored(stores, n)
   local sum
   for _, store in ipairs(stores) do sum = either(sum, self:operand(store, n)) end
   return sum and sum.basis and sum.basis ~= M.CLOCK and UNKNOWN or sum or PLAIN
end

--- Whether a table that is filled may be one that is read, also by way of the state.
---@param filled tidemill.Set
---@param read tidemill.Set
---@return boolean
function Search:may_be_same(filled, read)
   local is_stored, is_loaded = false, false
   for _, update in ipairs(self:calls_of("update")) do
      is_stored = is_stored or overlap(update.operands[3], filled)
   end
   for _, get in ipairs(self:calls_of("get")) do
      is_loaded = is_loaded or overlap(get.results[1], read)
   end
   return is_stored and is_loaded or overlap(filled, read)
end

---@param site tidemill.Site that reads a field
---@return tidemill.TimeSum
function Search:field(site)
   local name, tables, stores = site.ins.constant, site.operands[1], {}
   if overlap(tables, self.state) then return OF_STATE[name] or PLAIN end
   for _, store in ipairs(self.sites) do
      local is_named = store.ins.op == "TSETS" and store.ins.constant == name
      stores[#stores + 1] = is_named and self:may_be_same(store.operands[1], tables) and store
         or nil
   end
   return self:stored(stores, 2)
end

---@param site tidemill.Site that calls functions of the script
---@return tidemill.TimeSum?
function Search:returned(site)
   local sum
   for _, frame in pairs(site.called) do
      for _, last in ipairs(frame.sites) do
         if RETURNS_ONE[last.ins.op] then
            sum = either(sum, self:operand(last, 1))
         elseif bytecode.returns(last.ins) and last.ins.op:find("^CALL") then
            sum = either(sum, self:result(last))
         end
      end
   end
   return sum
end

---@param name any of a function that the script does not define
---@param sum tidemill.TimeSum? of its arguments
---@return tidemill.TimeSum?
local function after_library(name, sum)
   if CHOOSES[name] or ROUNDS[name] and not (sum and sum.is_scaled) then return sum end
   return (ROUNDS[name] or name == "fmod") and sum and sum.count ~= 0 and UNKNOWN or PLAIN
end

---@param site tidemill.Site
---@return tidemill.TimeSum?
function Search:call(site)
   if effects.reads_clock(site) then return NOW end
   if site.operands[1][self.state[1].members.get] then
      return self:stored(self:calls_of("update"), 3)
   end
   if next(site.called) then return self:returned(site) end
   local loader = flow.origin(site.frame.list, site.ins, site.ins.a)
   local variable = loader and site.frame.sites[loader.at].variable
   local name, sum = variable and variable.name or loader and loader.constant or "", nil
   for n = 2, #site.ins.reads do sum = either(sum, self:operand(site, n)) end
   return after_library(name, sum)
end

--- A product keeps its basis, as in `os.time() * 1000`.
---@param op string MUL or DIV
---@param a tidemill.TimeSum
---@param b tidemill.TimeSum
---@return tidemill.TimeSum
local function product(op, a, b)
   if b == PLAIN then return scale(a) end
   return op == "MUL" and a == PLAIN and scale(b) or UNKNOWN
end

---@param site tidemill.Site
---@param op string
---@param kinds string of the operands: V is a register, N a constant
---@return tidemill.TimeSum
function Search:arithmetic(site, op, kinds)
   local a = self:register(site, site.ins.b) or PLAIN
   local b = kinds == "VV" and self:register(site, site.ins.c) or PLAIN
   if kinds == "NV" then a, b = b, a end
   if SIGNS[op] then return add(a, b, SIGNS[op]) end
   if op == "MOD" then return a.count == 0 and PLAIN or UNKNOWN end
   return product(op, a, b)
end

---@param site tidemill.Site
---@return tidemill.TimeSum?
function Search:result(site)
   if self.known[site] ~= nil then return self.known[site] or nil end
   self.known[site] = false
   local ins, sum = site.ins, PLAIN ---@type tidemill.Instruction, tidemill.TimeSum?
   local op, kinds = ins.op:match("^(...)([VN][VN])$")
   if op and ("ADD SUB MUL DIV MOD"):find(op, 1, true) then
      sum = self:arithmetic(site, op, kinds)
   elseif ins.op == "UNM" then
      sum = add(PLAIN, self:operand(site, 1) or PLAIN, -1)
   elseif ins.op == "TGETS" then
      sum = self:field(site)
   elseif ins.op:find("^CALL") then
      sum = self:call(site)
   elseif ins.op == "KPRI" or ins.op == "KNIL" then
      sum = nil
   end
   self.known[site] = sum or false
   return sum
end

---@class tidemill.WakeTime
---@field line integer
---@field basis integer
---@field is_tail_call boolean

--- The calls of wake_at, without those that only cancel a timer.
---@param frames tidemill.Frame[]
---@param n integer the argument that is the state object
---@return tidemill.WakeTime[]
function M.find(frames, n)
   local state, sites, found = frames[1] and frames[1].arguments[n], {}, {}
   if not state then return found end
   for _, frame in ipairs(frames) do table.move(frame.sites, 1, #frame.sites, #sites + 1, sites) end
   local search = setmetatable({ sites = sites, state = state, known = {}, is_open = {} }, Search)
   for _, site in ipairs(search:calls_of("wake_at")) do
      search.known = {}
      local sum = search:operand(site, 3)
      found[#found + 1] = sum and { line = site.ins.line, is_tail_call = bytecode.returns(site.ins),
         basis = sum.count == 1 and sum.basis or M.OTHER }
   end
   return found
end

return M
