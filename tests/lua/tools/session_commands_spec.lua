-- Goal: save writes a script that runs, once; help answers; what cannot be done says why.
local half = require "half"
local engine = require "fake_engine"
local evaluation = require "tidemill.tools.evaluation"
local playground = require "tidemill.tools.playground"
local session_commands = require "tidemill.tools.session_commands"

--- Type entries. @return what the last one answered, or its error; what was written
local function enter(...)
   local entries = { ... }
   return half.capture(half.with_own_strings, function()
      local world, answer = playground.new(), nil
      for _, text in ipairs(entries) do
         local result = evaluation.run(world, text)
         world:keep(text, result)
         if result.values.n > 0 then world:show(result.values[1], text, 80) end
         local ok, lines = pcall(world.answer, world)
         answer = ok and table.concat(lines, "\n") or lines
      end
      return answer
   end)
end

local path

before_each(function()
   path = os.tmpname()
   os.remove(path)
   engine.answers = { steps = { { "2\n" } } }
end)

after_each(function()
   os.remove(path)
   engine.answers = {}
end)

it("a script is saved with its test, and not over another file", function()
   local save = ("save(%q)"):format(path)
   local _, out = enter("s = mill.stream{1}", "s:map(function(x) return 2 * x end)", save, save)
   assert.truthy(out:find(path .. " is saved; its test: ", 1, true), out)
   local text = half.read(path)
   assert.truthy(text:find("\ns\n   :map(function(x) return 2 * x end)\n   :print()\n", 1, true))
   assert.truthy(text:find("t:expect {\n      2,\n   }", 1, true), text)
   assert.equal(path .. (" exists; save(%q, true) replaces it"):format(path),
      (enter("mill.stream{1}", save)))
end)

it("what cannot be done says why", function()
   assert.truthy(enter("save 'x.lua'"):find("there is no stream yet", 1, true))
   assert.equal('write save "job.lua"', (enter("mill.stream{1}", "save()")))
   assert.equal('save it first: save "job.lua"', (enter("mill.stream{1}", "run")))
end)

it("help answers from the reference", function()
   assert.equal("stream:keys()", session_commands.help("keys")[1])
   assert.same({ "the reference has no zz" }, session_commands.help("zz"))
   assert.truthy(enter("help"):find("?filter", 1, true))
   for value, name in pairs { ["mill.avg"] = "mill.avg", ["mill.stream{1}.keys"] = "keys",
      ["mill.json.encode"] = "mill.json.encode" } do
      assert.equal(table.concat(session_commands.help(name), "\n"), enter("help(" .. value .. ")"))
   end
   assert.equal("help needs a name, as in ?filter", enter("help(5)"))
end)
