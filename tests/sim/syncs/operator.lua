--- What a user does with the job's process. `s` is the state of a seed (play.lua).
local world = require "world"
local writers = require "writers"

local M = {}

local lane = { name = "w", folder = "m/in", age_ms = 0 }

function M.write(lines) writers.append(lane, lines) end

function M.deploy(s)
   local text, body = s.job:script(s.target:output())
   local file = assert(io.open("m/job.lua", "w"))
   assert(file:write(text) and file:close())
   world.trace(("the job, in edition %d: %s\n%s"):format(s.job.edition, s.target:output(), body))
end

--- A refusal names this option.
local function prepare(s)
   if not world.was_refused() then return end
   world.count("refused_starts")
   world.prepare("--publish-again", s.target:target())
end

--- Start the job, unless it is up. It does not wait.
function M.start(s)
   if world.is_up() then return end
   prepare(s)
   world.start(false)
end

--- Start the job, until it takes commands.
function M.bring_up(s)
   for _ = 1, 3 do
      M.start(s)
      if world.wait() then return end
   end
   error("wrong: the job is refused again and again", 0)
end

--- @param in_sync boolean? strike at a write of a sync, if there is one soon
function M.kill(in_sync)
   world.strike(math.random(2) == 1 and "kill" or "power", math.random(0, in_sync and 30 or 10),
      in_sync)
end

function M.take_down()
   if world.is_up() and math.random(2) == 1 then world.send("stop") end
   if world.is_up() then M.kill() end
end

--- Begin the command, on the running or the stopped job.
function M.begin_sync(s, is_check, deletes)
   M.bring_up(s)
   if math.random(3) == 1 then
      world.send("stop")
      world.count("stopped_syncs")
      prepare(s)
   end
   world.trace(is_check and "sync --check" or deletes and "sync --delete" or "sync")
   world.count(is_check and "checks" or deletes and "deleting_syncs" or "syncs")
   world.sync(is_check, deletes)
end

--- Run the command on a job that has no reason to fail it.
---@return table report its numbers, and `unread`
function M.sync(s, is_check, deletes)
   M.begin_sync(s, is_check, deletes)
   local path, batch = world.answer()
   if not path then error("wrong: the sync has failed: " .. batch, 0) end
   local file = assert(io.open("m/data/" .. path))
   local text = file:read("*l")
   file:close()
   world.trace(text)
   local list = io.open("m/data/" .. path:gsub("report$", "json"))
   if list then
      for line in list:lines() do world.trace(line) end
      list:close()
   end
   local report = { unread = text:find('"unread"') ~= nil }
   for name, number in text:gmatch('"(%l+)":(%d+)') do report[name] = tonumber(number) end
   if report.batch < batch then error("wrong: the report is of an earlier sync", 0) end
   return report
end

return M
