--- Finds the line in which a variable got its value, before a function captured it.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local flow = require "tidemill.analysis.flow"
local jutil = require "jit.util"

local M = {}

--- A name for an upvalue that is the same for a prototype and its closures.
---@param f tidemill.Code
---@param upvalue integer
---@return string
local function place_of(f, upvalue)
   local info = jutil.funcinfo(f)
   return ("%d-%d %s"):format(info.linedefined, info.lastlinedefined,
      jutil.funcuvname(f, upvalue - 1))
end

--- Add the lines for all functions that are written inside one.
---@param found table<string, integer|false> by place; false if it is unknown or ambiguous
---@param f tidemill.Code
---@param outer (integer|false)[] the lines of its own upvalues
local function add_inner(found, f, outer)
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      if ins.op == "FNEW" then
         local lines = {}
         for i, from in ipairs(dumps.upvalues(ins.constant)) do
            local place = place_of(ins.constant, i)
            local writer = from.register and flow.writer(list, ins, from.register)
            lines[i] = writer and writer.line or outer[from.upvalue] or false
            if found[place] == nil then found[place] = lines[i] end
            if found[place] ~= lines[i] then found[place] = false end
         end
         add_inner(found, ins.constant, lines)
      end
   end
end

---@param chunk function of a file
---@return fun(f: function, upvalue: integer): integer? for the functions of any load of that file
function M.of(chunk)
   local found = {}
   add_inner(found, chunk, {})
   return function(f, upvalue) return found[place_of(f, upvalue)] or nil end
end

return M
