--- No circle between files: `x.c` and `x.h` are one unit, and a unit depends on what it includes.
--- A module of Lua depends on what it requires, also inside of a function.
--- Where there is a circle, none of its files can be read, tested or replaced without the others.

--- "engine/pipeline/flow/top.c" and "flow/top.h" are both "flow/top".
local function unit_of(path) return (path:gsub("^engine/", ""):gsub("%.%w+$", "")) end

--- @return table<string, table<string, boolean>>  the units that each unit includes
local function includes_of(tree)
   local includes = {}
   for path, text in tree:each(tree.is_engine) do
      local unit = unit_of(path)
      includes[unit] = includes[unit] or {}
      for header in ("\n" .. text):gmatch('\n#include "([^"]+)"') do
         includes[unit][unit_of(header)] = true
      end
      includes[unit][unit] = nil
   end
   return includes
end

local function is_module(path) return path:find("^lua/tidemill/.*%.lua$") ~= nil end

--- A name that is computed, as in require("tidemill.tools." .. name), stands for all other modules
--- of its folder.
--- @return table<string, table<string, boolean>>  the modules that each module requires
local function requires_of(tree)
   local texts, requires = {}, {}
   for path, text in tree:each(is_module) do
      texts[path:match("^lua/(.*)%.lua$"):gsub("/", "."):gsub("%.init$", "")] = text
   end
   for module, text in pairs(texts) do
      requires[module] = {}
      local code = ("\n" .. text):gsub("\n%s*%-%-[^\n]*", "")
      for name in code:gmatch('require%s*%(?%s*"(tidemill[%w_.]*)"') do
         requires[module][name] = true
         for other in pairs(name:find("%.$") and texts or {}) do
            if other:match("^.*%.") == name then requires[module][other] = true end
         end
      end
      requires[module][module] = nil
   end
   return requires
end

--- The units that `start` reaches over one include or more.
local function reached_from(start, includes)
   local reached, waiting = {}, { start }
   while #waiting > 0 do
      for unit in pairs(includes[table.remove(waiting)] or {}) do
         if not reached[unit] then
            reached[unit] = true
            waiting[#waiting + 1] = unit
         end
      end
   end
   return reached
end

--- All units that reach each other are one finding.
local function find_circles(includes, verb)
   local reached, found = {}, {}
   for unit in pairs(includes) do reached[unit] = reached_from(unit, includes) end
   for unit in pairs(includes) do
      local circle, is_first = {}, true
      for other in pairs(reached[unit]) do
         if reached[other] and reached[other][unit] then
            circle[#circle + 1] = other
            is_first = is_first and unit <= other
         end
      end
      table.sort(circle)
      if #circle > 0 and is_first then
         found[#found + 1] = ("they %s each other: %s"):format(verb, table.concat(circle, ", "))
      end
   end
   table.sort(found)
   return found
end

return {
   {
      name = "circles: files of the engine do not include each other in a circle",
      find = function(tree) return find_circles(includes_of(tree), "include") end,
      breaks = {
         { ["engine/a/x.h"] = '#include "a/y.h"\n', ["engine/a/y.h"] = '#include "a/x.h"\n' },
         { ["engine/a/x.c"] = '#include "a/y.h"\n', ["engine/a/y.c"] = '#include "a/x.h"\n' },
         {
            ["engine/a/x.c"] = '#include "a/y.h"\n', ["engine/a/y.c"] = '#include "b/z.h"\n',
            ["engine/b/z.h"] = '#include "a/x.h"\n',
         },
      },
      keeps = { {
         ["engine/a/x.c"] = '#include "a/x.h"\n#include "a/y.h"\n#include "b/z.h"\n',
         ["engine/a/x.h"] = '#include "b/z.h"\n', ["engine/a/y.h"] = '#include "b/z.h"\n',
         ["engine/b/z.h"] = "#include <stdio.h>\n",
      } },
   },
   {
      name = "circles: modules of the Lua half do not require each other in a circle",
      find = function(tree) return find_circles(requires_of(tree), "require") end,
      breaks = {
         {
            ["lua/tidemill/tools/a.lua"] = 'local b = require "tidemill.tools.b"\n',
            ["lua/tidemill/tools/b.lua"] = 'function M.f() require("tidemill.tools.a").f() end\n',
         },
         {
            ["lua/tidemill/tools/a.lua"] = 'require("tidemill.tools." .. name).main()\n',
            ["lua/tidemill/tools/b.lua"] = 'local a = require "tidemill.tools.a"\n',
         },
         {
            ["lua/tidemill/init.lua"] = 'require "tidemill.api.a"\n',
            ["lua/tidemill/api/a.lua"] = 'require "tidemill"\n',
         },
      },
      keeps = { {
         ["lua/tidemill/tools/a.lua"] = 'require("tidemill.tools." .. name).main()\n',
         ["lua/tidemill/tools/b.lua"] = '--- require "tidemill.tools.a"\nrequire "tidemill.abi"\n',
         ["lua/tidemill/abi.lua"] = 'require "ffi"\n',
      } },
   },
}
