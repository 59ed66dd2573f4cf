--- string.pack, string.unpack and string.packsize of Lua 5.3. Each format becomes a function
--- without loops, so LuaJIT compiles it into the trace of its caller. The files of packing/ are
--- loaded when a script first uses one of the three.
local M = {}

local FORMATS_MAX = 1024 -- that are kept, since a script may make its formats from its input

---@param name string
---@param format any
---@return function
local function compile(name, format)
   local is_good, items = pcall(require("tidemill.values.packing.items").parse, format)
   if is_good then
      local compiler = require "tidemill.values.packing.compiler"
      return compiler[name](items, require "tidemill.values.packing.conversions")
   end
   return function() error(("bad argument #1 to '%s' (%s)"):format(name, items), 2) end
end

---@param name string
---@return table<string, function> functions by their formats
local function make_cache(name)
   local count = 0
   return setmetatable({}, {
      __index = function(cache, format)
         local made = compile(name, format)
         if count >= FORMATS_MAX then
            for known in pairs(cache) do cache[known] = nil end
            count = 0
         end
         if type(format) == "string" then cache[format], count = made, count + 1 end
         return made
      end,
   })
end

local packers, unpackers, sizers = make_cache "pack", make_cache "unpack", make_cache "packsize"

local function pack(format, ...) return packers[format](...) end
local function unpack(format, s, position) return unpackers[format](s, position) end
local function packsize(format) return sizers[format]() end

---@param library table `string`, or a copy of it
function M.install(library)
   library.pack, library.unpack, library.packsize = pack, unpack, packsize
end

return M
