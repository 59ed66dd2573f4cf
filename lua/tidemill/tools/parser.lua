--- The commands of the program with their arguments and options, and what their help says.
--- argparse adds an option's default value to its help, so the text does not name it.
local argparse = require "argparse"
local http = require "tidemill.tools.http"
local new = require "tidemill.tools.new"
local rooms = require "tidemill.api.rooms"
local units = require "tidemill.api.units"

local M = {}

---@param command table of argparse
local function add_execute(command)
   command:option("-e --execute", "Run this code and exit. Can be repeated."):argname("CODE")
      :count("*"):init(false):action(function(args, name, code)
         args[name] = args[name] and args[name] .. "\n" .. code or code
      end)
end

local function describe_state()
   local text = "Show, edit, export or import an operator's state, in a running or stopped job."
   for _, room in ipairs(rooms.code "inspecting") do text = text .. " " .. room.state_help end
   return text
end

local function seconds_of(text, option)
   local ms = units.duration(text)
   local seconds = ms and ms / 1000 or tonumber(text)
   if seconds then return seconds end
   return nil, ("%s takes a number or a duration, such as 5 or 2m, not '%s'")
      :format(option or "--seconds", text)
end

local function timeout_of(text)
   local seconds, err = seconds_of(text, "--timeout")
   if not seconds or seconds > 0 and seconds <= 86400 then return seconds, err end
   return nil, "--timeout must be above 0, and at most a day"
end

local function start_ms_of(text)
   local ms = text:find("^%d%d%d%d%-") and require("tidemill.api.strings").time(text)
   if ms and ms >= 0 then return math.floor(ms) end
   return nil, ("--clock-start takes a time from 1970 on, such as 2026-01-01T00:00:00Z, not '%s'")
      :format(text)
end

local function add_values(command, default)
   command:option("--set", "Set an argument that the script reads with "
      .. "mill.arg(\"NAME\")" .. default
      .. "."):count("*"):argname("NAME=VALUE")
   command:option("--option", "Override an option of mill.job, NAME=VALUE" .. default .. ".")
      :count("*"):argname("NAME=VALUE")
end

--- @param count integer|string? how many scripts: 1 by default
local function add_script_options(command, count)
   command:argument("script", "The job's Lua script."):args(count or 1)
   add_values(command, "")
   command:option("--allow", "Let the script use a restricted feature: io, os, require, ffi, net.")
      :count("*")
      :choices { "io", "os", "require", "ffi", "net" }
   command:option("--jit", "Turn the JIT compiler on or off."):choices { "on", "off" }
      :default("on")
end

--- Options that answer a refused start: name, argument, help text; in the order of the help.
local CHOICES = {
   { "--adopt", "PATH", "Assign the job's data directory to the script PATH. Or take over PATH, an "
      .. "output's folder or target that was written from another data directory. Also allows a "
      .. "script to run again after its reload was withdrawn. If PATH names a source, it goes on "
      .. "from a position that may be of other data." },
   { "--assume-published", "FOLDER", "Continue although an output's folder or target was emptied "
      .. "or is gone. Treat the missing rows as published." },
   { "--publish-again", "FOLDER", "Continue although an output's folder or target was emptied or "
      .. "is gone, but only if no unpublished rows are lost. After restoring a backup: remove "
      .. "newer results from the folder, and compute them again; if the job may not repeat "
      .. "them, set them aside." },
   { "--drop-output", "NAME", "Skip the unpublished rows of an output that the script no longer "
      .. "has. They are kept in the data directory's given_up/." },
   { "--drop-state", "NAME", "Remove the state of an operator that the script no longer has." },
   { "--reset-state", "NAME", "Empty the state of an operator that the script still has." },
   { "--keep-state", "NAME", "Keep a state although its meaning has changed, and accept that it "
      .. "mixes old values with new ones." },
   { "--skip-epoch", "[NAME=]N", "Skip the rows of batch N that cannot be published, for all "
      .. "outputs or for one. They are kept in the data directory's given_up/." },
   { "--reread", "FILE", "Read a file again from its start, if it shrank or was mistaken for a "
      .. "known file. FILE may also name a Lua connector, a followed table, or a source that was "
      .. "refused for its position." },
   { "--reset-time", "OPERATOR", "Reset the watermark of an event_time(), or of a window. The next "
      .. "records set it, and closed windows may be emitted again." },
   { "--was", "NAME=OLD", "Declare that the source, operator or output OLD was renamed to NAME, so "
      .. "that it keeps its position or state." },
   { "--skip-file", "FILE", "Skip a file that shrank or is refused." },
   { "--accept-loss", "TOPIC", "Continue with the oldest message if a topic has lost unread "
      .. "messages or was recreated. Also takes the folder of a stream that lacks a file." },
}

