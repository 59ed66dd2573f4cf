--- Follows the results of mill.copy and mill.with through the bytecode of a script's functions, and
--- notes what is done with them (usage.lua). Then it makes functions whose calls of these two give
--- partial tables, where that cannot be noticed.
---
--- It knows members with constant names, assignments to computed names, tests, `type`, `emit`,
--- table.insert at the end, and the script's local functions. All else lets a value escape.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local dumps = require "tidemill.analysis.dumps"
local flow = require "tidemill.analysis.flow"
local lists = require "tidemill.values.lists"
local records = require "tidemill.values.records"
local rewriting = require "tidemill.compile.rewriting"
local types = require "tidemill.api.types"
local usage = require "tidemill.compile.usage"

local ANY, has, set_of = usage.ANY, usage.has, collections.set_of

local M = {}

local RESULTS_MAX = 3 -- later results of a function escape
local INSTRUCTIONS_MAX = 4000 -- of all functions together
local NESTING_MAX = 3 -- of the calls that are followed

local PARTIAL = { [records.copy] = records.partial_copy, [records.with] = records.partial_with }

-- These give the same for a partial table as for the whole one.
local HARMLESS = set_of "IST ISF NOT LEN ISEQP ISNEP ISEQS ISNES ISEQN ISNEN FORI"
local GIVES_NO_TABLE = set_of "KPRI KNIL KSTR KNUM KSHORT NOT"
local MOVES = set_of "MOV ISTC ISFC"
local CALLS = set_of "CALL CALLM CALLT CALLMT"
local MAKES = set_of "TNEW TDUP TGETS"

--- One call of a function. Its `results` is a usage with the members 1 to RESULTS_MAX.
local Run = {}
Run.__index = Run

--- The usage of what an instruction has put into a register.
---@param pc integer
---@param register integer
---@return Usage
function Run:written(pc, register)
   local set, ins, key = self.set, self.list[pc], pc * 256 + register
   if not self.usages[key] then
      local op = ins and ins.op
      if not ins then -- a parameter
         self.usages[key] = self.arguments[register + 1] or set:foreign()
      elseif CALLS[op] then
         self.usages[key] = self:result(pc, register - ins.a + 1)
      else
         local is_known = GIVES_NO_TABLE[op] or MOVES[op] or MAKES[op]
         self.usages[key] = is_known and set:new() or set:foreign()
         if MAKES[op] then set:mark(self.usages[key], "is_made") end
      end
   end
   return self.usages[key]
end

--- @param pc integer of a call
---@return Usage its results as members
function Run:results_of(pc)
   self.calls[pc] = self.calls[pc] or self.set:new()
   return self.calls[pc]
end

--- The usage of a call's result.
---@param pc integer
---@param n integer
---@return Usage
function Run:result(pc, n)
   if n > RESULTS_MAX then return self.set:foreign() end
   return self.set:member(self:results_of(pc), n)
end

--- The usage of what an instruction finds in a register.
---@param pc integer
---@param register integer
---@return Usage
function Run:found(pc, register)
   local u = self.set:new()
   for _, from in ipairs(flow.writers(self.list, self.list[pc], register)) do
      u = self.set:join(self:written(from.at, register), u)
   end
   return u
end

