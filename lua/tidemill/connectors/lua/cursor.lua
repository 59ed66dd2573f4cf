--- The cursor of a source that polls: which records it has given, and which it must read again.
---
---     forgotten      | remembered
---     ---------------+--------------------+-------------------+----> rank
---                  floor    settled          young
---
--- A record may appear after one of higher rank, or change without a new rank. So the source reads
--- the records above the floor again, in *passes*, and the cursor picks out those that are new.
--- A record is *ripe* `overlap` after it was first seen: all that rank below it have appeared by
--- then. A pass from the floor that begins after that *settles* it, and the floor can rise.
---
--- The cursor is pure: its caller asks the server, ranks the records, and tells the time.
local digest = require "tidemill.connectors.lua.digest"
local sorted_keys = require("tidemill.values.collections").sorted_keys

local M = {}

--- A record of a page. The source sets the fields up to `is_hidden`.
---@class tidemill.CursorItem
---@field text string JSON
---@field rank string higher is newer
---@field place any what to send for the records after this one; nil if there is no way
---@field id string? the same in all versions of the record that have its cursor value
---@field salt string? a part of its version, besides the text
---@field has_key boolean? no other record has that id
---@field is_fixed boolean? a new text with a known id is no new version
---@field is_plain boolean? each new text is a new version, also in restless fields
---@field changed_at string? a time of change that is not in its id
---@field change_field string? the name of that time
---@field may_be_twin boolean? an equal record on an earlier page may be another record
---@field keeps_earlier boolean? the earlier versions of the record may stay listed
---@field is_echo boolean? it was on the previous page too, and is not taken again
---@field is_twin boolean? it is new, although a remembered record has its text
---@field has_risen boolean? it may be nearer to the newest end than its entry was
---@field is_hidden boolean? it had slipped between two pages
---@field digest string? of the id
---@field version string? a digest
---@field entry tidemill.CursorEntry? it is known
---@field earlier tidemill.CursorEntry? another version of it is known

---@class tidemill.CursorPass
---@field from string? the rank after which it began
---@field near string? records up to this rank are too far back to shift onto the page

---@class tidemill.CursorMark
---@field rank string
---@field place any
---@field is_in_page boolean? `place` also gets some records of the rank, and lower ones

---@class tidemill.CursorEntry: tidemill.CursorMark
---@field digest string
---@field version string
---@field ms number when it was first seen
---@field number integer orders entries of one rank, as they were last read
---@field is_met boolean? in this pass
---@field item tidemill.CursorItem? until it is known whether fields are restless

---@class tidemill.Cursor
---@field overlap number ms
---@field entries tidemill.CursorEntry[]
---@field floor tidemill.CursorMark?
---@field ceiling tidemill.CursorMark? the highest entry that this pass has forgotten
---@field settled_ms number when the last pass began that settled entries
---@field restless table<string, true>? fields that differ in each answer, such as an age
---@field shape string? what decides on the fields of a record
---@field package is_probed boolean? for restless fields
---@field package is_calm boolean? a changed record has stayed the same
---@field package by table<string, table<string, tidemill.CursorEntry[]>> the indexes
---@field package count integer the highest number so far
local Cursor = {}
Cursor.__index = Cursor

M.ENTRIES_MAX = 3000 -- a position has room for 60 KiB
M.LOOK_MS = 1100 -- between two looks at a changed record: longer than a second
M.ENTRIES_BETWEEN_PASSES = 2000
M.NO_RANK = "!" -- of an entry whose place in the list is not known
local MARKS_BYTES_MAX, GROUPS_MAX = 6 * 1024, 40
local RESTLESS_CHANGES, LOOKS_MAX = 3, 8
local RESTLESS_CHANGES_IN_FEED = 6 -- there, a busy record looks the same, and its versions count
local KEPT_TEXT_BYTES_MAX = 2048
local SUPERSEDED = ("="):rep(digest.SIZE) -- in the place of the digest of an id
local NONE, LOWEST = {}, { rank = "", number = 0 }

-- --- entries ---

---@param index table<string, tidemill.CursorEntry[]>
---@param name string
---@param entry tidemill.CursorEntry
local function enter(index, name, entry)
   if name == digest.UNKNOWN then return end
   index[name] = index[name] or {}
   table.insert(index[name], entry)
