--- The key of a target that a changing row claims (shown.lua).
---
--- The stage keeps that key with the row, and gives it to the output. So a deletion has the key
--- under which the row was written, even if the function that made it has changed since.
local joined = require "tidemill.values.joined"
local records = require "tidemill.values.records"
local spelling = require "tidemill.values.spelling"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local type, rawequal, tonumber, abs, huge = type, rawequal, tonumber, math.abs, math.huge

local M = {}

local EXACT_MAX = 2 ^ 53

--- An output takes any value as a pair's key, such as an object, but a stage does not. There such
--- a value is the list of this mark and its JSON.
local AS_JSON = "(json)"

---@param k any
---@return boolean
local function is_key(k)
   if type(k) ~= "table" then return k ~= nil and not views.is_view(k) and not joined.is_one(k) end
   local length = not rawequal(k, values.null) and k[1] ~= AS_JSON and values.list_length(k)
   for i = 1, length or 0 do
      if not is_key(k[i]) then return false end
   end
   return length and true or false
end

---@param k any
---@return any key
local function to_key(k)
   if is_key(k) then return k end
   return { AS_JSON, records.json.encode(spelling.plain(records.copy(k), values.null)) }
end

---@param k any a result of to_key
---@return any
local function from_key(k)
   if type(k) == "table" and k[1] == AS_JSON then return records.json.decode(k[2]) end
   return k
end

--- A column, a name in Redis and an id do not tell 1 from "1". Most keys stay as they are.
---@param k any a key
---@return any key the same for all keys with its text
local function by_text(k)
   local kind = type(k)
   if kind == "table" then
      local parts = {}
      for i = 1, #k do parts[i] = by_text(k[i]) end
      return parts
   elseif kind == "string" then
      local n = tonumber(k)
      return n and abs(n) < EXACT_MAX and records.json.encode(n) == k and n or k
   elseif kind == "number" then
      return abs(k) >= EXACT_MAX and abs(k) < huge and records.json.encode(k) or k
   end
   return by_text(records.json.encode(k))
end

--- The key of a row's group, and the keys that are kept with the row.
---@param target_key any
---@param k any the pair's key; nil for a record
---@param compares_texts boolean
---@return any claim
---@return table? kept nil if the claim is no list, and stands for both keys
function M.pack(target_key, k, compares_texts)
   local key = to_key(target_key)
   local claim = compares_texts and by_text(key) or key
   if k ~= nil and not rawequal(k, target_key) then return claim, { key, to_key(k) } end
   if type(key) == "table" or not rawequal(claim, key) then return claim, { key } end
   return claim, nil
end

---@param kept any the keys that M.pack has kept, or else the claim
---@return any target_key, any k
function M.unpack(kept)
   if type(kept) ~= "table" then return kept, kept end
   local target_key = from_key(kept[1])
   if kept[2] == nil then return target_key, target_key end
   return target_key, from_key(kept[2])
end

--- Write the code that makes both keys of the row in hand.
---@param w table the writer of a loop
---@param node table the stage's
---@return string claim, string kept their variables
function M.write(w, node)
   local target, claim, kept = node.target_rows, w:fresh("k"), w:fresh("k")
   w:add("local %s, %s = %s(%s(%s), %s, %s)", claim, kept, w:constant("pack_claim", M.pack),
      w:constant("key_of" .. node.id, target.key_of), w:arguments(target.key_of), w.key or "nil",
      tostring(target.compares_texts == true))
   return claim, kept
end

--- Write the code that takes a group's key k apart again.
---@param w table
function M.read(w)
   w.target_key = w:fresh("k")
   w:add("local %s %s, k = %s(k)", w.target_key, w.target_key, w:constant("unpack_claim", M.unpack))
end

return M
