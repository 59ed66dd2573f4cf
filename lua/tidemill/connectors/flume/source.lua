--- job:flume: the events that the avro sinks of Flume send.
local listener = require "tidemill.connectors.sockets.listener"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local urls = require "tidemill.api.url"

-- Without a format, the receiver writes each event as JSON.
local OPTIONS = listener.with_default(rooms.options("Job", "flume"), "format", "json")
local PROTOCOL = { source = "flume", token_rule = 'each event must have as its header "token"' }

return function(_, given)
   local checked = options.check("flume", OPTIONS, given)
   local shown = checked.host:find("^%x*:") and "[" .. checked.host .. "]" or checked.host
   local settings = {
      scheme = "flume", host = urls.address(shown),
      port = listener.check_port("flume", checked.port, 0),
      body_format = given.format and checked.format,
   }
   if not settings.host then
      options.fail("flume: host must be an IP address, not %s", options.show(checked.host, true))
   end
   local target = ("flume://%s:%d"):format(shown, settings.port)
   return listener.make("flume", PROTOCOL, target, checked, settings)
end
