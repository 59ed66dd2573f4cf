--- What engine/pipeline/script/marshal must do, in plain Lua: the oracle of marshal_spec.lua. The
--- functions are those of values/values.lua, and read_json that of values/marshal.lua.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"
local joined = require "tidemill.values.joined"
local marks = require "tidemill.values.marks"
local numbers = require "tidemill.values.numbers"
local spelling = require "tidemill.values.spelling"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

local type, next, error, tostring = type, next, error, tostring
local istype, is_integer = ffi.istype, integers.is_one
local is_view, text_of = views.is_view, views.text_of
local texts_of, NULL = spelling.texts_of, spelling.NULL

local M = {}

local DEPTH_MAX = 32

local int64, uint64 = ffi.typeof("int64_t"), ffi.typeof("uint64_t")

local null, OBJECT = marks.null, marks.OBJECT

--- The length of a list; nil if the table is not a list. An empty table is a list unless it is
--- marked as an object.
local function list_length(t)
   local n = #t
   if n == 0 then
      if next(t) ~= nil or debug.getmetatable(t) == OBJECT then return nil end
      local _, is_object = texts_of(t)
      return not is_object and 0 or nil
   end
   local count, k = 0, next(t)
   while k ~= nil do
      -- Counting alone is not enough: a list with a hole and a name would have the right count.
      if type(k) ~= "number" or k < 1 or k > n or k % 1 ~= 0 then return nil end
      count = count + 1
      k = next(t, k)
   end
   if count ~= n then return nil end
   return n
end
M.list_length = list_length

-- By depth, the member names of the table that is being written there.
local names_at = {}
for depth = 1, DEPTH_MAX + 1 do names_at[depth] = {} end

local function comes_before(a, b)
   local ta, tb = type(a), type(b)
   if ta == tb and (ta == "string" or ta == "number") then return a < b end
   if (ta == "number" or is_integer(a)) and (tb == "number" or is_integer(b)) and a ~= b then
      return a < b
   end
   if ta ~= tb then return ta < tb end
   return tostring(a) < tostring(b)
end

local INSERTION_MAX = 16

--- The member names of a table, sorted, so that equal tables are written as equal bytes.
---@param unordered boolean? whether many names may stay unsorted
---@return table names valid until the next table of this depth
---@return integer how many
local function sorted_names(t, depth, unordered)
   local names, n, k = names_at[depth], 0, next(t)
   while k ~= nil do
      n = n + 1
      local at = n
      if n <= INSERTION_MAX then
         while at > 1 and comes_before(k, names[at - 1]) do
            names[at] = names[at - 1]
            at = at - 1
         end
      end
      names[at] = k
      k = next(t, k)
   end
   for i = #names, n + 1, -1 do names[i] = nil end
   if n > INSERTION_MAX and not unordered then table.sort(names, comes_before) end
   return names, n
end

--- Add to the sorted names of a table those of its nulls, which only its texts have.
---@return integer how many there are now
local function add_nulls(t, texts, names, count)
   local n, name, text = count, next(texts)
   while name ~= nil do
      if text == NULL and type(t[name]) == "nil" then
         n = n + 1
         local at = n
         while n <= INSERTION_MAX and at > 1 and comes_before(name, names[at - 1]) do
            names[at] = names[at - 1]
            at = at - 1
         end
         names[at] = name
      end
      name, text = next(texts, name)
   end
   if n > count and n > INSERTION_MAX then table.sort(names, comes_before) end
   return n
end

--- A copy of a table, and of the tables in it.
local function copy(value, depth)
   if type(value) ~= "table" or value == null then return value end
   if depth > DEPTH_MAX then
      error("a table nested deeper than 32 (or one that holds itself)", 0)
   end
   local result = {}
   local k, v = next(value)
   while k ~= nil do
      result[k] = copy(v, depth + 1)
      k, v = next(value, k)
   end
   if getmetatable(value) == nil then return result end
   return setmetatable(result, debug.getmetatable(value))
end

function M.copy(value)
   return copy(value, 1)
end

local function cannot(what, value)
   local kind = type(value)
   if kind == "table" then kind = "a table nested deeper than 32 (or one that holds itself)" end
   error(("%s cannot be %s"):format(kind, what), 0)
end

-- While a value is packed that must not hold views: what to call for the first view, and the value.
local holder, held_in

