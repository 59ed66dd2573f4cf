local half = require "half" -- first: it loads the modules under their own names
local fields = require "tidemill.compile.fields"
local field_names = require "tidemill.api.field_names"

it("a function of the script stays what it is", function()
   local function f(e) return e.user end
   assert.equal(f, field_names.check("map", f))
   assert.same({}, field_names.of(f))
end)

it("the bytecode of a name shows the fields that it reads", function()
   local f = field_names.check("key_by", { "user", "shop" }, { is_key = true })
   local read = fields.read_by(f)
   assert.same({ "user", "shop" }, { read[1].name, read[2].name })
   assert.same({ "user", "shop" }, field_names.of(f))
   assert.same({ "ann", 1 }, f { user = "ann", shop = 1 })
end)

it("a list is only for keys, and is not empty", function()
   assert.is_false((pcall(field_names.check, "map", { "user" })))
   assert.is_false((pcall(field_names.check, "key_by", {}, { is_key = true })))
end)

it("an output reads the field of a pair's value", function()
   local call = require "tidemill.api.row_function"("id", { keyed = true })
   assert.equal(7, call({ id = 7 }, "key"))
end)

describe("options in the place of a function", function()
   local function refusal(call)
      local head = 'local job = require("tidemill").job("test") local values = job:queue_stream {} '
      return half.refusal(head .. call .. " return job"):match("^job.lua:1: (.*)$")
   end

   it("drop_duplicates says where they go", function()
      assert.equal("drop_duplicates: needs a function, a field's name or a list of names before "
         .. "its options; to compare whole records, write drop_duplicates(nil, { ... })",
         refusal('values:drop_duplicates { within = "1h" }'))
      half.last_node('values:event_time("t"):drop_duplicates(nil, { within = "1h" })')
   end)

   it("top of windows says where they go", function()
      local windows = 'values:event_time("t"):key_by("k"):tumbling("1s"):'
      assert.equal("top: needs a function or a field's name before its options; to rank the "
         .. "values themselves, write top(3, nil, { ... })",
         refusal(windows .. "top(3, { ties = true })"))
      half.last_node(windows .. "top(3, nil, { ties = true })")
   end)

   it("top of a batch says that it has no options", function()
      assert.equal("top: needs a function or a field's name to rank by, as in top(3, \"price\"); "
         .. "only the top of windows takes options", refusal("values:top(3, { ties = true })"))
   end)
end)
