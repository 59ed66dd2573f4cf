-- Goal: the graph before join_latest has what its table needs, and no more. Method: the stages of
-- plans. table_versions.case and test_table_versions.py have the rows.
local half = require "half"
local inputs = require "tidemill.api.inputs"

local TIMED = "local a = values:event_time('t'):key_by('k') "

local function states_of(text)
   local names = {}
   for _, node in ipairs(inputs.find(half.last_node(TIMED .. text), "stage")) do
      names[#names + 1] = node.name or node.kind
   end
   return names
end

it("the table itself is not read, and its states are named after the join", function()
   assert.same({ "j.versions", "j" }, states_of "a:join_latest(a:latest():filter('x')):named('j')")
end)

it("rows that may share a key get a second stage", function()
   assert.same({ "j.versions", "j.versions2", "j.newest", "j" },
      states_of "a:join_latest(a:latest():union(a:latest())):named('j')")
end)

it("the steps fit into one loop", function()
   for _, steps in ipairs { (":filter('x')"):rep(24), (":flat_map_values('x')"):rep(4) } do
      local message = half.plan_refusal(TIMED .. "a:join_latest(a:latest()" .. steps .. ")")
      assert.truthy(message:find("Combine some of them", 1, true), message)
   end
end)
