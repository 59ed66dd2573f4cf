local doubts = require "tidemill.api.doubts"
local equality = require "tidemill.connectors.postgres.equality"
local half = require "half"
local keys = require "tidemill.formats.stream.keys"

local node = half.last_node "lines:key_by(tostring):running():count()"

local function count_warnings(...)
   local count, say, watch = 0, doubts.say, keys.make(nil, node).watch
   doubts.say = function() count = count + 1 end
   for _, key in ipairs { ... } do watch(key) end
   doubts.say = say
   return count
end

--- Each text, and what one byte more, less or in another case makes of it.
local function near(texts)
   local found = {}
   for _, text in ipairs(texts) do
      for i = 0, #text do
         local head, tail = text:sub(1, i), text:sub(i + 1)
         for _, made in ipairs { head:upper() .. tail, head .. "-" .. tail, head .. " " .. tail,
            head .. tail:gsub("^%-", ""), "{" .. head .. tail .. "}" } do
            found[made] = true
         end
      end
   end
   return found
end

it("of the keys that a followed table makes one, at most one is plain", function()
   local uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
   for types, texts in pairs {
      [{ "uuid", "text" }] = near { uuid, (uuid:gsub("%-", "")) },
      [{ "bpchar" }] = near { "a", "a " },
      [{ "inet", "cidr" }] = { ["10.0.0.1"] = 1, ["10.0.0.1/32"] = 1, ["::1"] = 1, ["::1/128"] = 1,
         ["::ffff:1.2.3.4"] = 1, ["::ffff:1.2.3.4/128"] = 1 },
      [{ "date", "timestamp", "timestamptz Europe/Oslo" }] = { ["2024-05-01"] = 1,
         ["2024-05-01T00:00:00"] = 1, ["2024-04-30T22:00:00+00:00"] = 1 },
   } do
      local all, plain, converted = { names = {} }, {}, 0
      for _, name in ipairs(types) do all.names[name] = true end
      local convert = equality.converter(all, { names = {}, is_open = true }, true)
      for text in pairs(texts) do
         local key = convert(text)
         converted = converted + (key == text and 0 or 1)
         if count_warnings(text) == 0 then
            assert.is_nil(plain[key], text)
            plain[key] = text
         end
      end
      assert.is_true(converted > 0, types[1])
   end
end)

it("plain keys are not, and each kind of the others once", function()
   assert.equal(0, count_warnings("", "ann", "1.5", -7, true, "10.0.0.0/8", "3/32", "2024-05-01",
      ("a"):rep(40), "AA:BB:CC:DD:EE:FF"))
   assert.equal(2, count_warnings("a ", "b ", 0.5, -1.5))
end)
