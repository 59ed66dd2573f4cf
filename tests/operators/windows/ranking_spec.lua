-- Goal: the options of top_keys that cannot work are refused. Method:
-- scripts that end with one call. The rows: tests/operators/windows/ranking.case.
local half = require "half"

local HEAD = 'local mill = require "tidemill.v2" local job = mill.job("test") '
   .. 'local keyed = job:queue_stream({}):event_time("t"):key_by { "shop", "item" } '

local function load(text) return half.load(HEAD .. "keyed:" .. text .. " return job") end

it("it refuses options that cannot work", function()
   for given, reason in pairs {
      ['partition_by = "shops"'] = 'names no part of the key, and running_sum at .* gives numbers',
      ["partition_by = 3"] = "partition_by: needs a function, not 3",
      ["rank = 1"] = "rank = 1 is not allowed",
      ['rank = "value"'] = 'other than "value"',
   } do
      local ran, message = pcall(load, 'running():sum("n"):top_keys(3, { ' .. given .. " })")
      assert.is_false(ran, given)
      assert.truthy(tostring(message):find(reason), given .. ": " .. tostring(message))
   end
end)
