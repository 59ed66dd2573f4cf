local ROWS = "tidemill.Value[]"

return {
   summary = "Creates new Lua connectors, and tests them with injected failures and kills.",
   needs = { "connectors/lua" },
   code = { template = "template" },
   methods = {
      Test = {
         connector = {
            summary = "Tests a Lua source or output by injecting a failure and a kill at each "
               .. "call. The test fails if delivery is weaker than the connector claims.",
            parameters = {
               { "which", "string|table", can_be_skipped = true,
                  "The connector, its name, or the name from `named`, if the job has several." },
               { "options" },
            },
            options = {
               server = {
                  type = "function", required = true,
                  shape = "fun(net: table, trial: integer): table",
                  help = "`server(net, trial)` returns [a new "
                     .. "server](connectors/kit.md#the-server) for each trial.",
               },
               reads = {
                  type = "table", shape = ROWS,
                  help = "For a source: the records that it must deliver, as lines or tables.",
               },
               sends = {
                  type = "table", shape = ROWS,
                  help = "For an output: the rows to send, split into up to three batches. Write "
                     .. "a pair as `{ key, value }`.",
               },
               stores = {
                  type = "table", shape = ROWS, otherwise = "the rows that `send` gets",
                  help = "The rows that the server's `stored` must return at the end.",
               },
               refuses = {
                  type = "table", shape = "integer[]", otherwise = "none",
                  help = "The indexes in `sends` of the rows that the output must refuse.",
               },
               guarantee = {
                  type = "choice", "exactly once", "at least once", "loses rows",
                  otherwise = "[what the connector claims](connectors/kit.md#verdicts)",
                  help = "The weakest verdict that passes the test.",
               },
               faults = {
                  type = "integer", default = 1, min = 0, max = 3,
                  help = "The maximum number of faults per trial. 2 also tests faults during "
                     .. "recovery, and needs many more trials.",
               },
               patience = {
                  type = "duration", default = "2s", min = 0,
                  help = "How long to wait for missing rows when using a real server.",
               },
               hosts = {
                  type = "table", shape = "string[]", otherwise = "only this machine",
                  help = "Other hosts that the test may reach.",
               },
            },
            example = [[
job:test("reads each ticket once", function(t)
   t:connector { reads = { { id = 1 } }, server = function()
      return { http = { ["/?after=0"] = '{"id":1}', ["/?after=1"] = "" } }
   end }
end)]],
            page = "connectors/kit.md#options",
            code = "connector",
         },
         format = {
            summary = "Checks that a Lua format decodes its own encoded records unchanged.",
            parameters = {
               { "format", "table", "A `mill.format` with `encode` and `decode`." },
               { "records", ROWS, "The records to try." },
            },
            example = [[
job:test("a round trip", function(t)
   t:format(require "meter", { { id = 7, watts = 1200 } })
end)]],
            page = "connectors/kit.md#formats",
            code = "format",
         },
      },
   },
}
