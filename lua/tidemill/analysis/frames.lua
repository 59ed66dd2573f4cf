--- Follows a call of a function through all that it calls, and finds the objects (heap.lua) that
--- each instruction may give or change. effects.lua draws the conclusions.
---
--- Each call in the code has its own *frame*. So a helper that fills a new table in one place, and
--- reads a captured one in another, changes nothing captured.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local flow = require "tidemill.analysis.flow"
local heap = require "tidemill.analysis.heap"
local jutil = require "jit.util"
local library = require "tidemill.analysis.library"
local judge_changes = require("tidemill.analysis.targets").judge

local ANY, add, add_all = heap.ANY, heap.add, heap.add_all

local M = {}

local SHARING_FROM = 2000 -- sites; with more, the calls of a function share a frame
local SITES_MAX = 6000 -- with more, further functions are not followed
local LENGTH_MAX = 20000 -- instructions; the frame of a longer function could fill a worker's heap
local WORK_MAX = 1e6 -- of heap.work; after that, only the first frame finishes its pass
local VALUES_MAX = 32 -- arguments or results; a recursion with `...` could add them without end
local OPEN_VALUES = 4 -- stand for an unknown number of new values

---@alias tidemill.Tuple tidemill.Set[] the arguments or results of a call

---@class tidemill.Callee a function of the script, or a closure that one makes
---@field code tidemill.Code
---@field globals table
---@field upvalues tidemill.Set[] that of a captured variable has the field `variable`
---@field frame tidemill.Frame? its latest

---@class tidemill.Frame
---@field callee tidemill.Callee
---@field list tidemill.Instruction[]
---@field sites tidemill.Site[] by instruction
---@field caller tidemill.Site? the first one
---@field arguments tidemill.Tuple
---@field results tidemill.Tuple
---@field shared {register: integer, from: integer, to: integer, set: tidemill.Set}[] the locals
---   that closures can assign to, and the instructions in their scope
---@field loads table<tidemill.Variable, true> the variables that it names
---@field may_change boolean? one of its sites may

---@class tidemill.Site an instruction in a frame
---@field frame tidemill.Frame
---@field ins tidemill.Instruction
---@field operands tidemill.Tuple by the instruction's `reads`
---@field results tidemill.Tuple
---@field called table<tidemill.Callee, tidemill.Frame>
---@field parts table<tidemill.Variable, tidemill.Object> those that are read here
---@field handlers tidemill.Set the functions __index that it may call
---@field members tidemill.Set? of a library function's first argument
---@field passed tidemill.Tuple? the results of a function that pcall calls
---@field made tidemill.Object?
---@field variable tidemill.Variable? that it loads
---@field change tidemill.Change?
---@field may_change boolean? it may change a table that was there before the first frame

---@class tidemill.Change
---@field how "assigns to"|"writes into"
---@field targets tidemill.Set
---@field values tidemill.Set that are stored
---@field effect tidemill.LibraryEffect? if the library makes it
---@field likely tidemill.Object[] the targets in variables that it is likely to hit (targets.lua)
---@field may_be_outer boolean? it may hit a variable
---@field is_lost boolean? no table was found for it, so it may hit any

---@class tidemill.Run
---@field frames tidemill.Frame[] the first is that of the function itself
---@field size integer the number of sites
---@field work_max number the heap.work at which it gives up
---@field is_cut boolean? it has left out a function
---@field lists table<tidemill.Code, tidemill.Instruction[]>
---@field callees table<function, tidemill.Callee>
---@field variables table<string, tidemill.Set>
---@field iterator tidemill.Set the first result of pairs
---@field thrown tidemill.Set the values of errors
local Run = {}
Run.__index = Run

---@param tuple tidemill.Tuple
---@param n integer
---@return tidemill.Set
local function nth(tuple, n)
   for i = #tuple + 1, n do tuple[i] = {} end
   return tuple[n]
end

--- Add the values of a tuple to another one, from a place on. The last place takes all the rest.
---@param into tidemill.Tuple
---@param first integer
---@param from tidemill.Tuple
local function pass(into, first, from)
   for i = 1, #from do add_all(nth(into, math.min(first + i - 1, VALUES_MAX)), from[i]) end
