--- job:mqtt: the messages of a broker's topics (engine/connectors/mqtt).
local feedback = require "tidemill.connectors.mqtt.feedback"
local formats = require "tidemill.api.formats"
local mqtt = require "tidemill.connectors.mqtt.connection"
local options = require "tidemill.api.options"
local payloads = require "tidemill.connectors.mqtt.payloads"
local rooms = require "tidemill.api.rooms"
local topics = require "tidemill.connectors.mqtt.topics"

require "tidemill.connectors.mqtt.messages" -- it adds the fields of mill.origin()

local OPTIONS = rooms.options("Job", "mqtt")

local TOPICS_BYTES_MAX = 16384 -- a third of MQTT_FILTERS_BYTES_MAX, which counts old filters too

---@param given any
---@return string[] filters sorted
local function check_topics(given)
   if type(given) == "string" then given = { given } end
   if type(given) ~= "table" or #given == 0 then
      options.fail('mqtt: needs topics, such as "sensors/#" or { "a/+/state", "b/+/state" }')
   end
   local filters, levels, size = {}, {}, 0
   for _, filter in pairs(given) do
      levels[filter], size = topics.levels_of(filter), size + #filter + 1
      if size > TOPICS_BYTES_MAX then
         options.fail("mqtt: the topics have more than %d bytes; use wildcards", TOPICS_BYTES_MAX)
      end
      for _, other in ipairs(filters) do
         if topics.overlap(levels[other], levels[filter]) then
            options.fail("mqtt: the topics %q and %q overlap, so the broker may send a message "
               .. "twice; subscribe to one that covers both", other, filter)
         end
      end
      filters[#filters + 1] = filter
   end
   table.sort(filters)
   return filters
end

--- The source has no target: it keeps its log and its session when the URL or the topics change.
---@param nodes table[]
---@param given table
---@return table
return function(nodes, given)
   local checked = options.check("mqtt", OPTIONS, given)
   local settings = mqtt.settings("mqtt", checked)
   local filters = check_topics(checked.topics)
   mqtt.check_unique("mqtt", checked.client_id, nodes)
   settings.topics, settings.retained = table.concat(filters, "\n") .. "\n", checked.retained
   settings.keep_alive_s = math.min(math.ceil(checked.keep_alive / 1000), 2 ^ 16 - 1)
   settings.session_expiry_s = math.min(math.ceil(checked.session_expiry / 1000), 2 ^ 32 - 1)
   settings.reading = payloads.reading(checked)
   for _, node in ipairs(nodes) do
      if node.kind == "to_mqtt" then feedback.check(settings, node, node.job, node.line) end
   end
   return {
      source = "mqtt", target = "", detail = table.concat(filters, ","), is_received = true,
      options = formats.check_messages("mqtt", checked), settings = settings,
      messages = { topic = table.concat(topics.levels_of(filters[1]), "/"):gsub("[+#]", "test") },
   }
end
