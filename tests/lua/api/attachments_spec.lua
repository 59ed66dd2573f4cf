-- Goal: a file is read once, from the script's folder, and is never taken for Lua.
require "half"
local attachments = require "tidemill.api.attachments"

it("a file is kept among the modules, under one name for any folder", function()
   local spec = {
      path = "jobs/job.lua", modules = { rules = { text = "" } },
      beside = { ["jobs/a.desc"] = { name = "a.desc" } },
      read_file = function(path) return "of " .. path end,
   }
   assert.equal("of jobs/a.desc", attachments.read(spec, "a.desc"))
   assert.equal("of /b.desc", attachments.read(spec, "/b.desc"))
   spec.read_file = nil
   assert.equal("of jobs/a.desc", attachments.read(spec, "jobs/a.desc"))
   assert.is_nil(attachments.read(spec, "c.desc"))
   assert.same({ spec, { text = "" } }, attachments.lua_files(spec))
end)
