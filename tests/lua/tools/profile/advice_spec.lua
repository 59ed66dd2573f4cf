-- Goal: advice comes for large shares only, and names their place.
-- Method: a sample with a share, beside one that takes the rest.
require "half"
require "fake_engine"
local advice = require "tidemill.tools.profile.advice"
local shares = require "tidemill.tools.profile.shares"

local TEXT = [[
local function cold(s) return s:gsub("a", {}) end
local function hot(t, s)
   table.remove(t, 1)
   table.remove(t)
   return s:gsub("b", {})
end
local function build(stream)
   return stream:map(function(n) return n end)
end
local function unescape(s) return (s:gsub("%%(..)", function(h) return h end)) end
local parsed = mill.json.decode(s)
local trimmed = s:match("^%s*(.-)%s*$")]]

local function advise(share, given, jit, more)
   local one = { work = "script", operator = "", path = "job.lua", line = 0, seconds = share,
      is_compiled = true }
   for name, value in pairs(given) do one[name] = value end
   local answer = { records = 0, texts = { ["job.lua"] = TEXT .. (more or "") },
      jit = jit ~= false,
      samples = { one, { work = "input", operator = "", line = 0, seconds = 1 - share } } }
   return table.concat(advice.of(shares.of(answer), answer), "\n")
end

describe("the advice of a profile", function()
   it("names the operator that causes a large work", function()
      assert.matches("^tables takes 40 %%, 40 %% in running: .*state_cache",
         advise(0.4, { work = "tables", operator = "running" }))
      assert.equal("", advise(0.1, { work = "tables", operator = "running" }))
      assert.equal("", advise(0.4, { work = "store", operator = "running" }))
   end)

   it("knows operators and lines that have a cheaper form", function()
      assert.matches("percentiles", advise(0.4, { operator = "tumbling_list at job.lua:9" }))
      assert.matches("^job.lua:3 takes 40 %%: removing the first", advise(0.4, { line = 3 }))
      assert.equal("", advise(0.4, { line = 4 }))
   end)

   it("has lint's findings in the functions that were interpreted", function()
      local text = advise(0.4, { line = 4, is_compiled = false })
      assert.matches("^job.lua:5: string.gsub [^\n]*T105%)%.$", text)
      assert.matches("without %-%-jit off", advise(0.4, { line = 4, is_compiled = false }, false))
   end)

   it("has lint's findings in a line that takes time, also if it is compiled", function()
      assert.matches("^job.lua:10: string.gsub [^\n]*T105%)%.$", advise(0.3, { line = 10 }))
      assert.equal("", advise(0.01, { line = 10 }))
   end)

   it("asks for fewer fields where an operator packs values", function()
      local function of(operator) return advise(0.8, { work = "packing", operator = operator }) end
      assert.matches("mill.pick", of("key_by at job.lua:11"))
      assert.matches("mill.pick", of("tumbling_list at job.lua:11"))
      assert.equal("", of("map at job.lua:8"))
      assert.equal("", of("listen at job.lua:8"))
   end)

   it("does not ask for what the script does already", function()
      assert.matches("let the source parse it", advise(0.4, { line = 11 }))
      assert.equal("", advise(0.4, { line = 11 }, true, ' f { format = "json" }'))
      assert.matches("mill.trim", advise(0.4, { line = 12 }))
   end)

   it("does not blame a function that only builds the job", function()
      assert.matches("^40 %% is in lines that are not compiled: `tidemill explain`[^\n]*$",
         advise(0.4, { line = 8, is_compiled = false }))
   end)
end)
