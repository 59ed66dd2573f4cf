--- Changes single instructions of a script's function. The result is a new function, with the same
--- captured variables, lines and names; the script's own stays as it is.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local ffi = require "ffi"

local M = {}

local SLOTS_MAX = 250 -- LJ_MAX_SLOTS
local UPVALUES_MAX = 60 -- LJ_MAX_UPVAL

--- Whether an instruction has a register as an operand.
function M.uses(ins, register)
   for name in pairs(ins.registers) do
      if ins[name] == register then return true end
   end
   return false
end

--- An instruction as a number.
function M.encode(op, a, d)
   return bytecode.NUMBERS[op] + a * 2 ^ 8 + d * 2 ^ 16
end

--- The same instruction, with the registers above `above` moved up.
function M.move_registers(ins, above, by)
   local function moved(name)
      return ins.registers[name] and ins[name] > above and ins[name] + by or ins[name]
   end
   return M.encode(ins.op, moved "a", ins.registers.d and moved "d" or moved "b" * 256 + moved "c")
end

local function write_number(value)
   if value < 128 then return string.char(value) end
   return string.char(value % 128 + 128) .. write_number(math.floor(value / 128))
end

--- Give a dumped function one more upvalue, after the others. @return string
local function add_upvalue(code, name)
   local at = dumps.find_pieces(code)
   local count, name_at = code:byte(at.frame + 1), at.upvalue_names
   for _ = 1, count do name_at = code:find("\0", name_at, true) + 1 end
   local body = table.concat {
      code:sub(at.frame - 2, at.frame), string.char(count + 1),
      code:sub(at.frame + 2, at.debug_size - 1),
      write_number(dumps.read_number(code, at.debug_size) + #name + 1),
      code:sub(at.lines, at.upvalues + 2 * count - 1), string.char(0, dumps.IS_CONSTANT),
      code:sub(at.upvalues + 2 * count, name_at - 1), name, "\0", code:sub(name_at, -2),
   }
   return code:sub(1, at.size - 1) .. write_number(#body) .. body .. "\0"
end

local function load_changed(f, code, changes, more)
   local at = dumps.find_pieces(code)
   if code:byte(at.frame) + more > SLOTS_MAX then return nil end
   local bytes = ffi.new("uint8_t[?]", #code + 1, code) -- and a zero
   bytes[at.frame - 1] = bytes[at.frame - 1] + more
   for pc, instruction in pairs(changes) do
      ffi.cast("uint32_t *", bytes + at.instructions - 1)[pc - 1] = instruction
   end
   local made = loadstring(ffi.string(bytes, #code))
   if not made then return nil end
   for i = 1, debug.getinfo(f, "u").nups do debug.upvaluejoin(made, i, f, i) end
   return setfenv(made, getfenv(f))
end

--- @param changes table instructions as numbers, by their places
---@param more integer how many registers it needs more
---@return function? nil if this cannot be done
function M.rewrite(f, changes, more)
   local code = dumps.of(f)
   return code and load_changed(f, code, changes, more)
end

--- Let instructions give their register A a constant value, whatever they gave it before.
---@param f function
---@param constants {ins: tidemill.Instruction, name: string, value: any}[] tracebacks show the name
---@param changes table? further ones, as for M.rewrite
---@return function? nil if this cannot be done
function M.load_constants(f, constants, changes)
   changes = changes or {}
   local code, count = dumps.of(f), debug.getinfo(f, "u").nups
   local has_names = code and dumps.find_pieces(code).upvalue_names
   if not has_names or count + #constants > UPVALUES_MAX then return nil end
   for i, constant in ipairs(constants) do
      code = add_upvalue(code, constant.name:match("^[^%z]*"))
      changes[constant.ins.at] = M.encode("UGET", constant.ins.a, count + i - 1)
   end
   local made = load_changed(f, code, changes, 0)
   for i, constant in ipairs(made and constants or {}) do
      debug.setupvalue(made, count + i, constant.value)
   end
   return made
end

return M
