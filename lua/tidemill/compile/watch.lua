--- Watches, in a worker, the variables of which the analysis cannot tell whether a function changes
--- them (captured.lua). One that has changed gets its warning while the job runs.
---
--- Each table is hashed in pieces, and each batch hashes a few pieces again.
local C = require("tidemill.abi").C
local bytecode = require "tidemill.analysis.bytecode"
local captured = require "tidemill.compile.captured"
local doubts = require "tidemill.api.doubts"
local environment = require "tidemill.api.environment"
local ffi = require("tidemill.abi").ffi
local fingerprint = require "tidemill.compile.fingerprint"
local graph = require "tidemill.compile.graph"
local ignored = require "tidemill.api.ignored"
local inputs = require "tidemill.api.inputs"
local is_exact = require("tidemill.values.numbers").is_exact
local library = require "tidemill.analysis.library"
local merged = require("tidemill.values.collections").merged
local summary = require "tidemill.analysis.summary"

local M = {}

jit.off(true, true) -- its traces would compete with those of the job's loops

local BYTES_PER_BATCH = 32768 -- that are hashed, on average; also the size of a piece
local PIECE_COST = 128 -- bytes, which take as long as beginning a piece
local PLACES_MAX = 10000 -- only the nearest are watched
local MEMBERS_MAX = 500000 -- of one exploration, which is under the deadline of a start or a call
local ROW_MAX = 1000 -- members of a row, with those of the tables in it
local SHARED_MIN = 32 -- members of a table that gets its own place if two rows have it
local TEXT_MAX = 256 -- bytes; a longer string counts by its address

-- The first members of the nearest tables get their own places, even if they are rows. So a table
-- that several variables lead to gets one warning, and one that many rows share is hashed once.
local NEAR_PLACES, NEAR_MEMBERS = 2000, 100

local TOO_LARGE = "%s captures tables that the job may change, and they are too large to watch in "
   .. "full, so a change may get no warning; keep state with map_with_state"

local TOO_LONG = "%s has a function that is too long to check for lost changes of lists and "
   .. "states; split it, or make a table of its rules"

local REACH_GLOBALS = { _G = true, load = true, loadstring = true }

--- A *place* is a table, a variable, a coroutine or memory. A *row* is a small table that has no
--- place, and is hashed as a part of the table that holds it.
---@class tidemill.Watched
---@field read fun(): table gives what it holds now
---@field text string|false the warning; false if it is known to change
---@field label string of the operator that reaches it
---@field kept table? the members of a weak table, so that the collector leaves them
---@field size integer? of memory, which `read` hashes at once

--- Some members of a place, in the order of `next`. That order lasts while the table is unchanged.
---@class tidemill.Piece
---@field place tidemill.Watched
---@field after any the key before them
---@field hash number
---@field round integer see tidemill.Watch

---@class tidemill.Watch
---@field places tidemill.Watched[]
---@field pieces tidemill.Piece[]
---@field explored integer the number of places whose members are known
---@field left integer members that the exploration may still visit
---@field met table<table, true> the rows of at least SHARED_MIN members that it has visited
---@field round integer grows with each module that is loaded while the job runs
---@field seen table<any, integer> the values that count by their address, and from which round on
---@field variables table<string, true> the ids of those that have a place
---@field reported table<any, true> the tables, and the ids of variables, that are known to change
---@field is_meant fun(f: function, upvalue: integer): boolean its `local` says to ignore T103
---@field cut table<string, true> the labels of the places that a limit has cut off
---@field buffer string.buffer for the bytes of a piece
local Watch = {}
Watch.__index = Watch

