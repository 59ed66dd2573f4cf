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

it("so has any other function, and a send that returns false", function()
   local function no() return nil, "no" end
   local function read(_, _, _, give) give("a", 1) end
   for _, c in ipairs { { read = no }, { read = read, open = no }, { read = read, ack = no } } do
      assert.same({ nil, "no", false }, { played.open(c):read() })
   end
   local s = played.open { send = function() return false end, read_mark = no, put_mark = no }
   assert.same({}, { s:read_mark("a"), s:put_mark("a", "m"), (s:send({ "a" }, { prefix = "p" })) })
end)

it("gets no secret that the job has not given", function()
   local ok, why = pcall(played.open, { send = print, check = function(o) o.a = "${secret:A}" end })
   assert.is_false(ok)
   assert.matches("only the job can give", why)
end)

it("neither stores nor logs a secret that is escaped for a URL", function()
   local s, calls = played.open({ options = { key = "secret" }, read = function(_, _, net, give)
      give("a", "?k=open%2Bsesame")
      net.warn("odd", "?k=open%2Bsesame")
   end }, { secret = "open+sesame" }, { key = "${secret:A}" })
   s:read()
   assert.not_matches("sesame", calls.give[1].position .. calls.figure[1].message)
   assert.equal("?k=open%2Bsesame", s:last_position())
end)
