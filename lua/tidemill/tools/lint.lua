--- Finds what a loaded script does that will surprise its author: for `tidemill lint`
--- (lint_command.lua), and for what v2 refuses. docs/reference/lint.md explains each code.
local attachments = require "tidemill.api.attachments"
local captured = require "tidemill.tools.lint.captured"
local changes = require "tidemill.tools.lint.changes"
local collections = require "tidemill.values.collections"
local edition = require "tidemill.tools.lint.edition"
local editions = require "tidemill.api.editions"
local fields = require "tidemill.compile.fields"
local functions = require "tidemill.tools.lint.functions"
local ignored = require "tidemill.api.ignored"
local literals = require "tidemill.tools.lint.literals"
local luacheck = require "tidemill.tools.lint.luacheck"
local mistakes = require "tidemill.tools.mistakes"
local operators = require "tidemill.tools.lint.operators"
local plans = require "tidemill.compile.script"
local views = require "tidemill.tools.lint.views"

local M = {}

M.captured_warnings = captured.warnings

local RULES = {
   functions.globals, functions.of_mill, captured.changes, functions.patterns, functions.orders,
   operators.fields, operators.unnamed, operators.reductions, operators.arrivals,
   operators.plain_tokens, operators.dead_ends, changes.doubts,
   views.kept, views.in_states, views.lists, literals.long_numbers, luacheck.findings,
}

-- What these find gives wrong rows, so v2 refuses it, like the findings of tools/mistakes.lua.
local REFUSED = {
   functions.globals, captured.states, functions.orders, operators.reductions,
   operators.plain_tokens, operators.dead_ends, views.kept, views.in_states, views.lists,
   mistakes.find_wrong_fields,
}

-- Each start and reload warns of these rules' findings anyway.
local WARNED = {
   [captured.changes] = true, [literals.long_numbers] = true, [changes.doubts] = true,
   [functions.of_mill] = true,
}

--- The name of a file as messages have it: the beginning of a long one is left out.
local function shorten(path)
   return debug.getinfo(assert(loadstring("", "@" .. path)), "S").short_src
end

--- What the rules need of a script that was loaded.
---@return table {plan=, job=, env=, functions = those that run for records,
--- texts = {[path] = text}, chunks = {[path] = function}, place_of = function(node) -> {path=,
--- line=}}. With `is_strict`, the findings will be refusals, so a rule reports only sure ones
local function describe(spec, plan)
   local script, paths = { texts = {}, chunks = {} }, {}
   script.env, script.plan, script.job = spec.env, plan, plan.job
   script.functions = fields.functions_of(script.job)
   for _, file in ipairs(attachments.lua_files(spec)) do script.texts[file.path] = file.text end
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

