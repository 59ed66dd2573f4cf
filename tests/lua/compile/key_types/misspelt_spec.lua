-- Goal: the tables whose fields the script shows are found. Method: plans; test_follow_keys.py has
-- a server.
local half = require "half"
local misspelt = require "tidemill.compile.key_types.misspelt"

local function tables_of(steps)
   return misspelt.find_tables(half.plan('local db = job:postgres { url = "postgres:///d" } '
      .. 'db:table("t"):' .. steps .. ":print()", nil, 2))
end

it("finds a table with the fields that the script reads", function()
   local found = tables_of('filter(|_, r| -> r.staus ~= "x"):map_values("n")')
   assert.same({ staus = true, n = true }, found[1].seen_fields)
end)

it("leaves out a table whose rows are read whole", function()
   assert.same({}, tables_of("filter(|_, r| -> r.n > 1)"))
end)
