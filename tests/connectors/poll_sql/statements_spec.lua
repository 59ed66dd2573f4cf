-- Goal: names are quoted, and values are parameters. Method: the text of a statement.
local statements = require "tidemill.connectors.poll_sql.statements"

it("a range has both of its bounds", function()
   local sql, parameters = statements.range({ query = "TABLE t; ", order = { 'a"' } },
      { after = { "'" }, up_to = { 2 }, limit = 3 })
   assert.equal('SELECT * FROM (TABLE t\n) AS q WHERE q."a""" IS NOT NULL AND (q."a""") <= ($1) '
      .. 'AND (q."a""") > ($2) ORDER BY q."a""" LIMIT 3', sql)
   assert.same({ 2, "'" }, parameters)
end)