end

--- How many results an instruction takes.
---@param ins tidemill.Instruction
---@param open integer the answer if it passes all of them on
---@return integer
local function count_taken(ins, open)
   if ins.op == "KSTR" or ins.op == "CAT" or ins.op:find("^TGET") then return 1 end
   return (bytecode.returns(ins) or ins.b == 0) and open or ins.b - 1
end

--- Give values of which nothing is known.
---@param site tidemill.Site
---@param results tidemill.Tuple
local function give_unknown(site, results)
   site.made = site.made or heap.new {}
   for n = 1, count_taken(site.ins, OPEN_VALUES) do add(nth(results, n), site.made) end
end

---@param site tidemill.Site
local function mark_may_change(site)
   if site.may_change then return end
   site.may_change, site.frame.may_change, heap.growth = true, true, heap.growth + 1
end

---@param site tidemill.Site
---@param how "assigns to"|"writes into"
---@param targets tidemill.Set
---@param values tidemill.Set?
---@return tidemill.Change
local function note_change(site, how, targets, values)
   site.change = site.change or { how = how, targets = {}, values = {}, likely = {} }
   add_all(site.change.values, values)
   for _, target in ipairs(targets) do
      add(site.change.targets, target)
      if not target.is_new then mark_may_change(site) end
   end
   return site.change
end

--- The set with the object of a variable.
---@param variable tidemill.Variable
---@param value any
---@return tidemill.Set
function Run:variable(variable, value)
   if not self.variables[variable.id] then
      local object = heap.new { variable = variable }
      heap.note(object, value or nil)
      self.variables[variable.id] = { object, [object] = true, variable = variable }
   end
   return self.variables[variable.id]
end

---@param f function of the script
---@return tidemill.Callee
function Run:callee_of(f)
   if self.callees[f] then return self.callees[f] end
   local upvalues = {}
   for i = 1, debug.getinfo(f, "u").nups do
      local name, value = debug.getupvalue(f, i)
      upvalues[i] = self:variable({ id = tostring(debug.upvalueid(f, i)), name = name }, value)
   end
   self.callees[f] = { code = f, globals = getfenv(f), upvalues = upvalues }
   return self.callees[f]
end

-- --- calls of the script's functions ---

--- Whether a function is too long to be followed.
---@param code tidemill.Code
---@return boolean
function M.is_too_long(code) return (jutil.funcinfo(code).bytecodes or 0) > LENGTH_MAX end

---@param callee tidemill.Callee
---@param caller tidemill.Site?
---@return tidemill.Frame
function Run:new_frame(callee, caller)
   local list = self.lists[callee.code] or bytecode.instructions(callee.code)
   local frame = { callee = callee, list = list, sites = {}, caller = caller, arguments = {},
      results = {}, shared = {}, loads = {} }
   for at, ins in ipairs(list) do
      frame.sites[at] = { frame = frame, ins = ins, operands = {}, results = {}, called = {},
         parts = {}, handlers = {} }
   end
   self.lists[callee.code], self.size, callee.frame = list, self.size + #list, frame
   table.insert(self.frames, frame)
   return frame
end

--- Give a call its arguments. A recursive call shares the frame of the outer one.
---@param site tidemill.Site
---@param callee tidemill.Callee
---@param arguments tidemill.Tuple
---@return tidemill.Frame? frame nil if there is too much code
function Run:enter(site, callee, arguments)
   local outer = site --[[@as tidemill.Site?]]
   while outer and outer.frame.callee ~= callee do outer = outer.frame.caller end
   local known = site.called[callee] or outer and outer.frame
      or self.size > SHARING_FROM and callee.frame
   if not known and (self.size > SITES_MAX or M.is_too_long(callee.code)) then
      self.is_cut = true
      return nil
   end
   local frame = known or self:new_frame(callee, site)
   site.called[callee] = frame
   pass(frame.arguments, 1, arguments)
   if not known then self:step_through(frame) end
   return frame
