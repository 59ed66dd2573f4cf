--- `tidemill retry` feeds a job's dead letters in again. A running job does that itself. For a
--- stopped job, this process runs the job's script on nothing but the letters.
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local printing = require "tidemill.tools.printing"
local stopped_job = require "tidemill.tools.stopped_job"

local count = printing.count

local M = {}

--- Why letters are left, in the order of printing. %s is the advice of repair_of().
local LEFT = {
   { "gone", "the script does not have the operator or source that rejected them. %s" },
   { "ambiguous", "an earlier release wrote them, and they fit several operators or branches. "
      .. "Move the operator to the script line that they name" },
   { "changed", "the lists or branches before or beside their operator have changed. %s" },
   { "cut", "they have only a part of their record. Give the record to the job as new input" },
   { "incomplete", "they contain only a part of their operator's input. %s" },
   { "passed", "their operator takes records in the order of time, and the watermark has passed "
      .. "them; or they are of windows that have expired. %s" },
   { "foreign", "these lines are not dead letters. Remove them" },
}

local function letters(n) return printing.counted(n, "dead letter") end

local function left_of(answer)
   local left = 0
   for _, why in ipairs(LEFT) do left = left + answer[why[1]] end
   return left
end

--- Letters that an earlier retry has written again are older than their file.
--- @return string? a --since that reaches the letters' records, table? the past
local function find_since(answer, data)
   local past = engine.past(data)
   if not past or answer.oldest_batch < past.batch then return nil, past end
   for _, entry in ipairs(past.entries) do
      if entry.kind == "retry" and entry.batch >= answer.oldest_batch
         and entry.batch <= answer.newest_batch then
         return past.is_whole and "all" or nil, past
      end
   end
   return ("batch:%.0f"):format(answer.oldest_batch), past
end

local function repair_of(since, past, name)
   if not past then return "No past is kept, so their batches cannot be run again" end
   local command = ("`tidemill reload %s --since %s` runs"):format(name, since or "all")
   return since and command .. " their batches again"
      or ("%s the batches from %.0f on again; older ones are not kept"):format(command, past.batch)
end

local function print_outcome(answer, options)
   local function say(n, did, would) return count(n) .. " " .. (options.check and would or did) end
   if answer.failed > 0 then
      printing.line(say(answer.failed, "failed again; see " .. options.data .. "/dead_letters",
         "would fail again"))
   end
   for _, e in ipairs(answer.reasons) do
      if e.kind == "dead_letter" then printing.line("   " .. printing.failure(e)) end
   end
   if answer.late > 0 then
      local place = answer.keeps_late and "kept in " .. options.data .. "/late"
         or 'dropped (late = "drop")'
      printing.line(say(answer.late, "came too late, " .. place, "would come too late, " .. place)
         .. ": the watermark has passed their time. " .. options.repair)
   end
end

local function print_answer(answer, options)
   if answer.fed + left_of(answer) > 0 or not answer.is_whole then
      local verb = options.check and "would be" or answer.fed == 1 and "was" or "were"
      printing.line(("%s %s retried"):format(letters(answer.fed), verb))
   else
      printing.line("no dead letters wait")
   end
   print_outcome(answer, options)
   for _, why in ipairs(LEFT) do
      if answer[why[1]] > 0 then
         printing.line(("%s left: %s"):format(count(answer[why[1]]), why[2]:format(options.repair)))
      end
   end
   if answer.other_files > 0 then
      printing.line(("%s files part-* in %s/dead_letters are not named *.json, and were not "
         .. "read; unpack them"):format(count(answer.other_files), options.data))
   end
   if not answer.is_whole then
      printing.line("the retry ended early; the other letters wait for the next one")
   end
end

--- @return function(text) that logs the retry's progress, at most once a second
local function progress_of(options)
   local said_ms = engine.now_ms()
   return function(text)
      local done, all = text:match("^(%d+) (%d+)$")
      if options.shows_status and done ~= all and engine.now_ms() >= said_ms + 1000 then
         said_ms = engine.now_ms()
         engine.log("info", ("%s of %s of dead letters; Ctrl-C leaves the rest")
            :format(printing.size(tonumber(done)), printing.size(tonumber(all))))
      end
   end
end

local function run_stopped(options, is_withdrawn)
   local launch, plan, is_stored = stopped_job.prepare(options, is_withdrawn)
   if not launch then return nil, plan, is_stored end
   local answer, err, code, shunned = launch:retry({ data = options.data, check = options.check,
      shuns_withdrawn = not is_stored and not plan.cluster }, progress_of(options))
   if shunned and not is_withdrawn then return run_stopped(options, true) end
   return answer, err, code
end

--- Warn if a file has changed: the job retries with the texts that it has loaded.
local function warn_of_edits(options)
   local now = engine.ask(options.data, "history", { number = 1 })
   local folder = now and now.text and finding.folder_of(options.data)
   if not folder then return end
   local files = { { path = finding.script_of(options.data, now.path), text = now.text } }
   for _, module in pairs(now.modules or {}) do files[#files + 1] = module end
   for _, file in ipairs(files) do
      local path = file.path:find("^/") and file.path or folder .. "/" .. file.path
      local text = require("tidemill.tools.launch").read_file(path)
      if text and text ~= file.text then
         return engine.log("warn", ("%s has changed, but the job retries with the script that it "
            .. "runs; `tidemill reload %s` loads the file")
            :format(printing.short_path(path), options.name))
      end
   end
end

--- @param options table data, job, script, check, json
--- @return integer exit code, string? message
function M.main(options)
   options.name = options.job or "--data " .. options.data
   local answer, err, code
   if engine.is_running(options.data) then
      warn_of_edits(options)
      answer, err, code = engine.ask(options.data, "retry", { check = options.check or false },
         progress_of(options))
   else
      stopped_job.enter(options)
      answer, err, code = run_stopped(options)
   end
   if not answer then return code, err end
   answer.left = left_of(answer)
   if answer.left + answer.late > 0 then
      local since, past = find_since(answer, options.data)
      answer.since, options.repair = since, repair_of(since, past, options.name)
   end
   answer.oldest_batch, answer.newest_batch = nil, nil
   if options.json then printing.json(answer) else print_answer(answer, options) end
   return answer.is_whole and 0 or 1
end

return M