local function find(script, rules, left_out)
   local found, seen, lines = {}, {}, {}
   for path, text in pairs(script.texts) do lines[path] = collections.lines(text) end
   local function report(code, place, text)
      local one = { path = place.path, line = place.line, code = code, text = text }
      one.key = ("%s:%09d:%s:%s"):format(one.path, one.line, code, text)
      if seen[one.key] or ignored.in_line(lines[one.path] or {}, code, one.line) then return end
      seen[one.key] = true
      found[#found + 1] = one
   end
   for _, rule in ipairs(rules) do
      if not left_out[rule] then rule(script, report) end
   end
   table.sort(found, function(a, b) return a.key < b.key end)
   return found
end

--- The functions that workers call for records.
---@param plan table
---@return function[]
local function functions_that_run(plan)
   local nodes = {}
   for _, operator in ipairs(plan.operators) do
      if operator.needed and not operator.node.output and not operator.node.source then
         nodes[#nodes + 1] = operator.node
      end
   end
   return fields.functions_of { nodes = nodes }
end

--- Whether a refusal with a code stands. A comment lifts it. A module that was not written for v2
--- may be somebody else's, so there it becomes a warning.
---@param script table
---@param spec table
---@param finding tidemill.Finding
---@return boolean
local function stands(script, spec, finding)
   local place = script.place_of(finding)
   local text = script.texts[place.path] or ""
   if ignored.in_line(collections.lines(text), finding.lint_code, place.line) then return false end
   finding.text = ("%s (if it is meant, add -- lint: ignore %s)"):format(editions.text_of(finding),
      finding.lint_code)
   if place.path == spec.path or text:find(editions.MODULES[2], 1, true) then return true end
   table.insert(script.plan.notes, finding.line .. ": " .. finding.text)
   return false
end

--- A mistake's text, without its line in the label of the operator.
---@param mistake tidemill.Mistake
---@return string
local function without_line(mistake)
   return (mistake.text:gsub(" at " .. mistake.line:gsub("%p", "%%%0") .. "%f[%D]", "", 1))
end

--- Warn of the caches that may be state. The first edition warns of all caches anyway.
---@param script table
local function note_doubts(script)
   if not (script.accesses and editions.is_strict(script.job.edition)) then return end
   for _, one in ipairs(find(script, { captured.doubts }, {})) do
      table.insert(script.plan.notes, ("%s:%d: %s"):format(one.path, one.line, one.text))
   end
end

--- Add to a script's edition the refusals that need a look at its code.
---@param spec table
---@param plan table
function M.find_refusals(spec, plan)
   local script, own = describe(spec, plan), plan.job.edition
   script.is_strict, script.functions = true, functions_that_run(plan)
   -- With `steps`, a tool looks into a job that has been accepted.
   for _, one in ipairs(spec.steps and {} or mistakes.find_all(plan, spec)) do
      if not own.hints[one.text] then editions.refuse("mistakes", without_line(one), one) end
   end
   for _, one in ipairs(spec.steps and {} or find(script, REFUSED, {})) do
      editions.refuse("wrong_functions", one.text,
         { line = ("%s:%d"):format(one.path, one.line), lint_code = one.code })
   end
   note_doubts(script)
   local kept = {}
   for _, finding in ipairs(own.findings) do
      if not finding.lint_code or stands(script, spec, finding) then kept[#kept + 1] = finding end
   end
   own.findings = kept
end

-- A session has streams without outputs, and its script is stored nowhere.
local NOT_AT_PROMPT = { [operators.dead_ends] = true, [operators.plain_tokens] = true }

--- What the edition of a prompt's session would refuse in a job, without tools/mistakes.lua.
---@param spec table
---@param plan table
---@return string[] warnings
function M.refusals_at_prompt(spec, plan)
   local script, texts = describe(spec, plan), {}
   script.is_strict, script.functions = true, functions_that_run(plan)
   for _, finding in ipairs(plan.job.edition.findings) do
      if finding.is_refusal and (not finding.lint_code or stands(script, spec, finding)) then
         texts[#texts + 1] = editions.text_of(finding)
      end
   end
   for _, one in ipairs(find(script, REFUSED, NOT_AT_PROMPT)) do texts[#texts + 1] = one.text end
   return texts
end

--- Load a script as if it required v2. Its graph may differ then, and so may what is refused.
---@param spec table of its load in the first edition
---@param first table the plan of that load
---@return tidemill.Finding[]
local function findings_in_v2(spec, first)
   local moved = setmetatable({ edition = 2, fingerprint = false, is_running = false },
      { __index = spec })
   local has_loaded, plan = pcall(plans.plan, moved)
   if has_loaded then
      M.find_refusals(moved, plan)
      edition.trace_keys(plan)
      edition.trace_clock(plan)
      return plan.job.edition.findings
   end
   local text, findings = tostring(plan):match("[^\n]*"), first.job.edition.findings
   table.insert(findings,
      { line = text:match("^(.-:%d+): ") or "", text = text, is_refusal = true })
   return findings
end

--- What v2 would change in a script.
---@param spec table
---@param plan table
---@return table[] findings each {path=, line=, code=, text=}, in this order
function M.find_differences(spec, plan)
   local script = describe(spec, plan)
   if editions.is_strict(script.job.edition) then return {} end
   script.findings = findings_in_v2(spec, script.plan)
   return find(script, { edition.differences }, {})
end

--- The findings of all rules, in the form of M.find_differences.
---@param spec table
---@param plan table
---@param read_names fun(source: table): table<string, boolean>? the fields of its first record
---@param is_started boolean? leave out those that each start warns of
---@return table[] findings
function M.find_mistakes(spec, plan, read_names, is_started)
   local script = describe(spec, plan)
   script.read_names = read_names
   return find(script, RULES, is_started and WARNED or {})
end

--- Report what keeps LuaJIT from compiling some functions, or their prototypes.
---@param report function(code, {path=, line=}, text)
function M.find_uncompiled(list, report)
   functions.patterns({ functions = list }, report)
end

return M
