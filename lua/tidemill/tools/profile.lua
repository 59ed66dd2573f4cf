--- `tidemill profile`: where the processor time of a running job goes, or that of a script which
--- runs once. engine/observe/inspect/profile.h has the questions and their answer.
local advice = require "tidemill.tools.profile.advice"
local characters = require "tidemill.values.characters"
local engine = require "tidemill.engine"
local msgpack = require("tidemill.values.records").msgpack
local printing = require "tidemill.tools.printing"
local shares = require "tidemill.tools.profile.shares"

local M = {}

local JOB_SECONDS, ASK_EVERY_MS = 10, 1000
local ROWS_MAX, SHARE_MIN, TEXT_MAX = 12, 0.005, 60
-- In one large batch, most entries of a state would come and go without reaching the store.
local ONCE_BATCH_BYTES = "8MiB"
local ENOUGH_SECONDS = 0.2 -- of processor time: about 50 samples

local WORK = {
   script = "the script's functions, and what they call",
   fields = "reading the fields of views",
   packing = "Lua values to bytes and back",
   collector = "freeing tables and strings",
   compiler = "LuaJIT compiles loops",
   operators = "the operators' own work: windows, joins, timers",
   input = "reading and parsing",
   shuffle = "sorting and merging by key",
   store = "reading recent states, and keys that expire",
   tables = "searching the store's files for keys",
   commit = "writing states and positions",
   outputs = "making and publishing rows",
   coordinator = "planning batches, receiving, answering",
   rocksdb = "the store's own threads",
   kafka = "the threads of the Kafka client",
   other = "other threads, and what no sample has seen",
}

local function percent(share) return ("%5.1f %%"):format(share * 100) end

