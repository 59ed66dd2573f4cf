-- Goal: at the prompt of a running job each function asks the job, and shows or gives the answer.
-- Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local attached = require "tidemill.tools.attached"

function engine.give_way() end

local function new()
   return (half.capture(half.with_own_strings, function() return attached.new("d") end))
end

local function call(name, answer, ...)
   engine.answers = { ask = answer }
   return half.capture(new().env[name], ...)
end

describe("the functions of a running job", function()
   it("give the state of a key as a value", function()
      assert.same({ count = 2 }, (call("state", { { { key = '"ann"', value = { count = 2 } } } },
         "total", "ann")))
      assert.same({ operator = "total", key = "ann" }, engine.asked.fields)
      assert.is_nil((call("state", { {} }, "total", "bob")))
   end)

   it("print the first states if nothing else is typed", function()
      engine.answers = { ask = { { { key = '"ann"', value = 2 } } } }
      local world = new()
      world:rewrite('state("total")')
      local _, out = half.capture(world.show, world, world.env.state "total")
      assert.equal('"ann"  2\n', out)
   end)

   it("list states from a key on", function()
      call("scan", { {} }, "total", "5", 3)
      assert.same({ operator = "total", after = "5", limit = 3 }, engine.asked.fields)
   end)

   it("pause and go on", function()
      assert.matches("takes no more input", select(2, call("pause", { true })))
      assert.matches("was not paused", select(2, call("resume", { false })))
   end)

   it("fail with the job's message", function()
      assert.equal("no step", half.failure(call, "peek", { nil, "no step", 1 }, "map"))
   end)

   it("reload and undo", function()
      call("undo", { 7 })
      assert.same({ stored = 2 }, engine.asked.fields)
      call("reload", { 7 }, "other.lua")
      assert.same({ script = "/real/other.lua" }, engine.asked.fields)
   end)
end)

describe("the commands", function()
   local function words_of(name, code, ...)
      local given
      function engine.run_command(words)
         given = table.concat(words, " ")
         return code
      end
      new().env[name](...)
      return given
   end

   it("get their options from a table, or a time alone", function()
      assert.equal("diff --data=d", words_of("diff", 1))
      assert.equal("diff --data=d --since=1h -- -a.lua", words_of("diff", 0, "-a.lua", "1h"))
      assert.equal("diff --data=d --all --set=n=5",
         words_of("diff", 0, { all = true, json = false, set = { n = 5 } }))
      assert.equal("replay --data=d --since=1h --key=ann", words_of("replay", 0, "ann", "1h"))
      assert.equal('replay --data=d --save-test=t.lua --key=["a",1]',
         words_of("replay", 0, { "a", 1 }, { save_test = "t.lua" }))
   end)

   it("reload and undo are among them if they have options", function()
      assert.equal("reload --data=d --rebuild", words_of("reload", 0, { rebuild = true }))
      assert.equal("reload --data=d --since=1h -- a.lua", words_of("reload", 0, "a.lua", "1h"))
      assert.equal("reload --data=d --reset-state=a --reset-state=b",
         words_of("reload", 0, { reset_state = { "a", "b" } }))
      assert.equal("undo --data=d --rebuild 3", words_of("undo", 0, 3, { rebuild = true }))
      assert.matches("write reload%(", half.failure(words_of, "reload", 0, 5))
      assert.matches("must be a table", half.failure(words_of, "reload", 0, "a.lua", 5))
   end)

   it("fail the entry if they fail", function()
      assert.matches("exit code 1", half.failure(words_of, "reload", 1, { rebuild = true }))
      assert.matches("exit code 2", half.failure(words_of, "diff", 2))
      assert.equal("stopped", half.failure(words_of, "replay", 130, "ann"))
   end)
end)

describe("the prompt", function()
   it("calls a function by its name alone", function()
      engine.answers = { ask = { {} } }
      local world = new()
      assert.same({}, (half.capture(world.show, world, world.env.errors)))
      assert.is_nil(world:show(5))
   end)

   it("helps", function()
      local of_the_manual = #require("tidemill.tools.manual").names()
      assert.equal(#new().topics() - of_the_manual, #new().help())
      assert.matches("^undo%(%)", new().help("undo")[1])
      assert.matches("the reference has no nope", new().help("nope")[1])
      assert.matches("as a stream$", new().help("state")[1])
      local world = new()
      assert.equal("two", world:line_of(world.line + 1, "one\ntwo"))
   end)
end)
