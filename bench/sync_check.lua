-- Keeps the latest row of each account in SQLite, PostgreSQL or Redis.
local mill = require "tidemill.v2"
local job = mill.job("accounts")

local accounts = job:file_stream(mill.arg("input"), { format = "json" }):key_by("id"):latest()
local kind, address = mill.arg("kind"), mill.arg("address")
if kind == "redis" then
   accounts:to_redis { url = address, key = "accounts" }
elseif kind == "postgres" then
   accounts:to_postgres { url = address, table = "accounts", key = "id", create = true }
else
   accounts:to_sqlite { file = address, table = "accounts", key = "id", create = true }
end

return job
