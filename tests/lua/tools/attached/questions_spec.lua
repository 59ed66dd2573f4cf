-- Goal: a state is read only if its stream is used, and then once.
-- Method: the prompt's world, with a reader that counts.
local half = require "half"
local engine = require "fake_engine"
local job_answers = require "tidemill.tools.job_answers"
local playground = require "tidemill.tools.playground"
local questions = require "tidemill.tools.attached.questions"

function engine.give_way() end

local f, world, reads
before_each(function()
   f, reads, engine.answers = {}, 0, { ask = { {} } }
   world = half.with_own_strings(function()
      return playground.new(nil, nil, nil, { answers = job_answers.new(), open = {} })
   end)
   questions.add(f, world, "d", { state = function()
      reads = reads + 1
      return { folder = "rows", shape = "pairs" }, {}
   end })
end)

it("reads at once for a question", function()
   world:rewrite 's = state("a")'
   assert.is_true(world:is_stream(f.state "a"))
   assert.equal(1, reads)
end)

it("reads a glance when a later entry uses it", function()
   world:rewrite 'state("a")'
   local glance = f.state "a"
   assert.is_true(world:is_stream(glance))
   assert.equal(0, reads)
   world:rewrite "_:keys()"
   assert.is_true(world:is_stream(glance:keys()))
   assert.is_true(glance.node.keyed)
   assert.equal(1, reads)
end)

it("refuses wrong arguments", function()
   assert.matches("name of an operator", half.failure(f.state, 5))
   assert.matches("filter", half.failure(f.dead_letters, "map"))
end)
