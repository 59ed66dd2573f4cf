-- Goal: the options of `tidemill state` become the right line, and its answers the right messages.
-- Method: an engine that notes what it is asked.
local engine = require "fake_engine"
local edits = require "tidemill.tools.state_edits"

local DONE = { batch = 7, set = 1, deleted = 0, summary = "done", remarks = "" }

--- @return integer exit code, string? message, table what the engine got, string[] what was said
local function run(options, states, ...)
   local answer, given, said = { ... }, nil, {}
   function engine.ask() return states end
   function engine.edit_state(_, edit)
      given = edit
      return unpack(answer, 1, 3)
   end
   local code, text = edits.main(options, function(line) said[#said + 1] = line end)
   return code, text, given, said
end

it("takes a key as text if that has a state or is no JSON", function()
   local function line(key, states)
      return select(3, run({ key = key, set = "[1,\n2]" }, states, DONE)).text
   end
   assert.equal('{"key":"ann","set":[1, 2]}', line("ann", {}))
   assert.equal('{"key":"5","set":[1, 2]}', line("5", { {} }))
   assert.equal('{"key":18446744073709551615,"set":[1, 2]}', line("18446744073709551615", {}))
end)

it("refuses options that do not go together", function()
   for _, options in ipairs { { set = "1" }, { key = "k", set = "text" },
      { key = "k", set = "1", delete = true }, { key = "k", export = "-" } } do
      local code, _, given = run(options, {}, DONE)
      assert.same({ 2 }, { code, given })
   end
end)

it("names the file of wrong lines", function()
   local code, text, _, said = run({ import = "50%.jsonl" }, {}, nil, "line 2: a\nline 9: b", 2)
   assert.same({ 2, "nothing was changed" }, { code, text })
   assert.same({ "50%.jsonl:2: a", "50%.jsonl:9: b" }, said)
end)
