--- What the functions of the library do with their arguments. A function that is not listed may
--- call the functions that it gets, and no optimization assumes more of it.
local ffi = require("tidemill.abi").ffi
local is_exact = require("tidemill.values.numbers").is_exact
local jutil = require "jit.util"

local M = {}

local side_table_type = ffi.typeof("struct mill_lookup")

---@class tidemill.LibraryEffect
---@field changes integer? the argument whose table it changes
---@field in_place tidemill.LibraryEffect? applies instead, if that argument is missing
---@field key string? where: "#" at positions that it fills or rearranges, "*" at any key
---@field appends boolean? the change builds on what the table had
---@field rearranges boolean? the table keeps its members, in other places
---@field clears boolean? it empties the table
---@field stores "arguments"|"members"|"metatable"? what it puts there, of the other arguments
---@field gives "changed"|"members"|"iterator"|"arguments"|"any argument"? default: a new value
---@field gives_key boolean? its first result is a key of its first argument
---@field gives_least boolean? its result is the least of its arguments
---@field counts_up boolean? its iterator gives the positions of a list
---@field throws integer? the argument that it may raise as an error
---@field passes integer? it calls its first argument with the arguments from this one on
---@field calls_back boolean? it calls the functions that it gets with members of the first argument
---@field reads_up_to integer? it reads a list up to this argument, or else to its end
---@field reads_clock boolean?
---@field awaits boolean? it reads the clock, and has its row computed again (api/clock.lua)
---@field time_at integer? with this argument, it does not read the clock
---@field is_random boolean?
---@field prints boolean? a person would notice if it ran twice
---@field is_unknown boolean? no optimization may rely on what it leaves unchanged
---@field computes boolean? its results depend only on its arguments; nothing else is known
---@field hides boolean? it reaches tables or code in a way that is not followed

local NONE, CLOCK, PRINTS = {}, { reads_clock = true }, { prints = true, is_unknown = true }
local AWAITS = { reads_clock = true, awaits = true }
local MEMBERS, ITERATOR = { gives = "members" }, { gives = "iterator", reads_up_to = 2 }

--- The effect of a function that nothing is known of.
M.UNKNOWN = { calls_back = true, is_unknown = true }
local COMPUTES = { calls_back = true, is_unknown = true, computes = true }
local HIDES = { calls_back = true, is_unknown = true, hides = true }

--- The effect of resuming the coroutine or iterator that is the first argument.
M.RESUMES = { changes = 1, key = "*", appends = true, is_unknown = true, hides = true }

--- By the names that a script uses. "math.*" stands for the other functions of that table.
---@type table<string, tidemill.LibraryEffect>
local EFFECTS = {
   ["table.insert"] = { changes = 1, key = "*", appends = true, stores = "arguments" },
   ["table.remove"] = { changes = 1, key = "*", appends = true, gives = "members" },
   ["table.sort"] = { changes = 1, key = "#", rearranges = true, calls_back = true },
   ["table.move"] = { changes = 5, key = "#", stores = "members", gives = "changed",
      in_place = { changes = 1, key = "#", rearranges = true, gives = "changed" } },
   ["table.clear"] = { changes = 1, clears = true },
   rawset = { changes = 1, key = "*", appends = true, stores = "arguments", gives = "changed" },
   setmetatable = { changes = 1, key = "metatable", stores = "metatable", gives = "changed",
      is_unknown = true },

   ["coroutine.resume"] = M.RESUMES,

   next = { gives = "members", gives_key = true }, rawget = MEMBERS,
   unpack = { gives = "members", reads_up_to = 3 }, ["table.concat"] = { reads_up_to = 4 },
   getmetatable = { gives = "members", hides = true },
   pairs = ITERATOR, ipairs = { gives = "iterator", reads_up_to = 2, counts_up = true },
   error = { throws = 1 }, assert = { gives = "arguments", throws = 2 },
   select = { gives = "any argument" },
   pcall = { passes = 2 }, xpcall = { passes = 3, calls_back = true },
   ["string.gsub"] = { calls_back = true },

   rawequal = NONE, tonumber = NONE, tostring = NONE, type = NONE,
   ["bit.*"] = NONE, ["math.*"] = NONE, ["string.*"] = NONE, ["math.min"] = { gives_least = true },
   ["mill.copy"] = NONE, ["mill.with"] = NONE, ["mill.pick"] = NONE, ["mill.fields"] = NONE,
   ["mill.object"] = NONE,

   ["mill.format_time"] = COMPUTES, ["mill.decimal"] = COMPUTES, ["mill.distance_km"] = COMPUTES,
   ["mill.starts_with"] = COMPUTES, ["mill.ends_with"] = COMPUTES, ["mill.contains"] = COMPUTES,
   ["mill.between"] = COMPUTES, ["mill.field"] = COMPUTES, ["mill.trim"] = COMPUTES,
   ["mill.lower"] = COMPUTES, ["mill.upper"] = COMPUTES,

   ["mill.now"] = CLOCK, ["os.clock"] = CLOCK,
   ["os.time"] = { reads_clock = true, time_at = 1 },
   ["os.date"] = { reads_clock = true, time_at = 2 },
   ["mill.passed"] = AWAITS, ["mill.today"] = AWAITS,
   ["math.random"] = { is_random = true },
   print = PRINTS, ["io.*"] = PRINTS, ["os.execute"] = PRINTS,

   ["coroutine.*"] = HIDES, ["debug.*"] = HIDES, getfenv = HIDES, setfenv = HIDES, require = HIDES,
   load = HIDES, loadstring = HIDES, loadfile = HIDES, dofile = HIDES,
}

