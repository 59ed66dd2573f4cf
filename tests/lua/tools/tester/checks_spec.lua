-- Goal: what came is compared with what is expected, and a difference comes with its likely cause.
-- Method: steps as tester/steps.lua notes them, and an engine that knows states.
require "half"
local engine = require "fake_engine"
local checks = require "tidemill.tools.tester.checks"

local launch

before_each(function()
   engine.answers = {}
   launch = engine.launch({}, {})
end)

local function rows(step, ...)
   step.expect, step.line, step.output = step.expect or "expect", "a:1", step.output or 1
   return checks.rows(launch, step, { ... }, 1)
end

describe("rows", function()
   it("are compared as values", function()
      assert.is_nil(rows({ rows = { { b = 1, a = { 2 } } } }, { '{ "a": [2.0], "b": 1 }' }))
      assert.is_nil(rows({ rows = { '{"b":1}' }, is_json = true }, { '{"b":1}' }))
      assert.equal("a:1: rows differ (- expected, + actual):\n  - 1\n  + 2",
         rows({ rows = { 1 } }, { "2" }))
   end)

   it("are those since the last time", function()
      local came = { { "1" } }
      local step = { expect = "expect", rows = { 1 }, output = 1, line = "a:1" }
      assert.is_nil(checks.rows(launch, step, came, 1))
      assert.equal("a:1: rows differ (- expected, + actual):\n  - 1",
         checks.rows(launch, step, came, 1))
   end)

   it("that differ come with what may be the cause", function()
      local function cause(...) return (rows(...):gsub("^.-:\n.-\n  (%l)", "%1")) end
      assert.matches("no batch has read the input of a:7 yet; t:advance%(%) runs one$",
         cause { rows = { 1 }, unread_line = "a:7" })
      assert.matches('this is one row, and rows are a list: { { "a", 1 } }$',
         cause({ rows = { "a", 1 } }, { '["a",1]' }))
      assert.matches("almost the same: { tolerance = 1e%-9 } accepts the difference$",
         cause({ rows = { 0.3 } }, { "0.3000000001" }))
      local failed = '{"operator":"map at a:2","reason":"no","record":"x"}'
      local late = '{"operator":"count at a:3","reason":"late","record":"x"}'
      assert.matches("\n  2 records failed: map at a:2: no\n"
         .. "  1 record came late: count at a:3: late$",
         rows({ rows = { 1 } }, {}, { failed, failed }, { late }))
   end)
end)

describe("a state", function()
   local function state(step)
      step.line, step.state = "a:1", "sums"
      return checks.state(launch, step, {}, 1)
   end

   before_each(function()
      function engine.answers.state(request)
         if request.operator ~= "sums" then return nil, "no such operator" end
         if request.key == "a" then return { { key = '"a"', value = { n = 1.5 } } } end
         return request.key and {} or { { key = '"a"', value = 1 }, { key = "2", value = 1 } }
      end
   end)

   it("is that of a key", function()
      assert.is_nil(state { key = "a", value = { n = 1.5 } })
      assert.is_nil(state { key = "a", value = { n = 1.4 }, tolerance = 0.2 })
      assert.is_nil(state { key = "b" })
      assert.equal('a:1: the state of "a" differs (- expected, + actual):\n  + {"n":1.5}',
         state { key = "a" })
      assert.equal('a:1: the state of "b" differs (- expected, + actual):\n  - 1\n'
         .. '  the key has no state; there are "a", 2', state { key = "b", value = 1 })
   end)

   it("may be of no operator, or of no key yet", function()
      engine.answers.state = function() return nil, "no such operator" end
      assert.equal("a:1: t:expect_state: no such operator", state { key = "a" })
      engine.answers.state = function() return {} end
      assert.matches("\n  no key has a state$", state { key = "a", value = 1 })
   end)
end)

describe("records that were left out", function()
   local LETTERS = {
      '{"operator":"map \\"clean\\" at a:2","reason":"a:2: no number","record":"x"}',
      '{"operator":"reading","reason":"no JSON","record":"{\\"b\\": 1}"}',
      '{"operator":"reduce_by_key at a:3","reason":"nil","key":["k",1],"values":[1]}',
   }

   local function letters(list, kind)
      local came = kind == "late" and { {}, {}, LETTERS } or { {}, LETTERS }
      local step = { letters = kind or "dead", list = list, line = "a:1" }
      return checks.letters(launch, step, came, 1)
   end

   it("are known by their record, key, operator or reason", function()
      assert.is_nil(letters { "x", { b = 1 }, { key = { "k", 1 } } })
      assert.is_nil(letters({ { reason = "JSON" }, { operator = "reduce_by_key" },
         { operator = "clean", record = "x" } }, "late"))
      assert.is_nil(letters { { operator = "map" }, { operator = "reading", record = { b = 1 } },
         { operator = "reduce_by_key at a:3" } })
      assert.is_nil(letters { { reason = "" }, { reason = "" }, { record = "x" } })
   end)

   it("are told if they differ", function()
      assert.equal('a:1: dead letters differ (- expected, + actual):\n  - "y"\n'
         .. '  - {"key":"k"}\n'
         .. '  + "x" (map "clean" at a:2: a:2: no number)\n'
         .. '  + the key ["k",1] (reduce_by_key at a:3: nil)',
         letters { "y", { b = 1 }, { key = "k" } })
      assert.matches("^a:1: late records differ", letters({}, "late"))
   end)
end)
