-- Goal: each field is listed with its types, nulls and examples. Method: rows as JSON.
require "half"
require("tidemill.values.values").unpack = require "msgpack_reader"
local field_summary = require "tidemill.tools.field_summary"

local function lines_of(rows, shape)
   local lines = field_summary.new(rows, shape or "records"):lines(200)
   for i, line in ipairs(lines) do lines[i] = line:gsub(" *| *", "|"):gsub("^ ", "") end
   return { unpack(lines, 3) }
end

it("a field that is missing counts only where its record is there", function()
   assert.same({ "a|record|1 (33%)||||", "a.b|number|1 (50%)|1|1|1|1" },
      lines_of { '{"a":{"b":1}}', '{"a":{"b":null}}', "{}" })
end)

it("values that are no records, and pairs, have names", function()
   assert.same({ '(the row)|number or string|0|4|1|x|1, "x", 2' },
      lines_of { "1", '"x"', "1", "2", "3" })
   assert.same({ 'key|string|0|1|k|k|"k"', "value|boolean|0|1|false|false|false" },
      lines_of({ '["k",false]' }, "pairs"))
end)

it("a record with very many fields is cut", function()
   local fields = {}
   for i = 1, 300 do fields[i] = ('"f%d":1'):format(i) end
   local lines = lines_of { "{" .. table.concat(fields, ",") .. "}" }
   assert.same({ 201, "only the first 200 fields are listed" }, { #lines, lines[#lines] })
end)
