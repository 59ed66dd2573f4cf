--- Finds options and patterns that a script has in the wrong place or language. They are allowed,
--- but have no effect, so the job would silently give wrong results or no results.
local attachments = require "tidemill.api.attachments"
local bytecode = require "tidemill.analysis.bytecode"
local fields = require "tidemill.compile.fields"
local format_kinds = require "tidemill.api.format_kinds"
local graph = require "tidemill.compile.graph"
local long_literals = require "tidemill.api.long_literals"
local parameters = require "tidemill.tools.mistakes.parameters"
local read_columns = require "tidemill.tools.read_columns"
local rooms = require "tidemill.api.rooms"
local s3 = require "tidemill.api.s3"
local script_text = require "tidemill.api.script_text"
local similar = require "tidemill.api.similar"
local source_fields = require "tidemill.tools.mistakes.source_fields"
local tokens = require "tidemill.tools.tokens"

local types_of = source_fields.types_of

local M = {}

M.find_wrong_fields = source_fields.check_strictly

---@class tidemill.Mistake
---@field line string such as "job.lua:7"
---@field text string the whole warning
---@field lint_code string? if it may be meant

---@param list tidemill.Mistake[]
---@param place { line: string }
---@param text string
---@param lint_code string?
local function add(list, place, text, lint_code)
   list[#list + 1] = { line = place.line, text = text, lint_code = lint_code }
end

--- Like add, for a text that begins with its line.
---@param list tidemill.Mistake[]
---@param text string?
---@param lint_code string?
local function add_text(list, text, lint_code)
   if text then add(list, { line = text:match("^(.-:%d+): ") or "" }, text, lint_code) end
end

-- --- options of times ---

local TIME_OPTIONS = { "zone", "time_format", "year", "unit" }

local function has_times(types)
   for _, kind in pairs(types) do
      if kind == "time" then return true end
   end
   return false
end

local function written(name, value)
   return (type(value) == "string" and "%s = %q" or "%s = %d"):format(name, value)
end

--- Whether event_time has an option that comes too late, since the source reads the time.
local function is_too_late(event, source, name)
   local value = event.options[name]
   return value ~= nil and value ~= source.options[name] and value ~= "ms"
      and event.field ~= nil and types_of(source.options)[read_columns.plain(event.field)] == "time"
end

--- Whether a source has an option that does not reach the field which event_time reads.
local function is_too_early(event, source, name)
   local given, types = source.options, types_of(source.options)
   if given[name] == nil or event.options[name] ~= nil then return false end
   if not has_times(types) then return name ~= "time_format" or not given.record_begins end
   -- The option applies to another field. But the times in one file are mostly from one zone.
   return name == "zone" and event.field ~= nil and fields.source_of(event) == source
      and types[read_columns.plain(event.field)] == nil
end

local function check_event(event, source, list)
   for _, name in ipairs(TIME_OPTIONS) do
      if is_too_late(event, source, name) then
         add(list, event, ("%s: %s has no effect, since %s has already read %q as a time; give "
            .. "the option to the source"):format(graph.label(event),
            written(name, event.options[name]), graph.label(source), event.field))
      elseif is_too_early(event, source, name) then
         add(list, source, ("%s: %s is only for fields of the type time, so %s does not use it; "
            .. "give the option to event_time, or the field that type"):format(graph.label(source),
            written(name, source.options[name]), graph.label(event)), "T118")
      end
   end
end

--- Check the time options of a source that no event_time reads.
local function check_source(source, list)
   local given = source.options
   for _, name in ipairs(has_times(types_of(given)) and {} or TIME_OPTIONS) do
      if given[name] ~= nil and (name ~= "time_format" or not given.record_begins) then
         add(list, source, ("%s: %s has no effect, since no field has the type time; write %s, or "
            .. "give the option to mill.time"):format(graph.label(source),
            written(name, given[name]), given.layout and "<at:time>" or 'types = {at = "time"}'))
      end
   end
end

local function check_times(plan, list)
   local has_event = {}
   for _, event in ipairs(plan.events) do
      for _, i in ipairs(graph.sources_of(plan.source_of, event.node)) do
         has_event[i] = true
         check_event(event.node, plan.sources[i].node, list)
      end
   end
   for i, source in ipairs(plan.sources) do
      if not has_event[i] then check_source(source.node, list) end
   end
end

-- --- patterns ---

local function check_name_pattern(source, list)
   if not (source.name_pattern or ""):find("<[^<>]+>") then return end
   add(list, source, ("%s: pattern = %q has fields, but here it is for the names of files; %s")
      :format(graph.label(source), source.name_pattern,
         format_kinds.can(source.options.format).joins_lines
         and "leave it out, and take `message` apart with mill.regex"
         or 'to take lines apart, give file_stream format = "pattern"'), "T118")
end

local CLASSES = {
   a = "[A-Za-z]", d = "\\d", l = "[a-z]", p = "[[:punct:]]", s = "\\s", S = "\\S", u = "[A-Z]",
   w = "\\w", x = "[[:xdigit:]]",
}

--- The text that a call of regex at a token has as its first argument, if that is a literal.
local function regex_at(list, i)
   if list[i].text ~= "regex" then return nil end
   local at = list[i + 1] and list[i + 1].text == "(" and i + 2 or i + 1
   local chunk = list[at] and list[at].kind == "string" and loadstring("return " .. list[at].text)
   return chunk and chunk()
end

--- "%d0" is a byte of a URL, and "\%d" is meant as it stands.
local function check_regexes(file, list)
   local all = file.text:find("regex", 1, true) and tokens.of(file.text) or {}
   for i, token in ipairs(all) do
      local class = (regex_at(all, i) or ""):gsub("\\.", " "):match("%%([adlpsSuwx])%f[^%w]")
      if class then
         local line = select(2, file.text:sub(1, token.from):gsub("\n", "")) + 1
         add_text(list, ("%s:%d: mill.regex takes no Lua pattern: %%%s matches these two "
            .. "characters; write %s within [[...]], or \\%%%s if they are meant")
            :format(file.path, line, class, CLASSES[class], class), "T118")
      end
   end
end

-- --- loops ---

--- A source on S3 reads subfolders too, so it may find the job's own results.
---@param source table its node
---@param plan table
---@param list tidemill.Mistake[]
local function check_loop(source, plan, list)
   if not source.reads_bucket then return end
   local prefix = source.target .. "/"
   for _, output in ipairs(plan.outputs) do
      local folder = (output.node.target or "") .. "/"
      if folder:sub(1, #prefix) == prefix and not folder:find("/[._]", #prefix) then
         add(list, output.node, ("%s writes under %s, so %s may read the job's own results again "
            .. "and again; give each its own prefix")
            :format(graph.label(output.node), prefix, graph.label(source)), "T118")
      end
   end
end

-- --- folders ---

---@param output table its node
---@param list tidemill.Mistake[]
local function check_folder(output, list)
   local is_folder = rooms.can(output.kind).writes_folder
   local scheme = is_folder and s3.other_scheme(output.target)
   if scheme then
      add(list, output, ('%s: %s is a folder on this machine; for S3, write "s3://BUCKET/PREFIX"')
         :format(graph.label(output), scheme), "T118")
   end
end

-- --- arguments ---

--- What api/ignored_arguments.lua has found.
---@param job table
---@param list tidemill.Mistake[]
local function add_ignored(job, list)
   for _, text in ipairs(job.ignored) do add_text(list, text) end
   for _, node in ipairs(job.nodes) do
      for _, part in ipairs(node.parts or {}) do add_text(list, part.ignored) end
   end
end

-- --- functions of mill ---

--- Find the names that a job's functions read of `mill`, and that it does not have.
---@param job table
---@param report fun(place: { path: string, line: integer }, text: string)
function M.find_unknown_functions(job, report)
   for _, f in ipairs(fields.functions_of(job)) do
      local before = {}
      for _, ins in ipairs(bytecode.instructions(f)) do
         if ins.op == "TGETS" and before.op == "UGET" and before.a == ins.b then
            local name, mill = debug.getupvalue(f, before.d + 1)
            if name == "mill" and type(mill) == "table"
               and not pcall(function() return mill[ins.constant] end) then
               report(ins, ("mill has no %q%s"):format(ins.constant,
                  similar.advice(ins.constant, rooms.METHODS.mill)))
            end
         end
         before = ins
      end
   end
end

---@param plan table
---@param spec table
---@return tidemill.Mistake[]
function M.find(plan, spec)
   local list = {}
   add_ignored(plan.job, list)
   check_times(plan, list)
   M.find_unknown_functions(plan.job, function(place, text)
      add_text(list, ("%s:%d: records that reach this line will fail: %s"):format(place.path,
         place.line, text), "T101")
   end)
   for _, node in ipairs(plan.job.nodes) do
      local function report(lint_code, text)
         add(list, node, ("%s: %s"):format(graph.label(node), text), lint_code)
      end
      parameters.check(node, report)
      source_fields.check_types(node, report)
   end
   for _, source in ipairs(plan.sources) do
      check_name_pattern(source.node, list)
      check_loop(source.node, plan, list)
   end
   for _, output in ipairs(plan.outputs) do check_folder(output.node, list) end
   for _, file in ipairs(attachments.lua_files(spec)) do check_regexes(file, list) end
   return list
end

--- Like M.find, with the mistakes that the prompt reports in its own ways.
---@param plan table
---@param spec table
---@return tidemill.Mistake[]
function M.find_all(plan, spec)
   local list = M.find(plan, spec)
   for _, file in ipairs(attachments.lua_files(spec)) do
      add_text(list, script_text.full_width_message(file.text, file.path), "T118")
   end
   for _, node in ipairs(plan.job.nodes) do
      for _, part in ipairs(node.parts or {}) do
         add_text(list, part.asked and part.asked.note, "T118")
      end
   end
   for _, text in ipairs(long_literals.warnings(spec)) do add_text(list, text, "T112") end
   return list
end

--- @return table list of the texts of M.find
function M.warnings(plan, spec)
   local texts = {}
   for i, mistake in ipairs(M.find(plan, spec)) do texts[i] = mistake.text end
   return texts
end

return M
