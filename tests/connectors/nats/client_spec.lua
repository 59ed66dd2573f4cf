-- Goal: the client answers pings, and tells messages from notices. Method: a socket of a text.
local client = require "tidemill.connectors.nats.client"

it("a payload or a header that looks like the protocol is data", function()
   local input = 'INFO {"server_id":"a","client_id":1}\r\nPING\r\nINFO {}\r\n'
      .. "MSG a 1 10\r\nPING\r\n1234\r\nHMSG b 1  16 16\r\nNATS/1.0 503\r\n\r\n\r\n"
      .. "HMSG c 1 r.1 16 17\r\nNATS/1.0 503\r\n\r\nx\r\n"
   local socket, written, address = {}, nil, nil
   function socket.read(_, size)
      local bytes = input:sub(1, size)
      input = input:sub(size + 1)
      return bytes
   end
   function socket:line() return self:read(input:find("\n")):sub(1, -3) end
   function socket.write(_, bytes) written = bytes end
   local nats = client.connect({ url = "nats://[::1]" }, {
      job = "job", tcp = function(given) address = given return socket end,
   })
   assert.same({ host = "::1", port = 4222 }, address)
   assert.equal("PING\r\n1234", nats:receive().payload)
   assert.equal("PONG\r\n", written)
   assert.equal("503", nats:receive().status)
   local last = nats:receive()
   assert.same({ "r.1", "x" }, { last.reply, last.payload, last.status })
end)
