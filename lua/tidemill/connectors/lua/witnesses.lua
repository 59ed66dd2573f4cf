--- Whether a server has the data that a polling source has read. The position keeps digests of the
--- fields of a few records, the *witnesses*: three old ones, and the three newest.
---
--- Records may change or be deleted. So a difference proves other data only on another server, or
--- in the time of a record's creation. If nearly all witnesses differ, the data is suspect.
local digest = require "tidemill.connectors.lua.digest"
local json_text = require "tidemill.connectors.lua.json_text"
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

---@class tidemill.Witness
---@field place any by which the source finds the record
---@field key string? by which it finds the record after a change
---@field value string? of the record's cursor, or its time of change
---@field birth string? a rank by which later records can be told from earlier ones
---@field fields table<string, string> digests of the values, by digests of the names
---@field creation string? the digest of the name that tells when the record was made

--- "edited" is "changed", with the same time of creation. "other" has another time of creation.
---@alias tidemill.WitnessFinding "same"|"edited"|"changed"|"other"|"gone"

---@class tidemill.Testimony
---@field all table<tidemill.WitnessFinding, integer>
---@field newest table<tidemill.WitnessFinding, integer> of the newest witnesses
---@field differing table<string, true> the digests of the names whose values have changed
---@field is_akin boolean the changed records have kept a field that tells them apart

M.COUNT = 3
local FIELDS_MAX, DIGITS = 12, 4
local NONE = {}

---@param text string
---@return string
local function short(text) return digest.of(text):sub(1, DIGITS) end

