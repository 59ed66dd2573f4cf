--- What job:kafka and to_kafka share: the brokers, names of topics, and librdkafka's options.
--- engine/pipeline/client/kafka.c reads the settings that are made here.
local editions = require "tidemill.api.editions"
local options = require "tidemill.api.options"
local security = require "tidemill.api.kafka.security"
local similar = require "tidemill.api.similar"

local M = {}

-- Only options that are listed reach the library. Others would run a shell (Kerberos), load code
-- (plugins, engines of OpenSSL), or break exactly once.
local COMMON = [[
   broker.address.family broker.address.ttl client.id client.rack connections.max.idle.ms debug
   message.max.bytes metadata.max.age.ms receive.message.max.bytes reconnect.backoff.max.ms
   reconnect.backoff.ms socket.connection.setup.timeout.ms socket.keepalive.enable
   socket.nagle.disable socket.receive.buffer.bytes socket.send.buffer.bytes socket.timeout.ms
   topic.metadata.refresh.interval.ms

   security.protocol sasl.mechanism sasl.mechanisms sasl.username sasl.password
   sasl.oauthbearer.method sasl.oauthbearer.client.id sasl.oauthbearer.client.secret
   sasl.oauthbearer.scope sasl.oauthbearer.extensions sasl.oauthbearer.token.endpoint.url
   sasl.oauthbearer.token.endpoint.ca.location sasl.oauthbearer.token

   ssl.ca.location ssl.ca.pem ssl.certificate.location ssl.certificate.pem ssl.key.location
   ssl.key.pem ssl.key.password ssl.keystore.location ssl.keystore.password ssl.crl.location
   ssl.cipher.suites ssl.curves.list ssl.sigalgs.list ssl.endpoint.identification.algorithm
   enable.ssl.certificate.verification
]]

local function words(text)
   local list = {}
   for word in text:gmatch("%S+") do list[#list + 1], list[word] = word, true end
   return list
end

local ALLOWED = {
   consumer = words(COMMON .. [[
      check.crcs fetch.error.backoff.ms fetch.max.bytes fetch.message.max.bytes fetch.min.bytes
      fetch.wait.max.ms group.id max.partition.fetch.bytes queued.max.messages.kbytes
      queued.min.messages
   ]]),
   producer = words(COMMON .. [[
      batch.num.messages batch.size compression.codec compression.level compression.type linger.ms
      partitioner queue.buffering.max.kbytes queue.buffering.max.messages request.timeout.ms
      retry.backoff.ms sticky.partitioning.linger.ms transaction.timeout.ms
   ]]),
}

local UNITS = words "ms ttl bytes kbytes size messages"

local function check_name(what, role, name)
   if ALLOWED[role][name] then return end
   local meant = type(name) == "string" and similar.find(name, ALLOWED[role])
   options.fail("%s: options: %s is not allowed; %s", what, options.show(name),
      meant and ("did you mean [%q]?"):format(meant)
      or security.advice(name) or "the reference lists the options of a " .. role
         .. " (connectors/kafka.md)")
end

--- The library would read "5s" as 5 milliseconds, and "10MB" as 10 bytes.
local function has_unit(name, value)
   return UNITS[name:match("%a+$")] and value:find("^%d") and not tonumber(value)
end

local function check_value(what, name, value)
   if type(value) == "number" or type(value) == "boolean" then return tostring(value) end
   value = options.check_value({ type = "secret" }, value)
   if not value or value:find("%z") then
      options.fail("%s: options: %s must be a string, a number, a boolean or a secret", what, name)
   elseif has_unit(name, value) then
      options.fail("%s: options: %s must be a number without a unit, not %q", what, name, value)
   end
   return value
end

local function is_broker(text)
   local host, port = text:match("^(.*):(%d+)$")
   if port and (tonumber(port) < 1 or tonumber(port) > 65535) then return false end
   return (host or text):find("^[%w_.%-]+$") or (host or text):find("^%[[%x:.]+%]$")
end

local function check_brokers(what, brokers)
   local list = {}
   local function refuse(value)
      options.fail('%s: brokers must be "host:9092", several with commas, or a list of them, '
         .. "not %s", what, options.show(value))
   end
   for _, item in ipairs(type(brokers) == "table" and brokers or { brokers }) do
      if type(item) ~= "string" then refuse(item) end
      for broker in item:gmatch("[^,%s]+") do
         list[#list + 1] = is_broker(broker) and broker or refuse(broker)
      end
   end
   if #list == 0 then refuse(brokers) end
   return table.concat(list, ",")
end

--- Check the name of a topic by Kafka's rule. @return the name
function M.check_topic(what, name)
   if type(name) ~= "string" or #name > 249 or not name:find("^[%w_.%-]+$")
      or name:find("^%.%.?$") then
      options.fail("%s: the name of a topic must be 1 to 249 of A-Z a-z 0-9 _ - and '.', not %s",
         what, options.show(name))
   end
   return name
end

local SECRET_ENDINGS = words "password secret token"

--- The first edition gets a warning from the engine.
local function check_secret(what, name, text)
   local is_secret = SECRET_ENDINGS[name:match("%a+$")] or name == "ssl.key.pem"
   if is_secret and not text:find("${secret:", 1, true) then
      editions.refuse("kafka_secrets", ('%s: %s is given as text, which the data directory would '
         .. 'save; write mill.secret("NAME") instead'):format(what, name))
   end
end

--- The settings of a client: `brokers`, and "kafka.NAME" for each of librdkafka's options.
---@param role "consumer"|"producer"
---@param checked table what options.check made with the group "kafka"
---@return table settings to which the caller adds its own settings
function M.settings(what, role, checked)
   local settings = { brokers = check_brokers(what, checked.brokers) }
   for name, value in pairs(checked.options or {}) do
      check_name(what, role, name)
      settings["kafka." .. name] = check_value(what, name, value)
      check_secret(what, name, settings["kafka." .. name])
   end
   security.check(what, settings)
   return settings
end

return M
