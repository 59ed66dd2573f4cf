-- Goal: the server is asked only for the tables that lead to an output. Method: a script.
local half = require "half"
local table_stage = require "tidemill.connectors.postgres.table_stage"

it("a table is in the source's settings once, if it is described", function()
   local plan = half.plan [[local db = job:postgres { url = "postgres:///d", slot = "s" }
      db:table("unused") db:table("t", { columns = { "b", "a" } }):updates():print()]]
   for _ = 1, 2 do
      assert.equal("s t", table_stage.describe(plan.stages[1].node).settings.copy_of)
   end
   local settings = plan.sources[1].node.settings
   assert.same({ 1, "t", "\na\nb\n", "s\nt" },
      { settings.table_count, settings["table.1"], settings["columns.1"], settings.rereads })
end)
