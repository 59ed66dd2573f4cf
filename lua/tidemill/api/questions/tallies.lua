--- What `describe` counts of one field. A tally is a plain table, so that workers can merge theirs.
---
--- Different values are counted by their hashes. When there are too many, only the hashes below a
--- limit stay, and their number is scaled up. The result depends on no order.
local abi = require "tidemill.abi"
local columns = require "tidemill.api.questions.columns"
local null = require("tidemill.values.marks").null
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

ffi.cdef 'int tallies_memcmp(const char *, const char *, size_t) asm("memcmp");'

local M = {}

local HASH_END = 2 ^ 53
local HASHES_MAX = 4096 -- with 200 fields, all tallies still fit into one value
local TEXT_MAX = 1000 -- of the least and the greatest string

--- The kinds of values. A tally has a count under each of these names.
M.KINDS = { "number", "string", "boolean", "record", "list", "empty" }

---@param hashes_max number?
---@return table tally
function M.new(hashes_max)
   return { number = 0, string = 0, boolean = 0, record = 0, list = 0, empty = 0, elements = 0,
      trues = 0, blanks = 0, hashes = {}, size = 0, size_max = hashes_max or HASHES_MAX,
      limit = HASH_END }
end

---@param t table
---@param limit number
local function lower_limit(t, limit)
   local hashes, size = {}, 0
   for hash in next, t.hashes do
      if hash < limit then hashes[hash], size = true, size + 1 end
   end
   t.hashes, t.size, t.limit = hashes, size, limit
   if size > t.size_max then lower_limit(t, limit / 2) end
end

---@param t table
---@param hash number
local function add_hash(t, hash)
   if hash >= t.limit or t.hashes[hash] then return end
   t.hashes[hash], t.size = true, t.size + 1
   if t.size > t.size_max then lower_limit(t, t.limit / 2) end
end

---@param t table
---@param x number|ffi.cdata*
local function widen_numbers(t, x)
   if not t.least or x < t.least then t.least = x end
   if not t.greatest or x > t.greatest then t.greatest = x end
end

---@param t table
---@param x string
local function widen_strings(t, x)
   if not t.first or x < t.first then t.first = x:sub(1, TEXT_MAX) end
   if not t.last or x > t.last then t.last = x:sub(1, TEXT_MAX) end
end

local cell = ffi.new("union { double number; char bytes[8]; }")

--- How a value of each Lua type is counted.
---@type table<string, fun(t: table, x: any): string?>
local ADD = {}

