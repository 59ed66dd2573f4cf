--- `tidemill reload --since` and `tidemill undo --repair`: the job goes on as if another script had
--- run since some time. engine/command/repairing.h does the work.
local collections = require "tidemill.values.collections"
local comparison = require "tidemill.tools.comparison"
local engine = require "tidemill.engine"
local msgpack = require("tidemill.values.records").msgpack
local named_script = require "tidemill.tools.named_script"

local M = {}

--- The choices that a repair accepts. true: the job needs the choice too, not only the fork.
local CHOICES = { ["--adopt"] = true, ["--was"] = true, ["--drop-state"] = false,
   ["--keep-state"] = false, ["--reset-state"] = false, ["--reset-time"] = false }

local function run(options, request, arguments)
   if options.rebuild then
      return 2, "--rebuild chooses by itself how far back it goes; give either it or a repair"
   end
   local choices = {}
   for _, choice in ipairs(request.choices) do
      if CHOICES[choice[1]] == nil then
         return 2, ("%s applies to the job's current input or backlog, so it cannot be part of a "
            .. "repair; give it to a reload or a start first"):format(choice[1])
      end
      local is_script = choice[1] == "--adopt" and choice[2] == request.script
      if CHOICES[choice[1]] and not is_script then choices[#choices + 1] = choice end
   end
   -- A user who names a script and accepts its difference wants the job to adopt that script.
   if request.script then choices[#choices + 1] = { "--adopt", request.script } end
   arguments.data, arguments.resend = options.data, options.resend
   arguments.shows_status, arguments.skips_edits = options.shows_status, options.skip_edits
   arguments.yes, arguments.check, arguments.consent = options.yes, options.check,
      options.run_unsafe
   arguments.request, arguments.choices = msgpack.encode(request), msgpack.encode(choices)
   return engine.repair(arguments)
end

--- Refuse the flags that mean nothing without a repair. @return string? message
function M.stray(options, flag)
   local stray = options.resend[1] and "--resend"
      or not options.rebuild and (options.yes and "--yes" or options.skip_edits and "--skip-edits")
   return stray and ("%s needs %s"):format(stray, flag)
end

---@param request table see engine/change/reload/reload.h
---@return integer exit code, string? message
function M.main(options, request)
   if options.test then
      return 2, "--test cannot be used with --since; run `tidemill test` on the script first"
   end
   local unread = named_script.put_into(request)
   if unread then return 2, unread end
   named_script.put_own_into(request, options.data)
   request.check = nil
   named_script.warn_of_service(options.data, request)
   comparison.warn_about_values(options.data, request)
   return run(options, request, { since = options.since })
end

--- Return the first batch of the versions newer than `number`. If the job went back from a
--- withdrawn version, that version's first batch counts too.
local function first_after(versions, number)
   local first = versions[1].repair_from
   for i = 1, math.min(number - 1, #versions) do
      local epoch = versions[i].epoch
      if epoch and (not first or epoch < first) then first = epoch end
   end
   return first
end

--- A stored version, as tidemill.compile.script takes it. @param values has set, option and allow
local function spec_of(version, values)
   return { path = version.path, canonical = version.path, text = version.text,
      modules = version.modules, args = values.set, overrides = values.option,
      allow = collections.set_of(values.allow or {}) }
end

--- Format --set, --option and --allow as on a command line.
local function describe(values)
   local words = {}
   for _, option in ipairs { "set", "option" } do
      for name, value in pairs(values[option] or {}) do
         words[#words + 1] = ("--%s %s=%s"):format(option, name, value)
      end
   end
   for _, name in ipairs(values.allow or {}) do words[#words + 1] = "--allow " .. name end
   table.sort(words)
   return words[1] and table.concat(words, " ") or "no values"
end

local function describe_change(newest)
   return ("the last change was of values only, in batch %.0f: from %s to %s"):format(
      newest.values_before.replaced_in, describe(newest.values_before), describe(newest))
end

--- A plain `undo` goes to the previous text, which surprises a user who has just changed a value.
function M.warn_if_values_changed(data)
   local newest = (engine.ask(data, "history", {}) or {})[1]
   if not (newest and newest.values_before) then return end
   engine.log("warn", describe_change(newest) .. ". `undo` does not revert that, but goes back to "
      .. "the previous script. For the values, use `undo --repair`, or reload with them")
end

local function undo_values(options, choices, newest)
   local version, err, code = engine.ask(options.data, "history", { number = 1 })
   if not version then return code, err end
   local before = newest.values_before
   engine.log("info", describe_change(newest) .. ". The repair reverts that")
   if newest.repair_from and newest.repair_from < before.replaced_in then
      engine.log("warn", ("it does not repair what the withdrawn script did from batch %.0f on; "
         .. "`undo 1 --repair` does"):format(newest.repair_from))
   end
   return run(options, { stored = true, choices = choices },
      { since = ("batch:%.0f"):format(before.replaced_in), version = spec_of(version, before) })
end

--- If the job has gone back already, only the repair is left to do.
---@return integer exit code, string? message
function M.undo(options, choices)
   local versions, err, code = engine.ask(options.data, "history", {})
   if not versions then return code, err end
   local newest = versions[1] or {}
   if newest.values_before and not options.number then
      return undo_values(options, choices, newest)
   end
   local number = options.number or (newest.repair_from and 1) or 2
   local version
   version, err, code = engine.ask(options.data, "history", { number = math.max(number, 0.5) })
   if not version then return code, err end
   local first = first_after(versions, number)
   if not first then
      return 2, "no script was withdrawn since the last repair; to run version 1 on the past, use "
         .. "`tidemill reload --since`"
   end
   engine.log("info", ("the repair runs version %d, with %s, from batch %.0f on"):format(number,
      describe(version), first))
   return run(options, { stored = true, choices = choices },
      { since = ("batch:%.0f"):format(first), version = spec_of(version, version), is_undo = true })
end

return M