--- The path to the first view in a table: ".user", "[3].name".
local function path_to_view(t, depth)
   if depth > DEPTH_MAX then return nil end
   local names, n = sorted_names(t, depth)
   for i = 1, n do
      local k = names[i]
      if is_view(k) then return "[view]" end
      local here = type(k) == "string" and k:match("^[%a_][%w_]*$") and "." .. k
         or ("[%s]"):format(type(k) == "string" and ("%q"):format(k) or tostring(k))
      if is_view(t[k]) then return here end
      local below = type(t[k]) == "table" and path_to_view(t[k], depth + 1)
      if below then return here .. below end
   end
end

local function refuse_view()
   local refuse, value = holder, held_in
   holder, held_in = nil, nil
   refuse((path_to_view(value, 1) or "it"):gsub("^%.", ""))
end

local pack
local is_unordered = false -- whether the value that is packed now may have its names unsorted

-- A state may hold tables that would not be the same when they are read back: a table that it
-- contains twice becomes two tables, a table that a function captured becomes another one, and a
-- metatable is lost. `changes` says that one was found.
local captured -- the captured tables; false if nobody asks for `changes`
local changes = false
local met, met_list, met_count = {}, {}, 0

local function forget_met()
   if met_count > 1024 then
      met, met_list = {}, {}
   else
      for i = 1, met_count do
         met[met_list[i]] = nil
         met_list[i] = nil
      end
   end
   met_count = 0
end

local function loses_texts(t)
   local texts = texts_of(t)
   for name, text in next, texts or {} do
      if text ~= "null" and rawget(t, name) == nil then return true end
   end
   return texts and next(texts) == nil
end

local function look_at(t)
   if loses_texts(t) then changes = changes or "texts" end
   if met[t] or captured[t] or getmetatable(t) ~= nil and not texts_of(t)
      and (next(t) ~= nil or debug.getmetatable(t) ~= OBJECT) then
      changes = true
   end
   met_count = met_count + 1
   met[t], met_list[met_count] = true, t
end

--- Pack a 64-bit integer. A small one is read back as a number, or as an int64_t.
local function pack_integer(b, v)
   local n, highest = tonumber(v), 2 ^ 53
   if istype(uint64, v) then
      C.mill_pack_uint64(b, v)
      highest = 2 ^ 63
   else
      C.mill_pack_int64(b, v)
   end
   if captured and n >= -2 ^ 53 and n <= highest then changes = true end
end

local function bad_member(k)
   local kind = is_view(k) and "view" or "table"
   if kind == "view" and holder then refuse_view() end
   error(("a %s cannot be the key of a table that is kept"):format(kind), 0)
end

