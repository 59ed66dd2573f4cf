-- Goal: keys and values become bytes only where a stage does nothing but write them.
-- Method: the text of loops. tests/e2e/test_bytes.py compares the rows of whole jobs.
local half = require "half"

local EVENTS = 'job:file_stream("in", { format = "json" }):event_time("t")'
local STATE = ":map_with_state(print):print()"

local function has(name, chain, segment)
   return half.loop(EVENTS .. chain, segment):find("[ =]" .. name .. "%d+%(") ~= nil
end

it("a field that is the key becomes no string", function()
   assert.is_true(has("key", ':key_by("a")' .. STATE))
   assert.is_true(has("key", ":key_by(function(e) return e.a end):group_by_key():print()"))
   assert.is_true(has("list_key", ':key_by({ "a", "b" })' .. STATE))
   assert.is_false(has("key", ':map(print):key_by("a")' .. STATE))
   assert.is_false(has("key", ':key_by("a"):filter(print)' .. STATE))
   assert.is_true(has("key", ':key_by("a"):tumbling("1s"):count():print()'))
end)

it("an object becomes no table", function()
   local pair = ":map_to_pair(function(e) return e.k, { a = e.a } end)"
   assert.is_true(has("pack", pair .. STATE))
   assert.is_true(has("pack", pair .. ':tumbling("1s"):list():print()'))
   assert.is_true(has("pack", ':key_by("k"):map_values(function(v) return { a = v } end)' .. STATE))
   assert.is_false(has("pack", pair .. ":reduce_by_key(print):print()"))
   assert.is_false(has("pack", pair .. ":print()"))
end)

it("a list that a function only returns is not made", function()
   local function makes_list(body, after)
      local chain = ':key_by("k"):tumbling("1s"):list():flat_map_values(function(l) %s end)%s'
      return half.loop(EVENTS .. chain:format(body, after), 2):find("values_of", 1, true) ~= nil
   end
   assert.is_false(makes_list("return l", STATE))
   assert.is_true(makes_list("table.sort(l) return l", STATE))
   assert.is_true(makes_list("return l", ":filter(print)" .. STATE))
   assert.is_true(makes_list("return l", ":print()"))
end)
