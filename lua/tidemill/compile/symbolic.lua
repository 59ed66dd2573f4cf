--- Runs the bytecode of a function on terms (terms.lua) in place of values, once for each way
--- through its branches. So comments, names of variables and helper functions leave no trace.
---
--- A function with a loop or a closure is not followed: its result is a call of that function,
--- which stands for its code and all that it has captured.
local bytecode = require "tidemill.analysis.bytecode"
local field_names = require "tidemill.api.field_names"
local lists = require "tidemill.values.lists"
local records = require "tidemill.values.records"
local terms = require "tidemill.compile.terms"

local M = {}

local WAYS_MAX, STEPS_MAX, DEPTH_MAX = 128, 20000, 6
local NIL, constant = terms.NIL, terms.constant
local PRIMITIVES = { [0] = NIL, terms.FALSE, terms.TRUE }

M.EMIT = terms.symbol("emit") --- an argument whose calls are collected

-- These change their first argument.
local CHANGING = { insert = true, remove = true, sort = true, clear = true, rawset = true,
   [lists.insert] = true, [lists.remove] = true, [lists.sort] = true, [rawset] = true }
-- The methods of a state that leave it as it is.
local READING = { get = true, exists = true }

--- One way through a function. A value is a term, or a table that is being changed: {fields =,
--- base =}.
local Way = {}
Way.__index = Way

--- The term for what a value is now.
---@param value table
---@return table term
function Way:term(value)
   local object = value.fields and value or self.changed[value]
   if not object or object.is_open then return value.fields and terms.symbol("...") or value end
   local fields = {}
   object.is_open = true
   for key, field in pairs(object.fields) do fields[key] = self:term(field) end
   local base = object.base and self:term(object.base)
   object.is_open = nil
   return terms.table(fields, base)
end

---@param values table[]
---@return table[] terms
function Way:terms(values)
   local list = {}
   for i, value in ipairs(values) do list[i] = self:term(value) end
   return list
end

---@param key table
---@return (string|number)? nil unless it is such a constant
local function known_key(key)
   local kind = key.op == "constant" and type(key.value)
   return (kind == "string" or kind == "number" and key.value == key.value) and key.value or nil
end

---@param from table
---@param key table
---@return table value
function Way:get(from, key)
   local name, object = known_key(key), from.fields and from or self.changed[from]
   if not name then return terms.make("index", nil, self:terms { from, key }) end
   if not object then return terms.field(from, name) end
   if object.fields[name] or not object.base then return object.fields[name] or NIL end
   return object.base == from and terms.field(from, name) or self:get(object.base, key)
end

--- The changes of a value. A table inside another one is a change of that too.
---@param value table
---@return table object
function Way:object(value)
   if value.fields then return value end
   if not self.changed[value] then
      self.changed[value] = { fields = {}, base = value, has_state = value.has_state }
      if value.op == "field" then self:object(value[1]).fields[value.name] = value end
   end
   return self.changed[value]
end

--- Note that only a term says what is in a table from now on.
---@param value table
---@param term table
function Way:replace(value, term)
   local object = self:object(value)
   object.fields, object.base = {}, term
end

---@param into table
---@param key table
---@param value table
function Way:set(into, key, value)
   local name = known_key(key)
   if into.has_state then
      local target = into.fields and terms.STATE or into
      table.insert(self.effects, terms.make("=", nil, {
         terms.make("index", nil, { target, self:term(key) }), self:term(value) }))
   end
   if name then
      self:object(into).fields[name] = value
   else
      self:replace(into, terms.make("set", nil, self:terms { into, key, value }))
   end
end

