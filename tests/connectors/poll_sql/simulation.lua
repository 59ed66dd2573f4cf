--- Runs job:poll_sql against a table of SQLite in memory, with a simulated clock. A seed chooses
--- ties, late rows, changes, failures and kills. The table's own history is the oracle.
local dice = require("tests.connectors.poll_http.mock_api").dice
local ffi = require "ffi"
local half = require "half"
local json = require("tidemill.values.records").json
local session = require "tidemill.connectors.lua.session"

local M = {}

ffi.cdef [[
int sqlite3_open(const char *, void **);
int sqlite3_close(void *);
int sqlite3_prepare_v2(void *, const char *, int, void **, const char **);
int sqlite3_step(void *);
int sqlite3_finalize(void *);
int sqlite3_column_count(void *);
int sqlite3_column_type(void *, int);
const char *sqlite3_column_name(void *, int);
const char *sqlite3_column_text(void *, int);
]]
local sqlite = ffi.load("libsqlite3.so.0")
local SQLITE_ROW, SQLITE_TEXT = 100, 3

local START_MS, BUSY_MS, QUIET_MS = 1714557600000, 90000, 120000
local LATE_MS_MAX = 8000 -- less than the overlap
local CALLS_MAX = 50000
local SCRIPT = [[local job = require("tidemill.v2").job("j")
job:poll_sql { file = "a.db", query = "SELECT *%s FROM t", %s, overlap = "10s", every = "%ds",
   max_rows = %d }:to_stdout()
return job]]

local Run = {}
Run.__index = Run

