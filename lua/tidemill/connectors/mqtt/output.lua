--- to_mqtt: each row becomes a message (engine/connectors/mqtt). The writer runs in the workers,
--- before the commit, so a row with a wrong topic becomes a dead letter.
local abi = require "tidemill.abi"
local backlog = require "tidemill.api.outputs.backlog"
local caller = require "tidemill.api.row_function"
local encoders = require "tidemill.api.outputs.encoders"
local feedback = require "tidemill.connectors.mqtt.feedback"
local mqtt = require "tidemill.connectors.mqtt.connection"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local target_keys = require "tidemill.api.outputs.target_keys"
local values = require "tidemill.values.values"

local C = abi.C

local OPTIONS = rooms.options("Stream", "to_mqtt")

local CHECKED_BYTES_MAX = 2 ^ 18 -- of the topics that a worker remembers as good

---@param topic any
---@return string? why it cannot be published to
local function find_fault(topic)
   local fault = mqtt.find_fault(topic) or topic:find("[+#]") and "has a wildcard, + or #"
   return fault and ("the topic %s %s"):format(options.show(topic), fault)
end

---@param topic string|function
---@param tools table see compile/row_writers.lua
---@return function
local function topic_chooser(topic, tools)
   if type(topic) == "string" then return function() return topic end end
   local choose, checked, size = caller(topic, tools), {}, 0
   return function(v, k, first, last, filled)
      local chosen = choose(v, k, first, last, filled)
      if not checked[chosen] then
         local fault = find_fault(chosen)
         if fault then error(fault, 0) end
         if size > CHECKED_BYTES_MAX then checked, size = {}, 0 end
         checked[chosen], size = true, size + #chosen
      end
      return chosen
   end
end

--- A message has no key. If the topic cannot show it, the payload is the whole pair.
---@param checked table the options
---@param encoder tidemill.Encoder?
---@param tools table
---@return function write(buffer, value, key, window's start, its end, whether it is filled,
---   the claim of a changing row)
local function make_writer(checked, encoder, tools)
   local topic_of, rows, scratch = topic_chooser(checked.topic, tools), tools.rows, tools.scratch
   local is_whole = tools.keyed and type(checked.topic) == "string"
   local is_json, null_deletes = checked.format == "json", checked.retain and not is_whole
   local write_value = encoder and encoders.writer(encoder) or is_json and tools.json or tools.text
   local is_chosen = type(checked.topic) == "function"
   return function(b, v, k, first, last, filled, claim)
      local topic = is_chosen and claim and claim[1] or topic_of(v, k, first, last, filled)
      if tools.deletes then v = nil end
      C.mill_buffer_clear(scratch)
      if is_whole then
         tools.json_pair(scratch, v, k, first, last, filled)
      elseif not (null_deletes and (rawequal(v, nil) or rawequal(v, values.null))) then
         write_value(scratch, v)
      end
      C.mill_pack_array(b, 2)
      C.mill_pack_string(b, topic, #topic)
      C.mill_row_add_text(rows, scratch, is_json)
   end
end

--- Where changing rows go (operators/changes/shown.lua). A retained message replaces the one of
--- its topic. Other messages append, and a row that leaves a topic gives a null there.
---@param checked table
---@param input table the node whose rows the output gets
---@return table? target
local function rows_of(checked, input)
   local retain = checked.retain
   if type(checked.topic) == "string" and input.keyed or not (retain or input.keyed) then
      return nil
   end
   local topic_of = type(checked.topic) == "function" and target_keys.reader(input, checked.topic)
   local target = target_keys.made_by(input, function(v, k, window)
      local topic = checked.topic
      if topic_of then topic = topic_of(v, k, window) end
      local fault = find_fault(topic)
      if fault then error(fault, 0) end
      return retain and { topic } or { topic, k }
   end, { checked.topic, retain or false })
   target.by_window, target.appends_versions, target.name = not retain, true, "topic"
   target.keeps_last = retain
   return target
end

---@param checked table
---@return string
local function target_of(checked)
   local topic, id = checked.topic, checked.id
   if topic == nil then options.fail("to_mqtt: needs a topic, or a function that returns one") end
   local fault = type(topic) ~= "function" and find_fault(topic)
   if fault then options.fail("to_mqtt: %s", fault) end
   options.check_id("to_mqtt", id)
   return "mqtt" .. (type(topic) == "string" and ":" .. topic or "") .. (id and "/" .. id or "")
end

---@param node table
---@return string? reason
local function refuse_cluster(node)
   return node.settings.client_id
      and "instances with the same id would disconnect each other; remove client_id"
end

---@param given table
---@return table
return function(given)
   local checked, encoder = encoders.check("to_mqtt", OPTIONS, given, true)
   local settings = backlog.settings(mqtt.settings("to_mqtt", checked), checked)
   local target = target_of(checked)
   settings.retain, settings.is_json = checked.retain, checked.format == "json"
   settings.in_flight_max, settings.rate = checked.max_in_flight, checked.max_messages_per_second
   settings.wait_max_ms = checked.max_wait
   local output = { settings = settings, mqtt_topic = checked.topic }
   return {
      mqtt_topic = checked.topic, encoder = encoder,
      target = target, format = "message", detail = checked.format, settings = settings,
      owns = target, if_shared = "write to %s; give one of them an id",
      make_writer = function(tools) return make_writer(checked, encoder, tools) end,
      row_readers = { type(checked.topic) == "function" and checked.topic },
      target_of = function(input) return rows_of(checked, input) end,
      refuse_cluster = refuse_cluster,
      follow = function(node, nodes)
         mqtt.check_unique("to_mqtt", checked.client_id, nodes)
         for _, source in ipairs(nodes) do
            if source.kind == "mqtt" then
               feedback.check(source.settings, output, node.job, (options.where():gsub(": $", "")))
            end
         end
         if node.keyed and not settings.is_json and type(checked.topic) == "string" then
            options.fail("to_mqtt: %s has no place for the key of a pair; let a function put it "
               .. "into the topic, or map the pairs to %s",
               encoder and encoder.name or 'format = "text"', encoder and "records" or "texts")
         end
      end,
   }
end
