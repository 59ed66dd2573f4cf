--- Changes single instructions of a script's function. The result is a new function, with the same
--- captured variables, lines and names; the script's own stays as it is.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local ffi = require "ffi"
local jutil = require "jit.util"

local band, rshift = bit.band, bit.rshift

local M = {}

local SLOTS_MAX = 250 -- LJ_MAX_SLOTS
local UPVALUES_MAX = 60 -- LJ_MAX_UPVAL

-- Kinds of operands that are registers: dst, base, var and rbase of LuaJIT's lj_bc.h.
local function is_register(kind) return kind >= 1 and kind <= 4 end

--- Which operands of an instruction are registers: a, b, c, or the wide d instead of b and c.
---@return boolean a, boolean b, boolean c, boolean d
local function registers_of(f, pc)
   local _, mode = jutil.funcbc(f, pc)
   local b, c = band(rshift(mode, 3), 15), is_register(band(rshift(mode, 7), 15))
   return is_register(band(mode, 7)), is_register(b), b ~= 0 and c, b == 0 and c
end

--- Whether an instruction has a register as an operand.
function M.uses(f, pc, ins, register)
   local a, b, c, d = registers_of(f, pc)
   return a and ins.a == register or b and ins.b == register or c and ins.c == register
      or d and ins.d == register
end

--- The registers that an instruction reads, if it names each of them.
---@return integer[]
function M.operands(f, pc, ins)
   local a, b, c, d = registers_of(f, pc)
   local list = {}
   if a and not bytecode.writes(ins) then list[1] = ins.a end
   if b then list[#list + 1] = ins.b end
   if c or d then list[#list + 1] = c and ins.c or ins.d end
   return list
end

--- An instruction as a number.
function M.encode(op, a, d)
   return bytecode.NUMBERS[op] + a * 2 ^ 8 + d * 2 ^ 16
end

--- The same instruction, with the registers above `above` moved up.
function M.move_registers(f, pc, ins, above, by)
   local a, b, c, d = registers_of(f, pc)
   local function moved(is_one, value) return is_one and value > above and value + by or value end
   local rest = moved(d, ins.d)
   if not d then rest = moved(b, ins.b) * 2 ^ 8 + moved(c, ins.c) end
   return M.encode(ins.op, moved(a, ins.a), rest)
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
---@param constants {pc: integer, name: string, value: any}[] the name is for tracebacks
---@return function? nil if this cannot be done
function M.load_constants(f, constants)
   local code, count, changes = dumps.of(f), debug.getinfo(f, "u").nups, {}
   if not code or not dumps.find_pieces(code).upvalue_names or count + #constants > UPVALUES_MAX then
      return nil
   end
   for i, constant in ipairs(constants) do
      code = add_upvalue(code, constant.name:match("^[^%z]*"))
      local register = band(rshift(jutil.funcbc(f, constant.pc), 8), 0xff)
      changes[constant.pc] = M.encode("UGET", register, count + i - 1)
   end
   local made = load_changed(f, code, changes, 0)
   for i, constant in ipairs(made and constants or {}) do
      debug.setupvalue(made, count + i, constant.value)
   end
   return made
end

return M
