--- The globals of a script: the Lua libraries without files, processes, FFI, the debug library and
--- bytecode. Time and random numbers are those of the batch.
---
--- The libraries are copies, so a script that changes them changes only its own. This keeps honest
--- scripts deterministic and apart from the engine. It does not protect against hostile scripts.
local abi = require "tidemill.abi"
local arithmetic = require "tidemill.values.arithmetic"
local editions = require "tidemill.api.editions"
local lists = require "tidemill.values.lists"
local merged = require("tidemill.values.collections").merged
local now = require "tidemill.api.now"
local packing = require "tidemill.values.packing"
local script_text = require "tidemill.api.script_text"
local spelling = require "tidemill.values.spelling"
local tables = require "tidemill.api.tables"
local traversal = require "tidemill.values.traversal"
local types = require "tidemill.api.types"
local utf8 = require("tidemill.api.text").utf8
local is_view = require("tidemill.values.views").is_view
local ffi, C = abi.ffi, abi.C

local M = {}

local REP_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX

local SAFE = {
   "assert", "error", "pcall", "rawequal", "rawget", "rawset", "select",
   "setmetatable", "tostring", "unpack", "_VERSION",
}

--- A library that raises an error until the job allows it; the message says how.
---@param open table? functions that are always allowed
local function closed(name, library, allowed, open)
   return setmetatable(open or {}, {
      __index = function(_, key)
         if allowed[name] then return library[key] end
         error(('%s.%s is not allowed in scripts; allow it with allow = {"%s"} in mill.job or '
            .. '--allow %s'):format(name, tostring(key), name, name), 2)
      end,
      __metatable = false,
   })
end

--- No trace can begin at a function that ends with a tail call of a built-in function. Once hot, it
--- is blacklisted, and so is every loop that calls it later.
local function walk_list(t)
   if type(t) ~= "table" then return ipairs(t) end -- its error names the script's line
   local step, list, first = ipairs(t)
   return step, list, first
end

local function walk_members(t)
   if type(t) == "cdata" and tables.number_of(t) > 0 then return tables.pairs(t) end
   return traversal.pairs(t)
end

--- pairs or ipairs; for a view, the error says what to use instead.
local function make_walk(walk)
   return function(t)
      if is_view(t) then
         error("a view is not a table; mill.fields(e) has its names, mill.copy(e) is a table", 2)
      end
      return walk(t)
   end
end

M.ipairs = make_walk(walk_list)

