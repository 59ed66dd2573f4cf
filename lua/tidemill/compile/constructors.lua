--- Finds functions that always return an object whose member names stand in the script:
---
---     function(e) return { id = e.id, euros = 0.9 * e.price } end
---     function(e) return mill.with(mill.pick(e, "id", "name"), { euros = 0.9 * e.price }) end
---
--- For each such function, this module makes a second function that returns the computed values
--- instead of a table (here: 0.9 * e.price). Members that only copy a field of the record are not
--- computed at all: C writes them from the field's column (engine/pipeline/data/members.c). The
--- script's function may return a key before the object.
local bytecode = require "tidemill.analysis.bytecode"
local element_loops = require "tidemill.compile.element_loops"
local flow = require "tidemill.analysis.flow"
local jutil = require "jit.util"
local records = require "tidemill.values.records"
local rewriting = require "tidemill.compile.rewriting"

local encode = rewriting.encode

local M = {}

local VALUES_MAX = 40
local RECORD = 0 -- the register of the first parameter

--- Returns the set of instructions that may be jumped over, or to; nil if a jump enters the middle
--- of the code from `first` on, or leaves that code.
local function find_jumped(list, first)
   local jumped = {}
   for pc, ins in ipairs(list) do
      local target = ins.goal
      if target and (pc >= first) ~= (target >= first) and target ~= first then return nil end
      for at = pc + 1, target or 0 do jumped[at] = true end
   end
   return jumped
end

--- What an instruction of the function fetches to call it: a captured function, or one of a
--- captured table.
---@return any value, integer? the next instruction
function M.read_callee(f, list, pc, register)
   local ins, after = list[pc], list[pc + 1]
   if not ins or ins.op ~= "UGET" or ins.a ~= register then return nil end
   local _, value = debug.getupvalue(f, ins.d + 1)
   if type(value) ~= "table" then return value, pc + 1 end
   if after.op ~= "TGETS" or after.a ~= register or after.b ~= register then return nil end
   return rawget(value, after.constant), pc + 2
end

--- Whether an instruction calls what is in a register with so many arguments, for one result.
local function is_call(ins, register, count)
   local given = ins.op == "CALL" and ins.b == 2 and ins.c or ins.op == "CALLT" and ins.d
   return ins.a == register and given == count + 1
end

