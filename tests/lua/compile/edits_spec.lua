-- Goal: copies are partial only if all that comes after them in the loop is known.
-- Method: the text of loops. tests/e2e/test_edits.py compares the rows of whole jobs.
local half = require "half"

local function is_partial(after)
   local loop = half.loop([[job:file_stream("in", { format = "json" })
      :map(function(e) local t = mill.copy(e) t.a = nil return t end)]] .. after)
   return loop:find("drop_partials()", 1, true) ~= nil
end

it("outputs and shuffles that only write a record take partial tables", function()
   assert.is_true(is_partial ":to_stdout()")
   assert.is_true(is_partial ":filter('b'):to_files('out', { partition_by = 'c' })")
   assert.is_true(is_partial ":key_by('b'):group_by_key():to_stdout()")
end)

it("all others get whole tables", function()
   assert.is_false(is_partial ":filter(function(t) return next(t) end):to_stdout()")
   assert.is_false(is_partial ":count_by_value():to_stdout()")
   assert.is_false(is_partial ":to_files('out', { partition_by = function(t) return t end })")
end)
