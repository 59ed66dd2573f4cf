--- The command line: parses the words, and calls the module of the command.
local command_line = require "tidemill.tools.command_line"
local command_script = require "tidemill.tools.command_script"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local named_script = require "tidemill.tools.named_script"
local parser = require "tidemill.tools.parser"

local make_spec, pairs_of = command_script.make_spec, command_script.pairs_of
local stored_data = command_script.stored_data

local M = {}

--- @param level string? "error" by default
local function message(text, level)
   engine.log(level or "error", text)
end

local function ending(code, text)
   if text then message(text) end
   return code
end

local commands = {}

for name, module in pairs {
   explain = "explain", lint = "lint_command", repl = "repl", run = "running", test = "tester",
} do
   commands[name] = function(options) return require("tidemill.tools." .. module).main(options) end
end

function commands.profile(options)
   local function main() return require("tidemill.tools.profile").main(options, make_spec) end
   local has_job = not options.once and (options.data or not (options.job or ".lua"):find("%.lua$"))
   if has_job then return ending(finding.run(options, main)) end
   return ending(main())
end

function commands.new(options)
   local text, err = require("tidemill.tools.new").main(options)
   if not text then return ending(2, err) end
   io.stdout:write(text)
   return 0
end

--- Give a command about a job its data directory. f returns an exit code (nil: 0) and a message.
---@param prepare function? see finding.open
local function with_data(name, f, prepare)
   return function(options)
      if not options.job and not options.data then
         return ending(2, name .. ": name the job, or its data directory with --data")
      end
      return ending(finding.run(options, f, prepare)) or 0
   end
end

--- Take a script's path in place of the job's name, and find the job's data directory from it.
---@param options table
---@return string? err
local function find_data_of_script(options)
   local data, err = stored_data { script = options.job, data = options.data,
      set = options.set or {}, option = options.option or {}, allow = {},
      command = options.command }
   options.script, options.data = options.job, data
   return not data and err or nil
end

function commands.jobs(options)
   local module = options.cluster and "tidemill.tools.clusters" or "tidemill.tools.jobs"
   local code, text = require(module).main(options)
   if text then message(text, "info") end
   return code
end

for module, functions in pairs {
   looking = { stats = "stats", errors = "errors", why = "why", peek = "peek", trace = "trace" },
   attached = { attach = "main" }, backups = { check = "check" }, history = { history = "main" },
   replay = { replay = "main" },
} do
   for name, f in pairs(functions) do
      commands[name] = with_data(name, function(options)
         return require("tidemill.tools." .. module)[f](options)
      end)
   end
end

commands.state = with_data("state", function(options)
   local edits = require "tidemill.tools.state_edits"
   if edits.actions(options)[1] then return edits.main(options, message) end
   return require("tidemill.tools.looking").state(options)
end)

--- When pause and resume succeed, their message is information, not an error.
for _, name in ipairs { "pause", "resume" } do
   commands[name] = with_data(name, function(options)
      local code, text = require("tidemill.tools.looking")[name](options)
      if code ~= 0 then return code, text end
      message(text, "info")
   end)
end

--- With --data, the only argument is the duration.
function commands.advance(options)
   if options.data and not options.duration and (options.job or ""):find("^%d") then
      options.duration, options.job = options.job, nil
   end
   return with_data("advance", require("tidemill.tools.advancing").main)(options)
end

function commands.health(options)
   local main = require("tidemill.tools.health").main
   return ((options.job or options.data) and with_data("health", main) or main)(options)
end

commands.stop = with_data("stop", function(options) return engine.stop(options.data) end)

function commands.backup(options)
   local backups = require "tidemill.tools.backups"
   local verified, err = backups.read_words(options)
   if err then return ending(2, err) end
   if verified then return ending(backups.verify(verified, options)) end
   local code, why = backups.open_target(options)
   if code then return ending(code, why) end
   return with_data("backup", backups.make)(options)
end

function commands.restore(options)
   return ending(require("tidemill.tools.backups").restore(options))
end