--- Pack a member that has a text.
local function pack_spelled(b, v, text, depth)
   if type(v) == "nil" then
      C.mill_pack_unseen_null(b)
   elseif type(v) ~= "number" or not C.mill_pack_spelled(b, v, text, #text) then
      if captured then changes = changes or "texts" end
      pack(b, v, depth)
   end
end

local function pack_member(b, t, k, texts, depth)
   local text = texts and texts[k]
   if text then pack_spelled(b, t[k], text, depth) else pack(b, t[k], depth) end
end

--- Whether an empty table had the name that the spec removes: `next` refuses any other.
local function had_name(t) return (pcall(next, t, "a")) end

local function pack_list(b, t, n, texts, depth)
   if n == 0 and captured and had_name(t) then
      C.mill_json_raw(b, "\220\0\0", 3) -- msgpack's array 16, without elements
      return
   end
   C.mill_pack_array(b, n)
   for i = 1, n do pack_member(b, t, i, texts, depth + 1) end
end

local function pack_table(b, t, depth)
   if t == null then
      C.mill_pack_nil(b)
      return
   end
   if depth > DEPTH_MAX then cannot("kept", t) end
   -- The caller will see that the buffer failed. Without this, tables that contain the same tables
   -- many times could be written almost without end.
   if C.mill_buffer_failed(b) then return end
   if captured then look_at(t) end
   local n, texts = list_length(t), texts_of(t)
   if n then return pack_list(b, t, n, texts, depth) end
   local names, count = sorted_names(t, depth, is_unordered)
   if texts then count = add_nulls(t, texts, names, count) end
   C.mill_pack_map(b, count)
   for i = 1, count do
      local k = names[i]
      if type(k) == "table" or is_view(k) then bad_member(k) end
      pack(b, k, depth + 1)
      pack_member(b, t, k, texts, depth + 1)
   end
end

local function pack_joined(b, v, depth)
   if not joined.pack(b, v, depth) then pack(b, joined.to_table(v), depth) end
end

--- Append a value as msgpack. Raises an error for functions, userdata and NaN keys.
function pack(b, v, depth)
   local t = type(v)
   if t == "string" then
      C.mill_pack_string(b, v, #v)
   elseif t == "number" then
      C.mill_pack_number(b, v)
   elseif t == "table" then
      pack_table(b, v, depth)
   elseif t == "boolean" then
      C.mill_pack_boolean(b, v)
   elseif t == "nil" then
      C.mill_pack_nil(b)
   elseif istype(int64, v) or istype(uint64, v) then
      pack_integer(b, v)
   elseif is_view(v) then
      if depth > 1 and holder then refuse_view() end
      local text, size = text_of(v)
      C.mill_pack_record(b, text, size)
   elseif joined.is_one(v) then
      pack_joined(b, v, depth)
   else
      cannot("kept", v)
   end
end

function M.pack(b, v)
   holder, is_unordered, captured = nil, false, false
   pack(b, v, 1)
end

--- Append a state or a running value as msgpack. It may be a view, but not a table with views in
--- it.
---@param refuse function called with the path to the first view ("[3].user"); raises an error
---@param tables table? the tables that a function captured, if the value is the function's state.
---   Then equal tables of many members may give different bytes, which is faster
---@return boolean with `tables`: whether the value would behave differently when it is read back
function M.pack_kept(b, v, refuse, tables)
   holder, held_in = refuse, v
   is_unordered, captured, changes = tables ~= nil, tables or false, false
   if met_count > 0 then forget_met() end -- left by a call that failed
   pack(b, v, 1)
   if met_count > 0 then forget_met() end
   holder, held_in, is_unordered, captured = nil, nil, false, false
   return changes
end

local json

local function json_member_name(b, k)
   local t = type(k)
   if t == "string" then
      C.mill_json_string(b, k, #k)
   elseif t == "number" and k == k and k ~= math.huge and k ~= -math.huge or is_integer(k) then
      C.mill_json_raw(b, '"', 1)
      json(b, k)
      C.mill_json_raw(b, '"', 1)
   else
      error(("a %s cannot be a member name in JSON"):format(is_view(k) and "view" or t), 0)
   end
end

local function json_member(b, t, k, texts, depth)
   local v, text = t[k], texts and texts[k]
   if not (text and type(v) == "number" and C.mill_json_spelled(b, v, text, #text)) then
      json(b, v, depth)
   end
end

local function json_object(b, t, texts, depth)
   C.mill_json_raw(b, "{", 1)
   local names, count = sorted_names(t, depth)
   if texts then count = add_nulls(t, texts, names, count) end
   for i = 1, count do
      if i > 1 then C.mill_json_raw(b, ",", 1) end
      json_member_name(b, names[i])
      C.mill_json_raw(b, ":", 1)
      json_member(b, t, names[i], texts, depth + 1)
   end
   C.mill_json_raw(b, "}", 1)
end

local function json_table(b, t, depth)
   if t == null then
      C.mill_json_raw(b, "null", 4)
      return
   end
   if depth > DEPTH_MAX then cannot("written as JSON", t) end
   local n, texts = list_length(t), texts_of(t)
   if not n then return json_object(b, t, texts, depth) end
   C.mill_json_raw(b, "[", 1)
   for i = 1, n do
      if i > 1 then C.mill_json_raw(b, ",", 1) end
      json_member(b, t, i, texts, depth + 1)
   end
   C.mill_json_raw(b, "]", 1)
end

--- Append a value as JSON. Raises an error for functions, NaN and infinities.
function json(b, v, depth)
   local t = type(v)
   if t == "string" then
      C.mill_json_string(b, v, #v)
   elseif t == "number" then
      if not C.mill_json_number(b, v) then
         error(("%s cannot be written as JSON"):format(tostring(v)), 0)
      end
   elseif t == "table" then
      json_table(b, v, depth)
   elseif t == "boolean" then
      C.mill_json_boolean(b, v)
   elseif t == "nil" then
      C.mill_json_raw(b, "null", 4)
   elseif istype(int64, v) then
      C.mill_json_int64(b, v)
   elseif istype(uint64, v) then
      C.mill_json_uint64(b, v)
   elseif is_view(v) then
      local text, size = text_of(v)
      C.mill_json_raw(b, text, size)
   elseif joined.is_one(v) then
      if not joined.json(b, v, depth) then json(b, joined.to_table(v), depth) end
   else
      cannot("written as JSON", v)
   end
end
M.json = json

local key_element, whole_key

local function refuse_nil_part()
   for place in next, whole_key do
      if type(place) ~= "number" then return end
   end
   for i = 1, table.maxn(whole_key) do
      if rawequal(whole_key[i], nil) or rawequal(whole_key[i], null) then
         error("part " .. i .. " of the key is nil; give it a default, as in { e.a, e.b or '' }", 0)
      end
   end
end

local function key_array(b, t, depth)
   local n = list_length(t)
   if not n or t == null then
      refuse_nil_part()
      error("a key is a string, a number, a boolean or a list of these, not a table", 0)
   end
   if depth > DEPTH_MAX then cannot("a key", t) end
   C.mill_key_array_begin(b)
   for i = 1, n do key_element(b, t[i], depth + 1) end
   C.mill_key_array_end(b)
end

local function key_scalar(b, v, t)
   if t == "number" then
      if not C.mill_key_number(b, v) then error("NaN cannot be a key", 0) end
   elseif t == "boolean" then
      C.mill_key_boolean(b, v)
   elseif istype(int64, v) then
      C.mill_key_int64(b, v)
   elseif istype(uint64, v) then
      C.mill_key_uint64(b, v)
   else
      if is_view(v) then t = "a view" end
      error(("%s cannot be a key; a key is a string, a number, a boolean or a list of these")
         :format(t), 0)
   end
end

function key_element(b, v, depth)
   local t = type(v)
   if t == "string" then
      C.mill_key_element_string(b, v, #v)
   elseif t == "table" then
      key_array(b, v, depth)
   else
      key_scalar(b, v, t)
   end
end

--- Empty a buffer and write a key into it. Raises an error for values that cannot be keys.
function M.key(b, v)
   C.mill_buffer_clear(b)
   local t = type(v)
   if t == "string" then
      C.mill_key_string(b, v, #v)
   elseif t == "table" then
      whole_key = v
      key_array(b, v, 1)
   else
      key_scalar(b, v, t)
   end
   if C.mill_buffer_failed(b) then error("the key is longer than 64 KiB", 0) end
end

local scratch = ffi.gc(C.mill_buffer_create(2 ^ 20), C.mill_buffer_destroy)

local function scalar_of(c, name)
   if c.kind == abi.STRING then return ffi.string(c.ptr, c.len) end
   if c.kind == abi.NUMBER then return c.num end
   if c.kind == abi.BOOLEAN then return c.len ~= 0 end
   if c.kind == abi.INT64 then return c.i64 end
   if c.kind == abi.UINT64 then return c.u64 end
   error(("%s: %s"):format(name, ffi.string(c.ptr, c.len)), 0)
end

--- @return any value, string? its text
local function member_at(c, name, nulls)
   local v = c.value
   if v.kind == abi.RECORD or v.kind == abi.LIST then
      return M.read_json(v.ptr, v.len, nulls, v.kind == abi.LIST)
   end
   if v.kind == abi.NUMBER and bit.band(v.known, abi.IS_EXACT) ~= 0 then return numbers.at(c) end
   local size = v.known ~= 0 and C.mill_spelling_size(c) or 0
   name = type(name) == "number" and "an element" or name
   return scalar_of(v, name), size > 0 and ffi.string(c.at - size, size) or nil
end

--- @return table? the value of a null, string? its text
local function null_at(name, nulls, is_list)
   if is_list or nulls then return null end
   return nil, nulls == nil and spelling.of_null(name) or nil
end

local function name_at(c)
   if c.key.ptr == nil then error("a field's name has an invalid escape", 0) end
   return ffi.string(c.key.ptr, c.key.len)
end

function M.read_json(text, size, nulls, is_list)
   local c, t, texts, seen = ffi.new("struct mill_cursor"), {}, {}, {}
   C.mill_json_begin(c, text, size)
   while C.mill_json_next(c, scratch) do
      local name = is_list and #t + 1 or name_at(c)
      if not seen[name] then
         seen[name] = true
         if c.value.kind ~= abi.EMPTY then
            t[name], texts[name] = member_at(c, name, nulls)
         else
            t[name], texts[name] = null_at(name, nulls, is_list)
         end
      end
   end
   if next(texts) ~= nil then return spelling.attach(t, texts, not is_list) end
   if not is_list and next(t) == nil then setmetatable(t, OBJECT) end
   return t
end

return M
