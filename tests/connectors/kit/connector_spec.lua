-- Goal: t:connector refuses a test that could show nothing. Method: wrong options.
local half = require "half"
local connector = require "tidemill.connectors.kit.connector"

local node = { connector = { role = "output", definition = {} }, input = { keyed = true } }

it("wrong options are refused", function()
   for wanted, given in pairs {
      ["needs a server"] = { sends = { 1 } },
      ["a list of rows"] = { server = print, sends = {} },
      ["no source in Lua"] = { server = print, reads = { 1 } },
      ["are for outputs"] = { server = print, reads = { 1 }, stores = {} },
      ["has pairs"] = { server = print, sends = { 1 } },
      ["from 1 to 1"] = { server = print, sends = { 1 }, refuses = { 2 } },
   } do
      assert.matches(wanted, half.failure(connector, { job = { nodes = { node } } }, given))
   end
   assert.matches("several", half.failure(connector, { job = { nodes = { node, node } } },
      { server = print, sends = { 1 } }))
end)
