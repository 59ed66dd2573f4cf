--- Checks that the options of SASL and TLS fit together. librdkafka ignores those that the protocol
--- does not use, so a forgotten line would send records in the clear.
local options = require "tidemill.api.options"

local M = {}

local PROTOCOL = { type = "choice", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL" }
-- The library's default, GSSAPI, is missing: it runs kinit in a shell.
local MECHANISM = { type = "choice", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER" }
local OAUTH = "sasl.oauthbearer."

local ADVICE = {
   ["^sasl%.jaas"] = "write sasl.username and sasl.password",
   ["^sasl%.kerberos"] = "Kerberos is not supported",
   ["^ssl%.truststore"] = "export the certificates as PEM, and name the file in ssl.ca.location",
   ["^bootstrap%.servers"] = "write brokers = ... beside options",
}

--- @return string? what to write instead of an option that users of other clients know
function M.advice(name)
   for pattern, advice in pairs(ADVICE) do
      if tostring(name):find(pattern) then return advice end
   end
end

--- @return string? what is wrong
local function find_invalid(given, name, spec)
   local value, allowed = options.check_value(spec, given[name])
   return not value and ("%s must be %s"):format(name, allowed) or nil
end

local function find_missing(given, ...)
   for _, name in ipairs { ... } do
      if not given[name] then return ("%s needs %s"):format(given["sasl.mechanism"], name) end
   end
end

local function find_unused(given, prefix, needed)
   local first
   for name in pairs(given) do
      if name:sub(1, #prefix) == prefix and not (first and first < name) then first = name end
   end
   return first and ("%s has no effect without %s"):format(first, needed)
end

local function find_wrong_token(given)
   local url = OAUTH .. "token.endpoint.url"
   if (given[url] == nil) == (given[OAUTH .. "token"] == nil) then
      return ("OAUTHBEARER needs either %s or %stoken"):format(url, OAUTH)
   end
   return given[url] and (find_invalid(given, url, { type = "url" })
      or find_missing(given, OAUTH .. "client.id", OAUTH .. "client.secret"))
end

local function find_wrong_login(given)
   if given["sasl.mechanism"] == "OAUTHBEARER" then return find_wrong_token(given) end
   return find_invalid(given, "sasl.mechanism", MECHANISM)
      or find_unused(given, OAUTH, 'sasl.mechanism = "OAUTHBEARER"')
      or find_missing(given, "sasl.username", "sasl.password")
end

local function find_wrong(given)
   local protocol = given["security.protocol"]
   local has_sasl, has_tls = protocol:find("^SASL"), protocol:find("SSL$")
   return find_invalid(given, "security.protocol", PROTOCOL)
      or not has_tls and find_unused(given, "ssl.", 'security.protocol = "SSL" or "SASL_SSL"')
      or not has_sasl and find_unused(given, "sasl.", 'security.protocol = "SASL_SSL"')
      or has_sasl and find_wrong_login(given)
end

--- Raise an error if the options do not fit together.
---@param settings table "kafka.NAME" -> text; of the two names of the mechanism, it keeps one
function M.check(what, settings)
   local mechanism = settings["kafka.sasl.mechanism"] or settings["kafka.sasl.mechanisms"]
   settings["kafka.sasl.mechanism"] = mechanism and mechanism:upper()
   settings["kafka.sasl.mechanisms"] = nil
   local given = {}
   for name, value in pairs(settings) do given[name:match("^kafka%.(.*)") or name] = value end
   given["security.protocol"] = (given["security.protocol"] or "PLAINTEXT"):upper()
   local wrong = find_wrong(given)
   if wrong then options.fail("%s: options: %s", what, wrong) end
end

return M