--- @return the rows as lines of JSON
function Run:sql(text, ...)
   local handle, lines = ffi.new("void *[1]"), {}
   text = ... and text:format(...) or text
   assert(sqlite.sqlite3_prepare_v2(self.db, text, -1, handle, nil) == 0, text)
   local statement = handle[0]
   while sqlite.sqlite3_step(statement) == SQLITE_ROW do
      local fields = {}
      for i = 0, sqlite.sqlite3_column_count(statement) - 1 do
         local is_text = sqlite.sqlite3_column_type(statement, i) == SQLITE_TEXT
         local format = is_text and "%q:%q" or "%q:%s"
         fields[i + 1] = format:format(ffi.string(sqlite.sqlite3_column_name(statement, i)),
            ffi.string(sqlite.sqlite3_column_text(statement, i)))
      end
      lines[#lines + 1] = "{" .. table.concat(fields, ",") .. "}\n"
   end
   sqlite.sqlite3_finalize(statement)
   return table.concat(lines)
end

--- A write takes its cursor value now, and may commit later.
function Run:write(id)
   local row = self.rows[id] or { version = 0 }
   if row.due_ms then return end
   local is_late = self.has_late and self.roll(3) == 1
   row.version, row.at = row.version + 1, math.floor(self.now / 1000)
   row.due_ms, self.rows[id] = self.now + (is_late and self.roll(LATE_MS_MAX) or 0), row
   self.open[id] = row
end

--- The writes of some milliseconds. The last row often changes twice in a second.
function Run:work(ms)
   local roll = self.roll
   for _ = 1, roll(2000) <= ms and roll(self.ties) or 0 do self:write(#self.rows + 1) end
   if self.has_updates and self.rows[1] and roll(600) <= ms then
      self:write(roll(2) == 1 and #self.rows or roll(#self.rows))
   end
end

function Run:pass(ms)
   local ending = self.now + ms
   repeat
      local step = math.min(ending - self.now, 250)
      self.now = self.now + step
      if self.now < START_MS + BUSY_MS then self:work(step) end
      for id, row in pairs(self.open) do
         if row.due_ms <= self.now then
            self:sql("REPLACE INTO t VALUES (%d, 'n%d', %d, %d)", id, id, row.version, row.at)
            row.due_ms, self.open[id] = nil, nil
         end
      end
   until self.now >= ending
end

function Run:query(request)
   self:pass(self.roll(40))
   if self.roll(self.error_rate) == 1 then return nil, "the database is locked" end
   local parameters = json.decode(request.params)
   return self:sql((request.sql:gsub("%$(%d+)", function(n)
      return ("%d"):format(parameters[tonumber(n)])
   end)))
end

function Run:call(name, request)
   if self.calls_left == 0 then return nil, "killed" end
   if name == "now" then return self.now end
   self.calls = (self.calls or 0) + 1
   assert(self.calls < CALLS_MAX, "it never rests")
   self.calls_left = self.calls_left and self.calls_left - 1
   if name == "query" then return self:query(request) end
   if name == "sleep" then self:pass(request.ms) end
   if name == "figure" and request.name ~= "" then self.warnings[request.name] = true end
   if name == "give" then
      self.position = request.position or self.position
      for line in request.lines:gmatch("[^\n]+") do table.insert(self.records, line) end
   end
   return true
end

--- One life of the job. @param calls after which it is killed. @return why it has stopped for good
function Run:live(until_ms, calls, is_once)
   self.calls_left = calls
   local s = session.new(self.use, function(...) return self:call(...) end,
      { position = self.position, once = is_once })
   repeat
      local state, failure = s:read()
      if self.calls_left == 0 then return nil end
      if failure and not failure:find("is locked") then return failure end
   until self.now >= until_ms or is_once and state == "idle"
end

--- Each row's last version must come, and no version twice, or after a later one.
function Run:judge()
   local last = {}
   for _, text in ipairs(self.records) do
      local row = json.decode(text)
      if row.version <= (last[row.id] or 0) then return ("n%d comes twice"):format(row.id) end
      last[row.id] = row.version
   end
   for id, row in ipairs(self.rows) do
      if last[id] ~= row.version then return ("n%d, version %d is lost"):format(id, row.version) end
   end
   if self.has_age then self.warnings.restless_fields = nil end
   return next(self.warnings) and "it warns of " .. next(self.warnings)
end

--- All rows but one get other values, and one more comes. The job must stop before it gives that.
function Run:judge_replacement()
   local count, call = #self.records, self.call
   function self.call(_, name, request)
      if request and request.has_caught_up and #self.rows > 0 then
         self:sql("UPDATE t SET name = 'other', version = 0, at = at - %d WHERE id <> 2",
            self.is_by_time and 0 or 1)
         self:sql("INSERT INTO t VALUES (1e6, 'other', 0, %d)", self.now / 1000)
         self.rows = {}
      end
      return call(self, name, request)
   end
   local failure = self:live(self.now + QUIET_MS) or ""
   local is_refused = failure:find("^recognize has returned false") and #self.records == count
   return not is_refused and "it goes on with other data" or nil
end

function Run:play()
   local roll, ending = self.roll, self.now + BUSY_MS
   local restarts = roll(3)
   while self.now < ending do
      local failure = self:live(ending, restarts > 1 and roll(80) or nil, restarts == 3)
      if failure then return failure end
      self:pass(roll(10) == 1 and roll(30000) or roll(2000))
   end
   self.error_rate = 1e9
   return self:live(self.now + QUIET_MS) or self:judge() or self:judge_replacement()
end

--- @return what is wrong
function M.run(seed)
   local roll, handle = dice(seed), ffi.new("void *[1]")
   assert(sqlite.sqlite3_open(":memory:", handle) == 0)
   local is_by_time, max_rows = roll(3) > 1, ({ 2, 7, 1000 })[roll(3)]
   local run = setmetatable({
      db = handle[0], roll = roll, now = START_MS, rows = {}, open = {}, records = {},
      warnings = {}, ties = ({ 1, 3, 12 })[roll(3)], has_late = roll(3) > 1,
      has_updates = is_by_time and roll(3) > 1, has_age = roll(5) == 1,
      is_by_time = is_by_time, error_rate = ({ 1e9, 100, 25 })[roll(3)],
   }, Run)
   local cursor = is_by_time and 'cursor = "at", key = "id"' or 'cursor = "id"'
   run.use = half.load(SCRIPT:format(run.has_age and ", random() AS age" or "", cursor, roll(4),
      max_rows)).nodes[1].connector
   run:sql("CREATE TABLE t (id INTEGER PRIMARY KEY, name, version, at)")
   for id = 1, ({ 0, 1, 40 })[roll(3)] do run:write(id) end
   local wrong = run:play()
   sqlite.sqlite3_close(run.db)
   return wrong and ("seed %d (%s, pages of %d, %d ties, late %s, updates %s, age %s): %s")
      :format(seed, cursor, max_rows, run.ties, run.has_late, run.has_updates, run.has_age, wrong)
end

return M
