-- Goal: each place of an emptied object is named once, and the search stays short. Method: a new
-- copy of the module, whose warnings go to a list.
local abi = require "tidemill.abi"
local half = require "half"

local function make()
   local said = {}
   local C = setmetatable({
      mill_doubt = function(_, text) said[#said + 1] = text:match("^(.-) has no") end,
   }, { __index = function(_, name) return abi.C[name] end })
   require "tidemill.values.characters"
   require "tidemill.values.marshal"
   package.loaded["tidemill.abi"] = { C = C, new_buffer = abi.new_buffer }
   local emptied = half.load_again("tidemill.values.emptied")
   package.loaded["tidemill.abi"] = abi
   return emptied, said
end

local function emptied_table()
   local t = { name = 1 }
   t.name = nil
   return t
end

it("a state that runs no steps warns of nothing", function()
   local emptied, said = make()
   emptied.report { seen = emptied_table() }
   assert.same({}, said)
   emptied.watch()
   emptied.report { seen = emptied_table() }
   assert.same({ "the table seen" }, said)
end)

it("the elements of a list are one place", function()
   local emptied, said = make()
   emptied.watch()
   emptied.report { list = {}, items = { emptied_table(), {}, emptied_table() } }
   emptied.report { items = { emptied_table() } }
   assert.same({ "the table items[i]" }, said)
end)

it("names from the data cause at most eight warnings", function()
   local emptied, said = make()
   emptied.watch()
   local value = {}
   for i = 1, 20 do value["user" .. i] = emptied_table() end
   emptied.report(value)
   assert.equal(8, #said)
end)

it("a place that appears late is still found", function()
   local emptied, said = make()
   emptied.watch()
   for _ = 1, 5000 do emptied.report { geo = emptied_table() } end
   for _ = 1, 1000 do emptied.report { net = emptied_table() } end
   assert.same({ "the table geo", "the table net" }, said)
end)

it("the search ends in a value that has one table very many times", function()
   local emptied, said = make()
   emptied.watch()
   local value = { 1 }
   for _ = 1, 30 do value = { value, value, value, value } end
   emptied.report { value, emptied_table() }
   assert.same({ "a table" }, said)
end)
