-- Goal: events wait for the sources of the tables that they are joined with, and no sources wait
-- for each other. Method: plans of bare nodes.
require "half"
local table_sources = require "tidemill.compile.table_sources"

local a, b, c = { source = true }, { source = true }, { source = true }

local function table_of(input) return { input = input, is_table = true, changes = {} } end
local function join(events, rows)
   return { inputs = { events, rows }, awaited_side = 2, kind = "join", line = "job.lua:1" }
end

local plan

local function find(...)
   plan = { sources = { a, b, c }, source_of = { [a] = 1, [b] = 2, [c] = 3 }, stages = {} }
   plan.notes = {}
   for i, node in ipairs { ... } do plan.stages[i] = { node = node } end
   return table_sources.find(plan)
end

it("events wait for each table behind their join", function()
   local first, second = table_of(b), table_of(c)
   local is_table, awaits = find(first, second, join(a, { inputs = { first, second } }))
   assert.same({ [2] = true, [3] = true }, is_table)
   assert.same({ { 2, 3 }, {}, {} }, awaits)
end)

it("nothing waits for rows that are no table, or for its own source", function()
   local own = table_of(a)
   assert.same({ {}, {}, {} }, select(2, find(join(a, { input = b }), own, join(a, own))))
end)

it("the last join of a circle does not wait", function()
   local _, awaits = find(join(a, table_of(b)), join(b, table_of(c)), join(c, table_of(a)))
   assert.same({ { 2 }, { 3 }, {} }, awaits)
   assert.matches("cannot wait for the first rows", plan.notes[1])
end)

it("running results are a table, which drives nothing after the join", function()
   local joined = join(a, { input = b, stage = "windows", changes = {} })
   assert.same({ { [2] = true }, { { 2 }, {}, {} } }, { find(joined) })
   assert.same({ 1 }, table_sources.driving(plan, { input = joined }))
end)

it("an empty table is awaited only if that delays no result", function()
   local function needs_rows(joined, ...)
      joined.job = { edition = require("tidemill.api.editions").new(2) }
      local _, awaits = find(joined)
      plan.outputs = { { node = { input = joined } } }
      for i, node in ipairs { ... } do plan.outputs[i + 1] = { node = node } end
      return table_sources.needs_rows(plan, awaits, 2)
   end
   local function inner(rows)
      local node = join(a, rows)
      node.needs_match = true
      return node
   end
   assert.is_true(needs_rows(inner(table_of(b)), b, c))
   assert.is_nil(needs_rows(inner(table_of(b)), a))
   local joined = inner(table_of(b))
   assert.is_true(needs_rows(joined, join(joined, table_of(c))))
   assert.is_nil(needs_rows(joined, { inputs = { joined, c } }))
   assert.is_nil(needs_rows(inner(table_of { inputs = { b, c } })))
   assert.is_nil(needs_rows(join(a, table_of(b))))
end)

it("a cluster is told what cannot wait for other instances", function()
   local node = { kind = "alert", line = "job.lua:1", alert = {}, awaits_snapshots = true }
   find()
   table_sources.note_cluster(plan, node, true)
   assert.same({}, plan.notes)
   plan.cluster = {}
   table_sources.note_cluster(plan, node, true)
   table_sources.note_cluster(plan, node, false)
   table_sources.note_cluster(plan, { kind = "running", line = "job.lua:2" }, false)
   assert.equal(2, #plan.notes)
   assert.matches("event_time%(%) before it", plan.notes[1])
   assert.matches("a part of a table", plan.notes[2])
   node.alert.hold = 1000
   table_sources.note_cluster(plan, node, false)
   assert.equal(2, #plan.notes)
   node.is_by_time = true
   table_sources.note_cluster(plan, node, false)
   assert.equal(3, #plan.notes)
end)
