--- SQLite, for oracles and for a look at a job's tables.
local ffi = require "ffi"

ffi.cdef [[
int sqlite3_open(const char *name, void **db);
int sqlite3_prepare_v2(void *db, const char *sql, int size, void **statement, const char **rest);
int sqlite3_step(void *statement);
int sqlite3_column_count(void *statement);
const char *sqlite3_column_text(void *statement, int column);
int sqlite3_finalize(void *statement);
const char *sqlite3_errmsg(void *db);
void *sqlite3_backup_init(void *to, const char *to_name, void *from, const char *from_name);
int sqlite3_backup_step(void *backup, int pages);
int sqlite3_backup_finish(void *backup);
]]

local SQLITE_ROW, SQLITE_DONE = 100, 101

local lite = ffi.load("libsqlite3.so.0")
local handle = ffi.new("void *[1]")

local M = {}

---@param name string
---@return ffi.cdata* db
function M.open(name)
   assert(lite.sqlite3_open(name, handle) == 0)
   return handle[0]
end

---@param db ffi.cdata*
---@param sql string
---@return string[][]? rows, string? err
function M.query(db, sql)
   if lite.sqlite3_prepare_v2(db, sql, -1, handle, nil) ~= 0 then
      return nil, ffi.string(lite.sqlite3_errmsg(db))
   end
   local statement, rows = handle[0], {}
   local rc = lite.sqlite3_step(statement)
   while rc == SQLITE_ROW do
      local row = {}
      for i = 1, lite.sqlite3_column_count(statement) do
         local text = lite.sqlite3_column_text(statement, i - 1)
         row[i] = text ~= nil and ffi.string(text) or "NULL"
      end
      rows[#rows + 1], rc = row, lite.sqlite3_step(statement)
   end
   local err = rc ~= SQLITE_DONE and ffi.string(lite.sqlite3_errmsg(db)) or nil
   lite.sqlite3_finalize(statement)
   return not err and rows or nil, err
end

--- Replace all that a database has. Nobody else may be writing to it.
---@param from ffi.cdata*
---@param to ffi.cdata*
function M.copy(from, to)
   local backup = lite.sqlite3_backup_init(to, "main", from, "main")
   assert(backup ~= nil and lite.sqlite3_backup_step(backup, -1) == SQLITE_DONE)
   assert(lite.sqlite3_backup_finish(backup) == 0)
end

return M
