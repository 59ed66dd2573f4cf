--- `tidemill stats` prints the figures of a running job, as of its last committed batch.
local overview = require "tidemill.tools.overview"
local printing = require "tidemill.tools.printing"
local rooms = require "tidemill.api.rooms"
local why = require "tidemill.tools.why"

local count, duration, size = printing.count, printing.duration, printing.size

local M = {}

--- Zeros would hide the figures that matter.
local function unless_zero(number) return number == 0 and "-" or count(number) end

--- Print a count that is usually zero, or that an older program does not send.
local function print_count(subject, number, what)
   if (number or 0) <= 0 then return end
   printing.line(("%s%s: %s"):format(subject and subject .. ": " or "", what, count(number)))
end

local COUNTERS = { "in", "out", "filtered", "dead", "skipped", "late" }

-- A large state is not counted exactly.
local STATE_MARKS = { exact = "", estimated = "~", ["at least"] = ">" }

local function operator_rows(operators)
   local rows = { { "OPERATOR", "IN", "OUT", "FILTERED", "DEAD", "SKIPPED", "LATE", "CODE" } }
   for _, o in ipairs(operators) do
      local row = { printing.step(o) }
      for _, name in ipairs(COUNTERS) do row[#row + 1] = unless_zero(o[name]) end
      row[#row + 1] = (o.code or "") == "" and "-" or o.code -- older programs send no `code`
      if o.state then
         local mark = STATE_MARKS[o.state.is]
         row[#row + 1], row[#row + 2] = mark .. count(o.state.keys), mark .. size(o.state.bytes)
         rows[1][#COUNTERS + 3], rows[1][#COUNTERS + 4] = "KEYS", "STATE"
      end
      rows[#rows + 1] = row
   end
   return rows
end

local function print_order(operators)
   local function records(n) return printing.counted(n, "record") end
   for _, o in ipairs(operators) do
      if (o.held or 0) > 0 then
         printing.line(("%s: %s %s for the watermark"):format(printing.step(o), records(o.held),
            o.held == 1 and "waits" or "wait"))
      end
      if o.lacking then
         printing.line(("%s: %s lacked a field that an aggregate names, or a number")
            :format(printing.step(o), records(o.lacking)))
      end
      if (o.out_of_order or 0) > 0 then
         printing.line(("%s: %s came after a later one of the same key; %s"):format(
            printing.step(o), records(o.out_of_order),
            o.held and 'order = "time" sorts them' or "the later one is kept"))
      end
   end
end

local function print_changes(operators)
   local function rows(n) return printing.counted(n, "row") end
   for _, o in ipairs(operators) do
      local c = o.changes
      if c and c.ledger_rows + c.fan_out > 0 then
         printing.line(("%s: remembers %s in %s, to take changes back%s"):format(printing.step(o),
            rows(c.ledger_rows), size(c.ledger_bytes),
            c.fan_out > 0 and "; the largest fan-out of a change is " .. rows(c.fan_out) or ""))
      end
      if o.reruns and o.reruns.rows > 0 then
         printing.line(("%s: keeps %s to compute again; %s waiting for the clock%s"):format(
            printing.step(o), rows(o.reruns.rows), rows(o.reruns.waiting),
            o.reruns.correcting > 0 and "; it is correcting them for an edited table" or ""))
      end
   end
end

local function print_dropped_matches(operators)
   for _, o in ipairs(operators) do
      if (o.dropped_matches or 0) > 0 then
         printing.line(("%s: %s dropped at a limit; the log names a key, and what to do")
            :format(printing.step(o), o.dropped_matches == 1 and "1 open match was"
               or count(o.dropped_matches) .. " open matches were"))
      end
   end
end

local function print_corrections(operators)
   for _, o in ipairs(operators) do
      local function line(number, noun, what)
         printing.line(("%s: %s %s"):format(printing.step(o), printing.counted(number, noun), what))
      end
      if o.filled then line(o.filled, "row", "filled") end
      if (o.cut_gaps or 0) > 0 then line(o.cut_gaps, "gap", "reached the limit of fill_for") end
      if o.corrections then line(o.corrections, "result", "corrected") end
   end
end

local function print_lookups(lookups)
   for _, l in ipairs(lookups) do
      printing.line(("%s: keys: %s cached, %s asked for, %s not found, %s failed"):format(l.lookup,
         count(l.hits), count(l.asked), count(l.not_found), count(l.failed)))
   end
end

local function print_tls(listeners)
   for _, l in ipairs(listeners or {}) do
      printing.line(("%s: TLS as %s until %s; handshakes: %s good, %s failed%s"):format(l.listener,
         l.subject, printing.time(l.expires), count(l.handshakes), count(l.failed),
         l.failed > 0 and ", the last " .. l.last_failure or ""))
   end
end

--- Print why loops are not compiled, each reason once.
local function print_reasons(operators)
   local seen = {}
   for _, o in ipairs(operators) do
      local reason = o.why_not_compiled or ""
      if reason ~= "" and not seen[reason] then
         seen[reason] = true
         printing.line("not compiled: " .. reason)
      end
   end
end

local function print_event_time(e)
   local function at(time) return time == 0 and "no time yet" or printing.time(time) end
   printing.line(("%s: the watermark is at %s"):format(e.event_time, at(e.watermark)))
   for _, p in ipairs(e.slowest or {}) do
      printing.line(("   %s: at %s"):format(p.partition, at(p.watermark)))
   end
   why.print_basis(e)
end

--- The operators of a loop run together, so they have one time.
local function loop_rows(loops)
   local rows = { { "LOOP", "RECORDS", "NS EACH" } }
   for _, loop in ipairs(loops) do
      local steps = loop.steps
      local text = #steps == 1 and steps[1] or ("%s ... %s"):format(steps[1], steps[#steps])
      rows[#rows + 1] = { text .. (loop.in_c and ", in C" or ""), count(loop.records),
         count(loop.ns) }
   end
   return rows
end

local function print_lag(s)
   printing.line(("%s: lag %s%s"):format(s.source, count(s.lag),
      s.connected and "" or " or more; the brokers do not answer"))
   for _, p in ipairs(s.unread) do
      printing.line(("   %s: at offset %s, lag %s"):format(p.partition, count(p.offset),
         count(p.lag)))
   end
end

local function print_unread(s)
   local left = s.bytes + s.received_bytes
   printing.line(("%s: %s"):format(s.source,
      left == 0 and (s.up == 0 and "all that it could reach is read" or "all is read") or
         size(left) .. " are not read yet"))
   for _, p in ipairs(s.unread) do
      if p.partition ~= "" then
         printing.line(("   %s: read up to byte %s, %s left"):format(p.partition,
            count(p.offset), size(p.bytes)))
      end
   end
   if (s.unread_folders or 0) > 0 then
      printing.line(("   subfolders that are not read: %s; the log says why"):format(
         count(s.unread_folders)))
   end
end

local function print_lost(s)
   if (s.lost_connections or 0) + (s.lost_sessions or 0) > 0 then
      printing.line(("%s: lost connections: %s; lost sessions: %s"):format(s.source,
         count(s.lost_connections), count(s.lost_sessions)))
   end
   print_count(s.source, s.refused_filters, "filters that the broker refuses")
   print_count(s.source, s.doubtful_payloads, "payloads that may need an option (see the log)")
end

---@param figures table[]? those of single connectors
local function print_figures(figures)
   for _, f in ipairs(figures or {}) do
      local n, name = f.count or f.value, f.figure:gsub("_", " ")
      local shown = n % 1 == 0 and n >= 0 and count(n) or tostring(n)
      printing.line(("%s: %s: %s"):format(f.connector, name, shown))
   end
end

local function print_sources(sources)
   for _, s in ipairs(sources) do
      if s.lag then print_lag(s) else print_unread(s) end
      print_count(s.source, s.misencoded, "records in a wrong encoding")
      print_count(s.source, s.guessed_times, "times that were guessed")
      print_count(s.source, s.non_finite, "records with NaN or Infinity")
      print_count(s.source, s.unknown_fields, "records with unknown fields")
      print_lost(s)
      print_count(s.source, s.refused, "times that input was refused")
      print_count(s.source, s.stray, "records without a beginning")
   end
end

--- Print the outputs that have a backlog or a server. Other outputs appear only in troubles.
local function print_outputs(outputs)
   local rows = { { "OUTPUT", "SENT", "REFUSED", "DROPPED", "BACKLOG", "SIZE", "OLDEST" } }
   for _, o in ipairs(outputs) do
      if o.bytes_max or o.sent then
         local waits = o.batches > 0
         rows[#rows + 1] = { o.output, unless_zero(o.sent or 0), unless_zero(o.refused or 0),
            unless_zero(o.dropped), unless_zero(o.rows), waits and size(o.bytes) or "-",
            waits and duration(o.age) or "-" }
      end
   end
   if #rows > 1 then
      io.stdout:write("\n")
      printing.columns(rows)
   end
end

local function describe_batch(answer)
   local batch = answer.batch
   if answer.batches == 0 and batch.epoch == 0 then return "no batch has run yet" end
   local name = ("batch %s of %s"):format(count(batch.epoch),
      printing.time(math.min(batch.time, batch.began or batch.time)))
   if answer.batches == 0 then return name .. " is the last; none has run since the start" end
   return ("%s: %s records, %s rows; began %s late, took %s"):format(
      name, count(batch.records), count(batch.rows),
      duration(math.max(batch.scheduling_delay, 0)), duration(batch.processing_delay))
end

local function print_past(past)
   if not past or past.checkpoints == 0 and past.drops == 0 then return end
   local text = past.checkpoints == 0 and "none is kept" or ("%s, from batch %s on, in %s"):format(
      duration(past.span), count(past.first_batch), printing.size(past.bytes))
   if past.cuts > 0 then
      text = ("%s; times shortened for lack of space: %s"):format(text, count(past.cuts))
   end
   if past.drops > 0 then
      text = ("%s; times dropped entirely: %s"):format(text, count(past.drops))
   end
   printing.line("the past: " .. text)
end

--- Dead letters that may give way are not a trouble.
local function print_dead_letters(answer)
   for _, t in ipairs(answer.troubles or {}) do
      if t.kind == "dead_letters_kept" then return end
   end
   print_count("dead letters", (answer.dead_letters or {}).records, "kept until they give way")
end

local function print_retries(answer)
   if (answer.retried_letters or 0) > 0 then
      printing.line(("dead letters: %s retried, %s failed again"):format(
         count(answer.retried_letters), count(answer.retried_failures)))
   end
end

local function print_clock(answer)
   if answer.manual_clock then
      printing.line(("the clock is manual, and stands at %s until `tidemill advance`")
         :format(printing.time(answer.manual_clock)))
   end
   print_count(nil, answer.clock_jumps, "jumps of the machine's clock")
end

---@param tables table[]?
local function print_tables(tables)
   for _, t in ipairs(tables or {}) do
      print_count(t.table, t.misencoded, "lines in a wrong encoding")
      print_count(t.table, t.left_out, "rows left out, because their key repeats")
   end
end

local function print_stats(answer)
   printing.line(describe_batch(answer))
   print_clock(answer)
   print_count(nil, answer.rejoins, "times that the instance has rejoined its group")
   print_past(answer.past)
   for _, t in ipairs(answer.troubles or {}) do printing.trouble(t) end
   why.print_disks(answer)
   print_sources(answer.sources)
   print_figures(answer.figures)
   print_tls(answer.tls)
   print_tables(answer.tables)
   for _, e in ipairs(answer.event_times) do print_event_time(e) end
   io.stdout:write("\n")
   printing.columns(operator_rows(answer.operators))
   print_order(answer.operators)
   print_changes(answer.operators)
   for _, room in ipairs(rooms.code "inspecting") do
      room.print_stats(printing, answer.operators)
   end
   for _, room in ipairs(rooms.code "stats") do room.print_stats(printing, answer.operators) end
   print_dropped_matches(answer.operators)
   for _, o in ipairs(answer.operators) do
      print_count(printing.step(o), o.unrestored,
         "rows withdrawn or repeated in a refresh, because their old fields were not kept")
      print_count(printing.step(o), o.untimely,
         "records whose result depends on when they were read")
   end
   print_corrections(answer.operators)
   print_lookups(answer.lookups or {})
   print_dead_letters(answer)
   print_retries(answer)
   print_reasons(answer.operators)
   print_outputs(answer.outputs or {})
   if #answer.loops > 0 then
      io.stdout:write("\n")
      printing.columns(loop_rows(answer.loops))
   end
end

local function print_cluster(cluster, own)
   overview.print_instances(cluster)
   io.stdout:write("\n")
   printing.columns(operator_rows(overview.operators(cluster, own.operators)))
   for _, o in ipairs(cluster.totals.outputs) do
      if (o.refused or 0) + o.dropped + o.rows > 0 then
         printing.line(("%s: rows: %s wait, %s refused, %s dropped"):format(o.output, count(o.rows),
            count(o.refused or 0), count(o.dropped)))
      end
   end
   printing.line("\nthis instance alone; KEYS and STATE include its copies of other shards:")
end

--- @param answer table of overview.ask
function M.print(answer)
   if answer.cluster then print_cluster(answer.cluster, answer) end
   print_stats(answer)
end

function M.stats(options)
   local answer, err, code = overview.ask(options.data, "stats")
   if not answer then return code, err end
   if options.json then printing.json(answer) else M.print(answer) end
   return 0
end

return M
