--- to_kafka: each row becomes a message (engine/connectors/kafka/output).
local backlog = require "tidemill.api.outputs.backlog"
local cluster = require "tidemill.connectors.kafka.cluster"
local codecs = require "tidemill.connectors.kafka.codecs"
local editions = require "tidemill.api.editions"
local encoders = require "tidemill.api.outputs.encoders"
local kafka = require "tidemill.api.kafka"
local messages = require "tidemill.connectors.kafka.messages"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local secrets = require "tidemill.api.secrets"

local OPTIONS = rooms.options("Stream", "to_kafka")

local MESSAGE_BYTES_DEFAULT = 1000000 -- librdkafka's message.max.bytes
local ALWAYS_THERE = "__consumer_offsets" -- the one topic that every cluster has

--- A source takes key = "avro". Here that would be the name of a field, which nobody means.
local function check_key(key)
   if key == "avro" or key ~= nil and not options.check_value({ type = "reader" }, key) then
      options.fail("to_kafka: key must be a function that returns the key, the name of a field, or "
         .. 'how the keys of pairs are written, "text" or "json"; not %s', options.show(key))
   end
   return key
end

--- Refuse a value that would make a dead letter of every row.
local function check_header(name, value)
   if type(value) == "function" then
      options.fail("to_kafka: the header %s is a function; let one function return all headers",
         name)
   elseif secrets.text(value) then
      options.fail("to_kafka: the header %s is a secret, which a message cannot have", name)
   end
end

local function check_headers(headers)
   if headers ~= nil and type(headers) ~= "function" then
      local ok, why = pcall(messages.header_names, headers, {})
      if not ok then options.fail("to_kafka: %s", why) end
      for name, value in pairs(headers) do check_header(name, value) end
   end
   return headers
end

--- The target leaves out the brokers: their addresses change, and the mark shows a wrong cluster.
local function target_of(topic, id)
   options.check_id("to_kafka", id)
   return "kafka" .. (topic and ":" .. topic or "") .. (id and "/" .. id or "")
end

local function make_settings(checked)
   local settings = kafka.settings("to_kafka", "producer", checked)
   if type(checked.topic) ~= "function" then
      settings.topic = kafka.check_topic("to_kafka", checked.topic)
   end
   settings.mark_topic = kafka.check_topic("to_kafka",
      checked.mark_topic or settings.topic or ALWAYS_THERE)
   settings.exactly_once, settings.transaction_max = checked.exactly_once, checked.max_bytes
   settings.is_quiet = not checked.exactly_once and editions.silences("quiet_outputs") or nil
   return settings
end

return function(given)
   local checked, encoder = encoders.check("to_kafka", OPTIONS, given, true)
   local settings = backlog.settings(make_settings(checked), checked)
   settings.is_encoded = encoder and true
   local form = {
      topic = not settings.topic and checked.topic or nil, key = check_key(checked.key),
      headers = check_headers(checked.headers), is_json = checked.format ~= "text",
      timestamp = checked.time, encoder = encoder,
      checkers = codecs.set_up_output("to_kafka", settings, checked),
      bytes_max = tonumber(settings["kafka.message.max.bytes"]) or MESSAGE_BYTES_DEFAULT,
   }
   local target = target_of(settings.topic, checked.id)
   if checked.envelope and form.topic then
      options.fail("to_kafka: a %s is one topic; give its name", checked.envelope.name)
   elseif checked.envelope and checked.id then
      options.fail("to_kafka: a %s has a topic of its own; remove id", checked.envelope.name)
   end
   return encoders.use_envelope({
      target = target, format = "message", detail = checked.format, settings = settings,
      owns = target, if_shared = checked.envelope and "write to %s; give each a topic of its own"
         or "write to %s; give one of them an id",
      takes_slices = messages.is_verbatim(form), refuse_cluster = cluster.refuse_output,
      make_writer = function(tools) return messages.writer(form, tools) end,
      row_readers = messages.readers(form), encoder = encoder,
      target_of = function(input) return messages.target(form, input) end,
      way_to_key = "give the messages a key",
   }, checked.envelope, function(...) return messages.envelope_writer(form, ...) end)
end