end

---@param site tidemill.Site
---@param callee tidemill.Callee
---@param arguments tidemill.Tuple
---@param results tidemill.Tuple? nil: they are dropped
function Run:follow(site, callee, arguments, results)
   local frame = self:enter(site, callee, arguments)
   if not frame or frame.may_change then mark_may_change(site) end
   if not results then return end
   if not frame then return give_unknown(site, results) end
   pass(results, 1, frame.results)
end

--- Follow those of some objects that are functions of the script.
---@param site tidemill.Site
---@param objects tidemill.Set
---@param arguments tidemill.Tuple
---@param results tidemill.Tuple?
function Run:follow_all(site, objects, arguments, results)
   for _, object in ipairs(objects) do
      if object.callee then self:follow(site, object.callee, arguments, results) end
      for _, f in ipairs(object.values) do
         local callee = library.is_of_script(f) and self:callee_of(f)
         if callee then self:follow(site, callee, arguments, results) end
      end
   end
end

-- --- calls of the library ---

---@param site tidemill.Site
---@param effect tidemill.LibraryEffect
---@param arguments tidemill.Tuple
---@return tidemill.Set targets
local function apply_change(site, effect, arguments)
   if not arguments[effect.changes] then return apply_change(site, effect.in_place, arguments) end
   local targets = arguments[effect.changes]
   local change = note_change(site, "writes into", targets,
      effect.stores == "members" and site.members or nil)
   change.effect = effect
   if effect.stores == "arguments" then
      for i = 2, #arguments do add_all(change.values, arguments[i]) end
   end
   for _, target in ipairs(effect.stores == "metatable" and targets or {}) do
      heap.read(site, arguments[2] or {}, "__index", target.inherits)
      for _, meta in ipairs(arguments[2] or {}) do
         add_all(target.forwards, meta.stored.__newindex)
      end
   end
   heap.store(targets, ANY, change.values)
   return targets
end

---@param site tidemill.Site
---@param effect tidemill.LibraryEffect
---@param arguments tidemill.Tuple
---@param results tidemill.Tuple
function Run:apply_results(site, effect, arguments, results)
   local gives = effect.gives
   if effect.passes then
      site.passed = site.passed or {}
      self:call(site, arguments[1], { unpack(arguments, effect.passes) }, site.passed)
      add_all(nth(results, 2), self.thrown)
      return pass(results, 2, site.passed)
   end
   if gives == "arguments" then return pass(results, 1, arguments) end
   if gives == "iterator" then return pass(results, 1, { self.iterator, arguments[1] }) end
   if not gives then give_unknown(site, results) end
   local given = heap.given_by(effect, arguments, site.members)
   for n = 1, count_taken(site.ins, gives and VALUES_MAX or OPEN_VALUES) do
      add_all(nth(results, n), given)
   end
   if effect.gives_key then heap.read_keys(arguments[1], nth(results, 1)) end
end

---@param site tidemill.Site
---@param effect tidemill.LibraryEffect
---@param arguments tidemill.Tuple
---@param results tidemill.Tuple
function Run:apply(site, effect, arguments, results)
   if effect.is_unknown then mark_may_change(site) end
   heap.add_tables(self.thrown, arguments[effect.throws])
   if not arguments[1] then return give_unknown(site, results) end
   local members = site.members or {}
   site.members = members
   if effect.calls_back or effect.gives == "members" or effect.stores == "members" then
      heap.read(site, arguments[1], ANY, members)
   end
   for _, set in ipairs(effect.calls_back and arguments or {}) do
      self:follow_all(site, set, { members, members })
   end
   local changed = effect.changes and apply_change(site, effect, arguments)
   if effect.gives == "changed" then return pass(results, 1, { changed }) end
   self:apply_results(site, effect, arguments, results)
end

