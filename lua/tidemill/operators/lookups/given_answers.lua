--- The answers that a test gives to a lookup, as engine/operators/lookups/given_answers.h reads
--- them.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

local BYTES_MAX = 64 * 2 ^ 20

local M = {}

--- A server gets keys as text, so it answers 7 and "7" alike.
---@return string|number|nil twin "7" for 7, and 7 for "7"
local function twin_of(key)
   local number = type(key) == "string" and key:find("^%-?%d+$") and tonumber(key)
   if number and ("%d"):format(number) == key then return number end
   return type(key) == "number" and key % 1 == 0 and ("%d"):format(key) or nil
end

--- Encode a table of answers by key as text. Several such texts may be concatenated.
---@param after_ms number the answers hold for the batches after this time
function M.encode(what, answers, after_ms)
   local b, key_buffer = abi.new_buffer(BYTES_MAX), abi.new_buffer(BYTES_MAX)
   local function add(key, answer)
      values.key(key_buffer, key)
      C.mill_pack_string(b, C.mill_buffer_data(key_buffer), C.mill_buffer_size(key_buffer))
      values.pack(b, answer)
   end
   C.mill_pack_number(b, after_ms)
   for key, answer in pairs(answers) do
      local ok, err = pcall(function()
         if rawequal(answer, values.null) then return end
         local twin = twin_of(key)
         add(key, answer)
         if twin and answers[twin] == nil then add(twin, answer) end
      end)
      if not ok then options.fail("%s: the answer for %s: %s", what, options.show(key), err) end
   end
   if C.mill_buffer_failed(b) then options.fail("%s: the answers have more than 64 MiB", what) end
   local bytes = ffi.string(C.mill_buffer_data(b), C.mill_buffer_size(b))
   return (bytes:gsub(".", function(c) return ("%02x"):format(c:byte()) end))
end

return M
