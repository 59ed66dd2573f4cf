-- Goal: a table that was made of JSON is written with the texts of its numbers and with its nulls,
-- as far as the script has left them alone.
-- Method: copies of views of strings. tests/e2e/test_untouched.py has states and outputs.
local marks = require "tidemill.values.marks"
local records = require "tidemill.values.records"
local spelling = require "tidemill.values.spelling"
local views = require "tidemill.values.views"

local encode = records.json.encode

local function copy(text) return records.copy(views.of_string(text)) end

after_each(function() spelling.set_nulls "drop" end)

it("a number that the engine writes as it came has no text", function()
   local t = copy '{"a":1,"b":0.1,"c":0.30000000000000004,"d":1e-07,"e":-0,"f":[2.5]}'
   assert.is_nil(getmetatable(t))
   assert.is_nil(getmetatable(t.f))
end)

it("a text is written only while its number is there", function()
   local t = copy '{"a":1.50,"b":1e3,"c":-0.0,"d":1.0,"l":[1.0,2.0]}'
   assert.same({ a = 1.5, b = 1000, c = 0, d = 1, l = { 1, 2 } }, t)
   t.b, t.c, t.d, t.l[1], t.l[3] = 1001, 0, "x", 3, 4
   assert.equal('{"a":1.50,"b":1001,"c":0,"d":"x","l":[3,2.0,4]}', encode(t))
   t.a, t.b, t.c, t.d, t.l = nil, nil, nil, nil, nil
   assert.equal("{}", encode(t))
end)

it("mill.with writes what it sets anew, and leaves its record as it was", function()
   local t = copy '{"a":1.50,"b":1.0}'
   assert.equal('{"a":1.5,"b":1.0}', encode(records.with(t, { a = 1.5 })))
   assert.equal('{"a":1.500,"b":1.0}', encode(records.with(t, copy '{"a":1.500}')))
   assert.equal('{"a":1.50,"b":1.0}', encode(t))
end)

it("a null that is kept reads as nil, and gives way to a value", function()
   spelling.set_nulls "keep"
   local t = copy '{"c":null,"b":1,"a":null,"o":{"x":null}}'
   assert.same({ b = 1, o = {} }, t)
   assert.equal('{"a":null,"b":1,"c":null,"o":{"x":null}}', encode(t))
   assert.equal('{"a":2,"b":1}', encode(records.with(t, { a = 2, c = marks.null, o = marks.null })))
   assert.equal('{"a":null}', encode(records.pick(t, "a", "missing")))
end)

it("equal values are equal without their texts", function()
   spelling.set_nulls "keep"
   local t = copy '{"a":1.0,"l":[[2.0]],"o":{"x":null}}'
   assert.equal('{"a":1,"l":[[2]],"o":{}}', encode(spelling.plain(t)))
   assert.equal("\x82\xa1a\x01\xa1z\xc0", records.msgpack.encode(copy '{"a":1.0,"z":null}'))
end)
