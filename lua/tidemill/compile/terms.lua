--- Terms: expressions that say how a value comes from a source's record, such as `e.cents / 100`.
--- Equal terms are the same table. A term has `op`, its operands as a list, and `has_state` if it
--- depends on the state of the operator that is looked at.
---
---     constant  `value`; `name` of the variable that held it
---     symbol    `name`; its operands are not shown
---     field     `name` of operand 1
---     table     `keys`, and their values as operands; a further operand is the table it extends
---     choice    operand 2 if operand 1 is true, else operand 3
---     result    what a stage gives: `name`, and all that it depends on
---     either    any of its operands: the streams of a union
---     steps     its operands, one after the other
---     time      operand 1 as an event time; the others are options
---     each      one record for each element of operand 1, for each record of operand 2
---     call, index, and Lua's operators by their signs
local M = {}

local known = setmetatable({}, { __mode = "v" })
local value_ids = setmetatable({}, { __mode = "k" })
local last_id = 0

---@return integer
local function next_id()
   last_id = last_id + 1
   return last_id
end

---@param key string
---@param term table
---@return table term
local function intern(key, term)
   local found = known[key]
   if found then return found end
   term.id, known[key] = next_id(), term
   return term
end

---@param op string
---@param name string?
---@param operands table[]
---@return table term
function M.make(op, name, operands)
   local term, ids = { op = op, name = name }, { op, name or "" }
   for i, operand in ipairs(operands) do
      term[i], ids[i + 2] = operand, operand.id
      term.has_state = term.has_state or operand.has_state
   end
   return intern(table.concat(ids, "\0"), term)
end

---@param value any
---@return string
local function id_of(value)
   local kind = type(value)
   if kind == "number" then return ("%.17g"):format(value) end
   if kind == "string" or kind == "boolean" or kind == "nil" then return tostring(value) end
   value_ids[value] = value_ids[value] or next_id()
   return tostring(value_ids[value])
end

---@param value any
---@param name string? of the variable that holds it
---@return table term
function M.constant(value, name)
   local kind = type(value)
   if kind == "number" or kind == "boolean" or kind == "nil" then name = nil end
   return intern(("%s\0%s\0%s"):format(kind, name or "", id_of(value)),
      { op = "constant", value = value, name = name })
end

M.NIL, M.TRUE, M.FALSE = M.constant(nil), M.constant(true), M.constant(false)
M.FAILS = M.make("symbol", "error", {}) --- what a function gives that raises an error
M.STATE = intern("state", { op = "symbol", name = "state", has_state = true })

---@param name string
---@param ... table terms that it depends on
---@return table term
function M.symbol(name, ...) return M.make("symbol", name, { ... }) end

--- A check that raises an error only leaves records out, so it is no part of the value.
---@param condition table
---@param yes table
---@param no table
---@return table term
function M.choice(condition, yes, no)
   if yes == no or no == M.FAILS then return yes end
   if yes == M.FAILS then return no end
   return M.make("choice", nil, { condition, yes, no })
end

---@param a string|number
---@param b string|number
---@return boolean
local function key_is_before(a, b)
   if type(a) ~= type(b) then return type(a) == "number" end
   return a < b
end

---@param fields table<string|number, table>
---@param base table? the term of a table that has all other fields
---@return table term
function M.table(fields, base)
   local keys, operands, names = {}, {}, {}
   for key, value in pairs(fields) do
      if base or value ~= M.NIL then keys[#keys + 1] = key end
   end
   if base and not keys[1] then return base end
   table.sort(keys, key_is_before)
   for i, key in ipairs(keys) do
      operands[i], names[i] = fields[key], (type(key) == "number" and "%.17g" or "%q"):format(key)
   end
   operands[#operands + 1] = base
   local term = M.make("table", table.concat(names, ","), operands)
   term.keys = keys
   return term
end

---@param list table[]
---@return table term
function M.either(list)
   local operands, seen = {}, {}
   for _, term in ipairs(list) do
      if not seen[term] then operands[#operands + 1], seen[term] = term, true end
   end
   return operands[2] and M.make("either", nil, operands) or operands[1] or M.NIL
end

---@param term table
---@param key string|number
---@return table term
local function field_of_table(term, key)
   for i, own in ipairs(term.keys) do
      if own == key then return term[i] end
   end
   local base = term[#term.keys + 1]
   return base and M.field(base, key) or M.NIL
end

---@param term table
---@param key string|number
---@return table term
function M.field(term, key)
   if term.op == "table" then return field_of_table(term, key) end
   if term.op == "choice" then
      return M.choice(term[1], M.field(term[2], key), M.field(term[3], key))
   end
   if term.op == "either" then
      local fields = {}
      for i, one in ipairs(term) do fields[i] = M.field(one, key) end
      return M.either(fields)
   end
   if term.op == "constant" and type(term.value) == "table" then
      local value = rawget(term.value, key)
      if value ~= nil or not debug.getmetatable(term.value) then
         return M.constant(value, ("%s.%s"):format(term.name or "t", key))
      end
   end
   if type(key) == "string" then return M.make("field", key, { term }) end
   return M.make("index", nil, { term, M.constant(key) })
end

--- The keys that a term's table is known to have, and the term for its other fields.
---@param term table
---@param keys table<string|number, true> is added to
---@return table? base nil: there are no other fields
function M.split(term, keys)
   if term.op == "choice" then
      local yes, no = M.split(term[2], keys), M.split(term[3], keys)
      return (yes or no) and M.choice(term[1], yes or M.NIL, no or M.NIL)
   end
   if term.op ~= "table" then return term end
   for _, key in ipairs(term.keys) do keys[key] = true end
   local base = term[#term.keys + 1]
   return base and M.split(base, keys)
end

return M
