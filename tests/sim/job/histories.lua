--- The input of a case, and the history in which it arrives.
---
--- A *lane* is one writer: a sequence of records in which none is later than max_delay. It has a
--- `way` of writing files. The history is a list of *rounds*: each lane writes its records of the
--- round, something may happen to the job, and time passes. Round 0 is before the first start.
--- play.lua keeps any such case within the laws, so a case can be shrunk freely.
local M = {}

local random = math.random

local BEGIN_MS = 1715594400000
local LANES_MAX = 3

local function pick(list) return list[random(#list)] end
local function one_in(n) return random(n) == 1 end

local function make_lane(case, source, is_alone)
   local ways = { "append", "files", "files", "rotate", "truncate" }
   local way = (is_alone or case.idle_ms) and pick(ways) or "append"
   return {
      source = source, way = way,
      packs = (way == "files" or way == "rotate") and pick { 0, 0.5, 1 } or 0,
      age_ms = one_in(3) and 3600000 or 0,
      cuts_lines = one_in(3),
      ends_early = not is_alone and one_in(2),
      begins_late = is_alone and one_in(4),
      pace = pick { 0, 0.3, 1, 1, 3 }, -- 0: all is there at the start
   }
end

local function make_record(id, t)
   local amount = pick { random(600), random(600), random(100), random(5), 0.5 }
   return ('{"id":%d,"t":%d,"user":%s,"device":"d%d","url":"/%d",%s"temperature":%d}'):format(id,
      t, one_in(40) and "null" or '"u' .. random(0, 2) .. '"', random(0, 1), random(0, 6),
      one_in(40) and "" or ('"amount":%s,'):format(one_in(40) and "null" or amount), random(0, 46))
end

local function make_step_ms(step_ms)
   return one_in(3) and 0 or LANES_MAX * random(one_in(10) and 10 * step_ms or step_ms)
end

--- @param part number of the input that comes before a record
local function round_of(case, lane, part)
   return lane.pace == 0 and 0 or math.floor((#case.rounds + 0.999) * part ^ (1 / lane.pace))
end

--- Lanes of a source have no time in common, since a new file changes the order of their ties.
local function add_records(case, first, count, step_ms)
   local size = random(case.is_throttled and 50 or 5, 80)
   local newest, last = BEGIN_MS + case.delay_ms, nil
   for i = 1, size do
      newest = newest + make_step_ms(step_ms)
      local place = random(count) - 1
      local t = newest - (one_in(2) and 0 or LANES_MAX * random(0, case.delay_ms / LANES_MAX))
      local lane = first + place
      local is_repeat = last and last.t + case.delay_ms >= newest + LANES_MAX and one_in(8)
      last = is_repeat and last or {
         lane = lane, round = round_of(case, case.lanes[lane], i / size), t = t + place,
         text = make_record(one_in(6) and random(i) or i, t + place),
      }
      table.insert(case.records, last)
   end
end

local LIMITS = { "", "", "max_records_per_batch = %d, ", 'max_bytes_per_batch = "%d00B", ' }

--- The options that must not matter, as texts for the script.
local function make_options(case)
   local function of_source(name)
      return pick(LIMITS):format(pick { 1, 2, 5, 20 }) .. case.fixed[name]
   end
   return {
      a = of_source "a", b = of_source "b",
      job = ('batch = "%dms", workers = %d, keep = %s%s'):format(pick { 200, 500, 1000, 1000 },
         pick { 1, 1, 1, 2, 3 }, case.has_rocksdb and '"1h"' or "false",
         one_in(8) and ', batch_bytes = "4KiB"' or ""),
   }
end

local FAULTS = { "kill", "kill", "power", "stop", "freeze", "freeze", "reload", "full", "error",
   "sync" }

local function make_round(case, needs)
   local round = { wait_ms = pick { 0, 300, 1000, 2000, 2000, 2000 } }
   if not case.idle_ms and one_in(5) then round.wait_ms = random(20000) end
   if not one_in(case.calm) then return round end
   round.fault, round.after_writes = pick(FAULTS), one_in(3) and 0 or random(12)
   round.for_ms = pick { 0, 500, 5000, 25000 }
   round.stays_down = one_in(3)
   round.options = one_in(2) and make_options(case) or nil
   if not case.is_timed and not needs.short_downtime and one_in(2) then
      round.fault, round.is_long = pick { "kill", "stop", "freeze" }, true
   end
   return round
end

--- The options of a source that no reload changes.
local function make_fixed(first_lane, count)
   if count == 1 and first_lane.way == "files" and one_in(2) then return 'order = "name"' end
   return one_in(5) and "recursive = true" or ""
end

local function add_source(case, name, needs, step_ms)
   local is_alone = needs.one_lane or not case.is_throttled and one_in(2)
   local count = is_alone and 1 or random(2, LANES_MAX)
   local first = #case.lanes + 1
   for i = 0, count - 1 do
      local lane = make_lane(case, name, count == 1)
      lane.ends_early = lane.ends_early and i > 0
      if name == "b" and needs.fixed_table then lane.pace, lane.begins_late = 0, false end
      case.lanes[first + i] = lane
   end
   case.fixed[name] = make_fixed(case.lanes[first], count)
   add_records(case, first, count, step_ms)
end

--- Give the last lane of "a" all its records at the start, and read one in each batch.
local function throttle(case)
   local last
   for i, lane in ipairs(case.lanes) do last = lane.source == "a" and i or last end
   for _, record in ipairs(case.records) do
      record.round = record.lane == last and 0 or record.round
   end
   for _, round in ipairs(case.rounds) do round.wait_ms = 2000 end
   case.options.a = "max_records_per_batch = 1, " .. case.fixed.a
   case.options.job = case.options.job:gsub("%d+ms", "1000ms")
end

--- Give a case its input and its history. @param needs table what its operators ask of those
function M.add(case, needs)
   case.lanes, case.records, case.rounds, case.fixed = {}, {}, {}, { b = "" }
   case.has_rocksdb, case.is_slow, case.calm = one_in(8), one_in(3), pick { 2, 4, 100 }
   case.is_throttled = case.idle_ms and one_in(5) -- a backlog then lasts for longer than `idle`
   for i = 1, case.is_throttled and 12 or random(12) do case.rounds[i] = {} end
   local step_ms = pick { 500, 3000, 30000 }
   add_source(case, "a", needs, step_ms)
   if needs.reads_b then add_source(case, "b", needs, step_ms) end
   for i in ipairs(case.rounds) do case.rounds[i] = make_round(case, needs) end
   case.options = make_options(case)
   if case.is_throttled then throttle(case) end
   case.calm, case.fixed, case.is_throttled = nil, nil, nil
   case.last_wait_ms = random(case.idle_ms and case.idle_ms / 2 or 40000)
   for _, lane in ipairs(case.lanes) do lane.pace = nil end
end

M.BEGIN_MS = BEGIN_MS

return M