--- A script's path may replace the job's name.
function commands.retry(options)
   if options.job and options.job:match("%.lua$") then
      local err = find_data_of_script(options)
      if err then return ending(2, err) end
      options.job = nil
   end
   return with_data("retry", require("tidemill.tools.retrying").main, function()
      options.texts = options.owner and options.script and named_script.read(options.script)
      options.script = options.texts and finding.absolute(options.script) or options.script
   end)(options)
end

--- With --data, the only argument is the output.
function commands.sync(options)
   if options.data and not options.output then options.job, options.output = nil, options.job end
   return with_data("sync", require("tidemill.tools.syncing").main)(options)
end

--- A script's path may replace the job's name. With --data, the only argument is the script.
function commands.cluster(options)
   if options.job and not options.script and options.job:match("%.lua$") then
      local err = find_data_of_script(options)
      if err then return ending(2, err) end
      options.job, options.script = nil, options.action == "adopt" and options.script or nil
   end
   return with_data("cluster", require("tidemill.tools.moving").main, function()
      options.script = options.owner and options.script and finding.absolute(options.script)
         or options.script
   end)(options)
end

--- Make the request of a reload or a diff. @return table? request, string? err
local function reload_request(options)
   local request = { check = options.check, test = options.test, rebuild = options.rebuild,
      choices = parser.choices_of(options),
      script = options.script }
   for _, name in ipairs { "set", "option" } do
      if options[name][1] then
         local values, err = pairs_of(options[name], "--" .. name)
         if not values then return nil, err end
         request[name] = values
      end
   end
   return request
end

--- A script's path may replace the job's name.
local function with_request(name, module, options)
   if options.job and not options.script and options.job:match("%.lua$") then
      local err = find_data_of_script(options)
      if err then return ending(2, err) end
   end
   local request, err = reload_request(options)
   return with_data(name, function()
      return require("tidemill.tools." .. module).main(options, request)
   end, function() return err or named_script.put_into(request) end)(options)
end

function commands.reload(options)
   if options.plan then return ending(require("tidemill.tools.rebuild").from_file(options)) end
   local stray = not options.since and require("tidemill.tools.repair").stray(options, "--since")
   if stray then return ending(2, stray) end
   return with_request("reload", options.since and "repair" or "reload", options)
end

function commands.diff(options) return with_request("diff", "comparison", options) end

--- With --data, the only argument is the version's number.
function commands.undo(options)
   if options.data then
      options.number = options.number or tonumber(options.job)
   end
   return with_data("undo", function()
      local repair = require "tidemill.tools.repair"
      if options.repair then return repair.undo(options, parser.choices_of(options)) end
      local err = repair.stray(options, "--repair")
      if err then return 2, err end
      if not options.number then repair.warn_if_values_changed(options.data) end
      return require("tidemill.tools.reload").main(options,
         { stored = options.number or 2, check = options.check, rebuild = options.rebuild,
            choices = parser.choices_of(options) })
   end)(options)
end

function commands.completion(options)
   io.stdout:write(require("tidemill.tools.shells").completion(options.shell))
   return 0
end

function commands.definitions(options)
   io.stdout:write(require("tidemill.tools.definitions").text(tonumber(options.edition)))
   return 0
end

--- A name may be that of a command and that of a method, such as `test`.
function commands.help(options)
   local manual = require "tidemill.tools.manual"
   local command = parser.find(parser.make(#engine.failpoints() > 0), options.name)
   local lines = #options.name == 1 and manual.lines(options.name[1], true)
   if not (command or lines) then
      return ending(2, manual.not_found(table.concat(options.name, " ")))
   end
   if command then print(command:get_help() .. (lines and "\n" or "")) end
   if lines then print(table.concat(lines, "\n")) end
   return 0
end

function commands.failpoints()
   print(table.concat(engine.failpoints(), "\n"))
   return 0
end

--- Run a command. @param args list of strings @return integer exit code
function M.main(args)
   local options, code = command_line.read(args)
   if not options then return code end
   return commands[options.command](options)
end

return M
