local PAGE = "testing.md#methods"

local TOLERANCE = {
   type = "number", min = 0, otherwise = "0",
   help = "The maximum difference between an expected and an actual number.",
}

local OF_ROWS = {
   tolerance = TOLERANCE,
   output = {
      type = "string", shape = "integer|string", otherwise = "1",
      help = "The output to check: its position in the script, its name or its folder.",
   },
}

local ROWS = { "rows", "tidemill.Value[]", "A pair is `{ key, value }`." }
local OUTPUT = {
   "output?", "integer|string|{ output?: integer|string, tolerance?: number }",
   "The output's number in the script, its name or its folder; or the options.",
}
local RECORDS = { "...", "tidemill.Value", "Lines, tables for JSON, or results of `t:message`." }
local LETTERS = {
   "records", "tidemill.Value[]",
   "Their input, or tables with some of `record`, `key`, `operator` and `reason`.",
}

--- An example of a method of tests.
---@param ... string the lines of the test's function
---@return string
local function test(...)
   return 'job:test("an example", function(t)\n   ' .. table.concat({ ... }, "\n   ") .. "\nend)"
end

local TEST = {
   input = {
      summary = "Adds records to the next batch of the job's only source.",
      parameters = { RECORDS },
      example = test('t:input("tide mill", "tide")', "t:advance()"),
   },
   input_to = {
      summary = "Adds records to the next batch of one of several sources.",
      parameters = {
         { "name", "string", "The source's name, folder or address, or else its method." }, RECORDS,
      },
      example = test('t:input_to("clicks", { user = "ann" })', "t:advance()"),
   },
   message = {
      summary = "Builds a record with metadata for `t:input`: a broker message or a webhook "
         .. "request.",
      parameters = { { "fields", "tidemill.Message", "The valid fields depend on the source." } },
      result = "tidemill.Message",
      example = test('t:input(t:message { key = "ann", value = "5", headers = { shop = "a" } })'),
   },
   state = {
      summary = "Sets an operator's initial states, like its `initial` option.",
      parameters = {
         { "name", "string?", "The operator's name or kind; `nil` for the first with states." },
         { "states", "table", "The states, by key." },
         { "version?", "integer", "The version of the states; by default the script's." },
      },
      example = test('t:state("totals", { ann = 5 })'),
   },
   answers = {
      summary = "Sets the answers of a `lookup`, from the next batch on.",
      parameters = {
         { "name", "string|table", "The lookup's name. With only one lookup, leave it out." },
         { "answers?", "table", "The answers, by key." },
      },
      example = test('t:answers("users", { ann = { country = "NO" } })'),
   },
   advance = {
      summary = "Advances the clock and runs one batch per interval, but at least one. The first "
         .. "batch receives the input.",
      parameters = { { "duration?", "string", 'Such as `"5s"`; by default one interval.' } },
      example = test('t:input("tide")', 't:advance("5s")'),
   },
   live = {
      summary = "Runs the whole test like a job without `--once`: the input never ends, and the "
         .. "clock advances event time while no records arrive.",
      parameters = {},
      example = test("t:live()", 't:advance("10m")'),
      page = "testing.md#silence",
   },
   restart = {
      summary = "Stops the job, and starts it again with its state.",
      parameters = {},
      example = test('t:input("tide")', "t:advance()", "t:restart()"),
   },
   expect = {
      summary = "Checks the rows that an output received since its previous `expect`, in any "
         .. "order.",
      parameters = { ROWS, OUTPUT },
      options = OF_ROWS,
      example = test('t:input("tide tide")', "t:advance()", 't:expect { { "tide", 2 } }'),
   },
   expect_in_order = {
      summary = "Checks the rows that an output received since its previous `expect`, in this "
         .. "order.",
      parameters = { ROWS, OUTPUT },
      options = OF_ROWS,
      example = test('t:input("a", "b")', "t:advance()", 't:expect_in_order { "a", "b" }'),
   },
   expect_table = {
      summary = "Checks the current rows of an output, in any order, after applying all updates "
         .. "and withdrawals.",
      parameters = { ROWS, OUTPUT },
      options = OF_ROWS,
      example = test('t:input("tide tide")', "t:advance()", 't:expect_table { { "tide", 2 } }'),
      page = "testing.md#current-rows",
   },
   expect_state = {
      summary = "Checks an operator's current state for a key.",
      parameters = {
         { "name", "string?", "The operator's name or kind; `nil` if only one has states." },
         { "key", "tidemill.Value", "The key." },
         { "state?", "tidemill.Value", "`nil` if the key must have no state." },
         { "options?" },
      },
      options = { tolerance = TOLERANCE },
      example = test('t:input("ann")', "t:advance()", 't:expect_state("totals", "ann", 1)'),
   },
   expect_dead_letters = {
      summary = "Checks the records that failed since the previous call, in any order.",
      parameters = { LETTERS },
      example = test('t:input("{")', "t:advance()", 't:expect_dead_letters { "{" }'),
   },
   expect_late = {
      summary = "Checks the records that were late since the previous call, in any order.",
      parameters = { LETTERS },
      example = test("t:advance()", "t:expect_late {}"),
   },
   allow_broken_rules = {
      summary = "Turns off the check that `reduce` and similar functions return the same result "
         .. "however the values are divided among workers.",
      parameters = {},
      example = test("t:allow_broken_rules()", "t:input(1, 2)", "t:advance()"),
      page = "testing.md#functions-that-fold",
   },
}
for _, method in pairs(TEST) do method.page = method.page or PAGE end

--- Rooms add their own, with `code = { test_messages = ... }` (tools/tester/steps.lua).
local MESSAGE = {
   value = {
      type = "any", shape = "tidemill.Value",
      help = "The record. A Kafka message without a value is a tombstone.",
   },
   key = { type = "any", shape = "tidemill.Value", help = "The key of a Kafka message." },
   topic = { type = "string", shape = "string", help = "The topic of the message." },
   partition = {
      type = "integer", max = 2 ^ 31 - 1, shape = "integer",
      help = "The partition of a Kafka message.",
   },
   timestamp = {
      type = "integer", shape = "integer",
      help = "The time of a Kafka message, in milliseconds.",
   },
   headers = {
      type = "table", shape = "table<string, string>",
      help = "The headers of a Kafka message, or of a request.",
   },
   query = { type = "table", shape = "table<string, string>", help = "The query of a request." },
   subject = {
      type = "string", shape = "string", help = "The subject of the sender's certificate.",
   },
}

return {
   summary = "The tests of a script.",
   classes = {
      Test = { summary = "The argument of a `job:test` function. Each method adds a step." },
      Message = { summary = "A message or a request in a test's input.", fields = MESSAGE },
   },
   methods = { Test = TEST },
}
