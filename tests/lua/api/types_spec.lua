require "half"
local editions = require "tidemill.api.editions"
local type_of = require("tidemill.api.types").of
local views = require "tidemill.values.views"

for number, wanted in ipairs { { "cdata", "cdata" }, { "cdata", "number" } } do
   it("the types of a view and of a large integer in edition " .. number, function()
      local before = editions.use(editions.new(number))
      finally(function() editions.use(before) end)
      local e = views.of_kept('{"a":{},"n":9007199254740993}')
      assert.same(wanted, { type_of(e.a), (type_of(e.n)) })
   end)
end
