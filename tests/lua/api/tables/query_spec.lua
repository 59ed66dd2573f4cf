-- Goal: the first argument of mill.table chooses the database. Method: each form of it.
local half = require "half"
local query = require "tidemill.api.tables.query"
local secrets = require "tidemill.api.secrets"

it("a path is a file of SQLite, and a secret is a URL", function()
   assert.same({ file = "a.db", query = "SELECT 1", refresh = 60000, timeout = 60000 },
      (query.check("a.db", { query = "SELECT 1; ", refresh = "1m" })))
   assert.equal("${secret:U}", query.check(secrets.new("U"), { query = "SELECT 1" }).url)
   assert.is_false(query.is_meant("a.csv", { key = "id" }))
end)

it("a URL needs a query", function()
   assert.matches("needs a query", half.plan_refusal('mill.table("postgres://127.0.0.1/d")'))
end)
