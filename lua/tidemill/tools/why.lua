--- `tidemill why JOB [OPERATOR]`: what holds the windows or the batches of a running job, what
--- makes it slow, and what becomes of an operator's records.
local declared = require "tidemill.tools.declared"
local engine = require "tidemill.engine"
local overview = require "tidemill.tools.overview"
local printing = require "tidemill.tools.printing"

local count, duration = printing.count, printing.duration

local NEVER = 2 ^ 53 -- WATERMARK_NEVER

local M = {}

--- Say why a partition holds the watermark back.
local function describe_holder(holder, limit_ms)
   if holder.place == "waits" then return "nothing has been read from it yet" end
   local seen = holder.seen == 0 and "it has no event time yet"
      or "its newest time is " .. printing.time(holder.seen)
   if holder.place == "is open" then return seen .. ", and there is more to read" end
   if holder.place == "not ready" then
      return seen .. ", and its rest cannot be read yet; it is awaited for at most max_outage"
   end
   if holder.place == "not looked at" then
      return seen .. ", and it has not been looked at since it was last at its end"
   end
   if limit_ms >= NEVER then
      return seen .. '; idle = "forever" waits for it. If it is a file that will not grow, and the '
         .. 'names of the files sort by time, give the source order = "name"'
   end
   return ("%s; it holds the watermark until it has been idle for %s (now %s)"):format(seen,
      duration(limit_ms), duration(holder.idle_ms))
end

local MOVERS = {
   clock = "the clock moved it there, when the input was idle",
   once = "the end of a run with --once moved it there",
}

local OUTAGES = {
   holds = "it waits for %s, which is down, for at most max_outage",
   connecting = "it waits for the records that %s may have buffered while it was not connected",
   passed = "it goes on without %s, which has been down for longer than max_outage",
}

--- Print what a watermark holds back or assumes.
---@param e table an event time, as `why` and `stats` answer
function M.print_basis(e)
   local function line(format, ...) printing.line("   " .. format:format(...)) end
   if MOVERS[e.moved_by] then line(MOVERS[e.moved_by]) end
   if OUTAGES[e.outage] then line(OUTAGES[e.outage], e.outage_source) end
   if (e.passed_outages or 0) > 0 then
      line("outages that lasted longer than max_outage: %s", count(e.passed_outages))
   end
   if (e.by_clock or 0) > 0 then
      line("the input is idle: the clock closes windows that end up to %s",
         printing.time(e.by_clock))
   end
   if (e.ahead_records or 0) > 0 then
      line("records that were too far ahead to move it: %s", count(e.ahead_records))
   end
   if (e.ahead_time or 0) > 0 then
      line("the furthest is in %s, with the time %s", e.ahead_partition,
         printing.time(e.ahead_time))
   end
   if e.feed_ahead == 1 then
      line("the whole feed is ahead of the machine's clock, and the watermark follows it")
   end
end

local function why_event_time(e)
   local at = e.watermark == 0 and "has no watermark yet"
      or "is at " .. printing.time(e.watermark) .. "; windows that end later are open"
   printing.line(("%s %s"):format(e.event_time, at))
   if e.is_told then
      printing.line("   the job that writes its stream moves it; if it stands, ask that job why")
   elseif e.holder then
      printing.line(("   %s holds it back: %s"):format(e.holder.name,
         describe_holder(e.holder, e.limit_ms)))
   end
   if e.max_delay_ms > 0 then
      printing.line(("   it stays %s before the newest time (max_delay)"):format(
         duration(e.max_delay_ms)))
   end
   M.print_basis(e)
end

--- Print what the rows of an operator wait for, other than the watermark.
---@param answer table
---@param o table an operator, as `stats` answers
---@param head string
local function print_wait(answer, o, head)
   for _, wait in ipairs(answer.waits or {}) do
      if wait.operator == o.operator then
         printing.line(head .. wait.reason)
         if wait.complete_until > 0 then
            printing.line(("   windows that end up to %s have all their rows"):format(
               printing.time(wait.complete_until)))
         end
      end
   end
end

--- The loop that takes most of the time of all loops. @return table? loop, number? its share
local function slowest(loops)
   local found, most, all = nil, 0, 0
   for _, loop in ipairs(loops) do
      local time = loop.records * loop.ns
      all = all + time
      if time > most then found, most = loop, time end
   end
   return found, most / all
end

