--- The messages of job:mqtt in mill.origin() and in tests. The key of a message is its topic, and
--- its headers are the other fields of its origin (engine/connectors/mqtt/inbox.h).
local declaration = require "tidemill.connectors.mqtt"
local messages = require "tidemill.values.messages"
local options = require "tidemill.api.options"
local payloads = require "tidemill.connectors.mqtt.payloads"
local values = require "tidemill.values.values"

local PARTITION = -1 -- of each message in a receiver log

--- tools/tester/steps.lua describes these fields.
local M = {
   source = "mqtt", called = "a message of MQTT", fields = declaration.classes.Message.fields,
}

---@param origin table
---@param topic string
---@param fields table
local function add_origin(origin, topic, fields)
   origin.topic, origin.qos, origin.retained = topic, fields.qos, fields.retained == true
   origin.content_type, origin.response_topic = fields.content_type, fields.response_topic
   origin.correlation_data = fields.correlation_data
   origin.properties = fields.properties or setmetatable({}, values.OBJECT)
end

---@param given table?
---@return table<string, string>? properties nil if there are none
local function copy_properties(given)
   local copy
   for name, value in pairs(given or {}) do
      if type(name) ~= "string" or type(value) ~= "string" then
         options.fail("t:input: the names and values of properties must be strings")
      end
      copy = copy or {}
      copy[name] = value
   end
   return copy
end

--- A test's message, in the form that messages.pack takes.
---@param node table of the source
---@param given table the fields of t:message, whose value is a string or nil
---@return table
function M.convert(node, given)
   local fields = { qos = node.settings.qos }
   for name, value in pairs(given) do
      if M.fields[name] then
         fields[name] = value
      elseif name ~= "value" and name ~= "topic" then
         options.fail("t:input: %s has no %s", M.called, name)
      end
   end
   fields.properties = copy_properties(given.properties)
   return {
      value = given.value or "", headers = fields, key = given.topic or node.messages.topic,
      partition = PARTITION,
   }
end

---@param node table of the source
---@param message table from M.convert
---@return table[] messages one for each record of the payload
function M.split(node, message)
   local list = {}
   for i, value in ipairs(payloads.split(message.value, node.settings.reading)) do
      list[i] = {
         value = value, headers = message.headers, key = message.key, partition = PARTITION,
      }
   end
   return list
end

-- Last, since a module that a limit stops halfway is loaded again.
messages.claim_partition(PARTITION, add_origin)

return M
