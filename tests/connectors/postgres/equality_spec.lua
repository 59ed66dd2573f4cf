-- Goal: keys that PostgreSQL holds equal become the same. Method: examples;
-- test_follow_keys.py asks a server.
local equality = require "tidemill.connectors.postgres.equality"

local function type_of(...)
   local names = {}
   for _, name in ipairs { ... } do names[name] = true end
   return { names = names, parts = {} }
end

local function converted(key, own, ...)
   local convert = equality.converter(type_of(own, ...), type_of(own), true)
   return convert and convert(key) or key
end

it("citext ignores case as the server does, but not against text", function()
   assert.same("åsa", converted("ÅSA", "citext AaSsÅå"))
   assert.same("Åsa", converted("ÅSA", "citext AaSs"))
   assert.same("ı", converted("I", "citext Iı"))
   assert.same("ANN", converted("ANN", "citext AaNn", "text"))
   assert.same({ "a", { "a" } }, converted({ "A", { "A" } }, "citext[] Aa"))
end)

it("blanks count against text, but not against varchar", function()
   assert.same({ "a", "a " },
      { converted("a ", "varchar", "bpchar"), converted("a ", "text", "bpchar") })
end)

it("a text meets a uuid in each spelling that the server reads", function()
   local uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
   for _, text in ipairs { uuid:upper(), "{" .. uuid .. "}", "A0EEBC999C0B4EF8BB6D6BB9BD380A11",
      "a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11" } do
      assert.same(uuid, converted(text, "text", "uuid"))
   end
   assert.same(("G"):rep(32), converted(("G"):rep(32), "text", "uuid"))
   assert.is_nil((equality.converter(type_of("uuid", "text"), type_of("uuid"), true)))
end)

it("a local time is in the server's zone", function()
   assert.same("2024-05-01T00:00:00", converted("2024-05-01", "date", "timestamp"))
   assert.same("2024-04-30T22:00:00.25+00:00",
      converted("2024-05-01T00:00:00.25", "timestamp", "timestamptz Europe/Oslo"))
   local _, doubt = equality.converter(type_of("date", "timestamptz <+3>x"), type_of("date"), true)
   assert.matches("does not know the server's zone", doubt)
end)

it("an interval is counted in days", function()
   assert.same("391 days 01:00:00.5", converted("1 year 1 mon 25:00:00.5", "interval"))
   assert.same("-01:00:00", converted("-1 days +23:00:00", "interval"))
end)

it("the first edition converts nothing, and warns only if that matters", function()
   local convert, doubt = equality.converter(type_of("int8", "numeric"), type_of("int8"), false)
   assert.is_nil(convert)
   assert.matches("int8 and numeric", doubt)
   assert.same({}, { equality.converter(type_of("int4", "int8"), type_of("int4"), false) })
end)
