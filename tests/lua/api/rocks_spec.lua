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