--- @param pc integer of a call
---@param list Usage[] gets its results
function Run:add_results(pc, list)
   for n = 1, RESULTS_MAX do list[#list + 1] = self:result(pc, n) end
   return list
end

--- The usages of what an instruction reads.
---@param from integer the first of its `reads` that counts
---@return Usage[]
function Run:operands(ins, from)
   local list = {}
   for i = from, #ins.reads - (ins.is_open and 1 or 0) do
      list[#list + 1] = self:found(ins.at, ins.reads[i])
   end
   return ins.is_open and self:add_results(ins.at - 1, list) or list
end

--- The only instruction that may have written a register.
---@return tidemill.Instruction?
function Run:writer(pc, register)
   local writers = flow.writers(self.list, self.list[pc], register)
   return #writers == 1 and writers[1] or nil
end

--- Like Run:writer, but moves are passed over.
function Run:origin(pc, register)
   local ins = self:writer(pc, register)
   if ins and ins.op == "MOV" then return self:origin(ins.at, ins.d) end
   return ins
end

--- A captured variable, as Run:constant gives it. One that is assigned is unknown.
local function captured(f, number)
   local name, value = debug.getupvalue(f, number)
   local is_immutable = dumps.upvalues(f)[number].is_immutable
   return is_immutable ~= false and value or nil, name, is_immutable
end

local function is_type(f) return rawequal(f, types.of) or rawequal(f, type) end

--- Whether a member is at its place in the library. A script may change its own tables and globals.
local function is_of_library(t, name, value)
   if is_type(value) then return name == "type" and rawequal(rawget(t, "_G"), t) end
   if rawequal(value, lists.insert) then return rawequal(rawget(t, "sort"), lists.sort) end
   return rawequal(rawget(t, "pick"), records.pick)
end

--- What is in a register, if that is a global or a captured variable, or a member of one.
---@return any value, string? its name, boolean? whether it is known to stay the same
function Run:constant(pc, register)
   local ins = self:origin(pc, register) or {}
   if ins.op == "UGET" then return captured(self.f, ins.d + 1) end
   local t = ins.op == "GGET" and getfenv(self.f)
      or ins.op == "TGETS" and self:constant(ins.at, ins.b)
   if type(t) ~= "table" then return nil end
   local value = rawget(t, ins.constant)
   if type(value) == "function" and not is_of_library(t, ins.constant, value) then return nil end
   return value, ins.constant
end

---@param values Usage[]
---@param from integer? the first one that escapes
function Run:escape(values, from)
   for i = from or 1, #values do self.set:escape(values[i]) end
end

---@param t Usage
---@param name any
---@param value Usage
function Run:store(t, name, value)
   self.set:join(self.set:member(t, name), value)
   table.insert(self.all.stores, { t = t, value = value })
end

---@param values Usage[]
function Run:give(values)
   for n = 1, math.min(#values, RESULTS_MAX) do
      self.set:join(self.set:member(self.results, n), values[n])
   end
   self:escape(values, RESULTS_MAX + 1)
end

--- Note that the callee of a call may be replaced.
---@param site table {run =} for a function of the script, or {make =, result =}
function Run:add_site(pc, name, site)
   site.ins, site.name = self:writer(pc, self.list[pc].a), name
   table.insert(self.sites, site)
end

function Run:copy(pc, callee, name, values)
   local site = { make = PARTIAL[callee], record = values[1], result = self:result(pc, 1) }
   if callee == records.with then
      local ins = self.list[pc]
      local has_two = #ins.reads - (ins.is_open and 2 or 1) >= 2
      local made = has_two and self:origin(pc, ins.a + 3) or nil
      site.fields = values[2] or self.set:foreign()
      if not bytecode.makes_table(made) then self.set:escape(site.fields) end
   end
   self.set:mark(site.result, "is_made")
   self:add_site(pc, name, site)
   table.insert(self.all.copies, site)
end

--- @return boolean whether a call is `emit(...)`
function Run:calls_emit(pc)
   local ins = self:writer(pc, self.list[pc].a)
   return ins and ins.op == "MOV" and ins.d == self.emit
end

--- If more is done with `emit` than to call it, anything may be emitted.
function Run:check_emit()
   local uses = 0
   for _, ins in ipairs(self.list) do
      if rewriting.uses(ins, self.emit) then uses = uses + 1 end
   end
   if uses ~= self.emit_calls then self.set:join(self.emitted, self.set:foreign()) end
end

--- @return boolean whether it is known what the callee does
function Run:follow_call(pc, values)
   local a = self.list[pc].a
   local callee, name, is_constant = self:constant(pc, a)
   if PARTIAL[callee] and values[1] then
      self:copy(pc, callee, name, values)
   elseif self:calls_emit(pc) then
      self.emit_calls = self.emit_calls + 1
      self:store(self.emitted, ANY, values[1] or self.set:new())
      self:escape(values, 2)
   elseif rawequal(callee, lists.insert) and self:inserts_last(pc, values) then
      for i = 2, #values do self:store(values[1], ANY, values[i]) end
   elseif not is_type(callee) then
      return is_constant and self:follow_own(pc, callee, name, values)
   end
   return true
end

--- @return boolean whether the callee is a function of the script that can be followed
function Run:follow_own(pc, callee, name, values)
   local run = self.nesting < NESTING_MAX and bytecode.reach(callee)[1]
      and self.all:run(callee, values, { nesting = self.nesting + 1 })
   if not run then return false end
   self.set:join(self:results_of(pc), run.results)
   self:add_site(pc, name, { run = run })
   return true
end

--- Whether a call of table.insert moves no elements.
function Run:inserts_last(pc, values)
   local ins, before = self.list[pc], self.list[pc - 1]
   if not ins.op:find("^CALLM") then return #values == 2 end
   local callee = #values == 1 + RESULTS_MAX and self:constant(pc - 1, before.a)
   return PARTIAL[callee] ~= nil
end

function Run:call(pc, ins)
   local values = self:operands(ins, 2)
   self.set:escape(self:found(pc, ins.a))
   if not self:follow_call(pc, values) then
      self:escape(values)
      self.set:join(self:results_of(pc), self.set:foreign())
   end
   if bytecode.returns(ins) then self:give(self:add_results(pc, {})) end
end

--- What instructions do, by their names.
local STEPS = {}

function STEPS.MOV(run, pc, ins) run.set:join(run:found(pc, ins.d), run:written(pc, ins.a)) end

function STEPS.TGETS(run, pc, ins)
   run.set:join(run.set:read(run:found(pc, ins.b), ins.constant), run:written(pc, ins.a))
end

function STEPS.TSETS(run, pc, ins)
   run:store(run:found(pc, ins.b), ins.constant, run:found(pc, ins.a))
end

function STEPS.TSETB(run, pc, ins) run:store(run:found(pc, ins.b), ANY, run:found(pc, ins.a)) end

function STEPS.TSETV(run, pc, ins)
   STEPS.TSETB(run, pc, ins)
   run.set:escape(run:found(pc, ins.c))
end

function STEPS.TSETM(run, pc, ins)
   for _, value in ipairs(run:operands(ins, 2)) do
      run:store(run:found(pc, ins.a - 1), ANY, value)
   end
end

function STEPS.TDUP(run, pc, ins)
   for name in next, ins.literal do
      run.set:member(run:written(pc, ins.a), type(name) == "string" and name or ANY)
   end
end

function STEPS.RET(run, _, ins) run:give(run:operands(ins, 1)) end
STEPS.RET1, STEPS.RETM = STEPS.RET, STEPS.RET

for op in next, CALLS do STEPS[op] = Run.call end
for op in next, MOVES do STEPS[op] = STEPS.MOV end

function Run:step(pc, ins)
   if STEPS[ins.op] then return STEPS[ins.op](self, pc, ins) end
   if not HARMLESS[ins.op] then self:escape(self:operands(ins, 1)) end
end

--- The function, with callees that give partial tables; nil if it has none.
---@return function?
function Run:rewrite()
   local callees = {}
   for _, site in ipairs(self.sites) do
      local shape = site.make and usage.shape(site.result)
      local callee = shape and site.make(shape) or site.run and site.run:rewrite()
      callees[#callees + 1] = callee and { ins = site.ins, name = site.name, value = callee } or nil
   end
   return callees[1] and rewriting.load_constants(self.f, callees)
end

local All = {}
All.__index = All

--- The functions through which the records of a loop go. Its `set` has their usages.
---@return table
function M.new()
   return setmetatable({ set = usage.new_set(), copies = {}, stores = {}, size = 0 }, All)
end

--- @return table[]? the instructions of a function, if they can be followed
local function read(f)
   local info = debug.getinfo(f, "uS")
   if info.what ~= "Lua" or info.isvararg then return nil end
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      if ins.op == "FNEW" then return nil end
   end
   return list
end

--- Follow a call of a function.
---@param f function
---@param arguments Usage[]
---@param how table {emit = the register of that parameter, nesting =}
---@return table? run with `results`, `emitted` (a list) and rewrite(); nil if it cannot be followed
function All:run(f, arguments, how)
   local list = read(f)
   if not list or self.size + #list > INSTRUCTIONS_MAX then return nil end
   self.size = self.size + #list
   local run = setmetatable({
      all = self, set = self.set, f = f, list = list,
      arguments = arguments, results = self.set:new(), emitted = self.set:new(), usages = {},
      calls = {}, sites = {}, emit = how.emit, emit_calls = 0, nesting = how.nesting or 0,
   }, Run)
   for pc, ins in ipairs(list) do run:step(pc, ins) end
   if how.emit then run:check_emit() end
   return run
end

--- A copy of a partial table is partial, and has the members of the fields that mill.with sets. A
--- copy of a foreign table has its metamethods, which see all that is put into it.
function All:settle_copy(site)
   local set, record, fields = self.set, site.record, site.fields
   local is_foreign = has(record, "is_foreign") or has(record, "escapes") and has(record, "is_made")
   if not has(record, "escapes") then set:join(record, site.result) end
   if is_foreign then set:mark(site.result, "is_foreign") end
   if not fields then return end
   if has(fields, "escapes") then
      set:member(site.result, ANY)
      set:mark(site.result, "is_foreign")
      return
   end
   for name, value in next, usage.members(fields) do
      set:join(set:member(site.result, name), value)
      if is_foreign then set:escape(value) end
   end
end

--- Draw the conclusions, after all calls are followed.
function All:settle()
   local set = self.set
   repeat
      local before = set.changes
      for _, site in ipairs(self.copies) do self:settle_copy(site) end
      for _, store in ipairs(self.stores) do
         if has(store.t, "is_foreign") then set:escape(store.value) end
      end
      set:join_computed_names()
      set:limit_depth()
   until set.changes == before
end

--- Whether a function, or one that it has captured, may call mill.copy or mill.with. It is quick.
---@param f function
---@return boolean
function M.may_copy(f)
   for _, one in ipairs(bytecode.reach(f)) do
      if bytecode.has_constant(one, "copy") or bytecode.has_constant(one, "with") then
         return true
      end
      for i = 1, debug.getinfo(one, "u").nups do
         local _, value = debug.getupvalue(one, i)
         if PARTIAL[value] then return true end
      end
   end
   return false
end

return M
