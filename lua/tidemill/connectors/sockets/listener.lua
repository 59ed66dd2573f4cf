--- What all sources share that wait for clients: those of listen, and those of other rooms on the
--- socket of engine/connectors/sockets/receive_listen.h. Their options are the group `listener`.
local collections = require "tidemill.values.collections"
local formats = require "tidemill.api.formats"
local options = require "tidemill.api.options"
local tls = require "tidemill.api.tls"
local urls = require "tidemill.api.url"

local M = {}

---@class tidemill.Protocol
---@field source string the kind of its receiver
---@field token_rule string where a client puts the token, for a message
---@field complete? fun(checked: table, settings: table) adds the protocol's own settings

--- Give an option another default. The declaration, which other methods share, does not change.
---@param schema table
---@param name string
---@param default string|integer
---@return table schema
function M.with_default(schema, name, default)
   schema[name] = collections.merged(schema[name])
   schema[name].default = default
   return schema
end

---@param what string the method, for messages
---@param port any
---@param min integer
---@return integer port
function M.check_port(what, port, min)
   local number = tonumber(port)
   if not number or number ~= math.floor(number) or number < min or number > 65535 then
      options.fail("%s: the port must be a whole number from %d to 65535, not %s", what, min,
         options.show(port))
   end
   return number
end

--- Whether strangers are kept out.
local function is_guarded(checked, settings)
   return checked.token or checked.signature ~= nil or settings["tls.ca_file"]
end

--- The node of a source that listens. Beyond loopback, its clients must prove who they are.
---@param what string the method, for messages
---@param protocol tidemill.Protocol
---@param target string its URL
---@param checked table its options
---@param settings table with the address to listen on
---@return table node
function M.make(what, protocol, target, checked, settings)
   local token, host = checked.token, settings.host
   tls.take(what, checked, settings, true)
   if settings.tls and not host then
      options.fail("%s: a unix socket has no TLS; only its owner can connect to it", what)
   elseif token and (token == "" or #token > 256 or token:find("[%z\r\n]")) then
      options.fail("%s: token must be 1 to 256 bytes without a line end", what)
   elseif host and not urls.is_loopback(host) and not is_guarded(checked, settings) then
      options.fail('%s: %s can be reached from other machines; set token = "...", which %s, or '
         .. "listen on 127.0.0.1", what, host, protocol.token_rule)
   end
   settings.clients, settings.token = checked.max_clients, token
   if protocol.complete then protocol.complete(checked, settings) end
   return {
      source = protocol.source, target = target, is_received = true,
      has_requests = settings.has_requests,
      options = formats.check(what, checked, false), settings = settings,
   }
end

return M
