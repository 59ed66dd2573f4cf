-- Goal: scripts can choose exactly the formats that C has, in a fixed order.
-- Method: the declarations of this build.
local format_kinds = require "tidemill.api.format_kinds"
local rooms = require "tidemill.api.rooms"

it("each format of a room has a struct in C, and each struct a format", function()
   for _, room in ipairs(rooms.ALL) do
      for which, declared in pairs { format = "formats", table_format = "table_formats" } do
         local in_c, in_lua = {}, {}
         for _, name in ipairs((room.kinds or {})[which] or {}) do in_c[name] = true end
         for name, can in pairs(room[declared] or {}) do
            in_lua[name] = not can.borrows_decoder or nil
         end
         assert.same(in_c, in_lua)
      end
   end
end)

it("the option format has all of them, in their order", function()
   local choices, count = rooms.group("format").format, 0
   for _, can in pairs(format_kinds.INPUTS) do count = count + (can.is_hidden and 0 or 1) end
   assert.same({ "text", count }, { choices[1], #choices })
   for i = 2, count do
      assert.is_true(format_kinds.can(choices[i - 1]).order < format_kinds.can(choices[i]).order)
   end
end)

it("a source without a format reads text", function()
   assert.equal(format_kinds.INPUTS.text, format_kinds.can(nil))
end)

it("formats are found by their capabilities, and one without code has no functions", function()
   assert.equal("text", format_kinds.names_with("absent", "takes_record_begins")[1])
   assert.same({}, format_kinds.names_with("absent"))
   assert.same({}, format_kinds.code("samples").text)
end)
