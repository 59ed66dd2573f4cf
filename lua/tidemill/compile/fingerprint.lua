--- Hashes the operators of a script. Every Lua state of a job runs the script. If the hashes
--- differ, the states have different jobs, and the job must not start.
---
--- A hash covers the operator's options, its functions, and the variables that they captured. In
--- `for name, f in pairs(list) do words:map(function(w) return f(w) end) end` the operators differ
--- only in captured variables.
local abi = require "tidemill.abi"
local traversal = require "tidemill.values.traversal"
local C = abi.C
local is_exact = require("tidemill.values.numbers").is_exact

local M = {}

local MEMBERS_MAX = 10000 -- of all tables of an operator
local DEPTH_MAX = 12
local LUA_DEPTH_MAX = 500 -- of of_value, so that it does not overflow the stack

local LINKS = { input = true, inputs = true, job = true } -- fields that name other nodes

local function hash(...)
   local text = table.concat({ ... }, "\0")
   return ("%.0f"):format(C.mill_hash(text, #text))
end

local function is_library(f)
   return debug.getinfo(f, "S").source:find "^=tidemill%f[.%z]" ~= nil
end

--- Whether a table is a job, a stream or another object of the library.
local function is_ours(t)
   local meta = debug.getmetatable(t)
   if not meta then return false end
   local methods = type(meta.__index) == "table" and meta.__index or meta
   for _, method in next, methods do
      if type(method) == "function" then return is_library(method) end
   end
   return false
end

M.hash, M.is_library, M.is_ours = hash, is_library, is_ours

local Walk = { left = MEMBERS_MAX, depth_max = DEPTH_MAX }
Walk.__index = Walk

function Walk:upvalues(f, depth)
   local texts = {}
   for i = 1, 255 do
      local name, value = debug.getupvalue(f, i)
      if not name then break end
      texts[i] = self:value(value, depth + 1)
   end
   return unpack(texts)
end

function Walk:func(f, depth)
   local info = debug.getinfo(f, "S")
   if info.what == "C" then
      -- Functions of Lua's libraries print a number; others print an address.
      return hash("C function", tostring(f):match "builtin.*" or "")
   end
   if is_library(f) then return hash("library", info.source, info.linedefined) end
   if self.read_code then
      local text, values = self.read_code(f)
      return hash(text, self:members(values, depth), self:upvalues(f, depth))
   end
   return hash("function", info.source, info.linedefined, info.lastlinedefined,
      self:upvalues(f, depth))
end

--- Hash a table's members. If it has more than may still be hashed, only their number counts:
--- sorting a million members would take longer than loading them.
function Walk:members(t, depth)
   local count = 0
   for _ in next, t do count = count + 1 end
   local sum = hash("table", count)
   if count > self.left then return sum end
   self.left = self.left - count
   for key, value in traversal.pairs(t) do
      local kind = type(key)
      -- Other keys have only an address, and so no order that is the same in all states.
      if kind == "string" or kind == "number" or kind == "boolean" then
         sum = hash(sum, kind, tostring(key), self:value(value, depth + 1))
      end
   end
   return sum
end

--- Hash a value that is neither a table nor a function.
local function hash_plain(v)
   local kind = type(v)
   if kind == "number" then return hash(kind, ("%.17g"):format(v)) end
   local has_text = kind == "string" or kind == "boolean" or is_exact(v)
   return hash(kind, has_text and tostring(v) or "")
end

function Walk:value(v, depth)
   local name = self.name_of and self.name_of(v)
   return name and hash("named", name) or self:unnamed(v, depth)
end

function Walk:unnamed(v, depth)
   local kind = type(v)
   if kind ~= "table" and kind ~= "function" then return hash_plain(v) end
   if depth > self.depth_max or kind == "table" and is_ours(v) then return hash(kind) end
   local known = self.known[v]
   if not known then
      self.known[v] = hash "cycle"
      known = kind == "table" and self:members(v, depth) or self:func(v, depth)
      local meta = self.read_code and kind == "table" and debug.getmetatable(v)
      if meta then known = hash(known, self:value(meta, depth + 1)) end
      self.known[v] = known
   end
   return known
end

--- Hash all that a value can reach, however much that is, and also its metatables.
---@param value any
---@param read_code fun(f: function): string, table returns a function's code and the values that
---   it names. They then count in place of where it is written
---@param name_of (fun(value: any): string?)? a value that has a name counts by it
---@return string hash
function M.of_value(value, read_code, name_of)
   local walk = { known = {}, left = math.huge, depth_max = LUA_DEPTH_MAX, read_code = read_code,
      name_of = name_of }
   return setmetatable(walk, Walk):value(value, 1)
end

--- Each node has a hash of its own, so one that another names counts only by its number.
---@param plan table
---@return table metatable for Walk.known
local function known_nodes(plan)
   local known = {}
   for i, operator in ipairs(plan.operators) do known[operator.node] = hash("node", i) end
   return { __index = known }
end

local function of_node(node, nodes)
   local own, inputs = {}, {}
   for name, value in next, node do
      if not LINKS[name] then own[name] = value end
   end
   for i, input in ipairs(node.inputs or { node.input }) do inputs[i] = input.id or 0 end
   local walk = setmetatable({ known = setmetatable({}, nodes) }, Walk)
   return hash(walk:value(own, 1), unpack(inputs))
end

--- @return string the hashes of all operators of a plan, one a line
function M.of(plan)
   local lines, nodes = {}, known_nodes(plan)
   for i, operator in ipairs(plan.operators) do lines[i] = of_node(operator.node, nodes) end
   return table.concat(lines, "\n")
end

--- Raise an error unless this state's plan is like that of the first state.
---@param wanted string the result of M.of in the first state
function M.check(plan, wanted, path)
   if M.of(plan) == wanted then return end
   local numbers, nodes, i = {}, known_nodes(plan), 0
   for number in wanted:gmatch "%d+" do numbers[#numbers + 1] = number end
   repeat
      i = i + 1
   until not plan.operators[i] or of_node(plan.operators[i].node, nodes) ~= numbers[i]
   local operator = plan.operators[i]
   error(("%s: the script builds a different job each time it runs: %s differs. Every worker runs "
      .. "it, so what it builds must not depend on addresses (tostring of a table, tables as keys) "
      .. "or on anything outside that changes. If it reads a file that was changed since the job "
      .. "was started, start the job again"):format(path, operator and operator.label
      or "the number of operators"), 0)
end

return M