local function add_repair_options(command)
   command:flag("--yes", "Repair without asking for confirmation.")
   command:option("--resend", "In a repair, send this webhook or function the rows that it has "
      .. "missed."):argname("OUTPUT"):count("*")
   command:flag("--skip-edits", "In a repair or rebuild, discard manual state edits instead of "
      .. "replaying them.")
   command:flag("--run-unsafe", "In a repair or rebuild, also run scripts that allow io, os, ffi "
      .. "or require. Their side effects are repeated.")
end

local REBUILD = "If the meaning of a state has changed, recompute it from the job's past input, as "
   .. "with on_change = \"rebuild\". Also recompute states that mix values from different scripts."

local function add_choices(command)
   for _, choice in ipairs(CHOICES) do
      command:option(choice[1], choice[3]):count("*"):argname(choice[2])
   end
end

--- @return list of {option, name}
function M.choices_of(options)
   local list = {}
   for _, choice in ipairs(CHOICES) do
      for _, name in ipairs(options[choice[1]:sub(3):gsub("-", "_")] or {}) do
         list[#list + 1] = { choice[1], name }
      end
   end
   return list
end

local function add_log_options(command, quiet_help)
   command:flag("-q --quiet", quiet_help or "Print only errors: --log-level error.")
   command:option("--log-level", "The lowest level to print on standard error: error, warn, info "
      .. "or debug."):choices { "error", "warn", "info", "debug" }:default("info")
   command:option("--log-format", "text, or json: one object per line on standard error.")
      :choices { "text", "json" }:default("text")
end

--- A command about a job, by its name or its data directory.
local function add_job_command(parser, name, text)
   local command = parser:command(name, text)
   command:argument("job", "The name of a job in .tidemill, or of a service."):args("?")
   command:option("--data", "The data directory, instead of the job's name.")
   return command
end

local function live_ms_of(text)
   local ms = units.duration(text)
   if ms and ms > 0 then return ms end
   return nil, ("--live takes a duration, such as 30s or 10m, not '%s'"):format(text)
end

local function add_sync(parser)
   local sync = add_job_command(parser, "sync",
      "Make the keyed targets of a job equal to its current rows.")
   sync:argument("output", "Only this output: its name, its kind or its target."):args("?")
   sync:flag("--check", "Only compare, print the differences, and exit with 1 if there are any.")
   sync:flag("--delete", "Also delete the rows that the job does not have, from a target that it "
      .. "does not own.")
   sync:option("--publish-again", "For a stopped job: go on although the mark of this target does "
      .. "not fit."):count("*"):argname("TARGET")
   sync:flag("--json", "Print the outcome as JSON.")
   add_log_options(sync)
end

local function add_replay(parser)
   local replay = add_job_command(parser, "replay", "Show the history of a key: its records, its "
      .. "states, and the resulting rows. Nothing is changed.")
   replay:option("--key", "The key: a string, or JSON such as 17 or [\"a\",1]."):argname("KEY")
   replay:option("--since", "Where to start: a duration ago (2h), a time, batch:17 or all "
      .. "(default: all).")
      :argname("WHEN")
   replay:option("--operator", "Show only the operator with this name or kind."):argname("NAME")
   replay:option("--save-test", "Also write the history to a new file, as a test."):argname("FILE")
   replay:option("--save-through", "For root: a file for the test, and the folder that it is for.")
      :args(2):hidden(true)
   replay:flag("--json", "Print a JSON object for each event.")
   replay:flag("--run-unsafe", "Also run scripts that allow io, os, ffi or require. Their side "
      .. "effects are repeated.")
   add_log_options(replay)
end

local function add_diff(parser)
   local diff = add_job_command(parser, "diff", "Run another script on a job's past input, and "
      .. "show how the results differ. Nothing is changed.")
   diff:argument("script", "The script (default: the current contents of the job's script file). "
      .. "It may also be given instead of JOB."):args("?")
   diff:mutex(
      diff:option("--since", "Where to start: a duration ago (2h), a time, batch:17 or all "
         .. "(default: the first batch of the job's newest script)."):argname("WHEN"),
      diff:option("--live", "Compare the batches that the job runs from now on, for a duration "
         .. "such as 10m.")
         :argname("DURATION"):convert(live_ms_of))
   add_values(diff, " (default: the current values)")
   diff:flag("--all", "Show all rows, keys and records that differ, in full.")
   diff:flag("--json", "Print the difference as a JSON object.")
   diff:flag("--run-unsafe", "Also run scripts that allow io, os, ffi or require. Their side "
      .. "effects are repeated.")
   add_log_options(diff)
end

local function keep_of(text)
   local count = text:find("^%d+$") and tonumber(text)
   if count and count >= 1 and count < 2^31 then return count end
   return nil, ("--keep takes a number of backups, at least 1, not '%s'"):format(text)
end

local function add_s3_options(command)
   command:option("--endpoint", "For s3://: the server, if it is not AWS or AWS_ENDPOINT_URL. "
      .. "Credentials are read from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."):argname("URL")
   command:option("--region", "For s3://: the bucket's region, instead of AWS_REGION.")
   command:option("--s3-option", "For s3://: timeout, ca_file, metadata_url, bucket_in_host or "
      .. "anonymous."):count("*"):argname("NAME=VALUE")
end

local function add_backups(parser)
   local backup = add_job_command(parser, "backup",
      "Copy a job's data directory as it is between two batches, even while the job runs.")
   backup:argument("folder", "The copy: a new folder, or an empty one. Or s3://BUCKET/PREFIX, a "
      .. "folder of backups; only data that is missing there is uploaded."):args("?")
   backup:option("--into", "Add the copy to this folder of backups, named after the job and the "
      .. "time."):argname("FOLDER")
   backup:option("--keep", "With --into or s3://: then remove all but the job's newest N "
      .. "backups."):argname("N"):convert(keep_of)
   backup:flag("--verify", "Read the copy back, and check it. To verify without copying, pass a "
      .. "backup or a folder of backups as the only argument.")
   backup:flag("--end-cluster", "In a cluster: stop all instances permanently, exactly at the "
      .. "backup, so that a single job or a new cluster can continue from it.")
   backup:flag("--instance-only", "In a cluster: copy only this instance's data directory, which "
      .. "needs no brokers. That does not save the cluster's state.")
   add_s3_options(backup)
   add_log_options(backup)

   local restore = parser:command("restore",
      "Replace a stopped job's data with a backup. The old data is set aside.")
   restore:argument("backup", "A backup, or a folder of backups to restore the job's newest from. "
      .. "Either may be on S3: s3://BUCKET/PREFIX.")
   restore:argument("job", "The job's name."):args("?")
   restore:option("--data", "The data directory, instead of the job's name.")
   restore:flag("--publish-again", "Let the next start act as with --publish-again for each folder "
      .. "and target: results newer than the backup are computed again.")
   add_s3_options(restore)
   add_log_options(restore)

   local check = add_job_command(parser, "check",
      "Check a job's whole data directory for damage. Nothing is changed.")
   check:flag("--json", "Print the answer as JSON.")
   add_log_options(check, "Print only the answer and errors.")
end

local function add_advance(parser)
   local advance = add_job_command(parser, "advance", "Move the clock of a job that runs with "
      .. "--clock manual, and wait until the batches that are due are published.")
   advance:argument("duration", "How far, such as 5s (default: to the next batch)."):args("?")
   advance:option("--batches", "Run N batches, instead of a duration."):argname("N")
      :convert(tonumber)
   advance:option("--lines", "First wait until N lines have been received since the last batch, "
      .. "or the input has ended."):argname("N"):convert(tonumber)
   advance:flag("--json", "Print the outcome as a JSON object.")
   add_log_options(advance)
end

local function add_cluster(parser)
   local cluster = parser:command("cluster", "Move a job's state to a new cluster, or restore a "
      .. "cluster's damaged changelogs.")
   cluster:argument("action", "adopt: stop a single job, and move its state to the cluster that "
      .. "its script now names. refill: restore deleted or truncated changelogs from a stopped "
      .. "instance's data."):choices { "adopt", "refill" }
   cluster:argument("job", "The name of a job in .tidemill, or of a service."):args("?")
   cluster:argument("script", "adopt: the script, if it is not the job's own file."):args("?")
   cluster:option("--data", "The data directory, instead of the job's name.")
   cluster:option("--set", "adopt: give the script an argument, NAME=VALUE; the others stay as "
      .. "they were."):count("*"):argname("NAME=VALUE")
   cluster:flag("--publish-again", "adopt: accept data that is older than the results; the newer "
      .. "rows are written again.")
   cluster:flag("--accept-stale", "refill: also use copies of the state that may be out of date.")
   add_log_options(cluster)
end

--- Put options of a command under a heading of its help, in this order.
---@param command table of argparse
---@param heading string
---@param names string[]
local function group_options(command, heading, names)
   local by_name, group = {}, {}
   for _, option in ipairs(command._options) do
      for _, alias in ipairs(option._aliases) do by_name[alias] = option end
   end
   for i, name in ipairs(names) do group[i] = assert(by_name[name], name) end
   command:group(heading, unpack(group))
end

---@param run table of argparse
local function arrange_help_of_run(run)
   run:usage("Usage: tidemill run [options] <script>")
   group_options(run, "Common options",
      { "--once", "--fresh", "--watch", "--set", "--option", "--data", "--http", "--quiet" })
   group_options(run, "With --once, --fresh or --watch",
      { "--keep-open", "--cut", "--discard", "--test" })
   group_options(run, "With --http, for other machines",
      { "--http-host", "--http-certificate", "--http-key", "--http-ca" })
   local answers = { "--stored", "--rebuild", "--run-unsafe" }
   for _, choice in ipairs(CHOICES) do answers[#answers + 1] = choice[1] end
   group_options(run, "If a start is refused, its message names one of these", answers)
end

---@param parser table of argparse
local function add_run(parser)
   local run = parser:command("run", "Run a job until it is stopped, or all scripts of a folder.")
   add_script_options(run)
   run:flag("--once", "Process the existing input, commit, publish and exit.")
   run:flag("--watch", "Reload the script whenever it is saved, and restart the job if it fails.")
   run:flag("--test", "With --watch: run the script's tests first, and reload it if they pass.")
   run:flag("--fresh", "Start over: delete the job's state and results, or set them aside if they "
      .. "may be the only copy.")
   run:flag("--discard", "With --fresh: set nothing aside, and delete what was set aside before.")
   run:flag("--keep-open", "With --once: leave open windows for the next run.")
   run:option("--cut", "With --once: `time` also ends batches at the batch interval.")
      :choices { "time" }
   run:option("--clock", "machine: real time; virtual: time advances without waiting; or manual: "
      .. "time is frozen until `tidemill advance`, but a reload runs one batch.")
      :choices { "machine", "virtual", "manual" }:default("machine")
   run:option("--clock-start", "With --clock manual: start the clock at this time, such as "
      .. "2026-01-01T00:00:00Z, unless the job's last batch is later."):argname("TIME")
      :convert(start_ms_of)
   run:option("--data", "The data directory (default: .tidemill/<job>).")
   run:option("--stored", "Run a stored version of the script instead of its file: 1 (the newest, "
      .. "default) to 10. --set, --option and --allow default to that version's values. SCRIPT may "
      .. "be a job's name."):argname("[N]"):convert(tonumber)
   run:option("--http", "Serve the dashboard, metrics and state at this address: 127.0.0.1:8080, "
      .. "or 8080.")
      :argname("ADDRESS"):convert(http.address)
   run:option("--http-host", "With --http: a name by which other machines reach the job.")
      :count("*"):argname("NAME"):convert(http.host)
   for _, one in ipairs(http.TLS_OPTIONS) do
      run:option(one[1], one[2]):argname("FILE"):convert(http.file)
   end
   run:option("--supervised", "The process that runs this script beside others."):hidden(true)
      :convert(tonumber)
   run:flag("--rebuild", REBUILD)
   run:flag("--run-unsafe", "In a rebuild, also run scripts that allow io, os, ffi or require. "
      .. "Their side effects are repeated.")
   add_choices(run)
   add_log_options(run)
   arrange_help_of_run(run)
end

--- @param has_failpoints boolean a test build
function M.make(has_failpoints)
   local parser = argparse("tidemill", "Runs stream-processing jobs that are Lua scripts.")
   parser:flag("--version", "Print the version and exit.")
   parser:require_command(false)
   parser:command_target("command")

   add_run(parser)

   local made = parser:command("new", "Make a folder with a job, its tests and a sample of input.")
   made:argument("name", "The name of the folder and the job.")
   made:option("--from", "The example to start from. (default: wordcount)"):choices(new.names())
   for _, template in ipairs(new.templates()) do made:flag("--" .. template.flag, template.help) end

   local explain = parser:command("explain",
      "Show a job's graph, its generated code, and what LuaJIT compiled.")
   add_script_options(explain)

   local lint = parser:command("lint", "Find likely mistakes in scripts, without running them.")
   add_script_options(lint, "+")
   lint:option("--edition", "List the lines that would differ in this edition."):choices { "2" }

   local repl = parser:command("repl", "Query data and try out streams at an interactive prompt.")
   add_script_options(repl, "?")
   repl:epilog("SCRIPT may also be a data file, such as orders.csv. Its records are in `rows`.")
   add_execute(repl)
   repl:option("--edition", "The edition, if there is no script (default: 2 at a terminal, 1 with "
      .. "-e or a pipe)."):choices { "1", "2" }
   repl:flag("--plain", "Turn off colours and line editing.")

   local jobs = parser:command("jobs", "List the jobs: their status, start time and progress.")
   jobs:option("--data", "The folder with their data directories (default: .tidemill, and "
      .. "the services in /var/lib/tidemill).")
   jobs:flag("--names", "Print only their names, for completion."):hidden(true)
   jobs:flag("--cluster", "Show their clusters: the instances, their shards, and the lag.")
   jobs:flag("--json", "Print a JSON object for each job.")

   for _, command in ipairs {
      { "stats", "Show a running job's statistics, for each operator and for the last batch." },
      { "errors", "Show why records of a running job failed or were late, and where each problem "
         .. "first occurred." },
   } do
      add_job_command(parser, unpack(command)):flag("--json", "Print the answer as JSON.")
   end

   local why = add_job_command(parser, "why",
      "Explain why windows stay open or batches are slow.")
   why:argument("operator", "Show what happens to the records of this operator."):args("?")
   why:flag("--json", "Print the answer as JSON.")

   local profile = add_job_command(parser, "profile",
      "Show where a running job's CPU time goes: by kind of work, operator and line.")
   profile:flag("--once", "JOB is a script: run it on its input, with a temporary data directory. "
      .. "No output is written.")
   profile:option("--seconds", "How long to sample: seconds, or a duration such as 2m (default: "
      .. "10; with --once, the whole input)."):convert(seconds_of)
   profile:flag("--json", "Print the profile as JSON.")
   add_values(profile, " (with --once)")
   profile:option("--allow", "With --once: let the script use io, os, require, ffi or net.")
      :count("*")
      :choices { "io", "os", "require", "ffi", "net" }
   profile:option("--jit", "With --once: on (default) or off."):choices { "on", "off" }

   local attach = add_job_command(parser, "attach",
      "Inspect a running job at a prompt, and change its script.")
   add_execute(attach)
   attach:flag("--plain", "Turn off colours and line editing.")
   attach:flag("--run-unsafe", "Also run scripts that allow io, os, ffi or require. Their side "
      .. "effects are repeated.")
   add_log_options(attach, "Print only errors and, once the prompt is open, warnings.")

   local peek = add_job_command(parser, "peek",
      "Show what the steps of a running job emit for its latest records. No output or state is "
         .. "changed.")
   peek:argument("step", "The name or the method of a step (default: all)."):args("?")
   peek:option("--limit", "How many rows to show for each step.", "10"):convert(tonumber)
   peek:flag("--json", "Print the answer as JSON.")

   local trace = add_job_command(parser, "trace",
      "Show what each step of a running job emits for a record. No output or state is changed.")
   trace:argument("record", "The record, as a line of the input."):args("?")
   trace:option("--source", "Its source: the name, or the number in the script.", "1")
      :convert(function(text) return tonumber(text) or text end)
   trace:flag("--json", "Print the answer as JSON.")

   local state = add_job_command(parser, "state", describe_state())
   state:argument("operator", "Its name (default: the only one with states)."):args("?")
   state:argument("key", "The key, as text or JSON."):args("?")
   state:option("--limit", "How many states to show if no key is given.", "10")
      :convert(tonumber)
   state:option("--after", "Start after this key, such as the last key of the previous page.")
      :argname("KEY")
   state:option("--set", "Set the key's state to this JSON value. Its timers are "
      .. "unchanged."):argname("VALUE")
   state:flag("--delete", "Delete the key's whole state in this operator.")
   state:option("--export", "Write all states, or the operator's, to a file as JSON lines "
      .. "(-: standard output)."):argname("FILE")
   state:option("--import", "Load states atomically from a file in the format of --export (-: "
      .. "standard input).")
      :argname("FILE")
   state:flag("--json", "Print a JSON object for each state.")

   local health = add_job_command(parser, "health",
      "Exit with 0 if a job runs and its batches do not hang, otherwise with 1. Without a name, "
      .. "check all of your running jobs, and fail if there are none.")
   health:option("--timeout", "How many seconds to wait for the job's answer.", "5")
      :argname("SECONDS"):convert(timeout_of)
   health:flag("--results", "Also fail if results are not getting out: an output is down, refuses "
      .. "rows or is far behind, a source is down, or the job is paused.")
   health:flag("--json", "Print the answer as a JSON object.")

   add_log_options(add_job_command(parser, "pause",
      "Stop a running job from taking input until `tidemill resume`."))
   add_log_options(add_job_command(parser, "resume", "Resume a paused job."))
   add_advance(parser)
   add_log_options(add_job_command(parser, "stop",
      "Stop a running job, as SIGTERM does, and wait until it exits."))

   local retry = add_job_command(parser, "retry",
      "Feed a job's dead letters to the operators that rejected them, each once.")
   retry:flag("--check", "Only print what would happen.")
   retry:flag("--json", "Print the outcome as a JSON object.")
   add_log_options(retry)
   add_sync(parser)

   local history = add_job_command(parser, "history",
      "List the stored versions of a job's script, and which batches of its past they ran.")
   history:option("--diff", "Show how version N (default: 1, the newest) and its modules differ "
      .. "from the previous version; 0 means the current files on disk."):argname("[N]")
      :convert(tonumber)
   history:flag("--check", "Replay the job's past input, and check that it produces the same rows.")
   history:option("--since", "With --check: start a duration ago (2h), at a time (14:30) or at "
      .. "batch:17 (default: all).")
      :argname("WHEN")
   history:flag("--run-unsafe", "With --check: also run scripts that allow io, os, ffi or require.")
   history:flag("--json", "Print a JSON object for each version.")

   add_diff(parser)
   add_replay(parser)

   local reload = add_job_command(parser, "reload", "Reload a running job's script. The job keeps "
      .. "its state.")
   reload:argument("script", "The script to load (default: the current one). It may also be given "
      .. "instead of JOB."):args("?")
   reload:flag("--check", "Only print what would change.")
   reload:flag("--test", "Run the script's tests first, and reload it if they pass.")
   reload:option("--since", "Repair state and results as if the script had run since WHEN: a "
      .. "duration ago (2h), a time, batch:N or all. Prints the difference and asks for "
      .. "confirmation."):argname("WHEN")
   reload:flag("--rebuild", REBUILD)
   reload:option("--plan"):hidden(true) -- a job gives it: engine/change/reload/rebuild_child.h
   add_repair_options(reload)
   add_values(reload, " (default: the current values)")
   add_choices(reload)
   add_log_options(reload)

   local undo = add_job_command(parser, "undo", "Reload a stored version of a running job's "
      .. "script, with that version's --set and --option.")
   undo:argument("number", "Its number in `tidemill history` (default: 2, the previous version).")
      :args("?"):convert(tonumber)
   undo:flag("--check", "Only print what would change.")
   undo:flag("--repair", "Repair state and results as if the later versions had never run. Prints "
      .. "the difference and asks for confirmation.")
   undo:flag("--rebuild", REBUILD)
   add_repair_options(undo)
   add_choices(undo)
   add_log_options(undo)

   add_backups(parser)
   add_cluster(parser)

   local test = parser:command("test", "Run the tests in job scripts and golden cases.")
   test:argument("files", "Job scripts (*.lua) and cases (*.case)."):args("+")
   test:option("--workers", "How many workers run each job."):default("1"):convert(tonumber)
   test:option("--jit", "Turn the JIT compiler on or off."):choices { "on", "off" }:default("on")
   test:option("--set", "Give the scripts an argument, NAME=VALUE."):count("*")
      :argname("NAME=VALUE")
   test:option("--allow", "Let the scripts use a restricted feature: io, os, require, ffi, net.")
      :count("*")
      :choices { "io", "os", "require", "ffi", "net" }
   test:option("--filter", "Run only tests whose name contains this text, or matches it as a Lua "
      .. "pattern."):count("*"):argname("PATTERN")
   test:flag("--restarts", "Keep the state of cases on disk, and restart them between their "
      .. "batches, with another number of workers.")
   test:flag("--tap", "Report each test in the Test Anything Protocol.")
   test:option("--junit", "Also write the report to this file, as JUnit XML."):argname("FILE")
   test:flag("-v --verbose", "Print the name of every test.")
   test:flag("--if-any", "Accept scripts that have no tests.")

   parser:command("completion", "Print a shell completion script.")
      :argument("shell", "bash, zsh or fish."):choices { "bash", "zsh", "fish" }

   parser:command("definitions", "Print the API of scripts for lua-language-server.")
      :option("--edition", "Print the second file, which adds this edition's module name.")
      :choices { "2" }

   parser:command("help", "Explain a command, or a method, function or option of scripts.")
      :argument("name", "Such as run, to_files, max_delay or editions."):args("*")

   if has_failpoints then
      parser:command("failpoints", "List the failpoints of this test build.")
   end
   return parser
end

--- The command that some words name; without words, the program itself.
---@param parser table
---@param words string[]
---@return table? command
function M.find(parser, words)
   for _, word in ipairs(words) do
      local found
      for _, command in ipairs(parser._commands) do
         found = command._name == word and command or found
      end
      if not found then return nil end
      parser = found
   end
   return parser
end

return M
