-- Goal: what is made from a text is kept, up to a limit; a result that is too large is an error.
local calls = require "tidemill.api.text.calls"
local codings = require "tidemill.api.text.codings"
local half = require "half"

it("a thing is made once, until a thousand others were made", function()
   local get = calls.cached(function(key) return { key } end)
   local first = get("a")
   for i = 1, 999 do get(tostring(i)) end
   assert.equal(first, get("a"))
   get("one more")
   assert.not_equal(first, get("a"))
end)

it("a result has a limit", function()
   assert.matches("mill.hex.encode: the result is larger than 112 MiB",
      half.failure(codings.hex.encode, ("a"):rep(57 * 2 ^ 20)))
   assert.equal("61", codings.hex.encode("a"))
end)
