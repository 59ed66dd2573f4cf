--- The options `keys` and `keys_since` of alert, as engine/operators/alerts/alert_roster.h takes
--- them.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"
local tables = require "tidemill.api.tables"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

local M = {}

local KEY_MAX = 64 * 1024 -- LIMIT_KEY_BYTES_MAX

---@param byte string
---@return string
local function hex(byte) return ("%02x"):format(byte:byte()) end

---@param list any
local function check_list(list)
   local count = 0
   for _ in pairs(type(list) == "table" and list or {}) do count = count + 1 end
   if type(list) ~= "table" or count ~= #list then
      options.fail('alert: keys must be a mill.table or a list such as { "east", "west" }, not %s',
         type(list) == "table" and "a table with names" or options.show(list))
   end
end

---@param list any
---@return string
local function encode(list)
   check_list(list)
   local buffer, texts = abi.new_buffer(KEY_MAX), {}
   for i = 1, #list do
      local ok, why = pcall(values.key, buffer, list[i])
      if not ok then options.fail("alert: element %d of keys: %s", i, why) end
      local key = ffi.string(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer))
      texts[i] = key:gsub(".", hex) .. " "
   end
   return table.concat(texts)
end

---@param given number|function the option silent_after
local function check_silence(given)
   local info = type(given) == "function" and debug.getinfo(given, "u")
   if info and info.nparams == 1 and not info.isvararg then
      options.fail("alert: a listed key that has never sent has no value, so silent_after needs "
         .. 'the key or a default; write function(value, key) return value and value.limit or "1h" '
         .. "end")
   end
end

--- Check the two options. `keys` becomes the number of its table, or the text of its list.
---@param checked table the options of alert
function M.check(checked)
   local number = tables.number_of(checked.keys)
   if checked.keys_since and number == 0 then
      options.fail("alert: keys_since names a column, so it needs keys = mill.table(...)")
   elseif checked.keys ~= nil and not checked.silent_after then
      options.fail("alert: keys needs silent_after, the time after which a key is reported")
   elseif checked.keys ~= nil then
      check_silence(checked.silent_after)
      checked.keys = number > 0 and number or encode(checked.keys)
   end
end

---@param side table of the plan's tables
---@return string
local function columns_of(side)
   local key = side.shape.key
   if key[1] == nil then options.fail("alert: keys: %s needs the option key", side.label) end
   return key[1] == "" and "" or table.concat(key, "\n") .. "\n"
end

---@param checked table the options, after M.check
---@param plan table
---@param settings table of the stage
---@return table settings
function M.add_settings(checked, plan, settings)
   local keys = checked.keys
   if type(keys) == "number" then
      settings.keys_table, settings.keys_columns = keys, columns_of(plan.tables[keys])
      settings.keys_since = checked.keys_since
   elseif keys then
      settings.keys_list, settings.keys_hash = keys, C.mill_hash(keys, #keys)
   end
   settings.is_in_cluster = keys and plan.cluster and true or nil
   return settings
end

return M
