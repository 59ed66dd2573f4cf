--- The Lua half is read and tested in one order, as the engine is.
local places = require "places"

local RANK = {
   abi = 0, values = 1, analysis = 2, init = 3, api = 3, connectors = 3, formats = 3, operators = 3,
   compile = 4, tools = 5,
}

--- Modules that C or tools/embed.lua makes, and who may require them.
local MADE = {
   ["tidemill.declarations"] = "api",
   ["tidemill.examples"] = "tools", ["tidemill.header"] = "abi", ["tidemill.engine"] = "tools",
   ["tidemill.page"] = "tools",
}

local function is_module(path) return path:find("^lua/tidemill/.*%.lua$") ~= nil end

--- "lua/tidemill/api/stream.lua" is "api/stream", and so is "tidemill.api.stream".
local function unit_of(path) return (path:gsub("^lua/tidemill/", ""):gsub("%.lua$", "")) end

--- Call fn(path, unit, required, module) for each module of the half that another one requires.
local function each_require(tree, fn)
   for path, text in tree:each(is_module) do
      for module in text:gmatch('require%s*%(?%s*"(tidemill[%w_.]*)"') do
         local is_edition = module == "tidemill" or module == "tidemill.v2"
         local required = is_edition and "init" or module:gsub("^tidemill%.", "")
         fn(path, unit_of(path), (required:gsub("%.", "/")), module)
      end
   end
end

local function find_back_edges(tree)
   local found = {}
   each_require(tree, function(path, unit, required, module)
      local folder, other = unit:match("^%w+"), required:match("^%w+")
      local is_before = RANK[folder] and RANK[other] and RANK[other] <= RANK[folder]
      if MADE[module] and MADE[module] ~= folder or not MADE[module] and not is_before then
         found[#found + 1] = ("%s: %q comes after it"):format(path, module)
      end
   end)
   return found
end

--- "api/operators" for the files of api/operators/.
local function room_of(unit) return unit:match("^(%w+/[%w_]+)/") end

local function find_wrong_rooms(tree)
   local found = {}
   each_require(tree, function(path, unit, required, module)
      local room = not places.room_of(unit) and not places.room_of(required) and room_of(required)
      if room and room ~= unit and room ~= room_of(unit) then
         found[#found + 1] = ("%s: %q is for %s.lua"):format(path, module, room)
      end
   end)
   return found
end

return {
   {
      name = "requires: a folder of the Lua half requires itself and those before it",
      find = find_back_edges,
      breaks = {
         { ["lua/tidemill/api/a.lua"] = 'local b = require "tidemill.compile.b"\n' },
         { ["lua/tidemill/values/a.lua"] = 'return require("tidemill.api.b").c\n' },
         { ["lua/tidemill/abi.lua"] = 'require "tidemill.values.a"\n' },
         { ["lua/tidemill/api/a.lua"] = 'require "tidemill.engine"\n' },
         { ["lua/tidemill/values/a.lua"] = 'require "tidemill"\n' },
      },
      keeps = { {
         ["lua/tidemill/abi.lua"] = 'require "ffi"\nrequire "tidemill.header"\n',
         ["lua/tidemill/init.lua"] = 'require "tidemill.api.job"\n',
         ["lua/tidemill/compile/a.lua"] = 'require "tidemill"\nrequire "tidemill.abi"\n',
         ["lua/tidemill/tools/a.lua"] = 'require "tidemill.engine"\nrequire "tidemill.tools.b"\n',
      } },
   },
   {
      name = "requires: in the core, only x.lua requires the files of the folder x/",
      find = find_wrong_rooms,
      breaks = {
         { ["lua/tidemill/api/stream.lua"] = 'require "tidemill.api.operators.map"\n' },
         { ["lua/tidemill/api/outputs/a.lua"] = 'require "tidemill.api.operators.map"\n' },
         { ["lua/tidemill/compile/a.lua"] = 'require "tidemill.api.operators.map"\n' },
      },
      keeps = { {
         ["lua/tidemill/api/operators.lua"] = 'require "tidemill.api.operators.map"\n',
         ["lua/tidemill/api/operators/a.lua"] = 'require "tidemill.api.operators.map"\n',
         ["lua/tidemill/api/stream.lua"] = 'require "tidemill.api.operators"\n',
      } },
   },
}
