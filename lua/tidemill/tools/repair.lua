--- `tidemill reload --since` and `tidemill undo --repair`: the job goes on as if another script had
--- run since some time. engine/command/repairing.h does the work.
local comparison = require "tidemill.tools.comparison"
local engine = require "tidemill.engine"
local msgpack = require("tidemill.values.records").msgpack

local M = {}

--- The decisions that a repair can take. true: the job needs it too, and not only the fork.
local CHOICES = { ["--adopt"] = true, ["--was"] = true, ["--drop-state"] = false,
   ["--reset-time"] = false }

local function run(options, request, arguments)
   local choices = {}
   for _, choice in ipairs(request.choices) do
      if CHOICES[choice[1]] == nil then
         return 2, ("%s is about the job's present input or backlog, so it cannot be part of a "
            .. "repair; give it to a reload or a start first"):format(choice[1])
      end
      local is_script = choice[1] == "--adopt" and request.script
         and engine.real_path(choice[2]) == request.script
      if CHOICES[choice[1]] and not is_script then choices[#choices + 1] = choice end
   end
   -- Whoever names a script and agrees to its difference means it to be the job's.
   if request.script then choices[#choices + 1] = { "--adopt", request.script } end
   arguments.data, arguments.resend = options.data, options.resend
   arguments.shows_status, arguments.skips_edits = options.shows_status, options.skip_edits
   arguments.yes, arguments.check, arguments.consent = options.yes, options.check,
      options.run_unsafe
   arguments.request, arguments.choices = msgpack.encode(request), msgpack.encode(choices)
   return engine.repair(arguments)
end

--- The flags that mean nothing without a repair. @return string? message
function M.stray(options, flag)
   local stray = options.yes and "--yes" or options.resend[1] and "--resend"
      or options.run_unsafe and "--run-unsafe" or options.skip_edits and "--skip-edits"
   return stray and ("%s needs %s"):format(stray, flag)
end

---@param request table see engine/reload/reload.h
---@return integer exit code, string? message
function M.main(options, request)
   if options.test then
      return 2, "--test cannot be used with --since; run `tidemill test` on the script first"
   end
   local path = request.script and engine.real_path(request.script)
   if request.script and not path then
      return 2, ("%s: No such file or directory"):format(request.script)
   end
   request.script, request.check = path, nil
   comparison.warn_about_values(options.data, request)
   return run(options, request, { since = options.since })
end

--- Where the versions that are newer than one began. One that came back has its place among them.
local function first_after(versions, number)
   local first = versions[1].repair_from
   for i = 1, math.min(number - 1, #versions) do
      local epoch = versions[i].epoch
      if epoch and (not first or epoch < first) then first = epoch end
   end
   return first
end

--- A stored version, as tidemill.compile.script takes it.
local function spec_of(version)
   local allow = {}
   for _, name in ipairs(version.allow or {}) do allow[name] = true end
   return { path = version.path, canonical = version.path, text = version.text,
      modules = version.modules, args = version.set, overrides = version.option, allow = allow }
end

--- Other values make no new version, so only the past knows those that the newest text had before.
--- @return table? its entry with them, integer? the first batch with the present ones
local function earlier_values(data)
   local past, before, last = engine.past(data), nil, nil
   for _, entry in ipairs(past and past.entries or {}) do
      if entry.kind == "script" then before, last = last, entry end
   end
   if before and before.hash == last.hash then return before, last.batch end
end

--- If the job has gone back already, only the repair is left to do.
---@return integer exit code, string? message
function M.undo(options, choices)
   local versions, err, code = engine.ask(options.data, "history", {})
   if not versions then return code, err end
   local number = options.number or (versions[1] and versions[1].repair_from and 1)
   local values, first
   if not number then
      values, first = earlier_values(options.data)
      number = values and 1 or 2
   end
   local version
   version, err, code = engine.ask(options.data, "history", { number = math.max(number, 0.5) })
   if not version then return code, err end
   if values then version.set, version.option = values.set, values.option end
   first = first or first_after(versions, number)
   if not first then
      return 2, "no script was withdrawn since the last repair; to run version 1 on the past, use "
         .. "`tidemill reload --since`"
   end
   return run(options, { stored = true, choices = choices },
      { since = ("batch:%.0f"):format(first), version = spec_of(version), is_undo = true })
end

return M
