-- Goal: Tab and help know the prompt's methods. Method: texts up to the cursor.
local prompt_world = require "prompt_world"
local completion = require "tidemill.tools.completion"
local manual = require "tidemill.tools.manual"

it("methods, their options and their fields are completed", function()
   prompt_world.with({ { '{"price":1}\n' } }, function(enter, world)
      enter "mill.stream{}"
      for text, wanted in pairs {
         ["_:sor"] = "t_by", ['_:export("a", { rep'] = "lace", ['_:select("a", "pr'] = "ice",
         ['_:summarize { n = mill.count(), s = mill.sum("pr'] = "ice",
         ["_:filter(e -> e.pr"] = "ice", ["_:select { x = |e| -> e.pr"] = "ice",
      } do
         assert.equal(wanted, (completion.complete(world, text, 80)), text)
      end
   end)
end)

it("each has its help", function()
   for name in pairs(require("tidemill.api.questions").METHODS) do
      assert.matches("stream:" .. name .. "%b(), at a prompt",
         table.concat(manual.lines(name, true)))
   end
end)
