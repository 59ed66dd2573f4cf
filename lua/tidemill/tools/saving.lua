--- Makes a script of what was built at the prompt: only the entries that the last stream needs,
--- with the job's sources instead of mill.stream and mill.file, which scripts do not have.
local collections = require "tidemill.values.collections"
local effects = require "tidemill.tools.saving.effects"
local layout = require "tidemill.tools.saving.layout"
local literal = require "tidemill.tools.literal"
local read_columns = require "tidemill.tools.read_columns"
local short_functions = require "tidemill.tools.short_functions"
local state_names = require "tidemill.tools.saving.state_names"
local tokens = require "tidemill.tools.tokens"

local M = {}

local BEFORE = { ["function"] = true, ["local"] = true }
local AFTER = { ["="] = true, [","] = true }

--- What an entry assigns to, outside of its functions, and all names that it mentions.
---@return table writes, table reads, string? the first token
local function look_at(text)
   local writes, reads, list = {}, {}, tokens.of(short_functions.expand(text))
   for i, t in ipairs(list) do
      local before, after = list[i - 1] or {}, list[i + 1] or {}
      if t.kind == "name" and before.text ~= "." and before.text ~= ":" then
         reads[t.text] = true
         if t.depth == 0 and (BEFORE[before.text] or AFTER[after.text]) then
            writes[t.text] = true
         end
      end
   end
   return writes, reads, list[1] and list[1].text
end

local function has_common(a, b)
   for name in pairs(a) do
      if b[name] then return true end
   end
   return false
end

--- Whether an entry affects the needed names. An entry that assigns nothing may still change what a
--- variable holds: table.insert(t, 1).
local function is_needed(entry, needed)
   if has_common(entry.changes, needed) then return true end
   if next(entry.writes) then return has_common(entry.writes, needed) end
   return entry.first ~= "print" and has_common(entry.reads, needed)
end

--- Leave out a stream whose variable is assigned again before anything reads it: the user tried
--- until the stream was right.
local function without_replaced(texts)
   local list, is_replaced = {}, {}
   for i = #texts, 1, -1 do
      local name, value = effects.definition(texts[i])
      local is_stream = value and (value:find(":", 1, true) or value:find("^%s*mill%."))
      if not (name and is_replaced[name] and is_stream) then
         table.insert(list, 1, texts[i])
         local _, reads = look_at(value or texts[i])
         if name then is_replaced[name] = true end
         for other in pairs(reads) do is_replaced[other] = nil end
      end
   end
   return list
end

