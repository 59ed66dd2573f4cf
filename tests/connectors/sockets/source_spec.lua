-- Goal: addresses and tokens are what they must be, or the error says what is wrong.
-- Method: the nodes that the methods make, and refused calls.
local half = require "half"
local node_of, refusal = half.source, half.job_refusal

describe("socket_text_stream", function()
   it("gives lines of a server", function()
      local node = node_of('\njob:socket_text_stream("example.org", 9999)')
      assert.same({ "socket_text_stream", "socket", "example.org:9999", "example.org", 9999 },
         { node.kind, node.source, node.target, node.settings.host, node.settings.port })
      assert.same({ format = "text" }, node.options)
      assert.equal("[::1]:1", node_of('job:socket_text_stream("::1", "1")').target)
      assert.equal(65535, node_of('job:socket_text_stream("a", 65535)').settings.port)
   end)

   it("says what it cannot", function()
      for _, wrong in ipairs { 'nil', '""', '"a b"', '"a/b"', '"a\\n"', "5" } do
         assert.truthy(refusal(("job:socket_text_stream(%s, 1)"):format(wrong))
            :find("^socket_text_stream: the host must be a name or an address, not "))
      end
      for _, wrong in ipairs { "nil", "0", "65536", "1.5", '"x"', "{}" } do
         assert.truthy(refusal(('job:socket_text_stream("a", %s)'):format(wrong))
            :find("^socket_text_stream: the port must be a whole number from 1 to 65535, not "))
      end
      assert.equal('socket_text_stream: unknown option "retry"; known are: encoding, format, '
         .. 'max_bytes_per_batch, max_records_per_batch, record_begins, record_wait, tls',
         refusal('job:socket_text_stream("a", 1, { retry = true })'))
   end)
end)

describe("listen", function()
   it("gives lines of clients", function()
      local node = node_of('\njob:listen("tcp://127.0.0.1:9999")')
      assert.same({ "listen", "listen", "tcp://127.0.0.1:9999", "127.0.0.1", 9999 },
         { node.kind, node.source, node.target, node.settings.host, node.settings.port })
      assert.same({ format = "text", max_clients = half.limit("LIMIT_CLIENTS_DEFAULT") },
         node.options)
      node = node_of('job:listen("unix:///run/a b.sock", { clients = 2, token = "x y" })')
      assert.same({ "/run/a b.sock", 0 }, { node.settings.path, node.settings.port })
      assert.same({ format = "text", max_clients = 2, token = "x y" }, node.options)
      assert.equal("127.0.0.1", node_of('job:listen("tcp://localhost:0")').settings.host)
      assert.equal("::1", node_of('job:listen("tcp://[::1]:1")').settings.host)
      assert.equal("rel.sock", node_of('job:listen("unix://rel.sock")').settings.path)
   end)

   it("says what it cannot", function()
      for _, wrong in ipairs { "nil", "5", '"127.0.0.1:1"', '"udp://127.0.0.1:1"',
         '"tcp://127.0.0.1"', '"tcp://example.org:1"', '"tcp://:1"', '"unix://"',
         '"tcp://127.0.0.1:1/x"' } do
         assert.truthy(refusal(("job:listen(%s)"):format(wrong))
            :find('^listen: write "tcp://127.0.0.1:9999", "unix:///path/to.sock", .* not '), wrong)
      end
      assert.equal('listen: the port must be a whole number from 0 to 65535, not "65536"',
         refusal('job:listen("tcp://127.0.0.1:65536")'))
      local path = ("x"):rep(108)
      assert.equal(('listen: the path of a unix socket can have at most 107 bytes, %q has 108')
         :format(path), refusal(('job:listen("unix://%s")'):format(path)))
      assert.equal("listen: clients = 0 is not allowed; it must be a whole number from 1 to 65536",
         refusal('job:listen("unix://a", { clients = 0 })'))
   end)

   it("asks for a token where others can come", function()
      for _, host in ipairs { "0.0.0.0", "192.168.1.2", "[::]", "[::2]", "128.0.0.1" } do
         local url = ("tcp://%s:1"):format(host)
         assert.equal(('listen: %s can be reached from other machines; set token = "...", which '
            .. "each client must send as its first line, or listen on 127.0.0.1")
            :format((host:gsub("[%[%]]", ""))), refusal(('job:listen("%s")'):format(url)))
         assert.equal(1, node_of(('job:listen("%s", { token = "t" })'):format(url)).settings.port)
      end
      assert.equal("127.9.9.9", node_of('job:listen("tcp://127.9.9.9:1")').settings.host)
      for _, wrong in ipairs { "", ("x"):rep(257), "a\\nb", "a\\r" } do
         assert.equal("listen: token must be 1 to 256 bytes without a line end",
            refusal(('job:listen("unix://a", { token = "%s" })'):format(wrong)))
      end
   end)
end)

describe("webhooks and syslog", function()
   it("give records", function()
      local node = node_of('job:listen("http://[::1]:1")')
      assert.same({ "/", "json" }, { node.settings.route, node.options.format })
      assert.equal("json", node_of('job:listen("syslog://localhost:1")').options.format)
   end)

   it("take a signature in place of a token, and keep its secret out of the options", function()
      local node = node_of('job:listen("http://0.0.0.0:1", { signature = { secret = "s" } })')
      assert.same({ "X-Hub-Signature-256", "s" },
         { node.settings.signature_header, node.settings.signature_secret })
      assert.is_nil(node.options.signature)
      for _, wrong in ipairs {
         '"sesame"', '{ "sesame" }', '{ secret = "" }', '{ secret = "sesame", header = "a b" }',
         '{ secret = "sesame", key = "sesame" }', '{ secret = "sesame", max_age = "1m" }',
         '{ secret = "sesame", scheme = "other" }',
      } do
         local why = refusal(('job:listen("http://[::1]:1", { signature = %s })'):format(wrong))
         assert.matches("signature", why)
         assert.is_nil(why:find("sesame"))
      end
   end)

   it("refuse wrong options", function()
      for text, wanted in pairs {
         ['listen("http://0.0.0.0:1/a")'] = "set token",
         ['listen("syslog://[::]:1")'] = "set token",
         ['listen("syslog://localhost:1", { zone = "Mars" })'] = "zone",
         ['listen("http://localhost:1x")'] = "write",
      } do
         assert.matches(wanted, refusal("job:" .. text))
      end
   end)
end)