--- The names in a call mill.pick(record, "name", ...), which begins at an instruction.
---@return table? names, integer? the place of the call itself
local function read_pick(f, list, pc, register)
   local callee, at = M.read_callee(f, list, pc, register)
   local record = list[at]
   if callee ~= records.pick or record.op ~= "MOV" or record.d ~= RECORD then return nil end
   local names = {}
   at = at + 1
   while list[at].op == "KSTR" do
      names[#names + 1] = list[at].constant
      at = at + 1
   end
   if #names == 0 or not is_call(list[at], register, #names + 1) then return nil end
   return names, at
end

local Finder = {}
Finder.__index = Finder

--- Whether variables above a table's register have values already: `local t, x = nil, 1; t = {}`.
--- Those registers cannot move.
function Finder:has_values_above(first)
   for register = self.list[first].a + 1, jutil.funcinfo(self.f).stackslots - 1 do
      if flow.is_live(self.list, first, register) then return true end
   end
   return false
end

--- The field that a member copies: it is read, and does nothing but become the member.
function Finder:copied_field(pc, register)
   local before, value = self.list[pc - 1], self.list[pc].a
   local copies = self.of_view and before.op == "TGETS" and before.b == RECORD
      and before.a == value and value == register + 1 and not self.jumped[pc]
      and not flow.is_live(self.list, pc, value)
   return copies and before.constant or nil
end

function Finder:add(member)
   if self.by_name[member.name] then return false end
   self.by_name[member.name] = member
   table.insert(self.members, member)
   return true
end

--- The members that stand in the constructor itself.
function Finder:add_constants(ins)
   if ins.op ~= "TDUP" then return ins.op == "TNEW" end
   for name, value in pairs(ins.literal) do
      if type(name) ~= "string" then return false end
      -- In some releases of LuaJIT a table stands for a value that is set later.
      if type(value) ~= "table" then self:add { name = name, constant = value } end
   end
   return true
end

--- Whether an instruction does something else with the table in a register than to set a member.
local function is_other_use(ins, register)
   return rewriting.uses(ins, register) or bytecode.writes(ins, register)
      or ins.op == "TSETM" and ins.a == register + 1 -- {f()}: the table is before A
end

--- Read the constructor that begins at an instruction and ends before the last one.
---@return boolean whether nothing else is done with its table
function Finder:read_constructor(first)
   local register = self.list[first].a
   if not self:add_constants(self.list[first]) or self:has_values_above(first) then return false end
   for pc = first + 1, #self.list - 1 do
      local ins = self.list[pc]
      if ins.op == "TSETS" and ins.b == register and ins.a ~= register then
         if ins.a > register + 1 then return false end
         local member = { name = ins.constant, field = self:copied_field(pc, register), pc = pc }
         if not member.field then
            self.count = self.count + 1
            member.value = self.count
         end
         if not self:add(member) then return false end
      elseif is_other_use(ins, register) then
         return false
      end
   end
   return self.count <= VALUES_MAX
end

--- Replace a range of instructions by instructions that only set a register to nil.
function Finder:drop(from, to, register)
   for pc = from, to do self.changes[pc] = encode("KPRI", register, 0) end
end

--- Give a member its value in a register instead of the table in `register`.
function Finder:change_member(member, register, more)
   local pc = member.pc
   if member.field then
      self:drop(pc - 1, pc, register + more + 1)
   elseif member.value then
      local from = self.list[pc].a
      if from > register then from = from + more end
      self.changes[pc] = encode("MOV", register + member.value - 1, from)
   end
end

--- Return the key, if there is one, and the computed values, which begin in a register.
function Finder:return_from(register)
   local list, count = self.list, self.count
   if self.key and register > self.key + 1 then -- mill.with has left room between them
      self.changes[self.room] = encode("MOV", register - 1, self.key)
   end
   if self.key then register, count = register - 1, count + 1 end
   self.changes[#list] = count == 0 and encode("RET0", 0, 1)
      or encode(count == 1 and "RET1" or "RET", register, count + 1)
end

--- Let each computed value stay in a register of its own, where the table was, and return them.
---@return integer how many registers this needs more
function Finder:return_values(first)
   local register, count, last = self.list[first].a, self.count, #self.list
   local more = math.max(count - 1, 0)
   for pc = first + 1, last - 1 do
      self.changes[pc] = rewriting.move_registers(self.list[pc], register, more)
   end
   for _, member in ipairs(self.members) do self:change_member(member, register, more) end
   self.changes[first] = count < 2 and encode("KPRI", register, 0)
      or encode("KNIL", register, register + count - 1)
   self:return_from(register)
   return more
end

--- `return { ... }`
function Finder:read_table()
   local list = self.list
   local made = flow.writer(list, list[#list], self.key and self.key + 1 or list[#list].a)
   local first = made and made.at or 0
   self.first = first
   self.jumped = first > 0 and find_jumped(list, first)
   if not self.jumped or not self:read_constructor(first) or #self.members == 0 then return nil end
   return self:return_values(first)
end

--- `mill.with(mill.pick(e, ...), { ... })`, which begins at an instruction
---@return table? names of mill.pick, integer? how many registers the change needs more
function Finder:read_with(first)
   local list, register = self.list, self.list[first].a
   local callee, at = M.read_callee(self.f, list, first, register)
   if callee ~= records.with or not is_call(list[#list], register, 2) then return nil end
   local names, call = read_pick(self.f, list, at, register + 2)
   local made = names and list[call + 1]
   if not made or made.a ~= register + 3 or not self:read_constructor(call + 1) then return nil end
   self:drop(first, call, register)
   self.room = call
   local more = self:return_values(call + 1)
   return names, more
end

--- `return mill.pick(e, ...)`, or `return mill.with(mill.pick(e, ...), { ... })`
function Finder:read_call()
   local list, last = self.list, #self.list
   local register, first = list[last].a, last
   repeat first = first - 1
   until first < 1 or list[first].op == "UGET" and list[first].a == register
   self.first = first
   self.jumped = self.of_view and first > 0 and find_jumped(list, first)
   if not self.jumped then return nil end
   local names, more = read_pick(self.f, list, first, register), 0
   if names then
      self:drop(first, last - 1, register)
      self:return_from(register)
   else
      names, more = self:read_with(first)
   end
   self.names = names
   for _, name in ipairs(names or {}) do
      if not self:add { name = name, field = name, is_picked = true } then return nil end
   end
   return more
end

--- @return integer? how many registers the change needs more; nil if there is no such object
function Finder:read_result()
   local op = self.list[#self.list].op
   return op == "RET1" and self:read_table() or op == "CALLT" and self:read_call()
end

--- The field that is the key, and is not read for it any more: `return e.name, ...`
function Finder:drop_key()
   local pc = self.first - 1
   local ins = self.of_view and self.list[pc]
   if not ins or ins.op ~= "TGETS" or ins.a ~= self.key or ins.b ~= RECORD then return nil end
   for _, other in ipairs(self.list) do
      if other.goal == self.first then return nil end
   end
   self:drop(pc, pc, self.key)
   return ins.constant
end

--- Make the end of a function that returns a pair look like that of one which returns its value.
---@return integer? the register of the key; nil if it returns something else
local function take_key(list)
   local last, call = list[#list], list[#list - 1]
   if last.op == "RET" and last.d == 3 then
      last.op = "RET1"
      return last.a
   end
   if last.op ~= "RETM" or last.d ~= 1 or call.op ~= "CALL" or call.a ~= last.a + 1 then
      return nil
   end
   list[#list], call.op, call.d = nil, "CALLT", call.c
   return last.a
end

--- Whether a function can be rewritten: it makes no closure, and ends at its last instruction.
function M.has_one_end(list)
   for at, ins in ipairs(list) do
      if at < #list and (bytecode.returns(ins) or ins.op == "FNEW") then return false end
   end
   return true
end

local function is_fit(list) return M.has_one_end(list) and not flow.is_assigned(list, RECORD) end

local function short_code(f)
   local info = debug.getinfo(f, "uS")
   local is_known = info.what == "Lua" and not info.isvararg and info.nparams > 0
   return is_known and bytecode.instructions(f) or {}
end

--- Whether a function does nothing but return its first parameter.
function M.returns_first(f)
   local list = short_code(f)
   return #list == 1 and list[1].op == "RET1" and list[1].a == RECORD
end

--- The name of a field of its first parameter, if a function does nothing but return that.
function M.returned_field(f)
   local list = short_code(f)
   local read, last = list[1], list[2]
   return #list == 2 and read.op == "TGETS" and read.b == RECORD and last.op == "RET1"
      and last.a == read.a and read.constant or nil
end

--- Whether nothing is done with the table that an instruction makes, but to set [1] and [2].
local function sets_only_two(list, first)
   local register = list[first].a
   for pc = first + 1, #list - 1 do
      local ins = list[pc]
      local sets = ins.op == "TSETB" and ins.b == register and ins.a ~= register
         and (ins.c == 1 or ins.c == 2)
      if not sets and is_other_use(ins, register) then return false end
   end
   return true
end

--- Whether the first result of a function is always a new table `{a, b}`, which nothing else sees.
function M.returns_list_of_two(f)
   if debug.getinfo(f, "S").what ~= "Lua" then return false end
   local list = bytecode.instructions(f)
   local last = list[#list]
   local made = is_fit(list) and (last.op == "RET1" or last.op == "RET")
      and flow.writer(list, last, last.a)
   if not made or made.op ~= "TNEW" or not find_jumped(list, made.at) then return false end
   return sets_only_two(list, made.at)
end

--- @param of_view boolean whether the first argument is a view of the running chunk
---@param is_pair boolean? whether a key comes before the object. `compute` returns it first
---@return table? nil if the function returns something else, or
---   members   sorted by name: {name=, and constant=, or value= (which of the results), or field=};
---             is_picked if mill.pick gets the field
---   count     of the computed values
---   compute   the function that returns them
---   names     what mill.pick gets; nil if the function has a constructor only
---   key_field the field that is the key, which `compute` leaves nil; or nil
function M.find(f, of_view, is_pair)
   local info = debug.getinfo(f, "uS")
   if info.what ~= "Lua" or info.isvararg then return nil end
   local list = bytecode.instructions(f)
   local key = is_pair and take_key(list)
   if is_pair and not key or not is_fit(list) then return nil end
   local self = setmetatable({
      f = f, list = list, of_view = of_view, members = {}, by_name = {}, changes = {}, count = 0,
      key = key,
   }, Finder)
   local more = self:read_result()
   if not more then return nil end
   local key_field = key and self:drop_key() or nil
   local compute = rewriting.rewrite(f, self.changes, more)
   if not compute then return nil end
   table.sort(self.members, function(a, b) return a.name < b.name end)
   return {
      members = self.members, count = self.count, compute = element_loops.rewrite(compute),
      names = self.names, key_field = key_field,
   }
end

return M
