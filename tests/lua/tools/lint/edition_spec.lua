-- Goal: `lint --edition 2` lists the lines that would differ, and no others. Method: small scripts.
local half = require "half"
require "fake_engine"
local lint = require "tidemill.tools.lint_command"

local function found_in(module, options, body)
   local text = ("local job = require(%q).job('j', { %s })\n"):format(module, options)
      .. "local pairs = job:queue_stream({}):key_by('k')\n" .. body .. "\nreturn job"
   local spec, list = { path = "job.lua", text = text, args = {}, overrides = {} }, {}
   for i, one in ipairs(half.with_own_strings(lint.check, spec, true)) do
      list[i] = ("%d %s %s"):format(one.line, one.code, one.text)
   end
   return table.concat(list, "\n")
end

local SETTLED = 'nulls = "drop", on_change = "keep"'

it("a default that differs is listed with the value that keeps it", function()
   assert.matches('^1 V201 [^\n]* write nulls = "drop"$',
      found_in("tidemill", 'on_change = "keep"', "pairs:print()"))
end)

it("a script that means the same in both editions has no finding", function()
   assert.equal("", found_in("tidemill", SETTLED, "pairs:running():count():print()"))
end)

it("another meaning and a refusal have their own codes and lines", function()
   assert.matches("^3 V201 key_by on pairs[^\n]*\n4 V202 [^\n]*per_batch[^\n]*$",
      found_in("tidemill", SETTLED, "pairs:key_by('a')\n:count():print()"))
end)

it("it also lists what v2 refuses only because an earlier step means something else", function()
   local found = found_in("tidemill", SETTLED, "local n = pairs:running():count()\n"
      .. "n:join(n)\n:map_with_state(print):print()")
   assert.matches("^4 V201 a join after[^\n]*\n5 V202 [^\n]*updates", found)
end)

it("a script of v2 has nothing to move", function()
   assert.equal("", found_in("tidemill.v2", "", "pairs:key_by('a'):print()"))
end)