--- What tells how far a coroutine or an iterator has come.
---@param value thread|function
---@return table
local function progress_of(value)
   if type(value) == "function" then -- its last upvalue is a coroutine, or a position
      return { (select(2, debug.getupvalue(value, debug.getinfo(value, "u").nups))) }
   end
   local list, level = { coroutine.status(value) }, 0 ---@type any[], integer
   while debug.getinfo(value, level, "l") do
      list[#list + 1] = debug.getinfo(value, level, "l").currentline
      for i = 1, math.huge do
         local name, held = debug.getlocal(value, level, i)
         if not name then break end
         list[#list + 1] = name ~= "(*temporary)" and held or false
      end
      level = level + 1
   end
   return list
end

---@param t table
---@return boolean
local function is_weak(t)
   local metatable = debug.getmetatable(t)
   return metatable ~= nil and rawget(metatable, "__mode") ~= nil
end

--- Whether a value is hashed by its content, and leads to no other.
---@param value any
---@return boolean
local function is_scalar(value)
   local kind = type(value)
   return kind == "number" or kind == "string" and #value <= TEXT_MAX or kind == "boolean"
end

---@param read fun(): table
---@param label string
---@param text string|false
---@param size integer?
function Watch:add_place(read, label, text, size)
   if #self.places == PLACES_MAX then
      self.cut[label] = true
      return
   end
   local kept = not size and is_weak(read()) and merged(read()) or nil
   table.insert(self.places, { read = read, label = label, text = text, kept = kept, size = size })
end

--- Add a string buffer, or an array or struct of the FFI. The target of a pointer or a reference
--- may be freed, so it is never read.
---@param value any
---@param label string
---@param text string|false
function Watch:add_memory(value, label, text)
   if not text or self.cut[label] or not pcall(ffi.string, value, 0) then return end
   local name = type(value) == "cdata" and tostring(ffi.typeof(value))
   if name and (name:find("[&(]") or name:find("%*[^[]*$")) then return end
   local function size() return name and (ffi.sizeof(value) or 0) or #value end
   self:add_place(function() return { C.mill_hash(ffi.cast("const char *", value), size()) } end,
      label, text .. " (if it is only scratch, add -- lint: ignore T103 to its `local`)", size())
end

---@param id string as in tidemill.Variable
---@param name string
---@param label string
---@param read fun(): table gives a list of its value
function Watch:add_variable(id, name, label, read)
   if self.variables[id] then return end
   self.variables[id] = true
   local text = label .. " " .. captured.text_of { how = "has seen a change of", name = name }
   self:add_place(read, label, not self.reported[id] and text)
end

---@param globals table
---@param name string
---@param label string
function Watch:add_global(globals, name, label)
   if self.reported._G then self.reported[name] = true end -- it may be assigned through _G
   self:add_variable(name, name, label, function() return { rawget(globals, name) } end)
end

--- Add the variables that a function of the script names.
---@param f function
---@param label string
function Watch:add_function(f, label)
   for i = 1, debug.getinfo(f, "u").nups do
      local id = tostring(debug.upvalueid(f, i))
      if self.is_meant(f, i) then self.reported[id] = true end
      self:add_variable(id, debug.getupvalue(f, i), label, function()
         return { (select(2, debug.getupvalue(f, i))) }
      end)
   end
   local globals = getfenv(f)
   for name in pairs(bytecode.globals(f)) do
      self:add_global(globals, name, label)
      for other in next, REACH_GLOBALS[name] and globals or {} do
         if type(other) == "string" then self:add_global(globals, other, label) end
      end
   end
end

--- Whether a function is running twice in the current coroutine.
---@param f function
---@return boolean
local function is_nested(f)
   local count, level = 0, 1
   while debug.getinfo(level, "f") do
      count, level = count + (debug.getinfo(level, "f").func == f and 1 or 0), level + 1
   end
   return count > 1
end

--- Add the modules that a script's `require` has loaded. A later one is added before its first use,
--- but not while another module is being loaded, which may set it up.
---@param loader function the `require`
---@param modules table<string, any>
---@param label string
function Watch:add_modules(loader, modules, label)
   local function add_all()
      for name, module in pairs(modules) do
         self:add_variable("module " .. name, name, label, function() return { module } end)
      end
   end
   add_all()
   setmetatable(modules, { __newindex = function(_, name, module)
      rawset(modules, name, module)
      if is_nested(loader) then return end
      add_all()
      self:explore()
   end })
end

---@param value any
---@param label string
---@param text string|false
function Watch:add_value(value, label, text)
   local kind = type(value)
   if kind == "nil" or is_exact(value) or is_scalar(value) or self.seen[value] then return end
   self.seen[value] = self.round
   local modules = environment.modules_of(value)
   if kind == "table" and not fingerprint.is_ours(value) then -- the engine's objects have caches
      self:add_place(function() return value end, label, not self.reported[value] and text)
   elseif library.is_memory(value) then
      self:add_memory(value, label, text)
   elseif library.is_resumable(value) then
      self:add_place(function() return progress_of(value) end, label, text)
   elseif library.is_of_script(value) then
      self:add_function(value, label)
   elseif modules then
      self:add_modules(value, modules, label)
   end
end

--- Add the functions that may give a captured table to one that changes an argument: all before it,
--- and in a stage the function itself.
---@param operator table
---@param taker function
function Watch:add_givers(operator, taker)
   for _, node in ipairs(inputs.up_to(operator.node)) do
      local label = node == operator.node and operator.label or graph.label(node)
      for _, f in ipairs(captured.functions_of(node)) do
         if node ~= operator.node or node.stage or f ~= taker then
            self:add_value(f, label, false)
         end
      end
   end
end

--- Add what an operator's function may change unnoticed.
---@param operator table
---@param known tidemill.Summary
---@param may_call_c boolean?
function Watch:add_doubts(operator, known, may_call_c)
   local effects, too_long = known:effects(), TOO_LONG:format(operator.label)
   if known:is_too_long() then doubts.say(too_long, too_long) end
   for t, change in pairs(effects.doubted) do
      local text = captured.warning_of(change, operator, known.f)
      self:add_value(t, operator.label, not self.reported[change.id] and text)
   end
   if may_call_c and known:may_pass_memory() or not known:only_reads() then
      self:add_value(known.f, operator.label, false)
   end
   if next(effects.changes) then self:add_givers(operator, known.f) end
end

--- Note the changes that the analysis has found: those are reported, or allowed as a cache.
---@param known tidemill.Summary
function Watch:note_reported(known)
   for _, change in ipairs(known:effects().outer) do
      self.reported[change.id] = true
      if change.is_global and change.how == "assigns to" then
         self.reported[getfenv(known.f)] = true
      end
   end
   for t in pairs(known:effects().written) do self.reported[t] = true end
end

---@param value any
---@return boolean
function Watch:may_be_row(value)
   return type(value) == "table" and not (self.seen[value] or self.reported[value]
      or self.met[value] or is_weak(value) or fingerprint.is_ours(value))
end

--- Count down the members of a row, and add the values in it that cannot be a part of it. A table
--- that is too large or shared gets a place at once, so that it does not fill the next row.
---@param value any
---@param room integer
---@param place tidemill.Watched that holds it
---@return integer room what is left of it; negative if the value is too large for a row
function Watch:add_row(value, room, place)
   if room < 0 or is_scalar(value) then return room end
   if not self:may_be_row(value) then
      self:add_value(value, place.label, place.text)
      return room
   end
   local before = room
   for key, member in next, value do
      room = self:add_row(member, self:add_row(key, room - 1, place), place)
      self.left = self.left - 1
      if room < 0 then break end
   end
   if before - room >= SHARED_MIN then self.met[value] = true end
   local metatable = debug.getmetatable(value)
   if metatable then room = self:add_row(metatable, room - 1, place) end
   if room < 0 then self:add_value(value, place.label, place.text) end
   return room
end

--- Add the values that a place leads to.
---@param place tidemill.Watched
---@return boolean is_complete
function Watch:add_members(place)
   if place.size then return true end
   local held, count = place.read(), 0
   local function add(value)
      local is_near = count < NEAR_MEMBERS and #self.places < NEAR_PLACES
      if not is_near and self:add_row(value, ROW_MAX, place) >= 0 then return true end
      self:add_value(value, place.label, place.text)
      return not self.cut[place.label]
   end
   for key, value in next, held do
      if self.left <= 0 then self.cut[place.label] = true end
      if self.left <= 0 or not (add(key) and add(value)) then return false end
      count, self.left = count + 1, self.left - 1
   end
   return add(debug.getmetatable(held))
end

--- Write a value into the buffer. A row that has grown beyond its room is cut off.
---@param value any
---@param room integer as in add_row
---@param round integer
---@return integer room
function Watch:put(value, room, round)
   local buffer = self.buffer
   if is_scalar(value) then
      buffer:encode(value)
   elseif type(value) == "table" and (self.seen[value] or math.huge) > round and room >= 0 then
      buffer:put("{")
      for key, member in next, value do
         if room < 0 then break end
         room = self:put(member, self:put(key, room - 1, round), round)
      end
      buffer:put("}")
      local metatable = debug.getmetatable(value)
      if metatable then room = self:put(metatable, room - 1, round) end
   elseif is_exact(value) then
      buffer:encode(tostring(value))
   else
      buffer:putf("%p;", value)
   end
   return room
end

--- Hash the members of a piece as they are now. They stay in the buffer.
---@param piece tidemill.Piece
---@return number? hash nil if the key before them is gone
---@return any last their last key; nil at the end of the table
function Watch:hash(piece)
   local held, buffer, round, last = piece.place.read(), self.buffer:reset(), piece.round, nil
   if not rawequal(piece.after, nil) and rawequal(rawget(held, piece.after), nil) then return end
   for key, value in next, held, piece.after do
      self:put(key, ROW_MAX, round)
      self:put(value, ROW_MAX, round)
      if #buffer >= BYTES_PER_BATCH then
         last = key
         break
      end
   end
   self:put(debug.getmetatable(held), ROW_MAX, round)
   return C.mill_hash(buffer:ref()), last
end

--- Add all that the new places lead to, and then hash them.
function Watch:explore()
   local found = {}
   self.left, self.met = MEMBERS_MAX, {}
   while self.explored < #self.places do
      self.explored = self.explored + 1
      local place = self.places[self.explored]
      if self:add_members(place) and place.text then found[#found + 1] = place end
   end
   local round = self.round
   self.round = round + 1
   for _, place in ipairs(found) do
      local after
      repeat
         local piece = { place = place, after = after, round = round }
         piece.hash, after = self:hash(piece)
         table.insert(self.pieces, piece)
      until rawequal(after, nil)
   end
end

---@param plan table
---@param summary_of fun(f: any): tidemill.Summary
---@return tidemill.Watch
local function new_watch(plan, summary_of)
   local self = setmetatable({ places = {}, pieces = {}, explored = 0, round = 0, seen = {},
      variables = {}, reported = {}, cut = {}, buffer = require("string.buffer").new(),
      is_meant = ignored.of_variables(plan.files or {}, "T103") }, Watch)
   local uses = {}
   for _, operator in ipairs(plan.operators) do
      for _, f in ipairs(captured.functions_of(operator.node)) do
         uses[#uses + 1] = library.is_of_script(f) and { operator, summary_of(f) } or nil
      end
   end
   for _, use in ipairs(uses) do self:note_reported(use[2]) end
   for _, use in ipairs(uses) do self:add_doubts(use[1], use[2], plan.may_call_c) end
   self:explore()
   return self
end

--- Warn if a piece has changed.
---@param piece tidemill.Piece
---@return integer cost in bytes
function Watch:compare(piece)
   local text = piece.place.text
   if not text then return PIECE_COST end
   if self:hash(piece) ~= piece.hash then
      doubts.say(text, text)
      piece.place.text = false
   end
   return PIECE_COST + #self.buffer + (piece.place.size or 0)
end

--- Make the function that C calls between two batches, and after the last one.
---@param plan table
---@param summary_of (fun(f: any): tidemill.Summary)? of summary.new_cache
---@return (fun(is_last: boolean?))? check nil if there is nothing to watch
function M.make(plan, summary_of)
   local self, at, credit, said = new_watch(plan, summary_of or summary.of), 0, 0, {}
   if not self.places[1] then return nil end
   return function(is_last)
      for label in pairs(self.cut) do
         if not said[label] then doubts.say(TOO_LARGE:format(label), TOO_LARGE:format(label)) end
         said[label] = true
      end
      credit = math.min(credit, 0) + BYTES_PER_BATCH
      for _ = 1, #self.pieces do
         if credit <= 0 and not is_last then return end
         at = at % #self.pieces + 1
         credit = credit - self:compare(self.pieces[at])
      end
   end
end

return M
