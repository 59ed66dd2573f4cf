--- Warns of tables that had named fields and have none now. Lua has one empty table for {} and [],
--- so they are written as []. The writers in C only report that a value has one (had_names in
--- engine/pipeline/script/marshal/writer.h); this file finds its place.
local abi = require "tidemill.abi"
local characters = require "tidemill.values.characters"
local marshal = require "tidemill.values.marshal"

local C = abi.C

local M = {}

-- A search counts against the record's deadline, and a job may have such a table in each row.
local VISITS_MAX = 1000 -- members that one search looks at
local SEARCHED_FIRST, SEARCHED_EVERY = 100, 1000 -- of the values that are reported
local PLACES_MAX = 8 -- names may come from the data

local NAME_BYTES_MAX, PATH_BYTES_MAX = 40, 120

local TEXT = "%s has no named field left, so it counts as a list and is written as []; "
   .. "for {}, put mill.object(...) around it"

local scratch = abi.new_buffer(16)
local is_watching, reported, place_count, is_said = false, 0, 0, {}

---@param t table
---@return boolean
local function is_emptied(t)
   if marshal.has_members(t) ~= 0 then return false end
   C.mill_buffer_clear(scratch)
   return marshal.json(scratch, t, 1) == marshal.HAS_EMPTIED
end

--- All elements of a list are one place.
---@param name any
---@return string
local function step_to(name)
   if type(name) ~= "string" then return "[i]" end
   local shown = characters.shorten(name, NAME_BYTES_MAX)
   return name:find("^[%a_][%w_]*$") and "." .. shown or ("[%q]"):format(shown)
end

---@param path string "" for the whole value, or if the place is not known
local function say(path)
   if is_said[path] or place_count == PLACES_MAX then return end
   is_said[path], place_count = true, place_count + 1
   local shown = characters.shorten(path:gsub("^%.", ""), PATH_BYTES_MAX)
   C.mill_doubt("emptied " .. shown, TEXT:format(path == "" and "a table" or "the table " .. shown))
end

---@param t table
---@param path string
---@param search { visits: integer, has_found: boolean }
local function look_into(t, path, search)
   if is_emptied(t) then
      search.has_found = true
      return say(path)
   end
   for name, inner in next, t do
      search.visits = search.visits + 1
      if search.visits > VISITS_MAX then return end
      if type(inner) == "table" then look_into(inner, path .. step_to(name), search) end
   end
end

--- Begin to warn, in a Lua state that runs the steps of a job. The tables of other states are
--- requests of tools and positions of connectors, for which [] and {} are the same.
function M.watch() is_watching = true end

--- Warn once for each place.
---@param value table for which a writer has reported HAS_EMPTIED
function M.report(value)
   if not is_watching or place_count == PLACES_MAX then return end
   reported = reported + 1
   if reported > SEARCHED_FIRST and reported % SEARCHED_EVERY ~= 0 then return end
   local search = { visits = 0, has_found = false }
   look_into(value, "", search)
   if not search.has_found then say("") end
end

return M
