-- Goal: a row has the parts of its message in their order, or is an error. Method: rows of strings,
-- compared with their msgpack. tests/kafka shows what a consumer gets for other values.
local half = require "half"
local messages = require "tidemill.connectors.kafka.messages"

local function row(form, v, k)
   local b = half.buffer()
   form.bytes_max = 200
   messages.writer(form, { keyed = k ~= nil })(b.pointer, v, k)
   return b.text()
end

it("a pair gives key and value, and nil a tombstone", function()
   assert.equal("\x93\xc0\xc0\xa1v", row({}, "v"))
   assert.equal("\x93\xc0\xa1k\xc0", row({}, nil, "k"))
end)

it("functions get the pair as it came", function()
   local function both(k, v) return k .. v end
   assert.equal("\x93\xa2kv\xa2kv\xa1v", row({ topic = both, key = both }, "v", "k"))
end)

it("headers are sorted", function()
   assert.equal("\x99\xc0\xc0\xa1v\xa1a\xa1x\xa1b\xa1y\xa1c\xa1z",
      row({ headers = { c = "z", a = "x", b = "y" } }, "v"))
end)

it("a timestamp follows the value", function()
   local function at(ms) return { timestamp = function() return ms end } end
   assert.equal("\x94\xc0\xc0\xa1v\xcf\0\0\1\0\0\0\0\2", row(at(2 ^ 40 + 2.5), "v"))
   assert.equal("\x93\xc0\xc0\xa1v", row(at(nil), "v"))
   for _, wrong in ipairs { 0, 0 / 0, 1714557600000000, "2024-05-01" } do
      assert.matches("time must return milliseconds", half.failure(row, at(wrong), "v"))
   end
end)

it("what a broker would refuse is an error", function()
   assert.matches("message.max.bytes is 200", half.failure(row, {}, ("v"):rep(150)))
   assert.matches("the name of a topic", half.failure(row, { topic = tostring }, "a b"))
end)

it("a withdrawal is a tombstone under the topic and the key that the row has claimed", function()
   local function city(_, v) return v.city end
   local form = { topic = city, key = "user", bytes_max = 200,
      headers = function(k, v) return { from = city(k, v) } end }
   local claim = messages.target(form, { keyed = true }).key_of("k", { city = "a", user = "u" })
   local b = half.buffer()
   messages.writer(form, { keyed = true, deletes = true })(b.pointer, { city = "b", user = "v" },
      "k", nil, nil, nil, claim)
   assert.equal("\x95\xa1a\xa1u\xc0\xa4from\xa1b", b.text())
end)

it("a changing row needs a key", function()
   local key_of = messages.target({ key = function() end }, {}).key_of
   assert.matches("needs a key", half.failure(key_of, "v"))
end)

it("after running, a topic gets tombstones only with latest", function()
   for steps, kind in pairs { [""] = "filter", [":latest()"] = "current_rows" } do
      local plan = half.plan(('values:key_by("a"):running():last():filter(print)%s'
         .. ':to_kafka { brokers = "b:1", topic = "t", key = "b" }'):format(steps))
      assert.equal(kind, plan.outputs[1].node.input.kind)
   end
end)
