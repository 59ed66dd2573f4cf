-- Goal: the graph of a script knows who reads whom, and where each operator stands.
-- Method: the nodes of small jobs.
local half = require "half"
local graph = require "tidemill.compile.graph"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'local lines, values = job:text_file_stream("in"), job:queue_stream({}) '

local function load(text)
   return half.load(HEAD .. text .. " return job")
end

--- The numbers of nodes.
local function ids(nodes)
   local list = {}
   for i, node in ipairs(nodes) do list[i] = node.id end
   return list
end

it("a node is read by those that follow it and lead to an output", function()
   local job = load "local s = lines:map(print) s:print() s:filter(print) s:count():print()"
   local needed = graph.find_needed(job)
   assert.is_true(needed[job.nodes[1]])
   assert.is_nil(needed[job.nodes[2]], "no one reads the queue")
   assert.is_nil(needed[job.nodes[5]], "the filter leads nowhere")
   assert.same({ { node = job.nodes[4], input = 0 }, { node = job.nodes[6], input = 0 } },
      graph.find_readers(job, needed)[job.nodes[3]])
end)

it("a reader says which of its inputs it means", function()
   local job = load "lines:union(values, lines):print()"
   local readers = graph.find_readers(job, graph.find_needed(job))
   assert.same({ 0, 2 }, { readers[job.nodes[1]][1].input, readers[job.nodes[1]][2].input })
   assert.equal(1, readers[job.nodes[2]][1].input)
end)

it("a stage comes after those that it reads from", function()
   local job = load "lines:count():union(values:top(1, print)):count():print()"
   assert.same({ 3, 4, 6 }, ids(graph.order_stages(job, graph.find_needed(job))))
end)

it("a node has the numbers of its sources", function()
   local job = load "values:union(lines):map(print):print()"
   local nodes = job.nodes
   assert.same({ 1, 2 }, graph.sources_of({ [nodes[1]] = 1, [nodes[2]] = 2 }, nodes[4]))
end)

describe("the place of an operator", function()
   local function place(text)
      local job = load(text)
      return graph.place_of(job.nodes[#job.nodes])
   end

   it("is that of the kinds before it, whatever its name and line", function()
      local wanted = "(>text_file_stream+>queue_stream)>union>map>print"
      assert.equal(wanted, place "lines:union(values):map(print):print()")
      assert.equal(wanted, place '\nlines:union(values):named("both"):map(print):print()')
   end)

   it("has its last 1000 bytes", function()
      local long = place("lines" .. (":filter(print)"):rep(200) .. ":print()")
      assert.equal(1000, #long)
      assert.equal(">filter>filter>print", long:sub(-20))
   end)
end)

it("a label has the operator's name and its line", function()
   local nodes = load('lines:map(print):named("clean")').nodes
   assert.equal('map "clean" at job.lua:1', graph.label(nodes[3]))
   assert.equal("text_file_stream at job.lua:1", graph.label(nodes[1]))
   local join = half.last_node("local p = values:key_by(print) p:join(p)")
   assert.equal("join at job.lua:1", graph.label(join.input))
end)
