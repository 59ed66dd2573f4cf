-- Goal: reading does not depend on how the bytes arrive. Method: each size of pieces.
local half = require "half"
local played = require "played_host"

local function socket_of(text, size)
   local at = 1
   local net, calls = played.net { receive = function()
      at = at + size
      return text:sub(at - size, at - 1)
   end }
   return net.tcp { host = "127.0.0.1", port = 1 }, calls
end

it("reads lines and sizes", function()
   for size = 1, 16 do
      local s = socket_of("ab\r\n\n1\n345c\n!", size)
      assert.same({ "ab", "", "", "1\n345", "c", "!", false },
         { s:line(), s:line(), s:read(0), s:read(5), s:line(), s:read(), s:wait(1) })
      assert.matches("has not answered for 30 s", half.failure(s.line, s))
   end
end)

it("closes if plain text is unread when TLS begins", function()
   local s, calls = socket_of("go\nmore\n", 99)
   s:line()
   assert.matches("before TLS began", half.failure(s.start_tls, s))
   assert.matches("is closed", half.failure(s.write, s, "password"))
   assert.equal("connect receive close", table.concat(calls, " "))
end)
