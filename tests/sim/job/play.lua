--- Runs a case twice: in one batch with --once, and live in its history. The rows must be the same.
--- Only one of the two runs has the optimizations that rest on the analysis of functions.
local histories = require "histories"
local script = require "script"
local world = require "world"
local writers = require "writers"

local LONG_MS = 2 * 3600 * 1000
local USERS = 3

--- The script filters this out. It keeps a lane from turning idle, and moves no time.
local function heartbeat(lane)
   lane.beats = (lane.beats or 0) + 1
   return ('{"id":-1,"t":%d,"beat":"%s %d"}'):format(lane.t or histories.BEGIN_MS, lane.name,
      lane.beats)
end

--- After a long downtime each user has a record, so no key has been silent.
local function add_roll_call(lines, number)
   for user = 0, USERS - 1 do
      lines[#lines + 1] = ('{"id":%d,"user":"u%d","device":"d0","url":"/0","amount":7,'
         .. '"temperature":7}'):format(1000 * number + user, user)
   end
end

--- @return boolean whether the lane has records in later rounds
local function add_records(lines, case, lane, number)
   local has_later = false
   for _, record in ipairs(case.records) do
      if record.lane == lane.number and record.round == number then
         lines[#lines + 1], lane.t = record.text, math.max(lane.t or 0, record.t)
      end
      has_later = has_later or record.lane == lane.number and record.round > number
   end
   return has_later
end

--- @return string[] lines that a lane writes in a round
local function lines_of(case, lane, number)
   local lines = {}
   if number == 0 and not lane.begins_late then lines[1] = heartbeat(lane) end
   local has_later = add_records(lines, case, lane, number)
   if lane.number == 1 and (case.rounds[number] or {}).is_long then add_roll_call(lines, number) end
   local must_beat = case.idle_ms and (has_later or not lane.ends_early)
   if #lines == 0 and number > 0 and must_beat then lines[1] = heartbeat(lane) end
   return lines
end

local function open_machine(case, name, has_rocksdb)
   world.machine(name, has_rocksdb, case.is_slow)
   world.make_folder(name .. "/a")
   world.make_folder(name .. "/b")
   local lanes = {}
   for i, lane in ipairs(case.lanes) do
      lanes[i] = setmetatable({ number = i, name = "w" .. i, folder = name .. "/" .. lane.source },
         { __index = lane })
   end
   return lanes
end

local function deploy(case, machine, options)
   local file = assert(io.open(machine .. "/job.lua", "w"))
   local optimize = (machine == "once") == (case.seed % 4 == 0)
   local given = { machine = machine, job = ("optimize = %s, %s"):format(optimize, options.job) }
   assert(file:write(script.text(case, setmetatable(given, { __index = options }))))
   assert(file:close())
end

--- @return string[] texts of the published files, in their order
local function read_parts()
   local parts, list = world.parts(), {}
   for name in pairs(parts) do list[#list + 1] = name end
   table.sort(list)
   for i, name in ipairs(list) do list[i] = parts[name] end
   return list
end

--- @return table counts of the rows, by their text
local function read_rows(case)
   local rows = {}
   for _, part in ipairs(read_parts()) do
      for line in part:gmatch("[^\n]+") do
         if case.body:find('named("all")', 1, true) then
            local row, count = line:match('^%[(".*"),(%w+)%]$')
            rows[assert(row, line)] = tonumber(count) ~= 0 and tonumber(count) or nil
         else
            rows[line] = (rows[line] or 0) + 1
         end
      end
   end
   return rows
end

local function run_in_one_batch(case)
   for _, lane in ipairs(open_machine(case, "once", false)) do
      local all = {}
      for number = 0, #case.rounds do
         for _, line in ipairs(lines_of(case, lane, number)) do all[#all + 1] = line end
      end
      lane.age_ms = 3600000
      if all[1] then writers.append(lane, all) end
   end
   deploy(case, "once", { job = "keep = false, workers = 1", a = "", b = "" })
   world.start(true)
   return read_rows(case)
end

--- Give a reader the files of its writer in their order, until it has so many.
local function pass_parts(case, count)
   local parts = case.parts
   while parts.passed < count do
      parts.passed = parts.passed + 1
      local lane = { folder = case.machine .. "/a", age_ms = 0 }
      writers.put(lane, ("part-%06d.json"):format(parts.passed), parts[parts.passed], "wb")
   end
end

local function write_round(case, lanes, number)
   -- The last file tells that the input has ended, which a live reader takes for passed time.
   if case.parts then pass_parts(case, (#case.parts - 1) * (number + 1) / (#case.rounds + 1)) end
   for _, lane in ipairs(lanes) do
      local lines = case.parts and lane.source == "a" and {} or lines_of(case, lane, number)
      if lines[1] then
         world.trace(("%s writes %d lines"):format(lane.name, #lines))
         writers[lane.way](lane, lines)
      end
   end
end

local COUNTERS = {
   kill = "kills", power = "power_cuts", stop = "stops", freeze = "freezes", full = "disk_faults",
   error = "disk_faults", sync = "disk_faults",
}

--- The writers stand still while the job is frozen or down, unless it stays down for a round.
local function strike(case, round)
   if round.options then deploy(case, case.machine, round.options) end
   if round.fault == "reload" then
      return world.count("reloads", world.send("reload") and 1 or 0)
   end
   world.count(COUNTERS[round.fault])
   if round.fault == "stop" then
      world.send("stop")
   else
      world.strike(round.fault, round.after_writes)
   end
   if round.fault == "freeze" or not world.is_up() then
      world.count("long_downtimes", round.is_long and 1 or 0)
      world.sleep(round.is_long and LONG_MS or round.for_ms)
   end
end

local function play_round(case, lanes, number)
   local round = case.rounds[number]
   if not round.is_long then write_round(case, lanes, number) end
   if round.fault and not world.is_up() then world.start(false) end
   if round.fault then strike(case, round) end
   if round.is_long then write_round(case, lanes, number) end
   if round.fault == "freeze" then world.thaw() end
   if not world.is_up() and not round.stays_down then world.start(false) end
   world.sleep(round.wait_ms)
end

--- @param half table the `machine`; and the fields in which a half of a job differs from the case
local function run_live(whole, half)
   local case = setmetatable(half, { __index = whole })
   local lanes = open_machine(case, case.machine, case.has_rocksdb)
   world.count("rocksdb_jobs", case.has_rocksdb and 1 or 0)
   deploy(case, case.machine, case.options)
   write_round(case, lanes, 0)
   world.start(false)
   world.sleep(case.seed % 3 * 1000)
   for number in ipairs(case.rounds) do play_round(case, lanes, number) end
   world.sleep(case.last_wait_ms)
   world.send("stop")
   -- Without input or windows, --once leaves the watermark alone.
   if whole.body:find("ttl") and not case.parts then
      writers[lanes[1].way](lanes[1], { heartbeat(lanes[1]) })
   end
   if case.parts then pass_parts(case, #case.parts) end
   world.start(true) -- it reads the rest, and closes all windows
end

--- A reader cannot slow its writer down, so it loses nothing if they run one after the other.
local function run_halves(case)
   local cut = case.cut
   world.trace(("the writer:\n%s\nthe reader of %q:\n%s"):format(cut.writer, cut.holds, cut.reader))
   run_live(case, { machine = "writer", body = cut.writer })
   local parts = read_parts()
   world.trace("the stream:\n" .. table.concat(parts))
   parts.passed = 0
   run_live(case, { machine = "reader", body = cut.reader, holds = cut.holds, parts = parts })
end

--- @return string? a row that `rows` has more often than `others`
local function find_surplus(rows, others)
   local first
   for row, count in pairs(rows) do
      if count > (others[row] or 0) and (not first or row < first) then first = row end
   end
   return first
end

return function(case)
   math.randomseed(case.seed)
   world.trace("the job:\n" .. case.body)
   local wanted = run_in_one_batch(case)
   if case.cut then run_halves(case) else run_live(case, { machine = "live" }) end
   local found = read_rows(case)
   local lost, extra = find_surplus(wanted, found), find_surplus(found, wanted)
   if lost or extra then
      error(("wrong: only in one batch: %s; only live: %s"):format(lost or "none", extra or "none"),
         0)
   end
   for _, count in pairs(wanted) do world.count("rows", count) end
end
