--- Lookups in a mill.table by several columns, by a range and by a network. Each gives the number
--- of an entry (engine/pipeline/format/side.h), or 0; or nil and what is wrong with the key.
local abi = require "tidemill.abi"
local numbers = require "tidemill.values.numbers"
local C = abi.C

local type, is_exact, to_cell = type, numbers.is_exact, numbers.to_cell

local M = {}

local BY_PARTS, BY_RANGE = 1, 2 -- enum mill_side_search
local KEY_BYTES_MAX = 2 * 2 ^ 20 -- no table has a longer key

local encoded = abi.new_buffer(KEY_BYTES_MAX)

-- A key's kinds are a sum. Its lowest 8 bits are those of its parts that are strings.
local ABSENT, WRONG = 2 ^ 8, 2 ^ 12

--- Append a part of a key.
---@param part any
---@param place integer the bit of its column
---@return integer what it adds to the key's kinds
local function add_part(part, place)
   if type(part) == "string" then
      C.mill_key_element_string(encoded, part, #part)
      return place
   elseif type(part) == "number" then
      return C.mill_key_number(encoded, part) and 0 or ABSENT
   elseif not is_exact(part) then
      return part == nil and ABSENT or WRONG
   end
   C.mill_side_add_number(encoded, to_cell(part))
   return 0
end

--- The usual keys need no loop, which would keep LuaJIT from compiling the loop of the records.
---@param rows ffi.cdata* struct mill_side *
---@param list table
---@param count integer of the key's columns
---@return integer? number, string? wrong
local function find_parts(rows, list, count)
   C.mill_buffer_clear(encoded)
   C.mill_key_array_begin(encoded)
   local kinds = add_part(list[1], 1)
   if count > 1 then kinds = kinds + add_part(list[2], 2) end
   if count > 2 then kinds = kinds + add_part(list[3], 4) end
   if count > 3 then
      for i = 4, count do kinds = kinds + add_part(list[i], 2 ^ (i - 1)) end
   end
   if kinds >= WRONG then return nil, "the parts of a key are strings and numbers" end
   if kinds >= ABSENT then return 0 end
   C.mill_key_array_end(encoded)
   local number = C.mill_side_find_parts(rows, encoded, kinds)
   return number
end

---@param rows ffi.cdata*
---@param key integer its number, or 0
---@param value any
---@return integer? entry, string? wrong
local function find_range(rows, key, value)
   if type(value) ~= "number" and not is_exact(value) then
      if value == nil then return 0 end
      return nil, type(value) == "string"
         and "a range has no strings; convert this one with mill.number or mill.time"
         or "a range has numbers, not a " .. type(value)
   end
   if key == 0 then return 0 end
   local entry = C.mill_side_find_range(rows, key, to_cell(value))
   return entry
end

---@param rows ffi.cdata*
---@param key integer its number, or 0
---@param value any
---@return integer? entry, string? wrong
local function find_address(rows, key, value)
   if type(value) ~= "string" then
      if value == nil then return 0 end
      return nil, "an address is a string, not a " .. type(value)
   end
   if key == 0 then return 0 end
   local entry = C.mill_side_find_address(rows, key, value, #value)
   return entry < 0 and 0 or entry
end

---@param rows ffi.cdata* struct mill_side *
---@param head ffi.cdata* the same as a struct mill_side_head *
---@param key any what the script looks up; not nil
---@return integer? entry, string? wrong
function M.find(rows, head, key)
   local search, count = head.search, head.key_count
   local number, value, wrong = 1, key, nil
   if count > 0 then
      if type(key) ~= "table" then return nil, "it takes a list, not a " .. type(key) end
      value = key[count + 1]
      if key[search == BY_PARTS and count + 1 or count + 2] ~= nil then
         return nil, "the list is too long"
      end
      number, wrong = find_parts(rows, key, count)
   end
   if search == BY_RANGE and number then
      number, wrong = find_range(rows, number, value)
   elseif search ~= BY_PARTS and number then
      number, wrong = find_address(rows, number, value)
   end
   return number, wrong
end

return M
