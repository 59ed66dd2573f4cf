--- A job's target, as its owner sees and edits it: a table of SQLite, or a topic.
---
---     owns       the output's option
---     is_owned   whether a sync deletes the rows that the job does not have; nil: it may
local sqlite = require "sqlite"
local world = require "world"

local M = {}

local Table = { can_be_read = true }
Table.__index = Table

function Table:name() return "t" .. self.number end

function Table:target() return "sqlite:" .. self:name() end

function Table:output()
   return ('to_sqlite { file = "m/a.db", table = %q, key = { "k"%s }, value = "v", create = true, '
      .. "owns = %s }")
      :format(self:name(), self.is_windowed and ', "window_start"' or "", self.owns)
end

--- Take another table, which may be there already.
function Table:move()
   local was_there = math.random(3) == 1
   self.number = self.number + 1
   self:await_turn()
   if was_there then self:create() end
   self.is_owned = self.owns or self.owns == nil and self.edition == 2 and not was_there
end

function Table:run(sql) assert(sqlite.query(self.db, (sql:gsub("%$t", self:name())))) end

--- Wait until the job has no transaction. It begins none before the caller waits again.
function Table:await_turn()
   while not sqlite.query(self.db, "BEGIN IMMEDIATE") do world.sleep(1) end
   self:run "COMMIT"
end

--- A table that a batch of deletions has created has no values yet, and does not count.
function Table:exists()
   return sqlite.query(self.db, "SELECT v FROM " .. self:name()) ~= nil
end

function Table:create()
   self:run(self.is_windowed
      and "CREATE TABLE $t (k INTEGER, window_start INTEGER, window_end INTEGER, v INTEGER, "
      .. "PRIMARY KEY (k, window_start))" or "CREATE TABLE $t (k INTEGER PRIMARY KEY, v INTEGER)")
end

---@return table<string, string> values by key
function Table:rows()
   local rows = {}
   local key = self.is_windowed and "k || '@' || window_start" or "k"
   local found = sqlite.query(self.db, ("SELECT %s, v FROM %s"):format(key, self:name()))
   for _, row in ipairs(found or {}) do rows[row[1]] = row[2] end
   return rows
end

--- Whether its mark says that it has got rows.
function Table:is_marked()
   local found = sqlite.query(self.db,
      ("SELECT 1 FROM tidemill_marks WHERE output = 'sim/%s' AND epoch > 0"):format(self:target()))
   return found ~= nil and found[1] ~= nil
end

---@param key string
---@param value string? nil: delete the row
function Table:put(key, value)
   local k, start = key:match("^([^@]*)@?(.*)$")
   local where = ("k = %s%s"):format(k, self.is_windowed and " AND window_start = " .. start or "")
   if not value then return self:run("DELETE FROM $t WHERE " .. where) end
   self:run(self.is_windowed
      and ("REPLACE INTO $t (k, window_start, v) VALUES (%s, %s, %s)"):format(k, start, value)
      or ("REPLACE INTO $t (k, v) VALUES (%s, %s)"):format(k, value))
end

---@return ffi.cdata* copy of the database
function Table:save()
   local copy = sqlite.open(":memory:")
   sqlite.copy(self.db, copy)
   return copy
end

function Table:restore(copy) sqlite.copy(copy, self.db) end

local Topic = { can_be_read = false }
Topic.__index = Topic

function Topic:name() return "t" .. self.number end

function Topic:target() return "kafka:" .. self:name() end

function Topic:move() self.number = self.number + 1 end

function Topic:output()
   world.topic(self:name())
   return ('to_kafka { brokers = "127.0.0.1:1", topic = %q }'):format(self:name()) -- the fake one
end

function Topic:await_turn() end -- luacheck: ignore 212

function Topic:exists() return self.number > 0 end

function Topic:rows() return world.topic(self:name()) end

--- Make a target with math.random. In the first edition, Kafka gets no withdrawal from `running`.
---@param job table
---@return table target
function M.make(job)
   if not job.is_windowed and (job.edition == 2 or job.graph) and math.random(5) == 1 then
      world.count("topics")
      return setmetatable({ number = 1, is_owned = false }, Topic)
   end
   local t = setmetatable({
      number = 0, is_windowed = job.is_windowed, edition = job.edition, db = sqlite.open("m/a.db"),
   }, Table)
   t:run "PRAGMA journal_mode = WAL"
   t.owns = ({ true, true, false })[math.random(7)]
   t:move()
   return t
end

return M
