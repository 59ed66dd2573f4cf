-- Goal: latest() orders by event time where there is one, and refuses a ttl that it cannot keep.
-- Method: the settings of its stage.
local changing = require "changing"
local latest = require "tidemill.operators.changes.latest"

local function settings_of(text) return latest.describe(changing.node(text)).settings end

it("it orders by event time only if the stream has one", function()
   assert.is_true(settings_of("rows()").is_by_time)
   assert.is_false(settings_of("values:map_to_pair(f):latest()").is_by_time)
end)

it("ttl is for events without windows", function()
   assert.equal(60e3, settings_of("keyed:latest { ttl = '1m' }").ttl_ms)
   changing.is_refused("closed():latest { ttl = '1m' }", "take no ttl")
   changing.is_refused("totals():latest { ttl = '1m' }", "Put updates%(%) before it")
end)

it("it needs pairs", function() changing.is_refused("values:latest()", "works on pairs") end)

it("it refuses a union of events and changing rows, whose events a refresh would lose", function()
   local events = "values:key_by('k')"
   changing.is_refused("totals():union(" .. events .. "):map_values(tostring):latest()",
      "put latest%(%) after the events too")
end)
