-- Goal: the order of calls that the guarantees need. Method: a played host.
local played = require "played_host"

it("acknowledges after a sync: at the start, and before it sleeps", function()
   local s, calls = played.open({
      read = function(_, position, net, give) give("a", position + 1) net.sleep(5) end,
      ack = function(_, position, net) net.gauge("at", position) end,
   }, nil, nil, { position = "1", once = true })
   assert.equal("idle", s:read())
   assert.equal("sync figure give sync figure sleep", table.concat(calls, " "))
   assert.same({ 1, 2 }, { calls.figure[1].value, calls.figure[2].value })
end)

it("a failed read keeps neither its changes of the position nor its state", function()
   local seen = {}
   local s = played.open({ read = function(_, position, net, give)
      seen[#seen + 1] = { position.n, net.state.n }
      position.n, net.state.n = 2, 2
      give("a", position)
   end }, { give = function() return nil, "full" end }, nil, { position = '{"n":1}' })
   for _ = 1, 2 do assert.matches("give: full", (select(2, s:read()))) end
   assert.same({ { 1 }, { 1 } }, seen)
end)

it("pauses if there is nothing new, and warns of a page that repeats", function()
   local page = {}
   local s, calls = played.open { read = function(_, _, _, give) give(page, nil) end }
   assert.same({ "idle", 1000 }, { s:read(), calls.sleep[1].ms })
   page = { "a" }
   assert.same({ "more", "more" }, { s:read(), s:read() })
   assert.same({ 1, "repeated_pages" }, { #calls.figure, calls.figure[1].name })
end)

it("a read that only pauses does not end the input", function()
   local s = played.open { read = function(_, _, net) net.pause(5) end }
   assert.equal("more", s:read())
end)

it("refuses a position that would not come back", function()
   for position, message in pairs { [("x"):rep(62000)] = "60 KiB", ["\255"] = "UTF%-8" } do
      local s, calls = played.open { read = function(_, _, _, give) give("a", position) end }
      assert.matches(message, (select(2, s:read())))
      assert.is_nil(calls.give)
   end
end)

it("a send that returns nil and a message has failed", function()
   local s = played.open { send = function() return nil, "no" end }
   assert.same({ nil, "no", false }, { s:send({ "a" }, { prefix = "p" }) })
end)
