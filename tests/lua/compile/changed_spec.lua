-- Goal: mill.with makes no table only where it ends the function, and a stage takes the bytes.
-- Method: the text of loops. tests/e2e/test_bytes.py compares the rows of whole jobs.
local half = require "half"

local EVENTS = 'job:file_stream("in", { format = "json" }):event_time("t")'
local STATE = ":map_with_state(print):print()"

local function is_bytes(body, after)
   local chain = (":map(function(e) %s end)%s"):format(body, after or ':key_by("a")' .. STATE)
   return half.loop(EVENTS .. chain):find("= with%d+%(") ~= nil
end

it("a function that ends with mill.with is rewritten", function()
   assert.is_true(is_bytes "return mill.with(e, { a = 1 })")
   assert.is_true(is_bytes "local x = e.a or 2 return mill.with(e.b or e, { a = x })")
   assert.is_true(is_bytes("return mill.with(e, {})", ':key_by({ "a", "b" })' .. STATE))
end)

it("no other function is", function()
   assert.is_false(is_bytes "if e.a then return e end return mill.with(e, { a = 1 })")
   assert.is_false(is_bytes "return (e.a and print or mill.with)(e, { a = 1 })")
   assert.is_false(is_bytes "return (mill.with and e.f)(e, { a = 1 })")
   assert.is_false(is_bytes "return mill.pick(e, 'a')")
   assert.is_false(is_bytes "return mill.with(e, print())")
end)

it("nothing but the key may be read before the stage", function()
   local body = "return mill.with(e, { a = 1 })"
   assert.is_false(is_bytes(body, ":key_by(print)" .. STATE))
   assert.is_false(is_bytes(body, ':key_by("a"):filter(print)' .. STATE))
   assert.is_false(is_bytes(body, ':key_by("a"):reduce_by_key(print):print()'))
end)
