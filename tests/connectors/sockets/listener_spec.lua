-- Goal: a protocol gets its own defaults and settings, and no port is open to strangers.
-- Method: a protocol that only this spec has.
local half = require "half"
local listener = require "tidemill.connectors.sockets.listener"
local rooms = require "tidemill.api.rooms"

local PROTOCOL = {
   source = "made_up", token_rule = "each call must have",
   complete = function(_, settings) settings.is_complete = true end,
}

local function make(host, token)
   return listener.make("f", PROTOCOL, "x://a", { format = "text", max_clients = 3, token = token },
      { host = host })
end

it("another default leaves the declaration as it is", function()
   local clients = listener.with_default(rooms.group "listener", "max_clients", 7).max_clients
   assert.same({ 7, 65536 }, { clients.default, clients.max })
   assert.equal(1024, rooms.group("listener").max_clients.default)
end)

it("a protocol adds its settings, and needs a token beyond loopback", function()
   assert.same({ host = "::1", clients = 3, is_complete = true }, make("::1").settings)
   assert.equal("t", make("0.0.0.0", "t").settings.token)
   assert.matches("which each call must have", half.failure(make, "0.0.0.0"))
end)