---@param site tidemill.Site
---@param objects tidemill.Set that are called
---@param arguments tidemill.Tuple
---@param results tidemill.Tuple
function Run:call(site, objects, arguments, results)
   self:follow_all(site, objects, arguments, results)
   for _, object in ipairs(objects) do
      if not (object.callee or object.values[1]) then
         self.is_cut = self.is_cut or object.is_new -- the __call of a new table is not followed
         self:apply(site, library.UNKNOWN, arguments, results)
      end
      for _, value in ipairs(object.values) do
         local handler = heap.metamethod(value, "__call")
         if library.is_of_script(handler) then
            self:follow(site, self:callee_of(handler), { { object }, unpack(arguments) }, results)
         elseif library.is_resumable(value) then
            self:apply(site, library.RESUMES, { { object }, unpack(arguments) }, results)
         elseif not library.is_of_script(value) then
            self:apply(site, library.effect_of(value), arguments, results)
         end
      end
   end
end

-- --- instructions ---

--- What instructions do with their operands, by their names. The others give no table or function.
---@type table<string, fun(run: tidemill.Run, site: tidemill.Site, ins: tidemill.Instruction)>
local STEPS = {}

---@param names string of instructions
---@param step fun(run: tidemill.Run, site: tidemill.Site, ins: tidemill.Instruction)
local function on(names, step)
   for name in names:gmatch("%S+") do STEPS[name] = step end
end

---@param ins tidemill.Instruction that indexes a table
---@return any
local function key_of(ins) return ins.constant or ins.op:find("B$") and ins.c or ANY end

--- The objects of the captured or global variable that an instruction names.
---@param frame tidemill.Frame
---@param ins tidemill.Instruction
---@return tidemill.Set
function Run:named_by(frame, ins)
   local name, callee = ins.constant, frame.callee
   local set = name and self:variable({ id = name, name = name, is_global = true },
      rawget(callee.globals, name)) or callee.upvalues[(ins.op == "UGET" and ins.d or ins.a) + 1]
   if set.variable then frame.loads[set.variable] = true end
   return set
end

on("MOV ISTC ISFC", function(_, site) pass(site.results, 1, site.operands) end)
on("ISEQV ISNEV", function() end) -- identities.lua looks at the operands
on("VARG", function(_, site, ins)
   pass(site.results, 1, { unpack(site.frame.arguments, ins.c + 1) })
end)
on("KSTR CAT", function(_, site) give_unknown(site, site.results) end)
on("RET RET1 RETM", function(_, site) pass(site.frame.results, 1, site.operands) end)
on("UGET GGET", function(run, site, ins)
   local set = run:named_by(site.frame, ins)
   site.variable = set.variable
   add_all(nth(site.results, 1), set)
end)

on("USETV USETS USETN USETP GSET", function(run, site, ins)
   local set = run:named_by(site.frame, ins)
   if not set.variable then return add_all(set, site.operands[1]) end
   note_change(site, "assigns to", set, site.operands[1])
end)

on("TNEW TDUP", function(_, site)
   site.made = site.made or heap.new { is_new = true }
   add(nth(site.results, 1), site.made)
end)

on("TGETS TGETB TGETV", function(run, site, ins)
   heap.read(site, site.operands[1], key_of(ins), nth(site.results, 1))
   for _, f in ipairs(site.handlers) do
      run:follow(site, run:callee_of(f), site.operands, site.results)
   end
   for _, object in ipairs(site.operands[1]) do
      run:follow_all(site, object.inherits, site.operands, site.results)
   end
end)

on("TSETS TSETB TSETV TSETM", function(_, site, ins)
   for i = 2, ins.is_open and #site.operands or 2 do
      note_change(site, "writes into", site.operands[1], site.operands[i])
      heap.store(site.operands[1], key_of(ins), site.operands[i])
   end
   for _, object in ipairs(site.operands[1]) do
      note_change(site, "writes into", object.forwards)
      if ins.op == "TSETV" then add_all(object.keys, site.operands[3]) end
   end
end)

on("CALL CALLM CALLT CALLMT ITERC ITERN", function(run, site, ins)
   run:call(site, site.operands[1], { unpack(site.operands, 2) },
      bytecode.returns(ins) and site.frame.results or site.results)
end)