--- The entries that an expression needs, in their order.
local function needed_entries(texts, expression)
   texts = without_replaced(texts)
   local _, needed = look_at(expression)
   local entries, list, changes = {}, {}, effects.of(texts)
   for i, text in ipairs(texts) do
      local writes, reads, first = look_at(text)
      entries[i] = { writes = writes, reads = reads, first = first, changes = changes[i] }
   end
   repeat -- a function may use what was defined after it
      local has_grown = false
      for _, entry in ipairs(entries) do
         if not entry.is_taken and is_needed(entry, needed) then
            entry.is_taken, has_grown = true, true
            for name in pairs(entry.reads) do needed[name] = true end
         end
      end
   until not has_grown
   for i, text in ipairs(texts) do
      if entries[i].is_taken then list[#list + 1] = text end
   end
   return list
end

--- Make a variable local where it first gets a value, unless a function before needs a global.
local function add_local(text, seen)
   local variable = text:match("^([%a_][%w_]*)%s*=[^=]")
   local name = variable or text:match("^function%s+([%a_][%w_]*)%s*%(")
   -- A function may call itself, but x = f(x) has its old value from somewhere else.
   local _, reads = look_at(variable and text:gsub("^[%a_][%w_]*", "", 1) or text)
   local is_new = name and not seen[name] and not (variable and reads[name])
   for other in pairs(reads) do seen[other] = true end
   if name then seen[name] = true end
   return is_new and "local " .. text or text
end

--- mill.stream{1}, mill.stream(1) and mill.stream(list) as a queue_stream.
local function write_stream(job, argument, opening)
   if opening == "{" then return ("%s:queue_stream { %s }"):format(job, argument) end
   local inner, list = argument:sub(2, -2), tokens.of(argument)
   local is_list = list[2].kind ~= "number" and list[2].kind ~= "string"
   for _, t in ipairs(list) do
      if t.text == "," and t.depth == 1 then is_list = false end
   end
   return ("%s:queue_stream { %s }"):format(job, is_list and inner or "{ " .. inner .. " }")
end

--- Merge the options of a mill.file. Given options and types override those that were found.
function M.merge_options(found, given)
   local options = collections.merged(found, given)
   if type(options.types) == "table" then
      options.types = collections.merged(found.types, options.types)
   end
   return options
end

--- mill.file("x.csv", {...}) as a file_stream.
local function write_file(job, argument, files)
   local chunk = load("return " .. argument:gsub("^%((.*)%)$", "%1"), "=file", "t", {})
   local ok, path, given = pcall(chunk or error)
   local file = ok and files[path]
   if not file then
      error("save: a script needs the file's name as a string: mill.file(\"x.csv\")", 0)
   end
   local options = M.merge_options(file.options, given)
   return ("%s:file_stream(%s, %s)"):format(job, literal.write(file.folder), literal.write(options))
end

--- Replace the calls that scripts do not have.
local function translate(text, job, files)
   local list, out, at = tokens.of(text), {}, 1
   for i = 1, #list - 3 do
      local kind = list[i].text == "mill" and list[i + 1].text == "." and list[i + 2].text
      if (kind == "stream" or kind == "file") and list[i].from >= at then
         local open = list[i + 3]
         local last = list[tokens.end_of_arguments(list, i + 3)]
         local argument = text:sub(open.from, last.to)
         out[#out + 1] = text:sub(at, list[i].from - 1)
         out[#out + 1] = kind == "stream" and write_stream(job, argument, open.text)
            or write_file(job, argument, files)
         at = last.to + 1
      end
   end
   return table.concat(out) .. text:sub(at)
end

--- Join entries. Empty lines surround an entry of several lines.
local function join(entries)
   local out = {}
   for i, entry in ipairs(entries) do
      local is_long = entry:find("\n") or (entries[i - 1] or ""):find("\n")
      out[#out + 1] = (i == 1 and "" or is_long and "\n\n" or "\n") .. entry
   end
   return table.concat(out)
end

--- The files of a session, with guessed types only for the columns that a stream reads.
---@return table files, table the names of the other columns, as a set
function M.files_for(session, expression)
   local texts = needed_entries(session.entries, expression)
   texts[#texts + 1] = expression
   texts[#texts + 1] = session.begin
   for _, module in pairs(session.modules or {}) do texts[#texts + 1] = module.text end
   return read_columns.narrow(session.files, texts)
end

--- Refuse calls of the functions that ask a running job, which a script cannot do. Only calls
--- count, since a parameter or a local variable may have such a name.
local function check_calls(texts, names)
   for _, text in ipairs(texts) do
      for _, name in ipairs(names or {}) do
         if (" " .. text):find("[^%w_.:]" .. name .. "%s*[(\"']") then
            error(("this stream needs %s(), which only this prompt has; go on from a variable of "
               .. "the script instead"):format(name), 0)
         end
      end
   end
end

--- @param session table {begin = text of a script or nil, job = its variable, name = of a new job,
--- module = of its edition, entries =, modules = those that it loaded, files = by path
--- (tools/playground.lua), prompt_only = list of functions that a script lacks}
--- @param expression string the stream that the script is to put out
--- @param is_output boolean whether it ends in an output already
--- @return string text without the end, `return job`
function M.write(session, expression, is_output)
   local entries, seen = {}, {}
   local wanted = needed_entries(session.entries, expression)
   local files = M.files_for(session, expression)
   check_calls({ expression, unpack(wanted) }, session.prompt_only)
   local has_comment = tokens.of(expression)[#tokens.of(expression)].to < #expression
   wanted[#wanted + 1] = is_output and expression
      or expression .. (has_comment and "\n   :print()" or ":print()")
   for i, entry in ipairs(layout.without_last_results(wanted)) do
      entry = translate(add_local(entry:match("^%s*(.*)"), seen), session.job, files)
      entries[i] = layout.one_step_a_line(entry, session.job)
   end
   local begin = session.begin or ('local mill = require %q\n\nlocal job = mill.job(%s)\n')
      :format(session.module, literal.write(session.name))
   local output = table.remove(entries)
   local middle = #entries > 0 and "\n" .. join(entries) .. "\n" or ""
   return begin .. middle .. "\n" .. output .. "\n"
end

M.name_states = state_names.add

return M