local known = setmetatable({}, { __mode = "k" })

--- Note the functions of a library's table. Each run of a script has its own copies of some.
---@param functions table<string, any> as it is before a script can change it
---@param prefix string its name and a dot; "" for the globals, whose tables are noted too
function M.learn(functions, prefix)
   for name, value in next, functions do
      if type(value) == "function" then
         known[value] = EFFECTS[prefix .. name] or EFFECTS[prefix .. "*"] or known[value]
            or M.UNKNOWN
      elseif type(value) == "table" and prefix == "" and name ~= "package" and name ~= "_G" then
         known[value] = EFFECTS[name .. ".*"]
         M.learn(value, name .. ".")
      end
   end
end

M.learn(_G, "")

--- Whether scripts get a function from the library.
---@param f function
---@return boolean
function M.is_known(f) return known[f] ~= nil end

--- Whether a value is a function that was written in a script or in one of its modules.
---@param value any
---@return boolean
function M.is_of_script(value)
   if type(value) ~= "function" or known[value] then return false end
   local info = debug.getinfo(value, "S")
   return info.what ~= "C" and not info.source:find("^=tidemill%f[.%z]")
end

local STEPPERS = {}
for _, f in ipairs { coroutine.wrap(print), string.gmatch("", "") } do
   STEPPERS[jutil.funcinfo(f).ffid] = true
end

--- Whether a value goes on where it has stopped: a coroutine, or a result of coroutine.wrap or of
--- gmatch.
---@param value any
---@return boolean
function M.is_resumable(value)
   if type(value) ~= "function" then return type(value) == "thread" end
   return STEPPERS[jutil.funcinfo(value).ffid] == true
end

--- Whether a value is a mill.table.
---@param value any
---@return boolean
function M.is_side_table(value) return ffi.istype(side_table_type, value) end

--- The mill.table that a value is, or that mill.network has made it of.
---@param value any
---@return ffi.cdata*?
function M.side_table_in(value)
   if type(value) == "table" and debug.getmetatable(value) then value = rawget(value, "table") end
   return M.is_side_table(value) and value or nil
end

--- Whether a value is a string buffer or an object of the FFI. Like a table, it can keep state.
---@param value any
---@return boolean
function M.is_memory(value)
   if type(value) == "userdata" then return getmetatable(value) == "buffer" end
   return type(value) == "cdata" and not is_exact(value) and not M.is_side_table(value)
end

--- The effect of a function of the library, or of all functions of one of its tables.
---@param value function|table
---@return tidemill.LibraryEffect
function M.effect_of(value)
   -- LuaJIT adds table.clear when it is first required.
   return known[value] or rawequal(value, rawget(table, "clear")) and EFFECTS["table.clear"]
      or M.UNKNOWN
end

--- Whether a function reads the clock whatever its arguments are, and awaits no time.
---@param effect tidemill.LibraryEffect
---@return boolean?
function M.tells_time(effect)
   return effect.reads_clock and not (effect.awaits or effect.time_at)
end

--- Whether a function of the library gives the same for the same data, and does nothing else.
---@param f function
---@return boolean
function M.is_repeatable(f)
   local e = M.effect_of(f)
   return e.computes
      or not (e.is_unknown or e.changes or e.passes or e.hides or e.reads_clock or e.is_random)
end

return M
