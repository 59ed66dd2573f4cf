-- Goal: the history of a job tells when each version came and what changed in its values, and shows
-- the changes of its texts; nothing in a script acts on the terminal.
-- Method: an engine that gives the versions.
local half = require "half"
local engine = require "fake_engine"
local history = require "tidemill.tools.history"

local function version(text, more)
   local result = { path = "/job.lua", text = text }
   for _, name in ipairs { "modules", "set", "option", "allow" } do result[name] = {} end
   for name, value in pairs(more or {}) do result[name] = value end
   return result
end

local function run(options)
   options.data = "d"
   local code, out, err = half.capture(history.main, options)
   assert.equal("", err)
   return out, code
end

before_each(function() engine.answers = {} end)

describe("the list", function()
   it("tells what changed in the values", function()
      engine.answers.history = { [0] = {
         version(nil, { path = "/real/./jobs/job.lua", epoch = 9,
            set = { a = "2", c = "x" }, allow = { "os", "io" } }),
         version(nil, { epoch = 5, set = { a = "1", b = "1" }, option = { batch = "1s" } }),
         { path = "/old.lua" },
      } }
      assert.equal([[
1   time not known       from batch 9  jobs/job.lua
   --set a=2 (before: 1)
   no --set b (before: 1)
   --set c=x
   no --option batch (before: 1s)
   --allow io, os
2   time not known       from batch 5  /job.lua
   --set a=1
   --set b=1
   --option batch=1s
3   time not known       batch not known  /old.lua
]], run {})
      assert.equal("d", engine.asked.data)
   end)

   it("tells the time as the machine's clock shows it", function()
      engine.answers.history = { [0] = { version(nil, { time = 86400000, epoch = 1 }) } }
      assert.equal(os.date("1   %Y-%m-%d %H:%M:%S  from batch 1  /job.lua\n", 86400), run {})
   end)

   it("is an object for each version in JSON", function()
      engine.answers.history = { [0] = { version(nil, { epoch = 2 }), { path = "/old\27.lua" } } }
      engine.answers.history[0][1].modules = nil
      assert.equal('{"allow":[],"epoch":2,"number":1,"option":[],"path":"/job.lua","set":[]}\n'
         .. '{"number":2,"path":"/old\\u001b.lua"}\n', run { json = true })
   end)

   it("ends with what has happened in the past", function()
      engine.answers.history = { [0] = { version(nil, { epoch = 9, hash = "b" }) } }
      engine.answers.past = { batch = 3, time = 0, entries = {
         { kind = "script", batch = 3, to = 8, time = 0, hash = "a", path = "/a.lua", set = {} },
         { kind = "edit", batch = 5, time = 0, text = "3 keys set" },
         { kind = "script", batch = 9, time = 0, hash = "b", path = "/job.lua", set = { n = "1" } },
      } }
      assert.equal([[
1   time not known       from batch 9  /job.lua

The past goes back to T, batch 3:
    T  batches 3 to 8  a version that is no longer stored  /a.lua
    T  batch 5         3 keys set
    T  from batch 9    version 1  /job.lua  --set n=1
]], (run({}):gsub("%d+%-%d+%-%d+ [%d:]+", "T")))
   end)

   it("ends with the engine's message and code", function()
      assert.same({ 2, "there is no version 0" }, { history.main { data = "d" } })
   end)
end)

describe("the difference", function()
   it("is that of the script and of each module, from the script's folder", function()
      local function modules(list)
         local result = {}
         for name, text in pairs(list) do
            result[name] = { path = "/jobs/" .. name:gsub("%.", "/") .. ".lua", text = text }
         end
         return { modules = result }
      end
      engine.answers.history = {
         version("a\nb\n", modules { ["lib.m"] = "1\n", new = "" }),
         version("a\n", modules { ["lib.m"] = "2\n", old = "" }),
         version("a\n", modules { ["lib.m"] = "2\n", old = "" }),
      }
      engine.answers.history[1].modules.new.path = "/jobs/new/init.lua"
      assert.equal("--- job.lua\tversion 2\n+++ job.lua\tversion 1\n@@ -1 +1,2 @@\n a\n+b\n"
         .. "--- lib/m.lua\tversion 2\n+++ lib/m.lua\tversion 1\n@@ -1 +1 @@\n-2\n+1\n"
         .. "--- /dev/null\n+++ new/init.lua\tversion 1\n"
         .. "--- old.lua\tversion 2\n+++ /dev/null\n", run { diff = 1 })
      assert.equal("", run { diff = 2 })
      assert.equal('{"diff":"","number":2}\n', run { diff = 2, json = true })
   end)

   it("needs a version before", function()
      engine.answers.history = { version("a\n") }
      assert.same({ 2, "nothing to compare version 1 with: there is no version 2" },
         { history.main { data = "d", diff = 1 } })
   end)

   it("has colours on a terminal only, and never those of a script", function()
      engine.answers.history = { version("\27[31m\194\155\tx\127\n"), version("") }
      assert.is_not_nil(run({ diff = 1 }):find("\n+\\x1B[31m\\xC2\\x9B\tx\\x7F\n", 1, true))
      engine.answers.is_terminal = true
      assert.is_not_nil(run({ diff = 1 }):find("\27[32m+\\x1B[31m", 1, true))
   end)
end)
