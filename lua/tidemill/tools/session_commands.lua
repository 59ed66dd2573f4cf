--- The commands of the prompt of `tidemill repl`: help, save, run, explain. Each is a function that
--- notes what to do when the entry has ended. A command's bare name runs the command, too.
local collections = require "tidemill.values.collections"
local command_line = require "tidemill.tools.command_line"
local display = require "tidemill.tools.display"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local explain = require "tidemill.tools.explain"
local launch = require "tidemill.tools.launch"
local manual = require "tidemill.tools.manual"
local rooms = require "tidemill.api.rooms"
local running = require "tidemill.tools.running"
local saving = require "tidemill.tools.saving"
local script = require "tidemill.compile.script"
local seen_rows = require "tidemill.tools.seen_rows"
local tester = require "tidemill.tools.tester"

local M = {}

local HELP = [[
mill.stream{1, 2, 3}       a stream of values
mill.file("orders.csv")    the records of a file, or of the files in a folder
mill.file("a.csv", {       Tab lists the options; ?types explains the option types
orders:filter(f)           each step shows its first rows; Tab lists steps and fields
describe(orders)           its fields: types, nulls, distinct, least, greatest
?filter                    explains a name, also one from Spark

orders:sort_by("price", "desc"):select("user", "price"):take(20)
orders:summarize { n = mill.count(), total = mill.sum("price"), by = "user" }
_                          the last result, as in _:take(100)
_:collect(), _:first()     all rows, or the first one, as Lua values
_:plot()                   draws lines for windows, and bars for keys
_:export("rows.csv")       writes all rows to a .json, .csv or .parquet file
mode "json"                shows rows as "table", "lines", "json" or "csv"

Windows need a time, then a key and a value:
   orders:event_time("time"):map_to_pair(function(e) return e.user, e.price end)
      :tumbling("1h"):sum()

save "job.lua"             writes the last stream as a script, with a test made from its rows
run()                      starts that script; run "--once" exits at the end of the input
explain()                  shows how the last stream runs
Tab completes, Ctrl-C interrupts, Ctrl-D exits]]

--- @param name string? what the help is about
--- @return table lines
function M.help(name)
   if not name or name == "" then return collections.lines(HELP) end
   return manual.lines(name) or { manual.not_found(name) }
end

--- The script of the last stream without its end, and the variable of its job.
local function script_of(world, name)
   if not world.last then
      error("there is no stream yet: begin with mill.stream{1, 2, 3} or mill.file(\"x.csv\")", 0)
   end
   local job = world.returned:match("^%s*([%a_][%w_]*)%s*$") or "job"
   return saving.write({
      begin = world.is_script and world.begin:gsub("%s*$", "\n") or nil, job = job,
      name = name or "playground", entries = world.entries, files = world.files,
      modules = world.spec.modules, module = world.module,
      prompt_only = world.attached
         and { "past", "state", "state_details", "dead_letters", "late_records", "stats" },
   }, world.last.expression, world.last.value.node.output), job
end

local function spec_of(world, path, text)
   return { path = path, text = text, args = collections.merged(world.spec.args), overrides = {},
      allow = collections.merged(world.spec.allow) }
end

local function write_file(path, text, replaces)
   local is_known = io.open(path, "rb")
   if is_known then is_known:close() end
   if is_known and not replaces then
      error(("%s exists; save(%q, true) replaces it"):format(path, path), 0)
   end
   local err = require("tidemill.tools.launch").write_file(path, text)
   if err then error(err, 0) end
end

--- The spec of a script without its end, ready to be planned.
local function loadable(world, path, text, job)
   local spec = spec_of(world, path, text .. "\nreturn " .. job)
   spec.modules, spec.read_file, spec.call = {}, launch.read_file, engine.call_loader
   return spec
end

--- The lines of a script that is not saved mean nothing to the user.
local function refuse(err)
   error("nothing is saved: " .. ("\n" .. tostring(err)):gsub("\n%S+:%d+: ", "\n"):sub(2), 0)
end

--- Name the states of a script. This also refuses the steps that only the prompt has, and what the
--- script's edition refuses.
---@return string text
---@return string[] warnings
local function with_names(world, path, text, job)
   local ok, named, warnings = pcall(saving.name_states, text,
      world.is_script and #world.begin:match("^.*%S") or 0, function(one)
         return script.plan(loadable(world, path, one, job))
      end)
   if not ok then refuse(named) end
   local is_accepted, err = pcall(launch.plan, loadable(world, path, named, job))
   if not is_accepted then refuse(err) end
   return named, warnings
end

---@return string? test
local function make_test(world, path, text, job)
   return seen_rows.write(spec_of(world, path, text .. "\nreturn " .. job), job,
      function(node) return world:source_rows(text, job, node.id) end)
end

--- Move a new script to v2, if only the job's own defaults differ there, and the rows of its test
--- stay the same.
---@return string text
local function move_to_v2(world, path, text, job, test)
   if world.is_script or editions.is_strict(world.job.edition) then return text end
   local of_job = rooms.options("mill", "job")
   local plan = launch.plan(loadable(world, path, text, job), true)
   for _, finding in ipairs(plan.job.edition.findings) do
      if not of_job[finding.name] then return text end
   end
   local moved = text:gsub(world.module, editions.MODULES[2], 1)
   local ok, own = pcall(make_test, world, path, moved, job)
   return ok and own == test and moved or text
end

local function save(world, path, replaces)
   if type(path) ~= "string" or path == "" then error('write save "job.lua"', 0) end
   local name = path:match("([^/]*)$"):gsub("%.lua$", ""):gsub("[^%w_.-]", "-"):gsub("^%.+", "")
   local typed, job = script_of(world, name ~= "" and name:sub(1, 64) or nil)
   local text, warnings = with_names(world, path, typed, job)
   local test = make_test(world, path, text, job)
   text = move_to_v2(world, path, text, job, test)
   write_file(path, text .. (test or "") .. "\nreturn " .. job .. "\n",
      replaces or world.saved == path)
   world.saved = path
   if world.is_script then
      io.stdout:write(("%s contains all of %s, with its job's name and outputs, and this "
         .. "stream%s\n"):format(path, world.name, world.attached
         and ". To use it, put it in place of the job's script, and call reload()" or ""))
   end
   for _, warning in ipairs(warnings) do engine.log("warn", warning) end
   if not test then return { path .. " is saved, without a test" } end
   io.stdout:write(path, " is saved; its test: ")
   io.stdout:flush()
   tester.main { files = { path }, workers = 1, jit = "on" }
   io.stdout:flush()
   return {}
end

local function run(world, ...)
   local path = world.saved or world.is_script and world.name
   if not path then error('save it first: save "job.lua"', 0) end
   io.stdout:flush() -- the job does not write through this buffer
   local options, code = command_line.read { "run", path, ... }
   if options then code = running.main(options) end
   return code ~= 0 and { ("it ended with exit code %d"):format(code) } or {}
end

local function explain_last(world)
   local text, job = script_of(world)
   local spec = spec_of(world, world.name, text .. "\nreturn " .. job)
   spec.is_typed = true
   explain.show(spec, world.jit_off)
   return {}
end

---@param name string?
---@return string[] lines
local function mode(_, name)
   if name == nil then return { display.mode() } end
   display.set_mode(name)
   return {}
end

--- Add the functions to a world's variables.
function M.add(world)
   for name, f in pairs {
      explain = explain_last, mode = mode, run = run, save = save,
      help = function(_, about) return M.help(world:topic_of(about)) end,
   } do
      local is_taken = name == "mode" and rawget(world.env, name) ~= nil -- by the script
      if not is_taken then world:add_command(name, f) end
   end
end

return M
