-- Goal: `keys` reaches C in the form of alert_roster.h. Method: the settings of lists and tables.
require "half"
local listed = require "tidemill.operators.alerts.listed"

local function of_list(keys)
   local checked = { keys = keys, silent_after = 1 }
   listed.check(checked)
   return listed.add_settings(checked, {}, {})
end

local function columns_of(key)
   local shape = { key = type(key) == "table" and key or { key } }
   local plan = { tables = { { label = "the table", shape = shape } } }
   return listed.add_settings({ keys = 1 }, plan, {}).keys_columns
end

it("a list has its keys in hex, and another list another hash", function()
   assert.equal("2061 2000 ", of_list { "a", "\0" }.keys_list)
   assert.equal("", of_list {}.keys_list)
   assert.not_equal(of_list { "a" }.keys_hash, of_list { "b" }.keys_hash)
end)

it("a table has the columns of its key, and a query may have none", function()
   assert.same({ "a\n", "a\nb\n", "" }, { columns_of "a", columns_of { "a", "b" }, columns_of "" })
   assert.error_matches(columns_of, "the table needs the option key")
end)