--- Add what a register may hold before an instruction to a set.
---@param site tidemill.Site
---@param register integer
---@param into tidemill.Set
local function read(site, register, into)
   local frame, at = site.frame, site.ins.at
   for _, writer in ipairs(flow.writers(frame.list, site.ins, register)) do
      add_all(into, writer.at == 0 and frame.arguments[register + 1]
         or writer.at > 0 and frame.sites[writer.at].results[register - writer.a + 1] or nil)
   end
   for _, one in ipairs(frame.shared) do
      local is_in_scope = one.from <= at and at <= one.to
      if one.register == register and is_in_scope then add_all(into, one.set) end
   end
end

--- The set for a local that a closure captures and that is assigned.
---@param site tidemill.Site that makes the closure
---@param register integer
---@return tidemill.Set
local function share(site, register)
   for _, one in ipairs(site.frame.shared) do
      if one.register == register and site.ins.at <= one.to then return one.set end
   end
   local set, from, to = {}, flow.scope(site.frame.list, site.ins, register)
   table.insert(site.frame.shared, { register = register, from = from, to = to, set = set })
   return set
end

-- A closure is followed at once, because the call of one that is returned or stored is not seen.
on("FNEW", function(run, site, ins)
   local outer = site.frame.callee
   site.made = site.made or heap.new { is_new = true,
      callee = { code = ins.constant, globals = outer.globals, upvalues = {} } }
   add(nth(site.results, 1), site.made)
   local upvalues = site.made.callee.upvalues
   for i, from in ipairs(dumps.upvalues(ins.constant)) do
      upvalues[i] = upvalues[i] or from.upvalue and outer.upvalues[from.upvalue]
         or from.is_immutable and {} or share(site, from.register)
      if from.register == ins.a then -- it names itself
         add(upvalues[i], site.made)
      elseif from.register then
         read(site, from.register, upvalues[i])
      end
   end
   run:enter(site, site.made.callee, {})
end)

---@param site tidemill.Site
local function read_operands(site)
   local ins, frame = site.ins, site.frame
   for i, register in ipairs(ins.reads) do
      local call = ins.is_open and i == #ins.reads and flow.writers(frame.list, ins, register)[1]
      if call then
         pass(site.operands, i, frame.sites[call.at].results)
      else
         read(site, register, nth(site.operands, i))
      end
   end
end

--- The operands of a site whose run has ended, also if the run had no need of them.
---@param site tidemill.Site
---@return tidemill.Tuple
function M.operands_of(site)
   if not STEPS[site.ins.op] then read_operands(site) end
   return site.operands
end

---@param frame tidemill.Frame
function Run:step_through(frame)
   for _, site in ipairs(frame.sites) do
      if frame.caller and heap.work > self.work_max then return end
      if STEPS[site.ins.op] then
         read_operands(site)
         STEPS[site.ins.op](self, site, site.ins)
      end
   end
   for _, one in ipairs(frame.shared) do
      for at = one.from, one.to do read(frame.sites[at], one.register, one.set) end
   end
end

--- Follow a call with arguments of which nothing is known.
---@param f function of the script
---@return tidemill.Frame[] frames the first is that of f
---@return boolean is_complete otherwise a limit was reached, and they show only a part
function M.of(f)
   if M.is_too_long(f) then return {}, false end
   local run = setmetatable({ frames = {}, size = 0, lists = {}, callees = {}, variables = {},
      iterator = { heap.new {} }, thrown = {}, work_max = heap.work + WORK_MAX }, Run)
   heap.note(run.iterator[1], next)
   local first, info = run:new_frame(run:callee_of(f)), debug.getinfo(f, "u")
   for n = 1, info.nparams + (info.isvararg and OPEN_VALUES or 0) do
      add(nth(first.arguments, n), heap.new { argument = n })
   end
   local overflows = heap.overflows
   repeat
      local before = heap.growth
      for _, frame in ipairs(run.frames) do run:step_through(frame) end
   until heap.growth == before or heap.work > run.work_max
   judge_changes(run.frames)
   return run.frames, heap.overflows == overflows and not run.is_cut and heap.work <= run.work_max
end

return M
