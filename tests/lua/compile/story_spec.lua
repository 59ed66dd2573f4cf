-- Goal: only a plan that tells a story has code for it, in the loops before and after a stage.
-- Method: the text of loops. tests/e2e/test_replay.py runs them.
local half = require "half"
local codegen = require "tidemill.compile.codegen"
local script = require "tidemill.compile.script"

local function loops(story)
   local plan = half.with_own_strings(script.plan, { path = "job.lua", modules = {}, args = {},
      overrides = {}, text = [[
      local job = require("tidemill").job("test")
      job:file_stream("in", { format = "json" }):key_by("k")
         :map_with_state(function(k) return k end):to_files("out")
      return job ]] })
   plan.story = story
   local texts = {}
   for i, segment in ipairs(plan.segments) do
      texts[i] = table.concat(codegen.generate(plan, segment, false).lines, "\n")
      assert(loadstring(texts[i]))
   end
   return texts
end

it("a job's loops have no code for a story", function()
   assert.is_nil(table.concat(loops(nil)):find("story"))
end)

it("the loops of a story tell records, calls and rows", function()
   local texts = loops(require "tidemill.compile.story")
   for i, call in ipairs { "story.record(", "story.call(", "story.value(" } do
      assert.truthy(texts[i]:find(call, 1, true))
   end
end)
