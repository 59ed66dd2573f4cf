--- Shows that a read of a scratch list stays within the positions that this call has filled: by a
--- loop with the same count, or by a counter that moves with each write. It follows values into
--- helpers and out of them.
local accesses = require "tidemill.tools.lint.accesses"
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local given = require "tidemill.analysis.given"
local library = require "tidemill.analysis.library"

local M = {}

local DEPTH_MAX = 8 -- steps of a computation that are followed

---@class tidemill.Step an instruction of accesses.lua, and the frame in which it runs
---@field lists tidemill.Accesses
---@field frame tidemill.Frame
---@field ins table
---@field register integer? in which it has made a value

---@param list table[]
---@param head table
---@return table last instruction of the loop
local function end_of(list, head)
   return list[head.op == "FORI" and head.goal - 1 or head.at + 1]
end

--- Whether each round of a loop makes a write, and the loop has no break.
---@param list table[]
---@param head table
---@param write table
---@return boolean
function M.is_in_each_round(list, head, write)
   local last = end_of(list, head)
   local skips = accesses.reached(list, last.goal, function(ins)
      return not (ins.write and ins.slot == write.slot or ins.callee == error)
   end)[last.at]
   local breaks = accesses.reached(list, last.goal, function(ins) return ins ~= last end)
   return not (skips or breaks[last.at + 1])
end

--- The helper that an instruction calls directly, and not through pcall or the like.
---@param ins table
---@return tidemill.Frame?
local function helper_of(ins)
   local is_direct = ins.op:find("^CALL") and (not ins.callee or library.is_of_script(ins.callee))
   return is_direct and #ins.helpers == 1 and ins.helpers[1] or nil
end

