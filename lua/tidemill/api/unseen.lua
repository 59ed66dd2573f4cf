--- Reports an option that names a field, a path or a table that never occurs. A room makes a watch
--- for each name, and tells it what it finds. C knows what all threads have seen, and decides when
--- to warn (engine/pipeline/data/doubts.h).
---
---     local watch = unseen.name { step = label, name = "amout", effect = "so none passes" }
---     if watch.is_open then watch:see(record) end
local abi = require "tidemill.abi"
local null = require("tidemill.values.marks").null
local records = require "tidemill.values.records"
local similar = require "tidemill.api.similar"
local is_view = require("tidemill.values.views").is_view

abi.ffi.cdef [[
void mill_doubt_missed(const char *topic, const char *text, uint32_t misses);
void mill_doubt_found(const char *topic);
]]

local M = {}

local MISSES_MAX = 1024 -- DOUBTS_MISSES_MAX
local SEARCHED_ALL = 32 -- later records are searched ever more rarely: LuaJIT cannot compile it
local DEPTH_MAX, PATHS_MAX = 4, 2000 -- of the search for what was meant

---@class tidemill.UnseenName
---@field step string what has the option, as messages name it
---@field name string
---@field effect string what follows from its absence: "so none passes"
---@field kind string? what it names; by default "field"
---@field holder string? what should have it; by default "record"
---@field takes_paths boolean? a name with dots leads through objects and lists
---@field advice (fun(guess: string?): string)? the end of the warning
---@field is_in_loop boolean? see tidemill.Watch
---@field most integer? see M.watch

---@class tidemill.Watch
---@field is_open boolean false once the name has occurred, or has been missed often enough
---@field is_in_loop boolean? a loop calls it. The trace with that call is dropped when it closes
---@field look function? for that loop
---@field package about tidemill.UnseenName?
---@field package topic string
---@field package text string
---@field package misses integer
---@field package next_search integer
---@field package most integer
---@field package guess string?
---@field package has_occurred boolean?
local Watch = {}
Watch.__index = Watch

---@param v any
---@return boolean
local function has_fields(v) return is_view(v) or type(v) == "table" and not rawequal(v, null) end

--- Add the names of a record's fields, and with `depth` the paths of those below them. Without it,
--- no field is read: a source of CSV, or a side table, would warn that the script reads it.
---@param into string[]
---@param record any
---@param prefix string
---@param depth integer
local function add_paths(into, record, prefix, depth)
   for _, name in ipairs(records.fields(record)) do
      if #into == PATHS_MAX then return end
      local is_index = type(name) == "number" and depth < DEPTH_MAX
      local path = is_index and prefix or prefix .. tostring(name) .. "."
      if not is_index then into[#into + 1] = path:sub(1, -2) end
      local inner = depth > 0 and record[name]
      if has_fields(inner) then add_paths(into, inner, path, is_index and depth or depth - 1) end
   end
end

---@param path string
---@return string
local function last_part(path) return (path:match("[^.]*$"):lower()) end

--- The name itself if it is among the names; else the one that was probably meant.
---@param name string
---@param names string[]
---@return string?
local function find_meant(name, names)
   local shorter, elsewhere
   for _, other in ipairs(names) do
      if other == name then return name end
      -- The names of flags are often too short to be similar to anything.
      if other == name:sub(1, -2) then shorter = other end
      if not elsewhere and last_part(other) == last_part(name) then elsewhere = other end
   end
   return similar.find(name, names) or elsewhere or shorter
end

---@param about tidemill.UnseenName
---@param among any a record; for a kind other than fields, a list of names
---@return string?
local function search(about, among)
   if about.kind then return find_meant(about.name, among) end
   local paths = {}
   add_paths(paths, among, "", about.takes_paths and DEPTH_MAX or 0)
   return find_meant(about.name, paths)
end

---@param guess string?
---@return string
local function usual_advice(guess)
   return guess and ("did you mean %q?"):format(guess) or "check its spelling"
end

---@param about tidemill.UnseenName
---@param guess string?
---@return string
local function describe(about, guess)
   return ("%s: no %s so far has the %s %q, %s; %s"):format(about.step, about.holder or "record",
      about.kind or "field", about.name, about.effect, (about.advice or usual_advice)(guess))
end

---@package
function Watch:close()
   if self.is_open and self.is_in_loop and self.misses >= SEARCHED_ALL then jit.flush() end
   self.is_open = false
end

--- The name has occurred. After the watch has closed, this still withdraws its warning.
function Watch:found()
   if self.has_occurred then return end
   self.has_occurred = true
   self:close()
   abi.C.mill_doubt_found(self.topic)
end

---@package
---@param among any as for search
---@return boolean is_there
function Watch:search(among)
   self.next_search = self.misses < SEARCHED_ALL and self.misses + 1 or self.misses * 2
   local ok, meant = pcall(search, self.about, among)
   if not ok then return false end
   if meant == self.about.name then return true end
   self.guess = self.guess or meant
   self.text = describe(self.about, self.guess)
   return false
end

--- One more record lacks the name.
---@param among any? as for search. If the name is there after all, with a null, it has occurred
function Watch:missed(among)
   if not self.is_open then return end
   self.misses = self.misses + 1
   local is_searched = self.about and has_fields(among) and self.misses >= self.next_search
   if is_searched and self:search(among) then return self:found() end
   if self.misses >= self.most then self:close() end
   abi.C.mill_doubt_missed(self.topic, self.text, self.is_open and self.misses or MISSES_MAX)
end

---@param v any
---@param path string
---@return boolean
local function has_path(v, path)
   if not has_fields(v) then return false end
   if type(v[path]) ~= "nil" then return true end
   for dot in path:gmatch("()%.") do
      if has_path(v[path:sub(1, dot - 1)], path:sub(dot + 1)) then return true end
   end
   for i = 1, #v do
      if has_path(v[i], path) then return true end
   end
   return false
end

--- Look for the field in a record, and call `found` or `missed`.
---@param record any
function Watch:see(record)
   if not self.is_open or not has_fields(record) then return end
   local about = assert(self.about)
   local occurs = about.takes_paths and has_path(record, about.name)
      or type(record[about.name]) ~= "nil"
   if occurs then self:found() else self:missed(record) end
end

--- A watch for anything else that should occur.
---@param text string the warning
---@param most integer? it is given after so many misses at the latest
---@return tidemill.Watch
function M.watch(text, most)
   return setmetatable({ is_open = true, topic = text, text = text, misses = 0, next_search = 1,
      most = most or MISSES_MAX }, Watch)
end

--- A watch for a name.
---@param about tidemill.UnseenName
---@return tidemill.Watch
function M.name(about)
   local watch = M.watch(describe(about, nil), about.most)
   watch.about, watch.is_in_loop = about, about.is_in_loop
   return watch
end

return M
