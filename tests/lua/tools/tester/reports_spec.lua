-- Goal: people, TAP readers and JUnit readers get the same results, whatever names and messages
-- hold.
-- Method: reports of tests that the spec makes up; tests/e2e has other programs read them.
local half = require "half"
require "fake_engine"
local reports = require "tidemill.tools.tester.reports"

local GOOD = { file = "a.lua", name = "good", label = "a.lua: good", seconds = 0.25 }
local BAD = { file = "a.lua", name = "bad # SKIP", label = "a.lua: bad # SKIP\n\\", seconds = 1,
   err = "first\nsecond" }

local function report(options, ...)
   local tests = { ... }
   local code, out = half.capture(function()
      local made = reports.new(options)
      for _, test in ipairs(tests) do made.add(test) end
      return made.finish()
   end)
   return code, out
end

it("text names what failed, and all if that is wanted", function()
   assert.same({ 1, "not ok: a.lua: bad # SKIP\n\\\nfirst\nsecond\n# 1 passed, 1 failed\n" },
      { report({}, GOOD, BAD) })
   assert.same({ 0, "ok: a.lua: good\n# 1 passed, 0 failed\n" },
      { report({ verbose = true }, GOOD) })
end)

it("TAP has a line for each test, in which a name is no directive", function()
   assert.same({ 1, "TAP version 13\nok 1 - a.lua: good\nnot ok 2 - a.lua: bad \\# SKIP \\\\\n"
      .. "#   first\n#   second\n1..2\n# 1 passed, 1 failed\n" },
      { report({ tap = true }, GOOD, BAD) })
   assert.equal("TAP version 13\n1..0\n# 0 passed, 0 failed\n", select(2, report { tap = true }))
end)

describe("JUnit", function()
   it("has a suite for each file", function()
      local other = { file = "b.lua", name = "x", label = "", seconds = 0 }
      assert.equal([[
<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="a.lua" tests="2" failures="1" errors="0" time="1.250">
    <testcase classname="a.lua" name="good" time="0.250"/>
    <testcase classname="a.lua" name="bad # SKIP" time="1.000">
      <failure message="first">first
second</failure>
    </testcase>
  </testsuite>
  <testsuite name="b.lua" tests="1" failures="0" errors="0" time="0.000">
    <testcase classname="b.lua" name="x" time="0.000"/>
  </testsuite>
</testsuites>
]], reports.junit { GOOD, other, BAD })
   end)

   it("has no character that XML does not allow", function()
      local function name_of(text)
         return reports.junit({ { file = "f", name = text, seconds = 0 } })
            :match(' name="([^"]*)" time="0.000"/>')
      end
      assert.equal("&lt;&amp;&quot;&gt;&#9;&#10;&#13;'", name_of("<&\">\t\n\r'"))
      assert.equal("häus €😀", name_of("häus €😀"))
      local bad = "\239\191\189" -- for each byte
      -- Among them are bytes that end too early, and a half of a surrogate pair.
      for _, text in ipairs { "\0", "\27", "\128", "\192", "\245", "\195", "\239\191\190",
         "\237\160\128" } do
         assert.equal("a" .. bad:rep(#text) .. "b", name_of("a" .. text .. "b"))
      end
   end)
end)
