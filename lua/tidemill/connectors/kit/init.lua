local ROWS = "tidemill.Value[]"

return {
   summary = "Tests connectors in Lua through failures and kills, and makes new ones.",
   needs = { "connectors/lua" },
   code = { template = "template" },
   methods = {
      Test = {
         connector = {
            summary = "Runs a source or an output in Lua through a failure and a kill at each "
               .. "call. It fails if the guarantee is less than the connector claims.",
            parameters = {
               { "which", "string|table", can_be_skipped = true,
                  "The connector, its name, or the name from `named`, if the job has several." },
               { "options" },
            },
            options = {
               server = {
                  type = "function", required = true,
                  shape = "fun(net: table, trial: integer): table",
                  help = "`server(net, trial)` makes [a new server](connectors/kit.md#the-server) "
                     .. "for each trial.",
               },
               reads = {
                  type = "table", shape = ROWS,
                  help = "For a source: the records that it must give, as lines or tables.",
               },
               sends = {
                  type = "table", shape = ROWS,
                  help = "For an output: the values of its stream. A pair is `{ key, value }`. "
                     .. "They are cut into up to three batches.",
               },
               stores = {
                  type = "table", shape = ROWS, otherwise = "the rows that `send` gets",
                  help = "What the server's `stored` must return in the end.",
               },
               refuses = {
                  type = "table", shape = "integer[]", otherwise = "none",
                  help = "The numbers of those values of `sends` that the output must refuse.",
               },
               guarantee = {
                  type = "choice", "exactly once", "at least once", "loses rows",
                  otherwise = "[what the connector claims](connectors/kit.md#verdicts)",
                  help = "The test fails if it finds less.",
               },
               faults = {
                  type = "integer", default = 1, min = 0, max = 3,
                  help = "The most faults in one trial. With 2, the recovery is tested too, in "
                     .. "many more trials.",
               },
               patience = {
                  type = "duration", default = "2s", min = 0,
                  help = "How long to wait for missing rows of a real server.",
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
            summary = "Expects that records come back unchanged through a format in Lua.",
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
