--- `tidemill lint job.lua` tells what a script does that will surprise its author. The script is
--- loaded, but its job does not run. docs/reference/lint.md has a paragraph for each code.
local attachments = require "tidemill.api.attachments"
local changes = require "tidemill.tools.lint.changes"
local edition = require "tidemill.tools.lint.edition"
local engine = require "tidemill.engine"
local fields = require "tidemill.compile.fields"
local functions = require "tidemill.tools.lint.functions"
local literals = require "tidemill.tools.lint.literals"
local luacheck = require "tidemill.tools.lint.luacheck"
local launch = require "tidemill.tools.launch"
local operators = require "tidemill.tools.lint.operators"
local views = require "tidemill.tools.lint.views"

local M = {}

local RULES = {
   functions.globals, functions.of_mill, functions.captured, functions.patterns, functions.orders,
   operators.fields, operators.unnamed, operators.reductions, operators.arrivals,
   operators.plain_tokens, changes.doubts,
   views.kept, views.in_states, literals.long_numbers, luacheck.findings,
}

-- Each start and reload warns of these rules' findings anyway.
local WARNED = {
   [functions.captured] = true, [literals.long_numbers] = true, [changes.doubts] = true,
   [functions.of_mill] = true,
}

--- The name of a file as messages have it: the beginning of a long one is left out.
local function shorten(path)
   return debug.getinfo(assert(loadstring("", "@" .. path)), "S").short_src
end

--- What the rules need of a script that was loaded.
---@return table {job=, env=, functions = those that run for records, texts = {[path] = text},
--- chunks = {[path] = function}, place_of = function(node) -> {path=, line=}}
local function describe(spec, job)
   local script, paths = { texts = { [spec.path] = spec.text }, chunks = {} }, {}
   script.env, script.job = spec.env, job
   script.functions = fields.functions_of(script.job)
   for _, module in pairs(attachments.lua_modules(spec)) do
      script.texts[module.path] = module.text
   end
   for path, text in pairs(script.texts) do
      script.chunks[path] = loadstring(text, "@" .. path)
      paths[shorten(path)] = path
   end
   function script.place_of(node)
      local path, line = node.line:match("^(.*):(%d+)$")
      return { path = paths[path] or path or spec.path, line = tonumber(line) or 1 }
   end
   return script
end

--- Whether a comment in the line, or alone in the line above, says to ignore the code.
local function is_silenced(lines, code, number)
   local above = (lines[number - 1] or ""):match("^%s*(%-%-.*)$") or ""
   for _, text in ipairs { lines[number] or "", above } do
      if (text:match("%-%-%s*lint: ignore (.*)$") or ""):find(code, 1, true) then return true end
   end
   return false
end

local function split_lines(text)
   local lines = {}
   for line in ((text or "") .. "\n"):gmatch("([^\n]*)\n") do lines[#lines + 1] = line end
   return lines
end

local function find(script, rules, left_out)
   local found, seen, lines = {}, {}, {}
   for path, text in pairs(script.texts) do lines[path] = split_lines(text) end
   local function report(code, place, text)
      local one = { path = place.path, line = place.line, code = code, text = text }
      one.key = ("%s:%09d:%s:%s"):format(one.path, one.line, code, text)
      if seen[one.key] or is_silenced(lines[one.path] or {}, code, one.line) then return end
      seen[one.key] = true
      found[#found + 1] = one
   end
   for _, rule in ipairs(rules) do
      if not left_out[rule] then rule(script, report) end
   end
   table.sort(found, function(a, b) return a.key < b.key end)
   return found
end

local function line_of(one)
   return ("%s:%d: %s: %s"):format(one.path, one.line, one.code, one.text)
end

--- @param spec table see command_script.make_spec
--- @param is_moving boolean? find what v2 would change, in place of mistakes
--- @return table list of {path=, line=, code=, text=}, in this order
function M.check(spec, is_moving)
   spec.modules, spec.read_file = spec.modules or {}, launch.read_file
   spec.call = engine.call_loader
   local script = describe(spec, launch.plan(spec).job)
   return find(script, is_moving and { edition.differences } or RULES, {})
end

--- Return the findings for a script that launch.lua has prepared, except those that it warns of.
--- @return table list of lines
function M.lines(spec, plan)
   local lines = {}
   for i, one in ipairs(find(describe(spec, plan.job), RULES, WARNED)) do
      lines[i] = line_of(one)
   end
   return lines
end

--- Report what keeps LuaJIT from compiling some functions, or their prototypes.
---@param report function(code, {path=, line=}, text)
function M.find_uncompiled(list, report)
   functions.patterns({ functions = list }, report)
end

--- Check the script that the options name. @return integer exit code
local function check_script(options)
   local spec, err = require("tidemill.tools.command_script").make_spec(options)
   local ok, found = false, err
   if spec then ok, found = pcall(M.check, spec, options.edition ~= nil) end
   if not ok then
      engine.log("error", tostring(found))
      return 2
   end
   for _, one in ipairs(found) do
      io.stdout:write(line_of(one), "\n")
   end
   return #found == 0 and 0 or 1
end

--- The command. @return integer exit code: 1 if something was found, 2 if a script cannot be loaded
function M.main(options)
   local code = 0
   for _, path in ipairs(options.script) do
      options.script = path
      code = math.max(code, check_script(options))
   end
   return code
end

return M
