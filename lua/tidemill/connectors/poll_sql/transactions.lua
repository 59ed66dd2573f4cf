--- Waits for the open transactions of PostgreSQL that may still commit rows with old cursors.
local M = {}

--- Each user may read these columns. Locks show more than a snapshot does: a transaction takes its
--- now(), and may call nextval(), long before it has an id. Autovacuum has no user, and a prepared
--- transaction has no process.
local OPEN = [[
SELECT virtualtransaction AS id, min(pid) AS pid, bool_or(locktype = 'relation'
   AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock')) AS writes
FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
WHERE datname = current_database() AND pid <> pg_backend_pid() AND usesysid IS NOT NULL
      AND application_name <> 'pg_dump'
   OR pid IS NULL AND mode <> 'SIReadLock'
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
GROUP BY 1 ORDER BY 1]]

--- A standby knows the transactions of its primary only by their ids.
local STANDBY = [[
SELECT txid_snapshot_xmin(s) AS oldest, txid_snapshot_xmax(s) AS next
FROM txid_current_snapshot() AS s WHERE pg_is_in_recovery()]]

---@class tidemill.SqlWait
---@field only_writers boolean
---@field ids table<string, true>? the transactions that were open at the first call
---@field before integer? the same on a standby: those with a lower id

--- Find a transaction that has been open since the first call with this `wait`.
---@param wait tidemill.SqlWait
---@param ask fun(sql: string): table[]
---@return string? name for a message
function M.find_open(wait, ask)
   local standby = ask(STANDBY)[1]
   if standby then
      wait.before = wait.before or standby.next
      if standby.oldest >= wait.before then return nil end
      return ("transaction %d of the primary"):format(standby.oldest)
   end
   local ids, name = {}, nil
   for _, open in ipairs(ask(OPEN)) do
      if (open.writes or not wait.only_writers) and (not wait.ids or wait.ids[open.id]) then
         ids[open.id] = true
         name = type(open.pid) == "number" and "the transaction of process " .. open.pid
            or "a prepared transaction"
      end
   end
   wait.ids = ids
   return name
end

return M
