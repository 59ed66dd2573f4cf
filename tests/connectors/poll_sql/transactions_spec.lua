-- Goal: a wait ends although the server is never idle. Method: lists of open transactions.
local transactions = require "tidemill.connectors.poll_sql.transactions"

it("transactions that begin later are not awaited", function()
   local wait, a, b = {}, { id = "3/1", pid = 7 }, { id = "4/1", pid = 8 }
   local function find(open)
      return transactions.find_open(wait, function(sql)
         return sql:find("pg_locks") and open or {}
      end)
   end
   assert.matches("process 7", find { a })
   assert.matches("process 7", find { a, b })
   assert.is_nil(find { b, { id = "3/2", pid = 7 } })
end)
