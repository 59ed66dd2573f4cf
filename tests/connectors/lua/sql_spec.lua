-- Goal: quotations and comments are not taken for SQL. Method: examples.
local half = require "half"
local sql = require "tidemill.connectors.lua.sql"

it("knows whether a statement has rows", function()
   for text, has_rows in pairs {
      ["-- a;\n/* b */ SELECT ';', E'\\';', $x$;$x$"] = true, ["(SELECT 1) UNION TABLE t"] = true,
      ["WITH a AS (SELECT 1) DELETE FROM t"] = false, ["with a as (select 1) table a"] = true,
      ["INSERT INTO t SELECT 'returning'"] = false, ["DELETE FROM t RETURNING *"] = true,
      ["CREATE TRIGGER x AFTER DELETE ON t BEGIN SELECT 1; END"] = false, COMMIT = false,
   } do
      assert.same({ text, has_rows }, { sql.statement(text .. "; -- end") })
   end
   assert.matches("one statement", half.failure(sql.statement, "BEGIN; COMMIT"))
   assert.matches("needs a statement", half.failure(sql.statement, " ;"))
end)

it("keeps the type and the digits of a parameter", function()
   assert.same({ "-", "s1", "i9007199254740993", "s18446744073709551615", "n0.5", "btrue", "s[1]" },
      sql.parameters '[null,"1",9007199254740993,18446744073709551615,0.5,true,[1]]')
end)
