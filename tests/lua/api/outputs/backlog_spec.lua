local backlog = require "tidemill.api.outputs.backlog"

local function method(...)
   return { settings = {}, arguments = { ... } }
end

describe("the options of a backlog", function()
   it("add no settings unless they are given", function()
      assert.same({}, backlog.describe("to_http", method, { url = "u" }).settings)
      assert.same({}, backlog.describe("for_each_batch", method, print).settings)
   end)

   it("become settings, and the method gets the others", function()
      local given = { url = "u", backlog = "2KiB" }
      local node = backlog.describe("to_http", method, given)
      assert.same({ backlog_bytes = 2048, drops_oldest = false }, node.settings)
      assert.same({ { url = "u" } }, node.arguments)
      assert.equal("2KiB", given.backlog)
   end)

   it("follow the function of for_each_batch", function()
      local node = backlog.describe("for_each_batch", method, print, { when_full = "drop_oldest" })
      assert.same({ backlog_bytes = 2 ^ 30, drops_oldest = true }, node.settings)
      assert.same({ print, {} }, node.arguments)
   end)

   it("are checked", function()
      assert.error_matches(function() backlog.describe("to_kafka", method, { backlog = 5 }) end,
         "to_kafka: backlog = 5 is not allowed; it must be a size")
      assert.error_matches(function() backlog.describe("to_redis", method, { when_full = "x" }) end,
         'one of "pause", "drop_oldest"')
   end)

   it("are left to an output that has no backlog, which refuses them", function()
      local node = backlog.describe("to_stdout", method, { backlog = "1MiB" })
      assert.same({ { backlog = "1MiB" } }, node.arguments)
   end)
end)
