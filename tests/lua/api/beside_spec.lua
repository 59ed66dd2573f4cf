-- Goal: mill.beside gives paths from the script's folder, and marks the sources that read there.
-- Method: scripts are planned under several paths. Links are in tests/e2e/test_beside.py.
require "half"
local script = require "tidemill.compile.script"

local function plan(path, body, args)
   return script.plan { path = path, modules = {}, args = args or {}, overrides = {},
      text = 'local mill = require "tidemill" local job = mill.job("j") ' .. body .. " return job" }
end

local function source_of(path, folder, args)
   local made = plan(path, ("job:text_file_stream(%s):print()"):format(folder), args)
   local node = made.sources[1].node
   return { node.target, node.settings.stored_as }
end

it("the path begins as that of the script does, and the store's name does not", function()
   for path, folder in pairs { ["j.lua"] = "", ["a/j.lua"] = "a/", ["/no/j.lua"] = "/no/" } do
      assert.same({ folder .. "in/x", "(script)/in/x" },
         source_of(path, 'mill.beside("in/") .. "x"'))
   end
end)

it("other folders keep their names", function()
   local folder = 'mill.arg("input", mill.beside("in"))'
   assert.same({ "b/in" }, source_of("a/j.lua", folder, { input = "b/in" }))
end)

it("it takes only a relative path", function()
   for _, given in ipairs { "", "5", '""', '"/etc"' } do
      local ok, err = pcall(plan, "j.lua", ("mill.beside(%s)"):format(given))
      assert.is_false(ok)
      assert.truthy(err:find("j.lua:1: mill.beside: needs a relative path", 1, true), err)
   end
end)
