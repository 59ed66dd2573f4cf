-- Goal: top_keys is refused where it could not see all keys of a window. Method: scripts that end
-- with one call. The rows: tests/operators/windows/top_keys.case.
local half = require "half"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") local function f() end '
   .. 'local keyed = job:queue_stream({}):event_time("t"):map_to_pair(f) '

it("it needs the final results of one kind of window", function()
   for text, reason in pairs {
      ["session('1m'):count()"] = "each key has sessions of its own",
      ["reduce_by_key(f)"] = "the largest records of a batch are top",
      ["tumbling('1m'):count():map_to_pair(f)"] = "map_to_pair at .* drops these",
      ["tumbling('1m'):count():union(keyed:tumbling('1h'):count())"] = "has different windows",
      ["tumbling('1m'):summarize { n = mill.count() }"] = 'top_keys%(3, "n"%)',
   } do
      local ran, message = pcall(half.load, HEAD .. "keyed:" .. text .. ":top_keys(3) return job")
      assert.is_false(ran, text)
      assert.truthy(tostring(message):find(reason), text .. ": " .. tostring(message))
   end
end)
