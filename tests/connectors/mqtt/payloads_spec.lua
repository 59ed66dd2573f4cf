-- Goal: the format decides what is done to a payload, unless the script does. Method: scripts.
local half = require "half"
local payloads = require "tidemill.connectors.mqtt.payloads"

local SOURCE = 'job:mqtt { url = "mqtt://h", topics = "t", %s }'

it("binary data keep their NULs and line ends", function()
   assert.equal(129, half.source(SOURCE:format('format = "msgpack"')).settings.reading)
   for _, name in ipairs { "lines", "trim_nul" } do
      assert.matches(name .. " is an option of text formats",
         half.plan_refusal(SOURCE:format('format = "msgpack", ' .. name .. " = true")))
   end
end)

it("a test's payload is cut as that of a broker", function()
   local function split(given, payload)
      return payloads.split(payload, half.source(SOURCE:format(given)).settings.reading)
   end
   assert.same({ '{"n":1}', "{}" }, split('format = "json"', '[{"n":1}, {}]\0'))
   assert.same({ "a", "\255" }, split("lines = true", "a\r\n\n\255\n"))
   assert.same({ "" }, split("", ""))
   assert.matches("damaged", half.failure(split, "unpack = true", "\31\139\8 and so on"))
end)
