--- Writes the rows of to_http, in the form that engine/connectors/http/body.h reads. This runs in
--- the workers, so a row with a wrong key, label or time becomes a dead letter.
local abi = require "tidemill.abi"
local caller = require "tidemill.api.row_function"
local numbers = require "tidemill.values.numbers"

local C = abi.C

local M = {}

local ID_BYTES_MAX = 512 -- of Elasticsearch
local TIME_MS_MAX = 9e12 -- Loki counts nanoseconds in 63 bits
local DELETION = '\n\n\n {"deleted":true}' -- no labels, no time, and BODY_DELETION

local function put(b, text) C.mill_json_raw(b, text, #text) end

--- Raise an error if Loki would refuse the labels. @return the labels
function M.check_labels(labels)
   if type(labels) ~= "table" or next(labels) == nil then
      error('labels must be a table such as { app = "shop" }', 0)
   end
   for name, value in pairs(labels) do
      if type(name) ~= "string" or not name:find("^[%a_][%w_]*$") then
         error(("the label %s must have a name of letters, digits and _"):format(name), 0)
      elseif type(value) ~= "string" then
         error(("the label %s must be a string, not a %s"):format(name, type(value)), 0)
      end
   end
   return labels
end

--- Raise an error if a value cannot be the id of a document.
---@param id any
---@return any id
function M.check_id(id)
   if type(id) == "number" or numbers.is_exact(id)
      or type(id) == "string" and id ~= "" and #id <= ID_BYTES_MAX then
      return id
   end
   error("key must return a number, or a string of 1 to 512 bytes", 0)
end

local function put_id(b, id, json)
   if type(id) ~= "number" then return json(b, tostring(id)) end
   put(b, '"')
   json(b, id)
   put(b, '"')
end

local function check_time(ms)
   if type(ms) ~= "number" or not (ms >= 0 and ms < TIME_MS_MAX) then
      error("time must return milliseconds since 1970, as mill.time does", 0)
   end
   return math.floor(ms)
end

--- Elasticsearch cannot index a list of mixed types, which a pair usually is.
local function put_pair_as_object(b, json, v, k, first, last, filled)
   put(b, '{"key":')
   json(b, k)
   put(b, ',"value":')
   json(b, v)
   if first then
      put(b, ',"start_ms":')
      json(b, first)
      put(b, ',"end_ms":')
      json(b, last)
      if filled then put(b, ',"filled":true') end
   end
   put(b, "}")
end

---@param form table the script's options
---@param tools table see compile/row_writers.lua
---@return function write(buffer, value, key, window's start, its end, whether it is filled,
---   the id of a changing row)
function M.writer(form, tools)
   if tools.deletes and form.key then
      return function(b, _, _, _, _, _, id)
         put_id(b, id, tools.json)
         put(b, DELETION)
      end
   end
   local json, labels_of = tools.json, caller(form.labels, tools)
   local id_of, time_of = caller(form.key, tools), caller(form.time, tools)
   local needs_object = tools.keyed and form.format == "elastic"
   local put_value = tools.keyed and tools.json_pair or json
   return function(b, v, k, first, last, filled, id)
      if id_of then put_id(b, id or M.check_id(id_of(v, k, first, last, filled)), json) end
      put(b, "\n")
      local labels = labels_of and M.check_labels(labels_of(v, k, first, last, filled))
         or form.labels
      if labels then json(b, labels) end
      put(b, "\n")
      if time_of then json(b, check_time(time_of(v, k, first, last, filled))) end
      put(b, "\n")
      if tools.deletes then v = nil end
      if needs_object then return put_pair_as_object(b, json, v, k, first, last, filled) end
      put_value(b, v, k, first, last, filled)
   end
end

return M
