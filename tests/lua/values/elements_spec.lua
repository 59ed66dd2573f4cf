-- Goal: an element has the fields of its view, and all other arrays are left to the list.
local elements = require "tidemill.values.elements"
local views = require "tidemill.values.views"

local each = elements.iterator("list", { "a", "b" }, function() return nil end)
local text

local function read(list)
   text = '{"list":' .. list .. "}"
   local step, state, first = each(views.of_chunk(text, #text))
   if not step then return nil end
   local found = {}
   for i, item in step, state, first do found[i] = tostring(item.a) .. " " .. tostring(item.b) end
   return found
end

it("fields are found in any order, and the first of a name counts", function()
   assert.same({ "1.5 x", "false nil", "nil nil", "-2 true" },
      read '[{"a":1.5,"b":"x"}, {"b": null, "a": false},{"c":{"a":1}},{"a":-2,"a":3,"b":true}]')
end)

it("other values are read from the text", function()
   assert.same({ 'x\ny {"c":[1]}' }, read [=[[{"a":"x\ny","b":{"c":[1]}}]]=])
   assert.has_error(function() read '[{"a":tru,"b":"and more"}]' end)
end)

it("other arrays are left to the list", function()
   local object = '{"a":1,"b":"some text"}'
   for _, list in ipairs { "[]", "[@,1]", "[null,@]", "[@,{}]", "[@ ]", "[@,[@]]", "@", "7" } do
      assert.is_nil(read((list:gsub("@", object))), list)
   end
   assert.equal(341, #read("[" .. object:rep(341, ",") .. "]"))
   assert.is_nil(read("[" .. object:rep(342, ",") .. "]"))
end)