--- Where a parameter is passed, or a result is returned.
---@param from tidemill.Step
---@param register integer that it has written
---@return {frame: tidemill.Frame, ins: table, register: integer?}[]
local function passes_of(from, register)
   local ins, caller, passes = from.ins, from.frame.caller, {}
   local call = ins.op == "PARAM" and caller and from.lists[caller.frame][caller.ins.at]
   if caller and call and helper_of(call) then
      return { { frame = caller.frame, ins = call, register = call.reads[ins.a + 2] } }
   end
   local helper = helper_of(ins)
   for _, exit in ipairs(from.lists[helper] or {}) do
      local result = exit.op:find("^RET") and exit.reads[register - ins.a + 1]
      passes[#passes + 1] = bytecode.returns(exit)
         and { frame = helper, ins = exit, register = result } or nil
   end
   return passes
end

--- Whether a register is a local that a closure assigns to, or a copy of one.
---@param read {frame: tidemill.Frame, ins: table, register: integer}
---@return boolean
local function is_shared(read)
   local list = read.frame.list
   local _, register = flow.origin(list, list[read.ins.at], read.register)
   for _, shared in ipairs(read.frame.shared) do
      local is_in_scope = shared.from <= read.ins.at and read.ins.at <= shared.to
      if is_in_scope and shared.register == register then return true end
   end
   return false
end

--- What stands for a value that is not followed. An instruction keeps it, so its name stays unique.
---@param ins table
---@return table
local function unknown_at(ins)
   ins.unknown = ins.unknown or { op = "UNKNOWN", at = ins.at }
   return ins.unknown
end

--- What may have made the value that an instruction finds in a register.
---@param at tidemill.Step
---@param register integer
---@return tidemill.Step[]
local function sources_of(at, register)
   local found, seen, lists = {}, {}, at.lists
   local reads = { { frame = at.frame, ins = at.ins, register = register } }
   for _, read in ipairs(reads) do
      local list, origins, written = lists[read.frame], { unknown_at(read.ins) }, 0
      if read.register and not is_shared(read) then
         origins = flow.origins(list, read.ins, read.register)
         written = select(2, flow.origin(list, read.ins, read.register))
      end
      for _, ins in ipairs(origins) do
         local from = { lists = lists, frame = read.frame, ins = ins, register = written }
         local passes = seen[ins] and {} or passes_of(from, written)
         found[#found + 1] = not (seen[ins] or passes[1]) and from or nil
         table.move(passes, 1, #passes, #reads + 1, reads)
         seen[ins] = true
      end
   end
   return found
end

--- Whether the function changes the table in a register after a step.
---@param step tidemill.Step
---@param register integer
---@return boolean
local function is_changed_later(step, register)
   local list = step.lists[step.frame]
   local later = flow.reached(list, step.ins.at)
   for _, origin in ipairs(flow.origins(list, step.ins, register)) do
      for _, reader in ipairs(arguments.readers(list, origin)) do
         if later[reader.ins.at] and step.frame.sites[reader.ins.at].change then return true end
      end
   end
   return false
end

--- Whether no function sets the member that a step reads, or changes the table in it.
---@param step tidemill.Step
---@return boolean
local function is_steady(step)
   local get = step.frame.sites[step.ins.at]
   for frame in pairs(step.lists) do
      for _, site in ipairs(frame.sites) do
         local targets = site.change and site.change.targets
         local may_be_same = (site.ins.constant or step.ins.constant) == step.ins.constant
         if targets and (given.has_any(get.results[1] or {}, targets)
            or may_be_same and given.has_any(get.operands[1], targets)) then
            return false
         end
      end
   end
   return true
end

--- If a step gives the same value for the same operands: its name, and their registers.
---@param step tidemill.Step
---@return string?
---@return integer[]?
local function operation_of(step)
   local ins = step.ins
   if ins.op == "LEN" and not is_changed_later(step, ins.d) then return "LEN", ins.reads end
   if ins.op:find("^TGET[SB]") and is_steady(step) or ins.op:find("VN$") then
      return ins.op .. (ins.constant or ins.literal or ins.c), ins.reads
   end
   if library.effect_of(ins.callee).gives_least then return "min", { unpack(ins.reads, 2) } end
   if ins.op == "KSHORT" then return ins.op .. ins.d, {} end
   if ins.op:find("^[UG]GET") then return ins.slot, {} end
   return nil, nil
end

--- A name for a value. An expression such as `#e.tags + 1` has the same name in each place.
---@param sources tidemill.Step[]
---@param depth integer
---@return string
local function name_of(sources, depth)
   local names, operation, operands = {}, nil, nil
   if #sources == 1 and depth < DEPTH_MAX then operation, operands = operation_of(sources[1]) end
   if operation and operands then
      for i, register in ipairs(operands) do
         names[i] = name_of(sources_of(sources[1], register), depth + 1)
      end
      return ("%s(%s)"):format(operation, table.concat(names, ","))
   end
   for i, source in ipairs(sources) do names[i] = ("%p:%d"):format(source.ins, source.register) end
   table.sort(names)
   return table.concat(names, "|")
end

---@param step tidemill.Step
---@param register integer
---@return integer?
local function literal_in(step, register)
   local sources = sources_of(step, register)
   return #sources == 1 and bytecode.short_of(sources[1].ins) or nil
end

--- The registers of a numeric loop's highest and lowest value, and the size of its step.
---@param head tidemill.Step
---@return integer? top nil if the step is no literal
---@return integer bottom
---@return integer step
local function range_of(head)
   local a, step = head.ins.a, literal_in(head, head.ins.a + 2)
   if not step then return nil, a, 0 end
   if step < 0 then return a, a + 1, -step end
   return a + 1, a, step
end

--- The name of the count of a loop that visits each position from a fixed one on.
---@param head tidemill.Step
---@return string? count
---@return integer? first
local function count_of(head)
   if head.ins.op == "FORI" then
      local top, bottom, step = range_of(head)
      local first = literal_in(head, bottom)
      if not (top and first and step == 1) then return nil end
      return name_of(sources_of(head, top), 0), first
   end
   local call = head.ins.op == "ITERC" and sources_of(head, head.ins.a - 3)[1]
   if not (call and library.effect_of(call.ins.callee).counts_up) then return nil end
   if is_changed_later(call, call.ins.a + 2) then return nil end
   return ("LEN(%s)"):format(name_of(sources_of(call, call.ins.a + 2), 1)), 1
end

--- The registers that are upper bounds of a step's value.
---@param from tidemill.Step
---@return integer[]
local function bounds_of(from)
   local ins = from.ins
   if ins.op == "FORI" then return { (range_of(from)) } end
   if ins.op == "SUBVN" and ins.literal >= 0 then return { ins.b } end
   return library.effect_of(ins.callee).gives_least and { unpack(ins.reads, 2) } or {}
end

--- Add the names of a value and of its upper bounds to a set, and the instructions that make them.
---@param set table<string|table, true>
---@param sources tidemill.Step[]
---@param depth integer
local function add_bounds(set, sources, depth)
   set[name_of(sources, 0)] = true
   if #sources ~= 1 or depth == DEPTH_MAX then return end
   set[sources[1].ins] = true
   for _, bound in ipairs(bounds_of(sources[1])) do
      add_bounds(set, sources_of(sources[1], bound), depth + 1)
   end
end

--- Whether a step runs in a loop, or is called from it.
---@param step tidemill.Step
---@param head tidemill.Step
---@return boolean
local function is_inside(step, head)
   local at = step --[[@as table?]]
   while at and at.frame ~= head.frame do at = at.frame.caller end
   local last = end_of(head.frame.list, head.ins)
   return at ~= nil and last.goal <= at.ins.at and at.ins.at < last.at
end

---@class tidemill.Fill a loop by whose variable a write fills each position
---@field head tidemill.Step
---@field write table
---@field count string
---@field first integer
---@field rises boolean

---@param write tidemill.Step
---@return tidemill.Fill?
local function fill_of(write)
   local head, other = unpack(write.ins.op == "TSETV" and sources_of(write, write.ins.c) or {})
   if not head or other or head.frame ~= write.frame then return nil end
   local count, first = count_of(head)
   if not (count and first and M.is_in_each_round(write.lists[write.frame], head.ins, write.ins))
   then
      return nil
   end
   local rises = head.ins.op ~= "FORI" or range_of(head) ~= head.ins.a
   return { head = head, write = write.ins, count = count, first = first, rises = rises }
end

---@param fill tidemill.Fill
---@param reader tidemill.Step
---@param bounds table<string|table, true> of the reader's positions
---@return boolean?
local function covers(fill, reader, bounds)
   if is_inside(reader, fill.head) then return fill.rises and bounds[fill.head.ins] end
   return bounds[fill.count]
end

--- The loops that fill each position that a reader reads. The instructions keep the answers.
---@param reader tidemill.Step
---@param register integer with the highest position
---@return tidemill.Fill[]
function M.fills_for(reader, register)
   if reader.ins.fills_for then return reader.ins.fills_for end
   local found, bounds = {}, {}
   add_bounds(bounds, sources_of(reader, register), 0)
   for frame, list in pairs(reader.lists --[[@as table<tidemill.Frame, table[]>]]) do
      for _, ins in ipairs(list) do
         if ins.write and ins.fill == nil then
            ins.fill = fill_of { lists = reader.lists, frame = frame, ins = ins } or false
         end
         found[#found + 1] = ins.fill and covers(ins.fill, reader, bounds) and ins.fill or nil
      end
   end
   reader.ins.fills_for = found
   return found
end

--- Whether each path from `n = n + 1` writes position n, before it counts again or returns.
---@param step tidemill.Step
---@param slot string
---@return boolean
local function is_written_next(step, slot)
   local list = step.lists[step.frame]
   for at in pairs(flow.reached(list, step.ins.at + 1, function(ins)
      return not (ins.op == "TSETV" and list[ins.at].slot == slot and ins.c == step.ins.a)
   end)) do
      if list[at].first == step.ins.a or bytecode.returns(list[at]) then return false end
   end
   return true
end

--- Whether a write of a list stands above a step, with no branch between them.
---@param step tidemill.Step
---@param slot string
---@param op string
---@param key integer a position for TSETB, a register for TSETV
---@return boolean
local function is_written_above(step, slot, op, key)
   local list, first = step.lists[step.frame], 1
   for _, ins in ipairs(list) do
      if ins.goal and ins.goal <= step.ins.at then first = math.max(first, ins.goal) end
   end
   for at = step.ins.at - 1, first, -1 do
      if list[at].op == op and list[at].slot == slot and list[at].c == key then return true end
      if op == "TSETV" and list[at].first == key then break end
   end
   return false
end

---@param step tidemill.Step
---@param slot string
---@param count integer
---@return boolean
local function is_filled_above(step, slot, count)
   for position = 1, count do
      if not is_written_above(step, slot, "TSETB", position) then return false end
   end
   return true
end

--- Whether a register is a counter of the positions that the call has filled.
---@param step tidemill.Step
---@param register integer
---@param slot string of the list's positions
---@param ahead 0|1 1: the counter is the next free position
---@param taken table<table, integer> the instructions met so far, with their `ahead`; it ends loops
---@return boolean
local function is_counter(step, register, slot, ahead, taken)
   local function holds(from)
      local ins, literal = from.ins, bytecode.short_of(from.ins)
      if literal then return is_filled_above(from, slot, literal - ahead) end
      if ins.op == "ADDVN" and ins.literal == 1 then
         return (is_written_next(from, slot) or ahead == 1
            and is_written_above(from, slot, "TSETV", ins.b))
            and is_counter(from, ins.b, slot, ahead, taken)
      end
      local bound = bounds_of(from)[1]
      local is_less = ins.op == "SUBVN" and ins.literal >= 1
      return bound and is_counter(from, bound, slot, is_less and 1 or ahead, taken)
   end
   for _, from in ipairs(sources_of(step, register)) do
      if (taken[from.ins] or 2) > ahead then
         taken[from.ins] = ahead
         if not holds(from) then return false end
      end
   end
   return true
end

--- Whether a register of a reader is at most a counter of the positions that the call has filled.
---@param reader tidemill.Step
---@param register integer
---@param write table
---@return boolean
function M.is_counted(reader, register, write)
   return is_counter(reader, register, write.slot, 0, {})
end

return M