---@param text string
---@param place any
---@param own table<string, any> the names of the fields that `place` consists of
---@return tidemill.Witness
function M.make(text, place, own)
   local values, names, witness = json_text.members(text), {}, { place = place, fields = {} }
   for name in pairs(values) do names[#names + 1] = not own[name] and name or nil end
   table.sort(names)
   for i, name in ipairs(names) do
      local is_time = digest.is_of_creation(name) and values[name]:find('^"?%d%d%d%d[%d-]%d%d')
      if is_time and not witness.creation then witness.creation = short(name) end
      if i <= FIELDS_MAX or witness.creation == short(name) then
         witness.fields[short(name)] = short(values[name])
      end
   end
   return witness
end

--- Add a witness, or replace the one of its place.
---@param list tidemill.Witness[] the newest last
---@param witness tidemill.Witness
---@param is_sliding boolean? the oldest witness makes room; else the first three stay
function M.add(list, witness, is_sliding)
   local place = mill.json.encode(witness.place)
   for i = #list, 1, -1 do
      if mill.json.encode(list[i].place) == place then
         if i <= M.COUNT and not is_sliding then
            list[i] = witness
            return
         end
         table.remove(list, i)
      end
   end
   list[#list + 1] = witness
   if #list > 2 * M.COUNT then table.remove(list, is_sliding and 1 or M.COUNT + 1) end
end

--- Note the last records of a page, and its first ones if old witnesses are lacking.
---@param list tidemill.Witness[]
---@param items any[] the oldest first
---@param make fun(item: any): tidemill.Witness
function M.note(list, items, make)
   for i, item in ipairs(items) do
      if #list < M.COUNT or i > #items - M.COUNT then M.add(list, make(item)) end
   end
end

---@param witness tidemill.Witness
---@param text string
---@param ignored table<string, any> by the digests of names
---@return tidemill.WitnessFinding? finding nil if they have no field in common
---@return table<string, boolean> is_equal for each common field
function M.compare(witness, text, ignored)
   local is_equal, differs = {}, false
   for name, value in pairs(json_text.members(text)) do
      name = short(name)
      if witness.fields[name] and not ignored[name] then
         is_equal[name] = witness.fields[name] == short(value)
         differs = differs or not is_equal[name]
      end
   end
   if not differs then return next(is_equal) and "same", is_equal end
   local is_as_old = is_equal[witness.creation or ""]
   return is_as_old and "edited" or is_as_old == false and "other" or "changed", is_equal
end

---@param text string
---@param later string|false|nil the same record at the second look
---@return table<string, true> restless by the digests of names
local function find_restless(text, later)
   local restless = {}
   for name in pairs(later and digest.differences(text, later) or NONE) do
      restless[short(name)] = true
   end
   return restless
end

---@param kept table<string, table<string, true>> the witnesses' values, by field
---@param differing table<string, true>
---@return boolean
local function is_akin(kept, differing)
   for name, values in pairs(kept) do
      if not differing[name] and #mill.fields(values) >= M.COUNT then return true end
   end
   return false
end

---@param list tidemill.Witness[]
---@param texts table<integer, string|false>
---@param later table<integer, string|false>
---@return tidemill.Testimony
local function count(list, texts, later)
   local function zeros() return { same = 0, edited = 0, changed = 0, other = 0, gone = 0 } end
   local t, kept = { all = zeros(), newest = zeros(), differing = {}, is_akin = false }, {}
   for i, witness in ipairs(list) do
      local text, finding, is_equal = texts[i], texts[i] == nil and "gone" or nil, NONE
      if text then finding, is_equal = M.compare(witness, text, find_restless(text, later[i])) end
      if finding then t.all[finding] = t.all[finding] + 1 end
      if finding and i > #list - M.COUNT then t.newest[finding] = t.newest[finding] + 1 end
      for name, has_stayed in pairs(is_equal) do
         kept[name] = kept[name] or {}
         kept[name][witness.fields[name]] = true
         if not has_stayed then t.differing[name] = true end
      end
   end
   t.is_akin = is_akin(kept, t.differing)
   return t
end

--- Compare the witnesses with their records.
---@param list tidemill.Witness[]
---@param texts table<integer, string|false> by the index of their witness; false if not known
---@param look_again fun(): table<integer, string|false> after a second, in which an age changes
---@return tidemill.Testimony
function M.hear(list, texts, look_again)
   local first = count(list, texts, NONE)
   local all = first.all
   if all.edited + all.changed + all.other <= math.min(all.same, 2 * first.newest.same) then
      return first
   end
   local second = count(list, texts, look_again())
   second.differing = first.differing
   return second
end

---@param t tidemill.Testimony
---@return boolean
local function has_other_times(t)
   local all = t.all
   return all.other > math.max(t.newest.same, 1)
      or all.other > 0 and all.same + all.edited + all.changed + all.gone == 0
end

--- Whether none of the newest witnesses is known to be the same record.
---@param t tidemill.Testimony
---@return boolean
function M.has_lost_newest(t)
   local newest = t.newest
   return newest.same + newest.edited == 0 and newest.changed + newest.other + newest.gone > 0
end

--- The warning for data whose old records are not those that were read, although the newest are.
---@param t tidemill.Testimony
---@param name string of the source
---@return string?
function M.doubt_of_oldest(t, name)
   if t.all.other < M.COUNT then return nil end
   return "the first records that it has read now have other times of creation. If the data was "
      .. "replaced while it was read, read it from the start with --reread " .. name
end

--- The answer for a connector's `recognize`.
---@param t tidemill.Testimony
---@param is_same_server boolean
---@param may_skip boolean going on would pass over records that are not recognized
---@return boolean|"suspect"|nil is_same
---@return string? why
function M.judge(t, is_same_server, may_skip)
   if has_other_times(t) then
      return false, "the records that it has read now have other times of creation"
   end
   local all, newest = t.all, t.newest
   local against = all.changed + all.other + all.gone
   local is_outvoted = against >= M.COUNT and against > 2 * (all.same + all.edited)
      and not t.is_akin
   if is_same_server then
      if is_outvoted and may_skip then
         return "suspect", "nearly all records that it remembers have changed, or are gone"
      end
   elseif newest.same == 0 and against + all.edited > 0 or is_outvoted and may_skip then
      return false, "this server does not have the last records that it has read"
   end
   return newest.same > 0 or nil
end

return M