end

---@param entry table
function Cursor:add(entry)
   self.count = self.count + 1
   entry.number, self.entries[#self.entries + 1] = self.count, entry
   enter(self.by.digest, entry.digest, entry)
   enter(self.by.version, entry.version, entry)
end

--- Keep only some entries.
---@param is_kept fun(entry: tidemill.CursorEntry): boolean?
function Cursor:filter(is_kept)
   local all = self:sorted()
   self.entries, self.by = {}, { digest = {}, version = {} }
   for _, entry in ipairs(all) do
      if is_kept(entry) then self:add(entry) end
   end
end

---@param a tidemill.CursorEntry
---@param b tidemill.CursorEntry
---@return boolean
function M.is_lower(a, b) return a.rank < b.rank or a.rank == b.rank and a.number < b.number end

---@return tidemill.CursorEntry[] entries the lowest first
function Cursor:sorted()
   table.sort(self.entries, M.is_lower)
   return self.entries
end

---@param entry tidemill.CursorMark
---@return tidemill.CursorMark
local function mark_of(entry) return { rank = entry.rank, place = entry.place } end

-- --- the stored form ---

--- Entries are stored in groups, with the rank and the time of the last. Both err on the safe side.
--- The lowest settled entries stay settled, since a pass may have to stop at them.
---@param c tidemill.Cursor
---@param entries tidemill.CursorEntry[] sorted
---@return table[] groups
local function pack(c, entries)
   local groups, parts, ms, widest, settled = {}, {}, 0, 0, 0
   for i, entry in ipairs(entries) do
      widest = math.max(widest, type(entry.place) == "string" and #entry.place or 0)
      if settled == i - 1 and c:is_settled(entry) then settled = i end
   end
   local size = #entries / math.min(GROUPS_MAX, MARKS_BYTES_MAX / 2 / (widest + 80))
   for i, entry in ipairs(entries) do
      parts[#parts + 1], ms = entry.digest .. entry.version, math.max(ms, entry.ms)
      local may_end = #parts >= size or i == settled
      if i == #entries or may_end and entries[i + 1].rank ~= entry.rank then
         groups[#groups + 1] =
            { rank = entry.rank, place = entry.place, ms = ms, digests = table.concat(parts) }
         parts, ms = {}, 0
      end
   end
   return groups
end

---@return table stored
function Cursor:save()
   local lists = { [true] = {}, [false] = {} }
   for _, entry in ipairs(self:sorted()) do table.insert(lists[entry.is_met == true], entry) end
   return {
      floor = self.floor, ceiling = self.ceiling, settled_ms = self.settled_ms, shape = self.shape,
      restless = self.restless, is_probed = self.is_probed,
      met = pack(self, lists[true]), others = pack(self, lists[false]),
   }
end

---@param stored table? from Cursor:save
---@param overlap number ms
---@param shape string? if it has changed, a known record with another text is not a new version
---@return tidemill.Cursor
function M.open(stored, overlap, shape)
   stored = stored or { settled_ms = 0, met = NONE, others = NONE }
   local c = setmetatable({
      overlap = overlap, shape = shape, floor = stored.floor, ceiling = stored.ceiling,
      settled_ms = stored.settled_ms, restless = stored.restless, entries = {}, count = 0,
      is_probed = stored.is_probed, by = { digest = {}, version = {} },
   }, Cursor)
   for name, groups in pairs { others = stored.others, met = stored.met } do
      for _, group in ipairs(groups) do
         for id, version in group.digests:gmatch(("(" .. ("."):rep(digest.SIZE) .. ")"):rep(2)) do
            local is_stale = stored.shape ~= shape and id ~= digest.UNKNOWN and id ~= SUPERSEDED
            c:add { rank = group.rank, place = group.place, ms = group.ms, is_met = name == "met",
               digest = id, version = is_stale and digest.UNKNOWN or version }
         end
      end
   end
   return c
end

--- Remember a record of a position of release 0.4.0, which has only one digest of it.
---@param hex string
---@param is_of_id boolean else it is of the version
---@param mark tidemill.CursorMark
---@param ms number
function Cursor:adopt(hex, is_of_id, mark, ms)
   local known, unknown = digest.from_hex(hex), digest.UNKNOWN
   self:add { rank = mark.rank, place = mark.place, ms = ms,
      digest = is_of_id and known or unknown, version = is_of_id and unknown or known }
end

-- --- a page ---

---@param item tidemill.CursorItem
---@return string
function Cursor:version_of(item)
   local text = self.restless and digest.without(item.text, self.restless) or item.text
   return digest.of(text .. " " .. (item.salt or ""))
end

--- Each entry stands for one record of a page, so equal records are counted.
---@param list tidemill.CursorEntry[]?
---@param taken table the entries that are taken
---@param reached table how far each list was searched for entries that fit
---@param fits fun(entry: tidemill.CursorEntry): boolean
---@return tidemill.CursorEntry?
local function take_first(list, taken, reached, fits)
   if not list then return nil end
   for i = reached[list] or 1, #list do
      reached[list] = i + 1
      if not taken[list[i]] and fits(list[i]) then
         taken[list[i]] = true
         return list[i]
      end
   end
end

--- Set the digests of the records of a page.
---@package
---@param items tidemill.CursorItem[]
---@return boolean are_distinct
function Cursor:identify(items)
   local versions, are_distinct = {}, true
   for _, item in ipairs(items) do
      item.digest = item.id and digest.of(item.id) or digest.UNKNOWN
      item.version = self:version_of(item)
      are_distinct, versions[item.version] = are_distinct and not versions[item.version], true
   end
   return are_distinct
end

--- Match the records of a page whose version is not known.
---@package
---@param items tidemill.CursorItem[]
---@param taken table as for take_first
function Cursor:match_ids(items, taken)
   local reached, item = {}, items[1]
   local function is_as_good(entry)
      return item.is_fixed or entry.version == digest.UNKNOWN
         or item.has_key and not item.is_plain and item.salt ~= "" and self:is_settled(entry)
   end
   for _, each in ipairs(items) do
      local list = self.by.digest[each.digest]
      item, each.earlier = each, nil
      item.entry = item.entry or take_first(list, taken, reached, is_as_good)
      if list and not item.entry and not taken[list[#list]] then item.earlier = list[#list] end
   end
end

--- Whether a pass has met an entry, or began after it.
---@param entry tidemill.CursorEntry
---@param pass tidemill.CursorPass
---@return boolean
function M.is_behind(entry, pass)
   return entry.is_met or pass.from ~= nil and entry.rank <= pass.from
end

--- Find what is known of the records of a page: it sets their `entry` or `earlier`.
---@param items tidemill.CursorItem[]
---@param pass tidemill.CursorPass?
function Cursor:match(items, pass)
   pass = pass or NONE
   local near = pass.near or ""
   local taken, reached, reached_ahead = {}, {}, {}
   local item, may_be_shifted = items[1], self:identify(items) and #items > 1
   local function is_behind(entry) return M.is_behind(entry, pass) end
   local function is_same(entry)
      if entry.version ~= item.version then return false end
      return not (item.may_be_twin and is_behind(entry)) or may_be_shifted and entry.rank > near
   end
   local function is_next_same(entry) return is_same(entry) and not is_behind(entry) end
   for _, each in ipairs(items) do
      local list = self.by.version[each.version]
      item = each
      item.entry = item.keeps_earlier and take_first(list, taken, reached_ahead, is_next_same)
         or take_first(list, taken, reached, is_same)
      may_be_shifted = may_be_shifted and item.entry ~= nil and is_behind(item.entry)
   end
   self:match_ids(items, taken)
end

--- Whether a record with the text of an item is remembered.
---@param item tidemill.CursorItem matched
---@return boolean
function Cursor:has_text(item) return self.by.version[item.version] ~= nil end

--- The highest entry with the text of an item.
---@param item tidemill.CursorItem matched
---@param is_met boolean whether the pass must have met it, or must not
---@param taken table<tidemill.CursorEntry, true> those to leave out
---@return tidemill.CursorEntry?
function Cursor:find_text(item, is_met, taken)
   local found
   for _, entry in ipairs(self.by.version[item.version] or NONE) do
      local fits = entry.version == item.version and (entry.is_met or false) == is_met
      if fits and not taken[entry] and M.is_lower(found or LOWEST, entry) then found = entry end
   end
   return found
end

--- A digest of the first records of a page.
---@param items tidemill.CursorItem[] matched
---@param count integer
---@return string
function M.digest_page(items, count)
   local versions = {}
   for i = 1, math.min(count, #items) do versions[i] = items[i].version end
   return digest.of(table.concat(versions))
end

--- The records that have changed, and that no other record of the page can be mistaken for.
---@param items tidemill.CursorItem[]
---@param is_probe boolean? also those that could change
---@return table<string, tidemill.CursorItem> by digest
local function find_changed(items, is_probe)
   local changed, counts = {}, {}
   for _, item in ipairs(items) do counts[item.digest] = (counts[item.digest] or 0) + 1 end
   for _, item in ipairs(items) do
      local is_watched = item.earlier or is_probe and item.has_key and not item.is_fixed
      if is_watched and not item.is_plain and counts[item.digest] == 1 then
         changed[item.digest] = item
      end
   end
   return changed
end

--- Leave some fields out of all versions.
---@param names table<string, true>
---@return table<string, string> versions the new one of each entry, by the old one
function Cursor:ignore(names)
   local versions = {}
   self.restless = self.restless or {}
   for name in pairs(names) do self.restless[name] = true end
   for _, entry in ipairs(self.entries) do
      local version = entry.item and self:version_of(entry.item) or digest.UNKNOWN
      versions[entry.version], entry.version = version, version
   end
   self:filter(function() return true end) -- for the indexes
   return versions
end

--- The fields of a record that have changed at each look.
---@param last { item: tidemill.CursorItem, names: table? }
---@param item tidemill.CursorItem
---@return table<string, true>
local function find_lasting(last, item)
   local names = digest.differences(last.item.text, item.text)
   for name in pairs(names) do names[name] = (last.names or names)[name] end
   return names
end

---@param item tidemill.CursorItem
---@return integer count of changes in a row that show a restless field
local function changes_needed(item)
   return item.keeps_earlier and item.earlier and RESTLESS_CHANGES_IN_FEED or RESTLESS_CHANGES
end

--- Compare the changed records of one more look with those of the earlier looks.
---@param watched table<string, { item: tidemill.CursorItem, names: table?, changes: integer }>
---@param changed table<string, tidemill.CursorItem>
---@return table<string, true>? restless the fields, if a record has changed at each look
---@return "calm"|"busy"|nil finding the records have stayed the same, or have new times of change
local function watch(watched, changed)
   local restless, finding, has_others = nil, nil, false
   for id, item in pairs(changed) do
      local last, now = watched[id], { item = item, changes = 0 }
      if last and last.item.changed_at ~= item.changed_at then
         finding = finding or "busy"
      elseif last and last.item.version == item.version then
         finding = "calm"
      elseif last then
         now.changes, now.names = last.changes + 1, find_lasting(last, item)
         restless, has_others = now.changes >= changes_needed(item) and now.names or restless, true
      end
      watched[id] = now
   end
   if has_others then finding = nil end
   return restless, finding
end

--- Look at a page until its changed records have come to rest, or never do.
---@package
---@param items tidemill.CursorItem[] matched
---@param pass tidemill.CursorPass?
---@param look fun(): tidemill.CursorItem[]
---@return tidemill.CursorItem[] items of the last look
---@return table<string, true>? restless
function Cursor:find_restless(items, pass, look)
   local watched, is_probe = {}, not self.is_probed
   for _ = 1, LOOKS_MAX do
      local changed = find_changed(items, is_probe)
      if not next(changed) then break end
      local restless, finding = watch(watched, changed)
      if finding == "busy" then break end -- that tells nothing about other fields
      if restless or finding then
         self.is_probed, self.is_calm = true, finding ~= nil and not is_probe
         return items, restless
      end
      items = look()
      self:match(items, pass)
   end
   return items
end

--- Match a page. The first time that a record has changed without a new cursor value, look at the
--- page again: a second change within a second stays, but an age goes on changing. The very first
--- page with keys is probed in the same way, before any version is stored.
---@param items tidemill.CursorItem[]
---@param pass tidemill.CursorPass?
---@param look fun(): tidemill.CursorItem[] waits for M.LOOK_MS, and reads the page again
---@return tidemill.CursorItem[] items of the last look
---@return string? warning if it has found restless fields
---@return table<string, string>? versions then, as from Cursor:ignore
function Cursor:examine(items, pass, look)
   self:match(items, pass)
   if self.is_calm then return items end
   local restless
   items, restless = self:find_restless(items, pass, look)
   if not restless then return items end
   local versions = self:ignore(restless)
   self:match(items, pass)
   local names = table.concat(sorted_keys(restless), ", ")
   return items, names ~= "" and ("records differ in each answer in: %s. A change of only these "
      .. "fields is not read"):format(names) or nil, versions
end

--- Whether a later version of the record has an entry of its own.
---@param entry tidemill.CursorEntry
---@return boolean
function M.is_superseded(entry) return entry.digest == SUPERSEDED end

--- The entry of a record's newest version, if an item is that version.
---@param item tidemill.CursorItem matched
---@return tidemill.CursorEntry?
function Cursor:find_newest(item)
   for _, entry in ipairs(self.by.digest[item.digest] or NONE) do
      if entry.version == item.version then return entry end
   end
   return nil
end

--- The entry for a new version of a record.
---@package
---@param item tidemill.CursorItem matched
---@param now number
---@return tidemill.CursorEntry
function Cursor:renew(item, now)
   if item.keeps_earlier then
      for _, old in ipairs(self.by.digest[item.digest] or NONE) do old.digest = SUPERSEDED end
      self.by.digest[item.digest] = nil
   elseif (item.has_key or item.is_plain) and item.earlier then
      if item.changed_at then item.earlier.ms = now end -- it has moved to the newest end
      return item.earlier
   end
   local entry = { digest = item.digest, version = item.version, ms = now, rank = "", number = 0 }
   self:add(entry)
   return entry
end

--- Remember a record that was matched.
---@param item tidemill.CursorItem
---@param now number
---@return boolean is_new
function Cursor:take(item, now)
   local entry = item.entry or self:renew(item, now)
   local is_kept = not (self.is_calm or self.restless) and #item.text <= KEPT_TEXT_BYTES_MAX
   if entry.digest ~= item.digest and entry.digest ~= SUPERSEDED then
      entry.digest = item.digest
      enter(self.by.digest, item.digest, entry)
   end
   if entry.version ~= item.version and (not item.entry or entry.version == digest.UNKNOWN) then
      entry.version = item.version
      enter(self.by.version, item.version, entry)
   end
   self.count = self.count + 1
   entry.rank, entry.place, entry.number, entry.is_met = item.rank, item.place, self.count, true
   entry.item = is_kept and { text = item.text, salt = item.salt } or nil
   local is_new = not item.entry
   item.entry = entry
   return is_new
end

--- Make room in the middle of a pass: forget the lowest entries that it has met. The floor rises
--- above them when the pass ends.
---@param page tidemill.CursorItem[] stays if there is room, since the next page may repeat it
---@param bytes integer? of the position that are needed for something else, if they can be had
---@return boolean has_room
function Cursor:shed(page, bytes)
   local reserve = math.ceil((bytes or 0) / (2 * digest.SIZE))
   local excess, spared, gone = #self.entries + reserve - M.ENTRIES_MAX, {}, {}
   if excess <= 0 then return true end
   excess = excess + M.ENTRIES_MAX / 10
   for i = math.max(#page - M.ENTRIES_MAX / 6, 1), #page do spared[page[i].entry or NONE] = true end
   for _, entry in ipairs(self:sorted()) do
      if excess > 0 and entry.is_met and entry.place ~= nil and not spared[entry] then
         excess, gone[entry] = excess - 1, true
         if entry.rank > (self.ceiling or LOWEST).rank then self.ceiling = mark_of(entry) end
      end
   end
   local lacks_room = excess > reserve + M.ENTRIES_MAX / 10
   self:filter(function(entry) return not gone[entry] and (entry.is_met or not lacks_room) end)
   return #self.entries <= M.ENTRIES_MAX
end

-- --- passes ---

---@param seen_ms number
---@param now number
---@return boolean
function Cursor:is_ripe(seen_ms, now) return seen_ms + self.overlap <= now end

---@param entry tidemill.CursorEntry
---@return boolean
function Cursor:is_settled(entry) return self:is_ripe(entry.ms, self.settled_ms) end

--- Whether the end of a pass would leave no settled entry, if it took a page.
---@param items tidemill.CursorItem[] matched
---@return boolean
function Cursor:would_overflow(items)
   local count = 0
   if #self.entries + #items <= M.ENTRIES_BETWEEN_PASSES then return false end
   for _, item in ipairs(items) do count = count + (item.entry and 0 or 1) end
   for _, entry in ipairs(self.entries) do count = count + (self:is_settled(entry) and 0 or 1) end
   return count >= M.ENTRIES_BETWEEN_PASSES
end

--- Whether a pass from the floor would settle something. There is one for each `overlap` at most.
---@param now number
---@return boolean
function Cursor:is_due(now)
   if now < self.settled_ms then self.settled_ms = 0 end -- the clock was set back
   if not self:is_ripe(self.settled_ms, now) then return false end
   for _, entry in ipairs(self.entries) do
      entry.ms = math.min(entry.ms, now)
      if self:is_ripe(entry.ms, now) and not self:is_settled(entry) then return true end
   end
   return false
end

--- The highest place that has some entries above it.
---@param above integer how many at least
---@param counts (fun(entry: tidemill.CursorEntry): boolean)? whether an entry is considered
---@param fits (fun(entry: tidemill.CursorEntry): boolean)? whether it may be the result
---@return tidemill.CursorMark? mark the floor if there is none above that
function Cursor:find(above, counts, fits)
   local entries, passed = self:sorted(), 0
   for i = #entries, 1, -1 do
      local entry = entries[i]
      if self.floor and entry.rank <= self.floor.rank then break end
      local is_last_of_rank = i == #entries or entries[i + 1].rank ~= entry.rank
      if not counts or counts(entry) then
         if passed >= above and is_last_of_rank and entry.place ~= nil
            and (not fits or fits(entry)) then
            return mark_of(entry)
         end
         passed = passed + 1
      end
   end
   return self.floor
end

--- Forget all up to a mark.
---@param mark tidemill.CursorMark?
function Cursor:raise(mark)
   if not mark or self.floor and mark.rank <= self.floor.rank then return end
   self.floor = mark
   self:filter(function(entry) return entry.rank > mark.rank end)
end

--- Give up a pass that has forgotten nothing. All entries stay, for the pass that replaces it.
function Cursor:abandon()
   assert(not self.ceiling)
   for _, entry in ipairs(self.entries) do entry.is_met = false end
end

--- End a pass, and leave room for the next.
---@param began_ms number? if the pass began at the floor
---@return boolean is_whole false if it had to forget entries among which a record may yet appear
function Cursor:finish(began_ms)
   local ceiling, is_whole = self.ceiling, self.ceiling == nil
   self.ceiling = nil
   self:raise(ceiling)
   self:abandon()
   local entries = #self.entries > M.ENTRIES_BETWEEN_PASSES and self:sorted() or NONE
   for i = #entries - M.ENTRIES_BETWEEN_PASSES, 1, -1 do
      if entries[i].place ~= nil then
         local seen_ms = math.max(entries[i].ms, entries[i + 1].ms) -- one may appear between them
         is_whole = is_whole and self:is_ripe(seen_ms, began_ms or self.settled_ms)
         self:raise(mark_of(entries[i]))
         break
      end
   end
   return is_whole
end

--- A pass from the floor has ended.
---@param began_ms number
---@param kept integer how many entries stay at least
---@param counts (fun(entry: tidemill.CursorEntry): boolean)? as for find
function Cursor:settle(began_ms, kept, counts)
   self.settled_ms = began_ms
   self:raise(self:find(kept, counts, function(entry) return self:is_settled(entry) end))
end

--- The ranks have lost their meaning. The records stay known.
function Cursor:unrank()
   self.ceiling, self.floor = nil, self.floor and { rank = "", place = self.floor.place }
   for _, entry in ipairs(self.entries) do entry.rank, entry.place = M.NO_RANK, nil end
end

return M
