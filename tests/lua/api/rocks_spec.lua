-- Goal: only modules for tidemill, and theirs, need no allow. Method: files in a table.
local rocks = require "tidemill.api.rocks"

local FILES = {
   ["jobs/lua_modules/share/lua/5.1/my_api/init.lua"] = "require('tidemill')",
   ["/usr/local/share/lua/5.1/plain.lua"] = "return 1",
}

local function is_kept(name, is_for_rock, allowed)
   local spec = { path = "jobs/a.lua", modules = {}, allowed = allowed or {},
      read_file = function(path) return FILES[path] end }
   return rocks.find(spec, name, is_for_rock) ~= nil and spec.modules[name] ~= nil
end

it("keeps such a module with the script", function()
   assert.same({ true, false, true, false }, { is_kept "my_api", is_kept "plain",
      is_kept("plain", true), is_kept("plain", true, { require = true }) })
end)

it("a job that allows require gets other modules than connectors outside of the sandbox", function()
   FILES["/usr/share/lua/5.1/mine.lua"] = 'return require("tidemill").connector {}'
   assert.is_false(is_kept("my_api", false, { require = true }))
   assert.is_true(is_kept("mine", false, { require = true }))
end)