--- Whether a condition holds. One that is not known yet begins another way.
---@param condition table
---@return boolean
function Way:holds(condition)
   if condition.fields or condition.op == "table" then return true end
   if condition.op == "constant" then return condition.value and true or false end
   if self.decided[condition] == nil then
      table.insert(self.conditions, condition)
      self.decided[condition] = self.choices[#self.conditions] ~= false
   end
   return self.decided[condition]
end

local COMPUTE = {
   ["+"] = function(a, b) return a + b end, ["-"] = function(a, b) return a - b end,
   ["*"] = function(a, b) return a * b end, ["/"] = function(a, b) return a / b end,
   ["%"] = function(a, b) return a % b end, ["^"] = function(a, b) return a ^ b end,
   ["<"] = function(a, b) return a < b end, ["<="] = function(a, b) return a <= b end,
}

---@param sign string
---@param a table
---@param b table
---@return table term
function Way:apply(sign, a, b)
   if a.op == "constant" and b.op == "constant" then
      if sign == "==" then return constant(rawequal(a.value, b.value)) end
      if COMPUTE[sign] and type(a.value) == "number" and type(b.value) == "number" then
         return constant(COMPUTE[sign](a.value, b.value))
      end
   end
   return terms.make(sign, nil, self:terms { a, b })
end

-- What each instruction does: function(way, frame, instruction). One that returns true ends the
-- function. A frame has f, registers, pc, and `many`: the results of the last call.
local step = {}

---@param ins tidemill.Instruction
---@return table term
local function literal(ins) return constant(ins.literal) end

--- Add two tests: the jump that follows is taken if the condition holds, or if it does not.
---@param yes string
---@param no string
---@param condition fun(way: table, frame: table, ins: table): table
local function add_tests(yes, no, condition)
   for op, wanted in pairs { [yes] = true, [no] = false } do
      step[op] = function(way, frame, ins)
         if way:holds(condition(way, frame, ins)) ~= wanted then
            frame.pc = frame.pc + 1
         elseif op:find("C$") then
            frame[ins.a] = frame[ins.d]
         end
      end
   end
end

---@param sign string
---@param read fun(ins: tidemill.Instruction, frame: table): table the second operand
---@return function
local function comparing(sign, read)
   return function(way, frame, ins) return way:apply(sign, frame[ins.a], read(ins, frame)) end
end

local function in_d(ins, frame) return frame[ins.d] end

add_tests("ISLT", "ISGE", comparing("<", in_d))
add_tests("ISLE", "ISGT", comparing("<=", in_d))
add_tests("ISEQV", "ISNEV", comparing("==", in_d))
add_tests("ISEQN", "ISNEN", comparing("==", literal))
add_tests("ISEQS", "ISNES", comparing("==", literal))
add_tests("ISEQP", "ISNEP", comparing("==", function(ins) return PRIMITIVES[ins.d] end))
add_tests("IST", "ISF", function(_, frame, ins) return frame[ins.d] end)
add_tests("ISTC", "ISFC", function(_, frame, ins) return frame[ins.d] end)

for name, sign in pairs { ADD = "+", SUB = "-", MUL = "*", DIV = "/", MOD = "%" } do
   step[name .. "VV"] = function(way, r, i) r[i.a] = way:apply(sign, r[i.b], r[i.c]) end
   step[name .. "VN"] = function(way, r, i) r[i.a] = way:apply(sign, r[i.b], literal(i)) end
   step[name .. "NV"] = function(way, r, i) r[i.a] = way:apply(sign, literal(i), r[i.b]) end
end
for op, sign in pairs { NOT = "not ", UNM = "-", LEN = "#" } do
   step[op] = function(way, r, i) r[i.a] = terms.make("unary", sign, { way:term(r[i.d]) }) end
end

function step.POW(way, r, i) r[i.a] = way:apply("^", r[i.b], r[i.c]) end

function step.CAT(way, r, i)
   local text = r[i.b]
   for at = i.b + 1, i.c do text = way:apply("..", text, r[at]) end
   r[i.a] = text
end

function step.JMP(_, r, i) r.pc = i.goal end
function step.MOV(_, r, i) r[i.a] = r[i.d] end
function step.KSTR(_, r, i) r[i.a] = constant(i.constant) end
function step.KSHORT(_, r, i) r[i.a] = constant(bytecode.short_of(i)) end
function step.KNUM(_, r, i) r[i.a] = literal(i) end
function step.KPRI(_, r, i) r[i.a] = PRIMITIVES[i.d] end
step.KCDATA = step.KNUM

function step.KNIL(_, r, i)
   for at = i.a, i.d do r[at] = NIL end
end

function step.UGET(_, r, i)
   local name, value = debug.getupvalue(r.f, i.d + 1)
   r[i.a] = constant(value, name)
end

function step.GGET(_, r, i) r[i.a] = constant(rawget(getfenv(r.f), i.constant), i.constant) end
function step.TNEW(_, r, i) r[i.a] = { fields = {} } end

function step.TDUP(_, r, i)
   local fields = {}
   for key, value in next, i.literal do
      if type(key) ~= "boolean" and type(value) ~= "table" then fields[key] = constant(value) end
   end
   r[i.a] = { fields = fields }
end

function step.TGETV(way, r, i) r[i.a] = way:get(r[i.b], r[i.c]) end
function step.TGETS(way, r, i) r[i.a] = way:get(r[i.b], constant(i.constant)) end
function step.TGETB(way, r, i) r[i.a] = way:get(r[i.b], constant(i.c)) end
function step.TSETV(way, r, i) way:set(r[i.b], r[i.c], r[i.a]) end
function step.TSETS(way, r, i) way:set(r[i.b], constant(i.constant), r[i.a]) end
function step.TSETB(way, r, i) way:set(r[i.b], constant(i.c), r[i.a]) end

function step.TSETM(way, r, i)
   local first = literal(i).value % 2 ^ 32
   for k, value in ipairs(r.many) do way:set(r[i.a - 1], constant(first + k - 1), value) end
end

--- A list of results has `rest` if further ones may follow: the call that gives them.
---@param results table
---@param n integer
---@return table value
local function nth(results, n)
   if results[n] or not results.rest then return results[n] or NIL end
   return terms.make("index", "result", { results.rest, constant(n - #results + 1) })
end

--- The values that an instruction reads.
---@param r table a frame
---@param ins tidemill.Instruction
---@param from integer the first of its `reads` that counts
---@return table values
local function take(r, ins, from)
   local list, count = {}, #ins.reads - from + (ins.is_open and 0 or 1)
   for k = 1, count do list[k] = r[ins.reads[from + k - 1]] end
   for k, value in ipairs(ins.is_open and r.many or {}) do list[count + k] = value end
   list.rest = ins.is_open and r.many.rest or nil
   return list
end

function step.CALL(way, r, i)
   r.many = way:call(r[i.a], take(r, i, 2))
   if bytecode.returns(i) then return true end
   for k = 1, i.b - 1 do r[i.a + k - 1] = nth(r.many, k) end
   return way.has_failed
end
step.CALLM, step.CALLT, step.CALLMT = step.CALL, step.CALL, step.CALL

function step.RET(_, r, i)
   r.many = take(r, i, 1)
   return true
end
step.RET0, step.RET1, step.RETM = step.RET, step.RET, step.RET

local code_by_function = setmetatable({}, { __mode = "k" })

--- A function's instructions, if all can be followed.
---@param f function
---@return table|false
local function code_of(f)
   if code_by_function[f] == nil then
      local list = debug.getinfo(f, "S").what ~= "C" and bytecode.as_patched(f)
      for _, ins in ipairs(list or {}) do
         if not step[ins.op] or ins.op == "JMP" and ins.goal <= ins.at then list = false end
      end
      code_by_function[f] = list
   end
   return code_by_function[f]
end

---@param f function
---@param arguments table
---@return table results
function Way:follow(f, arguments)
   local frame, code = { f = f, pc = 1, many = {} }, code_of(f)
   for i = 1, debug.getinfo(f, "u").nparams do frame[i - 1] = nth(arguments, i) end
   self.depth = self.depth + 1
   repeat
      local ins = code[frame.pc]
      frame.pc, self.budget.steps = frame.pc + 1, self.budget.steps - 1
   until step[ins.op](self, frame, ins)
   self.depth = self.depth - 1
   return frame.many
end

--- What a function gives that was made for the names of fields.
---@param f function
---@param arguments table
---@return table results
function Way:read_fields(f, arguments)
   local record, list = nth(arguments, debug.getinfo(f, "u").nparams), {}
   for i, name in ipairs(field_names.of(f)) do list[i] = self:get(record, constant(name)) end
   return { field_names.only(f) and list[1] or { fields = list } }
end

---@param callee table
---@param first table? its first argument
---@return boolean? changes that argument, boolean is a method of the state, boolean changes it
local function effects_of(callee, first)
   local name = (callee.name or ""):match("[%w_]*$")
   local is_of_state = first == terms.STATE and callee.op == "field"
   return callee.op == "constant" and (CHANGING[name] or CHANGING[callee.value]), is_of_state,
      is_of_state and not READING[name]
end

---@param pair table[] the terms that `emit` gets
function Way:emit(pair)
   table.insert(self.emitted, pair)
   table.insert(self.given, terms.table(pair))
end

--- A call that is not followed. It may change the tables that it gets, and call `emit`.
---@param callee table
---@param arguments table
---@param is_of_script boolean?
---@return table results
function Way:call_unseen(callee, arguments, is_of_script)
   local call = terms.make("call", nil, self:terms { callee, unpack(arguments) })
   local is_changing, is_of_state, changes_state = effects_of(callee, arguments[1])
   local may_change = is_of_script or is_changing
   local results = { call, rest = call }
   if call.has_state and (may_change or changes_state) then
      table.insert(self.effects, call)
   end
   for _, argument in ipairs(arguments) do
      if argument.fields and is_of_state then argument.has_state = true end
      if argument.fields and may_change then self:replace(argument, call) end
      if argument == M.EMIT then self:emit { call, nth(results, 2) } end
   end
   return results
end

--- Calls of the engine's functions whose meaning is known.
---@param f any
---@param arguments table
---@return table? results
function Way:call_known(f, arguments)
   local base, fields = arguments[1] and self:term(arguments[1]), arguments[2]
   if f == error then
      self.has_failed = true
      return {}
   elseif f == records.copy then
      return { { fields = {}, base = base } }
   elseif f == records.with and fields and fields.fields and not fields.base then
      local copy = { fields = {}, base = base }
      for key, value in pairs(fields.fields) do copy.fields[key] = value end
      return { copy }
   end
   return field_names.of(f)[1] and self:read_fields(f, arguments) or nil
end

---@param callee table
---@param arguments table
---@return table results
function Way:call(callee, arguments)
   if callee == M.EMIT then
      self:emit(self:terms { nth(arguments, 1), nth(arguments, 2) })
      return {}
   end
   local f = callee.op == "constant" and callee.value
   if type(f) ~= "function" then return self:call_unseen(callee, arguments) end
   local is_of_script = debug.getinfo(f, "S").source:sub(1, 1) == "@"
   local may_follow = (is_of_script or self.depth == 0) and self.depth < DEPTH_MAX
      and self.budget.steps > 0
   return self:call_known(f, arguments)
      or may_follow and code_of(f) and self:follow(f, arguments)
      or self:call_unseen(callee, arguments, is_of_script or self.depth == 0)
end

---@param run table {f =, arguments =, steps =, ways =, emitted =}
---@param choices boolean[] for the first conditions; the others hold
---@return table way
local function go(run, choices)
   local way = setmetatable({
      budget = run, emitted = run.emitted, choices = choices, conditions = {}, decided = {},
      changed = {}, effects = {}, given = {}, depth = 0,
   }, Way)
   local results = way:call(constant(run.f, "f"), run.arguments)
   local effects = terms.make("steps", nil, way.effects)
   local given = way.given[1] and terms.make("steps", nil, way.given) or terms.FAILS
   way.outcome = { way:term(nth(results, 1)), way:term(nth(results, 2)), effects, given,
      constant(way.given[1] ~= nil) }
   for i = 1, way.has_failed and #way.outcome or 0 do way.outcome[i] = terms.FAILS end
   table.insert(way.outcome, constant(not way.has_failed))
   run.ways = run.ways - 1
   return way
end

--- Join the outcomes of all ways that begin with some choices.
---@param run table
---@param choices boolean[]
---@return table? outcome nil: there are too many
local function explore(run, choices)
   local way = go(run, choices)
   local outcome = way.outcome
   for at = #way.conditions, #choices + 1, -1 do
      local others = {}
      for i = 1, at do others[i] = i < at and choices[i] ~= false end
      local other = run.ways > 0 and explore(run, others)
      if not other then return nil end
      for i, term in ipairs(outcome) do
         outcome[i] = terms.choice(way.conditions[at], term, other[i])
      end
   end
   return outcome
end

--- What a function does with some terms.
---@param f function
---@param ... table its arguments
---@return table outcome its first two results; `effects`: what it does to terms.STATE; `emitted`:
---   the first two arguments of each call of M.EMIT; `given`: which of these come together, and
---   when; `gives_any`: whether any comes; `succeeds`: whether it ends without calling error
function M.call(f, ...)
   local run = { f = f, arguments = { ... }, steps = STEPS_MAX, ways = WAYS_MAX, emitted = {} }
   local outcome = explore(run, {})
   if not outcome then
      run.steps, run.emitted = 0, {}
      outcome = go(run, {}).outcome
   end
   return { outcome[1], outcome[2], effects = outcome[3], emitted = run.emitted,
      given = outcome[4], gives_any = outcome[5], succeeds = outcome[6] }
end

return M
