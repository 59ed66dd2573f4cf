--- Refuses a job that subscribes to what it publishes. The topics of a function are known only
--- when it runs, so its output gets the filters (engine/connectors/mqtt/sender.h).
local editions = require "tidemill.api.editions"
local topics = require "tidemill.connectors.mqtt.topics"
local url = require "tidemill.api.url"

local M = {}

local READ_BACK_BYTES_MAX = 32768 -- the settings must fit into a manifest
local USUAL_PORTS = { ["1883"] = true, ["8883"] = true } -- one broker often has both

--- A text that is equal for two URLs of one broker, as far as the URLs show that.
---@param text string
---@return string
local function broker_of(text)
   local fields = url.split(text:gsub("%${secret:([%w_]+)}", "\0%1"), true)
   if not fields.host then return text end
   local host = fields.host:lower()
   local address = url.address(host)
   if address == "::1" then address = "127.0.0.1" end
   return (address or host) .. ":" .. (not USUAL_PORTS[fields.port] and fields.port or "")
end

--- Compare a source with an output of the same job.
---@param source table its settings
---@param output table {settings =, mqtt_topic =}
---@param job table
---@param line string where the script has the output
function M.check(source, output, job, line)
   local settings, topic = output.settings, output.mqtt_topic
   if broker_of(source.url) ~= broker_of(settings.url) then return end
   for filter in source.topics:gmatch("[^\n]+") do
      local levels = topics.levels_of(filter)
      if type(topic) == "function" then
         local all = (settings.read_back or "") .. table.concat(levels, "/") .. "\n"
         settings.read_back = #all <= READ_BACK_BYTES_MAX and all or settings.read_back
      elseif not (topic .. "/"):find("^%$share/")
         and topics.overlap(levels, topics.levels_of(topic)) then
         table.insert(job.notes, ("to_mqtt at %s publishes to %s, and the job subscribes to %s, so "
            .. "it may read its own results again and again; publish outside the source's topics")
            :format(line, topic, filter))
         editions.refuse("mqtt_feedback", ("to_mqtt: the job subscribes to %s, so it would read "
            .. "what it publishes to %s. Publish outside the source's topics; if the loop is "
            .. "meant, write topic = || -> %q"):format(filter, topic, topic),
            { job = job, line = line })
      end
   end
end

return M
