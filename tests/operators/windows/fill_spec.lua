-- Goal: the options of fill are checked, and it changes no identity. Method: scripts that end with
-- one call. The rows: tests/operators/windows/fill.case, e2e_fill.py.
local half = require "half"
local graph = require "tidemill.compile.graph"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") local function f() end '
   .. 'local keyed = job:queue_stream({}):event_time("t"):map_to_pair(f) '

local function last_node(text)
   local nodes = half.load(HEAD .. "keyed:" .. text .. " return job").nodes
   return nodes[#nodes]
end

it("what cannot be filled is refused with the reason", function()
   for text, reason in pairs {
      ["session('1m', { fill = 0 })"] = "a session is made of its records",
      ["tumbling('1m', { fill = 0, emit = 'update' })"] = "remove one of them",
      ["tumbling('1m', { fill_for = '1h' })"] = "fill_for needs fill",
      ["sliding('2m', '1m', { fill_gaps_only = true })"] = "fill_gaps_only needs fill",
      ["tumbling('1m', { fill = { n = f } })"] = "cannot have a function",
      ["tumbling('1s', { fill = 0, fill_for = '2d' })"] = "fill_for must be at most",
      ["tumbling('1s', { fill = 'linear' }):avg()"] = "would be that text in each filled row",
      ["latest():tumbling('1s', { fill = 0 }):avg()"] = "fill",
   } do
      local ran, message = pcall(last_node, text)
      assert.is_false(ran, text)
      assert.truthy(tostring(message):find(reason), text .. ": " .. tostring(message))
   end
end)

it("a text is a value where the results need not be numbers", function()
   assert.equal("none", last_node("tumbling('1s', { fill = 'none' }):last()").constant)
end)

it("a name and the places of later operators are those without fill", function()
   assert.equal("n", last_node("tumbling('1s', { fill = 0 }):count():named('n')").input.name)
   assert.equal(graph.place_of(last_node("tumbling('1s'):count():tumbling('1m'):sum()")),
      graph.place_of(last_node("tumbling('1s', { fill = 0 }):count():tumbling('1m'):sum()")))
end)