local function make_string()
   local lib = merged(string)
   lib.dump = nil
   packing.install(lib)
   function lib.rep(s, n, separator)
      local size = (#tostring(s) + #tostring(separator or "")) * (tonumber(n) or 0)
      if size > REP_MAX then
         error(("string.rep would make %d bytes; a string has at most 16 MiB"):format(size), 2)
      end
      return string.rep(s, n, separator)
   end
   return lib
end

--- Give strings their methods, such as s:rep(n): our copies, even if the script replaces functions
--- of its `string`. Functions that the script adds to `string` are methods, too.
function M.set_string_methods(env)
   local methods = setmetatable(make_string(), { __index = env.string, __metatable = false })
   local meta = debug.getmetatable("")
   meta.__index = methods
   meta.__metatable = false
end

local function make_math(control)
   local lib = merged(math)
   local floor = math.floor
   for name, f in pairs(arithmetic.MATH) do lib[name] = f end
   function lib.random(low, high)
      local r = C.mill_random(control)
      if not low then return r end
      if not high then low, high = 1, low end
      if high < low then error("math.random: the interval is empty", 2) end
      return floor(low + r * (high - low + 1))
   end
   -- The engine sets the seed, so that the same input gives the same numbers in each worker.
   function lib.randomseed() end
   return lib
end

--- os.clock. While the script is loaded it counts from 0, so that `local started = os.clock()` is
--- the same in all Lua states. Later it is Lua's own.
local function make_clock()
   local first
   return function()
      local seconds = os.clock()
      if not traversal.is_loading() then return seconds end
      first = first or seconds
      return seconds - first
   end
end

local function make_os(spec)
   local date, time = os.date, os.time
   local for_time, for_date = now.view(spec, "os.time()"), now.view(spec, "os.date()")
   local library = setmetatable({ clock = make_clock() }, { __index = os })
   return closed("os", library, spec.allowed, {
      time = function(t)
         if t then return time(t) end
         return math.floor(for_time.time_ms / 1000)
      end,
      date = function(format, t) return date(format, t or math.floor(for_date.time_ms / 1000)) end,
      difftime = os.difftime,
   })
end

--- load and loadstring. They take only text, which runs in the script's environment.
local function make_load(env)
   local function load_text(chunk, name, mode, chunk_env)
      if type(chunk) == "function" then
         local texts = {}
         for text in chunk do
            if text == "" then break end
            texts[#texts + 1] = text
         end
         chunk = table.concat(texts)
      end
      if mode and not mode:find("t", 1, true) then return nil, "bytecode is not loaded" end
      return load(chunk, name or "=(load)", "t", chunk_env or env)
   end
   return load_text
end

--- Try the system's modules, if allowed, when the job cannot read a file beside the script.
local function require_unreadable(spec, name, why)
   if spec.allowed.require then
      local ok, module = pcall(require, name)
      if ok then return module end
   end
   error(("module %q cannot be read: %s"):format(name, why), 4)
end

--- A module that is not one of the script's.
---@param spec table
---@param name string
---@param why string? why a file of it cannot be read
---@return any
local function require_outside(spec, name, why)
   if why and name ~= "ffi" then return (require_unreadable(spec, name, why)) end
   if spec.allowed.require then return require(name) end
   if name == "ffi" then
      error('ffi is not allowed in scripts; allow it with allow = {"ffi"} in mill.job, above '
         .. 'this line, or --allow ffi', 3)
   end
   error(('module %q is not beside the script; allow others with allow = {"require"} in '
      .. 'mill.job, above this line, or --allow require'):format(name), 3)
end

local modules_by_require = setmetatable({}, { __mode = "kv" })

--- If a value is a script's `require`, the modules that it has loaded, by name. It adds each
--- further one by an assignment, which compile/watch.lua intercepts.
---@param value any
---@return table<string, any>?
function M.modules_of(value) return modules_by_require[value] end

--- require. It finds the editions, modules beside the script, those of rocks.lua, and with
--- allow = {"require"} all others.
local function make_require(spec, env, mill, loaded)
   local is_in_rock, edition = false, editions.current()
   return function(name)
      if type(name) ~= "string" then error("require: the name must be a string", 2) end
      if editions.NUMBERS[name] then
         editions.on_require(edition, name)
         return mill
      end
      if loaded[name] ~= nil then return loaded[name] end
      if name == "ffi" and spec.allowed.ffi then return ffi end
      local text, path = spec.find_module(name)
      local was_in_rock, is_rock = is_in_rock, not text and not path
      if is_rock then text, path = require("tidemill.api.rocks").find(spec, name, is_in_rock) end
      if not text then
         local module = require_outside(spec, name, path)
         loaded[name] = module
         return module
      end
      script_text.check(text, path)
      local chunk, err = load(text, "@" .. path, "t", env)
      if not chunk then error(err, 0) end
      is_in_rock = is_rock
      local result = chunk(name)
      is_in_rock = was_in_rock
      if result == nil then result = true end
      loaded[name] = result
      return result
   end
end

local function handle(handler, ok, ...)
   if ok then return true, ... end
   local _, result = pcall(handler, (...))
   return false, result
end

--- xpcall, but the handler runs after the failed call and not inside of it. Inside, LuaJIT calls no
--- hook, so the watchdog could not stop an endless handler. A script cannot see the difference.
function M.xpcall(f, handler, ...)
   return handle(handler, pcall(f, ...))
end

local function make_print(spec)
   return function(...)
      local texts = {}
      for i = 1, select("#", ...) do texts[i] = tostring((select(i, ...))) end
      local label = spec.labels[spec.control.op]
      local text = (label and label .. ": " or "") .. table.concat(texts, "\t")
      if not C.mill_print(text) then io.stderr:write(text .. "\n") end
   end
end

--- Make the environment of one run of a script.
---@param spec table {control=, allowed=, find_module=, labels=}
---@param mill table the API
function M.make(spec, mill)
   local env = {}
   for _, name in ipairs(SAFE) do env[name] = _G[name] end
   env._G = env
   env.next, env.pairs = traversal.next, make_walk(walk_members)
   env.ipairs = M.ipairs
   env.bit = merged(bit)
   env.coroutine = merged(coroutine)
   env.table = merged(table)
   env.table.insert, env.table.remove, env.table.sort = lists.insert, lists.remove, lists.sort
   env.tonumber, env.type = arithmetic.tonumber, types.of
   env.string = make_string()
   env.utf8 = merged(utf8)
   env.math = make_math(spec.control)
   env.os = make_os(spec)
   env.io = closed("io", io, spec.allowed)
   env.load = make_load(env)
   env.loadstring = env.load
   env.getmetatable = function(v)
      if type(v) == "string" then return false end
      if type(v) == "table" and spelling.texts_of(v) then return nil end
      return getmetatable(v)
   end
   env.xpcall = M.xpcall
   env.collectgarbage = function(option)
      if option == "count" then return collectgarbage("count") end
      return 0
   end
   env.print = make_print(spec)
   local loaded = {}
   env.require = make_require(spec, env, mill, loaded)
   modules_by_require[env.require] = loaded
   return env
end

return M
