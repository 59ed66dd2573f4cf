-- Goal: wrong options of job:nats are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:nats { url = "nats://h", stream = "S", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      ['subject = "a.>.b"'] = "after >", ['metadata = true, format = "text"'] = "needs format",
      ['stream = "a.b"'] = "name of a stream", ['url = "http://h"'] = "nats://HOST",
      ['token = "plain"'] = "mill.secret",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)

it("v2 cuts a message into lines if its format has one record in each", function()
   local function cuts(module, given)
      local job = half.load(('local job = require(%q).job("j") '
         .. 'job:nats { url = "nats://127.0.0.1", stream = "a", %s } return job')
         :format(module, given))
      return job.nodes[1].connector.options.lines
   end
   assert.is_true(cuts("tidemill.v2", 'format = "logfmt"'))
   assert.is_false(cuts("tidemill.v2", 'format = "logfmt", lines = false'))
   assert.is_false(cuts("tidemill.v2", 'format = "json"'))
   assert.is_false(cuts("tidemill", 'format = "logfmt"'))
end)

it("a stream that was made again is read from the nanosecond after the last message", function()
   local use = half.load(('local job = require("tidemill").job("j") %s return job')
      :format(SCRIPT:format(""))).nodes[1].connector
   local function start_after(last_ms, last_ns)
      local nats, config = {}, nil
      function nats.ask(_, subject, body)
         config = subject:find("^CONSUMER") and body.config
         assert(not config, "enough")
         return { config = { retention = "limits" }, state = { first_seq = 1, last_seq = 1 } }
      end
      assert.error_matches(function()
         use.definition.read(use.options, { sequence = 5, last_ms = last_ms, last_ns = last_ns },
            { state = { nats = nats }, warn = function() end })
      end, "enough")
      return config.opt_start_time
   end
   assert.equal("2024-05-01T10:00:00.007000042Z", start_after(1714557600007, "000041"))
   assert.equal("2024-05-01T10:00:01.000000000Z", start_after(1714557600999, "999999"))
   assert.equal("2024-05-01T10:00:00.008000000Z", start_after(1714557600007, nil))
end)

it("a mirror that was behind the position gives only the messages after it", function()
   local use = half.load(('local job = require("tidemill").job("j") %s return job')
      :format(SCRIPT:format(""))).nodes[1].connector
   local nats, number, given = { max_payload = 1000, request = function() end }, 0, nil
   function nats.ask()
      return { config = { retention = "limits", mirror = {} }, name = "c", num_pending = 0,
         delivered = { stream_seq = 3 }, state = { first_seq = 1, last_seq = 3, messages = 0 } }
   end
   function nats.receive()
      number = number + 1
      if number > 3 then return { status = "404" } end
      return { subject = "a", headers = "", payload = tostring(3 + number),
         reply = ("$JS.ACK.S.c.1.%d.%d.171455760000000000%d.0"):format(3 + number, number, number) }
   end
   local function nothing() end
   use.definition.read(use.options, { sequence = 5, last_ms = 1714557600000, last_ns = "000002" },
      { state = { nats = nats }, warn = nothing, gauge = nothing, sleep = nothing },
      function(records) given = records end)
   assert.same({ "6" }, given)
end)
