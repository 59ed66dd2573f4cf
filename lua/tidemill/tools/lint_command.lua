--- `tidemill lint job.lua` prints the findings of lint.lua. The script is loaded, but its job does
--- not run.
local command_script = require "tidemill.tools.command_script"
local engine = require "tidemill.engine"
local formats = require "tidemill.api.formats"
local launch = require "tidemill.tools.launch"
local lint = require "tidemill.tools.lint"
local records = require "tidemill.values.records"

local M = {}

-- This script ends at the first record, with an error that names the fields. Without the options
-- `types` and `null`, no field is missing.
local FIELDS = [[
local mill = require "tidemill"
local job = mill.job("lint", { batch_bytes = "4KiB", workers = 1, on_error = "fail" })
job:file_stream(mill.arg("folder"), mill.json.decode(mill.arg("options")))
   :map(function(e) error("fields: " .. mill.json.encode(mill.fields(e)), 0) end)
   :to_stdout()
return job
]]

--- Read the names from the first record of a source.
---@param node table
---@return table<string, boolean>? names
local function read_names(node)
   local given = node.options
   local known = formats.field_names(given)
   if known then return known end
   local wanted = {
      format = given.format, columns = given.columns, separator = given.separator,
      header = given.header, multiline = given.multiline, escape = given.escape,
      comment = given.comment, files = given.pattern, pattern = given.layout,
      recursive = given.recursive == true,
   }
   local ok, reader = pcall(launch.prepare, { path = "lint", text = FIELDS,
      args = { folder = node.target, options = records.json.encode(wanted) } })
   if not ok then return nil end
   ---@cast reader any the methods of a launch are in C
   local names
   pcall(function()
      reader:open { mode = "sample", jit_off = true }
      local _, err = reader:step()
      local found = {}
      for _, name in ipairs(records.json.decode(err:match("fields: (%[[^\n]*%])"))) do
         found[name] = true
      end
      names = found
   end)
   reader:close()
   return names
end

---@param one table a finding
---@return string
local function line_of(one)
   return ("%s:%d: %s: %s"):format(one.path, one.line, one.code, one.text)
end

---@param spec table see command_script.make_spec
---@param is_moving boolean? find what v2 would change, in place of mistakes
---@return table[] findings each {path=, line=, code=, text=}, in this order
function M.check(spec, is_moving)
   spec.modules, spec.read_file = spec.modules or {}, launch.read_file
   spec.call = engine.call_loader
   local plan = launch.plan(spec, is_moving)
   if is_moving then return lint.find_differences(spec, plan) end
   return lint.find_mistakes(spec, plan, read_names)
end

--- Return the findings for a script that launch.lua has prepared, except those that it warns of.
---@param spec table
---@param plan table
---@return string[] lines
function M.lines(spec, plan)
   local lines = {}
   for i, one in ipairs(lint.find_mistakes(spec, plan, read_names, true)) do
      lines[i] = line_of(one)
   end
   return lines
end

---@param why any
---@return integer code
local function refuse(why)
   engine.log("error", tostring(why))
   return 2
end

--- Check the script that the options name.
---@param options table
---@return integer code
local function check_script(options)
   local spec, err = command_script.make_spec(options)
   if not spec then return refuse(err) end
   local ok, found = pcall(M.check, spec, options.edition ~= nil)
   if not ok then return refuse(found) end
   for _, one in ipairs(found) do
      io.stdout:write(line_of(one), "\n")
   end
   return #found == 0 and 0 or 1
end

---@param options table
---@return integer code 1 if something was found, 2 if a script cannot be loaded
function M.main(options)
   local code = 0
   for _, path in ipairs(options.script) do
      options.script = path
      code = math.max(code, check_script(options))
   end
   return code
end

return M
