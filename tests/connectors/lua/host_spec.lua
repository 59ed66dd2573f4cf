-- Goal: calls reach C, and come back as plain data. Method: the engine's library.
local host = require "tidemill.connectors.lua.host"
local tuple = require "tidemill.connectors.lua.tuple"

it("returns a result, or nil and a message", function()
   local call = host.open()
   assert.equal(os.getenv("PATH"), call("secret", { text = "${secret:PATH}" }))
   assert.same({ nil, "sync cannot be called here" }, { call("sync") })
end)

it("joins repeated headers", function()
   local answer = { "", 200, 0, "x", "", "A", "1", "a", "2" }
   local call = host.over(function() return tuple.pack(answer) end)
   assert.same({ status = 200, body = "x", headers = { a = "1, 2" } },
      call("http", { url = "", timeout = 1 }))
end)
