--- Functions are analysed in one place, lua/tidemill/analysis. Rooms ask its summary.
local places = require "places"

local DECODER = "lua/tidemill/analysis/bytecode.lua"

local function is_module(path) return path:find("^lua/tidemill/.*%.lua$") ~= nil end

local function find_decoders(tree)
   local found = {}
   for path, text in tree:each(is_module) do
      if path ~= DECODER and text:find("funcbc", 1, true) then
         found[#found + 1] = ("%s: calls funcbc; use %s"):format(path, DECODER)
      end
   end
   return found
end

--- What a room could read code with.
local WAYS = { "jit%.util", "jit%.vmdef", "string%.dump", "tidemill%.analysis%.[%w_]+",
   "effects%(%)%.frames" }

local function find_readers(tree)
   local found = {}
   for path, text in tree:each(is_module) do
      for _, way in ipairs(places.room_of(path) and WAYS or {}) do
         for used in text:gmatch(way) do
            if used ~= "tidemill.analysis.summary" then
               found[#found + 1] = ("%s: uses %s; ask analysis/summary.lua"):format(path, used)
            end
         end
      end
   end
   return found
end

return {
   {
      name = "bytecode: only the decoder reads instructions",
      find = find_decoders,
      breaks = { { ["lua/tidemill/compile/a.lua"] = "local word = jutil.funcbc(f, 1)" } },
      keeps = { { [DECODER] = "local word = jutil.funcbc(f, 1)" } },
   },
   {
      name = "bytecode: a room asks the summary of a function, and sees no instruction",
      find = find_readers,
      breaks = {
         { ["lua/tidemill/operators/a/b.lua"] = 'require "tidemill.analysis.bytecode"' },
         { ["lua/tidemill/operators/a/b.lua"] = 'require "jit.util"' },
         { ["lua/tidemill/connectors/a/b.lua"] = "pcall(string.dump, f)" },
      },
      keeps = { {
         ["lua/tidemill/operators/a/b.lua"] = 'require "tidemill.analysis.summary"',
         ["lua/tidemill/compile/a.lua"] = 'require "tidemill.analysis.bytecode"',
      } },
   },
}