local function name_loop(loop, stats)
   local first, last = loop.steps[1], loop.steps[#loop.steps]
   for _, o in ipairs(stats.operators or {}) do
      first, last = o.operator == first and o.step or first, o.operator == last and o.step or last
   end
   return first == last and first or ("%s ... %s"):format(first, last)
end

--- Print the loop that takes the most time, and why that loop is not compiled.
local function print_slowest(stats)
   local loop, share = slowest(stats.loops)
   if not loop then return end
   printing.line(("   %.0f %% of their time goes to %s, %s ns per record"):format(share * 100,
      name_loop(loop, stats), count(loop.ns)))
   for _, o in ipairs(stats.operators) do
      if o.operator == loop.steps[1] and (o.why_not_compiled or "") ~= "" then
         printing.line("   it is not compiled: " .. o.why_not_compiled)
      end
   end
end

--- In a cluster, the operators may take the smallest share of a batch's time.
local function print_transaction(stats)
   printing.line("   that includes their transaction, which waits for the brokers")
   local loop, share = slowest(stats.loops)
   if not loop then return end
   printing.line(("   its operators take %s a batch on average, %.0f %% of that in %s"):format(
      duration(loop.records * loop.ns / share / stats.batches / 1e6), share * 100,
      name_loop(loop, stats)))
end

--- Whether a trouble leaves input unread or rows unsent, however fast the batches are.
local function is_held_up(troubles)
   for _, t in ipairs(troubles) do
      if t.hinders or t.kind:find("^output_") or t.kind == "connector_notice" then return true end
   end
   return false
end

--- @param source table an item of `behind`
--- @return string
local function describe_lag(source)
   if source.awaits ~= "" then
      return ("waits for the first rows of %s, for at most max_outage"):format(source.awaits)
   end
   if source.is_empty == 1 then return "has had no record yet" end
   if source.has_backlog == 0 then
      return ("was last read to its end %s ago"):format(duration(source.behind_ms))
   end
   local left = source.messages > 0 and count(source.messages) .. " messages"
      or source.bytes > 0 and printing.size(source.bytes)
   return ("is behind by %s%s%s"):format(duration(source.behind_ms),
      left and (", with %s left to read"):format(left) or "",
      source.is_limited == 1 and "; the script limits its batches" or "")
end

--- Print the sources that have not caught up.
--- @param answer table
--- @param troubles table[]
--- @return boolean is_held by a backlog, or by a trouble
local function print_lags(answer, troubles)
   local has_backlog = false
   for _, source in ipairs(answer.behind or {}) do
      has_backlog = has_backlog or source.has_backlog == 1
      if source.has_backlog == 1 or source.holds_clock == 1 then
         printing.line(source.source .. " " .. describe_lag(source))
      end
      if source.is_loading == 1 then printing.line("   its table is not complete yet") end
      if source.awaits_mark == 1 then
         printing.line("   alerts and joins wait for the row that its snapshot marks as the last")
      end
      if source.holds_clock == 1 then
         printing.line("   expiry, timers and alerts come that much later, for at most max_outage")
      end
   end
   return has_backlog or is_held_up(troubles)
end

--- A disk that lasts longer than this is not worth a line.
local FORECAST_MS = 365 * 24 * 3600 * 1000

--- Print when disks are full, unless a trouble has said it.
---@param answer table of `stats` or `why`
function M.print_disks(answer)
   for _, d in ipairs(answer.disks or {}) do
      local phrases, is_told = {}, false
      if (d.full_in or math.huge) < FORECAST_MS then
         phrases[1] = ("is full in %.0f days"):format(d.full_in / 864e5)
      end
      if (d.inodes_full_in or math.huge) < FORECAST_MS then
         phrases[#phrases + 1] = ("has no inodes left in %.0f days")
            :format(d.inodes_full_in / 864e5)
      end
      local name = ("the disk of %s "):format(d.path)
      for _, t in ipairs(answer.troubles) do is_told = is_told or t.reason:sub(1, #name) == name end
      if phrases[1] and not is_told then
         printing.line(("%s%s at this pace"):format(name, table.concat(phrases, ", and ")))
      end
   end
end

--- @param stats table what `stats` answers
--- @param who string "the job", or an instance
local function print_batches(answer, stats, who)
   if answer.paused ~= "" then printing.line(who .. " takes no input: " .. answer.paused) end
   local troubles = answer.troubles or {}
   for _, t in ipairs(troubles) do printing.trouble(t) end
   M.print_disks(answer)
   if answer.unpublished > 0 then
      printing.line(count(answer.unpublished)
         .. (answer.unpublished == 1 and " batch waits" or " batches wait")
         .. " to be published, counted for each output")
   end
   local is_held = print_lags(answer, troubles)
   if answer.processing_delay > answer.interval then
      printing.line(("batches take %s, longer than the interval of %s: %s is behind by %s")
         :format(duration(answer.processing_delay), duration(answer.interval), who,
            duration(answer.scheduling_delay)))
      if answer.instance then print_transaction(stats) else print_slowest(stats) end
   elseif answer.paused == "" then
      printing.line(("%sbatches take %s of %s"):format(
         is_held and "" or who .. " keeps up: ",
         duration(answer.processing_delay), duration(answer.interval)))
   end
end

local function print_instances(answer, stats)
   local cluster = answer.cluster
   for _, one in ipairs(overview.answering(cluster)) do
      printing.line(("%s has %d shards"):format(overview.name(cluster, one), #one.shards))
      print_batches(one.why, one.instance == cluster.instance and stats or { loops = {} }, "it")
      if one.why.paused ~= "" and #one.shards > 0 and answer.event_times[1] then
         printing.line("no window closes on any instance until it goes on")
      end
      printing.line("")
   end
end

local function print_why(answer, stats)
   if stats.manual_clock then
      printing.line("the clock is manual: batches run when `tidemill advance` moves it")
   end
   if answer.cluster then
      print_instances(answer, stats)
   else
      print_batches(answer, stats, "the job")
   end
   for _, e in ipairs(answer.event_times) do why_event_time(e) end
   for _, o in ipairs(answer.waits and stats.operators or {}) do
      print_wait(answer, o, printing.step(o) .. ": ")
   end
end

--- Whether a text names an operator: by its name, its method, or its whole label.
local function is_meant(o, text)
   local step = printing.step(o)
   return o.name == text or o.operator == text or o.operator:match("^%S+") == text
      or step == text or step:match("^%S+") == text
end

local LOST = {
   filtered = "filtered", dead = "failed", skipped = "failed and skipped", late = "late",
}

local function describe_records(o)
   local phrases = { count(o["in"]) .. " records came" }
   for _, name in ipairs { "filtered", "dead", "skipped", "late" } do
      if o[name] > 0 then phrases[#phrases + 1] = count(o[name]) .. " " .. LOST[name] end
   end
   if o.out > 0 then phrases[#phrases + 1] = count(o.out) .. " went on" end
   if (o.filled or 0) > 0 then phrases[#phrases + 1] = count(o.filled) .. " of them were filled" end
   if (o.dropped_matches or 0) > 0 then
      phrases[#phrases + 1] = count(o.dropped_matches) .. " open matches were dropped at a limit"
   end
   if (o.corrections or 0) > 0 then
      phrases[#phrases + 1] = count(o.corrections) .. " of them corrected an earlier result"
   end
   return table.concat(phrases, ", ")
end

local function explain_operator(o, stats)
   printing.line(("%s: %s"):format(printing.step(o), describe_records(o)))
   for _, loop in ipairs(stats.loops) do
      for _, step in ipairs(loop.steps) do
         if step == o.operator then
            printing.line(("   its loop, %s, takes %s ns per record%s"):format(
               name_loop(loop, stats), count(loop.ns),
               (o.code or "") == "" and "" or "; it runs " .. o.code))
         end
      end
   end
   if (o.why_not_compiled or "") ~= "" then printing.line("   " .. o.why_not_compiled) end
end

--- @return integer exit code, string? message
local function explain_operators(text, answer, stats, errors)
   local found, has_windows = false, false
   for _, o in ipairs(stats.operators) do
      if is_meant(o, text) then
         found, has_windows = true, has_windows or declared.is_window(o.operator)
         explain_operator(o, stats)
         print_wait(answer, o, "   ")
         for _, e in ipairs(errors) do
            if e.operator == o.operator then printing.line("   " .. e.reason) end
         end
      end
   end
   for _, e in ipairs(has_windows and answer.event_times or {}) do why_event_time(e) end
   if not found then return 1, ("the job has no operator %q; `stats` lists them"):format(text) end
   return 0
end

--- The command. @return integer exit code, string? message
function M.main(options)
   local answers = {}
   for i, method in ipairs { "why", "stats", "errors" } do
      local ask = method == "why" and overview.ask or engine.ask
      local answer, err, code = ask(options.data, method, {})
      if not answer then return code, err end
      answers[i] = answer
      if options.json then
         printing.json(answer)
         return 0
      end
   end
   local cluster = answers[1].cluster
   if cluster then
      overview.print_missing(cluster)
      for i, e in ipairs(answers[1].event_times) do overview.widen_event_time(cluster, i, e) end
      answers[2].operators = overview.operators(cluster, answers[2].operators)
      answers[3] = overview.errors(cluster)
   end
   if options.operator then return explain_operators(options.operator, unpack(answers)) end
   print_why(answers[1], answers[2])
   return 0
end

return M