local function large_ones(list)
   local large = {}
   for i = 1, math.min(#list, ROWS_MAX) do
      if list[i].share >= SHARE_MIN then large[i] = list[i] end
   end
   return large
end

--- Format a row's largest kinds of work: "script 12 %, collector 5 %".
local function parts_text(row)
   local texts = {}
   for i, part in ipairs(row.parts) do
      if i <= 3 and (i == 1 or part.share >= 0.01) then
         texts[i] = ("%s %.0f %%"):format(part.work, part.share * 100)
      end
   end
   return table.concat(texts, ", ")
end

local function print_table(head, list, cells_of)
   local rows = { { "  SHARE", unpack(head) } }
   for i, row in ipairs(list) do rows[i + 1] = { percent(row.share), cells_of(row) } end
   if not rows[2] then return end
   printing.line("")
   printing.columns(rows)
end

local function shorten(text)
   if #text <= TEXT_MAX then return text end
   return characters.head(text, TEXT_MAX - 2) .. "..."
end

local function print_profile(p)
   local each = p.records > 0 and p.cpu_seconds / p.records * 1e6
   local rate = each and (each < 100 and ", %.3g s a million" or ", %.0f s a million"):format(each)
   printing.line(("%s: %s of CPU time in %s; %s records%s"):format(p.job,
      printing.duration(p.cpu_seconds * 1000), printing.duration(p.seconds * 1000),
      printing.count(p.records), rate or ""))
   print_table({ "WORK" }, p.work, function(row) return row.work, WORK[row.work] or "" end)
   print_table({ "OPERATOR", "OF WHICH" }, large_ones(p.operators), function(row)
      return row.operator, parts_text(row)
   end)
   print_table({ "COMPILED", "LINE" }, large_ones(p.lines), function(row)
      return ("%6.0f %%"):format(row.compiled * 100), ("%s:%d"):format(row.path, row.line),
         shorten(row.text or "")
   end)
   for _, list in ipairs { p.advice, p.notes } do
      if list[1] then printing.line("") end
      for _, text in ipairs(list) do printing.line(text) end
   end
end

local function show(answer, notes, options)
   local p = shares.of(answer)
   local is_enough = p.cpu_seconds >= ENOUGH_SECONDS
   p.advice, p.notes = is_enough and advice.of(p, answer) or {}, notes
   if not is_enough then
      notes[#notes + 1] = "The job was nearly idle, so these shares say little. "
         .. (options.once and "Give it more input." or "Profile it longer, or while it has input.")
   end
   if answer.was_reloaded then
      notes[#notes + 1] = "The script was reloaded meanwhile, so these are the operators of both "
         .. "versions. Lines that changed or moved are left out; take another profile to see them."
   end
   if not answer.has_lines then
      notes[#notes + 1] = "Lines, fields and packing are not told apart: that needs the system "
         .. "call process_vm_readv, on amd64 or arm64."
   end
   if options.json then printing.json(p) else print_profile(p) end
   return 0
end

--- @return integer exit code, string? message
local function of_job(options)
   local seconds, notes = options.seconds or JOB_SECONDS, {}
   engine.wait_for_signal(0)
   local answer, err, code = engine.ask(options.data, "profile", {})
   if not answer then return code, err end
   engine.log("info", ("sampling %s for %g s; Ctrl-C ends it early"):format(answer.job, seconds))
   local versions = { answer.texts }
   repeat
      local left_ms = math.max((seconds - answer.seconds) * 1000, 0)
      local is_last = engine.wait_for_signal(math.min(left_ms, ASK_EVERY_MS))
         or left_ms <= ASK_EVERY_MS
      local newer, why = engine.ask(options.data, "profile",
         { id = answer.id, is_last = is_last or nil })
      notes[1] = not newer and ("The profile ended early: %s."):format(why) or nil
      answer = newer or answer
      shares.add_version(versions, answer.texts)
   until is_last or not newer
   answer.was_reloaded = answer.was_reloaded or #versions > 1
   shares.forget_changed_lines(answer.samples, versions)
   return show(answer, notes, options)
end

local function ask_launch(launch, request)
   return msgpack.decode(launch:profile(msgpack.encode(request)))
end

--- Run batches until the input or the time ends, or a signal comes. @return the answer, notes
local function run_sampled(launch, options, data)
   launch:open { data = data, mode = "profile", rows_max = 1, hear_signals = true,
      jit_off = options.jit == "off" }
   local id = ask_launch(launch, {}).id
   local until_ms = engine.now_ms() + (options.seconds or math.huge) * 1000
   local rows, err, ended
   repeat
      rows, err, ended = launch:step()
   until not rows or ended or engine.now_ms() >= until_ms
   local answer = ask_launch(launch, { id = id, is_last = true })
   if not rows then error(err, 0) end
   local notes = { ended ~= "finished" and "The run was stopped before the end of its input."
      or nil }
   if answer.rejected > 0 then
      notes[#notes + 1] = ("%s of the records failed or were late, so the steps after them had "
         .. "less to do. Most in %s"):format(printing.count(answer.rejected), answer.reason)
   end
   return answer, notes
end

--- @return integer exit code, string? message
local function of_script(options, make_spec)
   options.script = options.job
   local spec, err = make_spec(options)
   if not spec then return 2, err end
   if not spec.text:find("batch_bytes", 1, true) then
      spec.overrides.batch_bytes = spec.overrides.batch_bytes or ONCE_BATCH_BYTES
   end
   local ok, launch, plan = pcall(require("tidemill.tools.launch").prepare, spec)
   if not ok then return 2, tostring(launch) end
   if spec.missing_secret then return 2, spec.missing_secret end
   local data
   data, err = engine.make_temporary_folder()
   if not data then return 1, err end
   local has_run, answer, notes = pcall(run_sampled, launch, options, data)
   launch:close()
   engine.remove_temporary_folder(data)
   if not has_run then return 1, tostring(answer) end
   for _, source in ipairs(plan.sources) do
      if source.node.is_received then
         notes[#notes + 1] = ("%s gives no records here; profile the running job."):format(
            plan.operators[source.node.id].label)
      end
   end
   return show(answer, notes, options)
end

local function refusal_of_script(options)
   if not options.job then return "--once needs a script" end
   return options.data and "--once uses a temporary data directory; leave out --data"
end

local function refusal_of_job(options)
   if not options.job and not options.data then
      return "name the job, or its data directory with --data; or a script, with --once"
   end
   if not options.data and options.job:match("%.lua$") then
      return "name a running job; to run this script: tidemill profile --once " .. options.job
   end
   local is_set = options.set[1] or options.option[1] or options.allow[1] or options.jit
   return is_set and "--set, --option, --allow and --jit need --once and a script"
end

--- @param make_spec function of command_script.lua
--- @return integer exit code, string? message
function M.main(options, make_spec)
   local is_time = not options.seconds or options.seconds > 0
   local err = not is_time and "--seconds must be above 0"
      or (options.once and refusal_of_script or refusal_of_job)(options)
   if err then return 2, "profile: " .. err end
   if options.once then return of_script(options, make_spec) end
   return of_job(options)
end

return M