function ADD.string(t, x)
   if x == "" then
      t.blanks = t.blanks + 1
      return
   end
   t.string = t.string + 1
   widen_strings(t, x)
   add_hash(t, C.mill_hash(x, #x))
end

function ADD.number(t, x)
   t.number, cell.number = t.number + 1, x
   if x == x then widen_numbers(t, x) end
   add_hash(t, C.mill_hash(cell.bytes, 8))
end

function ADD.boolean(t, x)
   t.boolean, t.trues = t.boolean + 1, t.trues + (x and 1 or 0)
   add_hash(t, HASH_END - (x and 1 or 2))
end

function ADD.table(t, x)
   if rawequal(x, null) then return nil end
   local kind = next(x) == nil and "empty" or values.list_length(x) and "list" or "record"
   t[kind] = t[kind] + 1
   if kind == "list" then t.elements = t.elements + #x end
   return kind
end

--- A small decimal has the hash of the nearest Lua number, so that 1.50 and 1.5 are one value.
function ADD.cdata(t, x)
   if views.is_view(x) then
      t.record = t.record + 1
      return "record"
   end
   local text = tostring(x) .. " "
   t.number, cell.number = t.number + 1, tonumber(text)
   widen_numbers(t, x)
   add_hash(t, math.abs(cell.number) < HASH_END and C.mill_hash(cell.bytes, 8)
      or C.mill_hash(text, #text))
end

--- Count a value.
---@param t table
---@param x any
---@return string? kind "record", "list" or "empty" for a view or a table
function M.add(t, x)
   local add = ADD[type(x)]
   return add and add(t, x)
end

--- Count the field of a view if it is a string. Most strings are no new extreme, and so need not
--- become Lua strings.
---@param t table
---@param record any
---@param name string
---@return boolean whether it was counted
local function add_text(t, record, name)
   local text, size = views.text_field(record, name)
   if not size or size == 0 or not t.first then return false end
   local hash = C.mill_hash(text, size)
   t.string = t.string + 1
   if hash < t.limit and t.hashes[hash] then return true end
   add_hash(t, hash)
   if C.tallies_memcmp(text, t.first, math.min(size, #t.first)) <= 0
      or C.tallies_memcmp(text, t.last, math.min(size, #t.last)) >= 0 then
      widen_strings(t, ffi.string(text, size))
   end
   return true
end

--- Empty strings are counted apart, since in CSV they stand for nulls. Count them as strings.
---@param t table
function M.accept_blanks(t)
   if t.blanks == 0 then return end
   t.string, t.blanks = t.string + t.blanks, 0
   widen_strings(t, "")
   add_hash(t, HASH_END - 3)
end

---@param t table gets the counts of the other one
---@param other table
function M.merge(t, other)
   for _, kind in ipairs(M.KINDS) do t[kind] = t[kind] + other[kind] end
   t.elements, t.trues = t.elements + other.elements, t.trues + other.trues
   t.blanks = t.blanks + other.blanks
   for _, x in ipairs { other.least, other.greatest } do widen_numbers(t, x) end
   for _, x in ipairs { other.first, other.last } do widen_strings(t, x) end
   lower_limit(t, math.min(t.limit, other.limit))
   for hash in next, other.hashes do add_hash(t, hash) end
end

---@param t table
---@return integer count of different numbers, strings and booleans
---@return boolean is_estimate
function M.distinct(t)
   return math.min(t.size * (HASH_END / t.limit), t.number + t.string + t.boolean),
      t.limit < HASH_END
end

--- Numbers come before strings. Booleans count only in a field that has neither.
---@param t table
---@return any least
---@return any greatest
function M.extremes(t)
   if t.least or t.first or t.boolean == 0 then return t.least or t.first, t.last or t.greatest end
   return t.trues == t.boolean, t.trues > 0
end

---@class Outline the fields to count
---@field number integer of its tally
---@field name string? nil for the elements of a list
---@field [integer] Outline its parts

---@param field Outline
---@param value string code
---@return string code
local function write_field(field, value)
   local code = { ("do local x = %s local kind = add(all[%d], x)"):format(value, field.number) }
   for _, part in ipairs(field) do
      local name = part.name and columns.quote(part.name)
      code[#code + 1] = name
         and ("if kind == 'record' and not add_text(all[%d], x, %s) then %s end")
            :format(part.number, name, write_field(part, "x[" .. name .. "]"))
         or ("if kind == 'list' then for i = 1, #x do %s end end"):format(write_field(part, "x[i]"))
   end
   return table.concat(code, " ") .. " end"
end

--- A stream of one row: the list of all tallies, with the number of rows after them.
---@param stream table
---@param roots Outline[] of the record, or of key, value and window; `size` counts all fields
---@return table stream
function M.of_stream(stream, roots)
   local node, size = stream.node, roots.size
   local code = { ("local all = k all[%d] = all[%d] + 1"):format(size + 1, size + 1) }
   for i, root in ipairs(roots) do
      code[i + 1] = write_field(root, node.keyed and ("v[%d]"):format(i) or "v")
   end
   local add = columns.compile({ keyed = true }, table.concat(code, " ") .. " return all",
      { add = M.add, add_text = add_text })
   local function create(row)
      local all = {}
      for i = 1, size do all[i] = M.new() end
      all[size + 1] = 0
      return add(all, row)
   end
   local function merge(all, other)
      for i = 1, size do M.merge(all[i], other[i]) end
      all[size + 1] = all[size + 1] + other[size + 1]
      return all
   end
   local row = node.windowed and "{ k, v, w }" or node.keyed and "{ k, v }"
      or "v == nil and null or v"
   return stream:map_to_pair(columns.compile(node, "return 'all', " .. row, {}))
      :combine_by_key(create, add, merge):values()
end

return M
