--- What `tidemill help NAME` and `?NAME` at a prompt say of a method, an option or a field, from
--- the declarations (api/rooms.lua).
local collections = require "tidemill.values.collections"
local counterparts = require "tidemill.api.counterparts"
local declared = require "tidemill.tools.declared"
local rooms = require "tidemill.api.rooms"
local similar = require "tidemill.api.similar"

local M = {}

local WIDTH = 80
local SIMILAR_MAX = 8
local OWNERS_MAX = 6

--- The functions that only a prompt has: their signature, summary and example.
local OF_THE_PROMPT = {
   _ = { "_", "The last result: a stream or a value. A function keeps the `_` that it was typed "
      .. "with.", "_:take(100)" },
   collect = { "stream:collect()", "Returns all rows as a Lua list. A pair becomes a table with "
      .. "`key` and `value`.", "rows:take(3):collect()" },
   describe = { "describe(stream)", "Shows each field with its types, nulls, number of different "
      .. "values, least and greatest value, and examples." },
   export = { "stream:export(path, [options])", "Writes all rows to one file. Its name chooses the "
      .. "format: .json, .jsonl, .csv, .tsv or .parquet. `replace = true` allows overwriting; the "
      .. "other options are those of the format in `to_files`.", 'rows:export("rows.parquet")' },
   first = { "stream:first()", "Returns the first row as a Lua value, or nil if there is none.",
      "rows:count():first()" },
   mode = { "mode([name])", 'Sets how rows are shown: "table", "lines" (one field a line), "json" '
      .. 'or "csv". Without a name, it shows the current mode.', 'mode "csv"',
      page = "prompt-display.md" },
   plot = { "stream:plot([options])", "Draws lines over time for windows, and bars for keys and "
      .. "histograms. It takes a field's name, or the options `x`, `y` and `height`.",
      'rows:key_by("city"):count_by_key():plot()', page = "prompt-display.md" },
   select = { "stream:select(columns...)", "Returns records with these columns, in this order. A "
      .. "table adds renamed or computed columns.",
      'rows:select("id", "user.name", { total = e -> e.price * e.count })' },
   sort_by = { "stream:sort_by(column, [direction])", "Sorts all rows by a field, a path, `key`, "
      .. '`value`, a function, or a list of these. "desc" puts the largest first. Nulls come last.',
      'rows:sort_by("price", "desc"):take(10)' },
   summarize = { "stream:summarize(aggregates)", "Returns one row of aggregates about all rows. "
      .. "With `by`, or after `key_by`, it returns a row for each group.",
      'rows:summarize { n = mill.count(), high = mill.max("price"), by = "city" }' },
   take = { "stream:take(n)", "Returns a stream of the first n rows, and shows all of them.",
      "rows:take(100)" },
   explain = { "explain()", "Shows how the last stream runs, as `tidemill explain` does." },
   file = { "mill.file(path, [options])", "The records of a file, or of the files in a folder. The "
      .. "name tells the format. The options are those of `file_stream`." },
   run = { "run([arguments])", "Starts the saved script, as `tidemill run` does." },
   save = { "save(path)", "Writes the last stream as a script, with a test of the rows seen." },
   stream = { "mill.stream(values)", "A stream of these values." },
}

--- Add a text of Markdown as lines that fit a terminal.
---@param lines string[]
---@param indent string
---@param text string
local function add_text(lines, indent, text)
   local line = indent
   for word in declared.plain(text):gmatch("%S+") do
      if line ~= indent and #line + 1 + #word > WIDTH then
         lines[#lines + 1], line = line, indent
      end
      line = line .. (line == indent and "" or " ") .. word
   end
   lines[#lines + 1] = line
end

---@param name string
---@param spec table
---@return string
local function head_of(name, spec)
   local default = declared.default_of(spec)
   if default ~= "" and not spec.required then
      default = (spec.otherwise and "without it: " or "default ") .. default
   end
   return ("%s: %s%s"):format(name, declared.allowed(spec), default ~= "" and "; " .. default or "")
end

--- The options of a method, and those of tables among its parameters.
---@param method table
---@return table[] sets as declared.option_sets
local function sets_of(method)
   local sets = declared.option_sets(method)
   for name, group in declared.sorted(declared.groups_in_parameters(method)) do
      sets[#sets + 1] = { schema = rooms.group(name), summary = group.summary, page = group.page }
   end
   return sets
end

---@param lines string[]
---@param method table
local function add_options(lines, method)
   for _, set in ipairs(sets_of(method)) do
      if next(set.schema) then lines[#lines + 1] = "" end
      if next(set.schema) and set.summary then add_text(lines, "", set.summary) end
      for name, spec in declared.sorted(set.schema) do
         add_text(lines, "   ", head_of(name, spec))
         add_text(lines, "      ", declared.help_of(spec))
      end
   end
end

---@param lines string[]
---@param method table
---@param is_full boolean with its options
local function add_method(lines, method, is_full)
   lines[#lines + 1] = declared.signature(method)
   add_text(lines, "   ", method.summary)
   for _, parameter in ipairs(method.parameters or {}) do
      if parameter[3] then
         add_text(lines, "   ", ("%s: %s"):format(parameter[1]:gsub("%?$", ""), parameter[3]))
      end
   end
   if is_full then add_options(lines, method) end
   lines[#lines + 1] = ""
   for line in method.example:gmatch("[^\n]+") do lines[#lines + 1] = "   " .. line end
   lines[#lines + 1] = ""
   lines[#lines + 1] = "see docs/reference/" .. method.page
end

--- Call a function with each option of each method, and each field of a class.
---@param f fun(name: string, spec: table, owner: string, page: string?)
local function each_option(f)
   local function each_of(schema, owner, page)
      for name, spec in declared.sorted(schema) do
         f(name, spec, owner, page)
         each_of(declared.fields_of(spec), ("%s of %s"):format(name, owner), page)
      end
   end
   for _, method in ipairs(declared.methods()) do
      for _, set in ipairs(sets_of(method)) do
         each_of(set.schema, declared.full_name(method), set.page)
      end
   end
   for name, class in declared.sorted(declared.classes()) do
      each_of(class.fields, name:lower(), class.page)
   end
end

---@param name string
---@param meaning { spec: table, page: string?, [integer]: string } with the owners
---@return string[] lines
local function tell_meaning(name, meaning)
   local lines, spec = {}, meaning.spec
   add_text(lines, "", spec.type and head_of(name, spec) or name)
   add_text(lines, "   ", declared.help_of(spec))
   add_text(lines, "   ", ("%s of %s%s."):format(spec.type and "An option" or "A field",
      table.concat(meaning, ", ", 1, math.min(#meaning, OWNERS_MAX)),
      #meaning > OWNERS_MAX and " and others" or ""))
   lines[#lines + 1] = meaning.page and "see docs/reference/" .. meaning.page
   return lines
end

--- Methods share the options of a group, so each meaning of a name is told once.
---@param wanted string
---@return string[][] paragraphs
local function meanings_of(wanted)
   local by_help, meanings = {}, {}
   each_option(function(name, spec, owner, page)
      if name ~= wanted then return end
      local meaning = by_help[spec.help] or { spec = spec, page = page }
      if #meaning == 0 then meanings[#meanings + 1], by_help[spec.help] = meaning, meaning end
      if meaning[#meaning] ~= owner then meaning[#meaning + 1] = owner end
   end)
   for i, meaning in ipairs(meanings) do meanings[i] = tell_meaning(wanted, meaning) end
   return meanings
end

--- Describe the rooms that have a name, or read a format of that name.
---@param name string
---@return string[][] paragraphs
local function rooms_of(name)
   local paragraphs = {}
   for _, room in ipairs(rooms.ALL) do
      if room.path and (room.path:match("/(.*)") == name or (room.formats or {})[name]) then
         local lines = { room.path }
         add_text(lines, "   ", room.summary)
         lines[#lines + 1] = ("see docs/reference/%s.md"):format(room.path)
         paragraphs[#paragraphs + 1] = lines
      end
   end
   return paragraphs
end

local EDITIONS = { edition = true, editions = true, v2 = true }

---@param is_full boolean? with all differences
---@return string[] lines
local function tell_editions(is_full)
   local lines = { 'local mill = require "tidemill.v2"' }
   add_text(lines, "   ", 'The second edition, for new scripts. A script that requires "tidemill" '
      .. "has the first edition, and keeps its results. `tidemill lint --edition 2 job.lua` lists "
      .. "the lines that would differ.")
   local function add(subject, first, second)
      lines[#lines + 1] = ""
      add_text(lines, "", subject)
      add_text(lines, "   ", "First edition: " .. first)
      add_text(lines, "   ", "v2: " .. second)
   end
   local is_told = {}
   each_option(function(name, spec)
      if not (is_full and spec.v2) or is_told[spec.v2] then return end
      is_told[spec.v2] = true
      add("the default of " .. name, declared.default_of { default = spec.v2.keep },
         declared.default_of(spec))
   end)
   for _, one in declared.sorted(is_full and rooms.DIFFERENCES or {}) do
      add(one.of, one.v1, one.v2 .. " " .. one.write)
   end
   lines[#lines + 1] = ""
   lines[#lines + 1] = "see docs/reference/editions.md"
   return lines
end

--- Return all names that the manual explains, sorted.
---@return string[]
function M.names()
   local set = { editions = true }
   for name in pairs(OF_THE_PROMPT) do set[name] = true end
   for _, method in ipairs(declared.methods()) do set[method.name] = true end
   each_option(function(name) set[name] = true end)
   return collections.sorted_keys(set)
end

--- Whether a text such as "map", ":map", "mill.sum" or "mill.json" asks for a method.
---@param text string
---@param method table
---@return boolean
local function asks_for(text, method)
   return method.name == text:gsub("^:", "") or declared.full_name(method) == text
      or declared.is_table(method.class) and method.class ~= "mill"
         and (method.class == text or method.class == "mill." .. text)
end

---@param text string
---@param is_full boolean?
---@return string[][] paragraphs
local function methods_for(text, is_full)
   local paragraphs = {}
   for _, method in ipairs(declared.methods()) do
      if asks_for(text, method) then
         paragraphs[#paragraphs + 1] = {}
         add_method(paragraphs[#paragraphs], method, is_full)
      end
   end
   return paragraphs
end

---@param paragraphs string[][]
---@return string[]? lines
local function joined(paragraphs)
   local lines = {}
   for i, paragraph in ipairs(paragraphs) do
      if i > 1 then lines[#lines + 1] = "" end
      for _, line in ipairs(paragraph) do lines[#lines + 1] = line end
   end
   return #lines > 0 and lines or nil
end

---@param topic table of OF_THE_PROMPT
---@return string[] lines
local function tell_of_prompt(topic)
   local lines = { topic[1] .. ", at a prompt" }
   add_text(lines, "   ", topic[2])
   if not topic[3] then return lines end
   return joined { lines, { "   " .. topic[3] },
      { "see docs/reference/" .. (topic.page or "prompt.md") } }
end

---@return string[] lines
local function list_functions()
   local names, lines = {}, { "The functions of mill. `tidemill help NAME` explains each." }
   for _, method in ipairs(declared.methods()) do
      if method.class == "mill" then names[#names + 1] = method.name end
   end
   add_text(lines, "   ", table.concat(names, ", "))
   lines[#lines + 1] = "see docs/reference/mill.md"
   return lines
end

---@param name string that no method or option has
---@param is_full boolean?
---@return string[]? lines
local function tell_topic(name, is_full)
   if name == "mill" then return list_functions() end
   return EDITIONS[name] and tell_editions(is_full) or joined(rooms_of(name))
end

--- Return the manual's lines for a name; nil if the name is unknown.
---@param text string
---@param is_full boolean? a method comes with all its options
---@return string[]? lines
function M.lines(text, is_full)
   local name, paragraphs = text:match("([%w_]*)[%s(]*%)?$") or "", methods_for(text, is_full)
   if #paragraphs == 0 then paragraphs = methods_for(name, is_full) end
   if OF_THE_PROMPT[name] and (#paragraphs == 0 or not is_full or OF_THE_PROMPT[name][3]) then
      paragraphs[#paragraphs + 1] = tell_of_prompt(OF_THE_PROMPT[name])
   end
   for _, paragraph in ipairs(text:find("^[%w_.]+$") and meanings_of(text) or {}) do
      paragraphs[#paragraphs + 1] = paragraph
   end
   return joined(paragraphs) or tell_topic(name, is_full)
end

--- Return the message for an unknown name, with similar names.
---@param name string
---@return string
function M.not_found(name)
   local instead, names = counterparts.find(name, rooms.METHODS.Stream), M.names()
   if instead then return ("the reference has no %s; write %s"):format(name, instead) end
   local near = { similar.find(name, names) }
   for _, other in ipairs(names) do
      local is_part = other:find(name, 1, true) or #other > 2 and name:find(other, 1, true)
      if is_part and other ~= near[1] and #near < SIMILAR_MAX then near[#near + 1] = other end
   end
   if #near == 0 then return "the reference has no " .. name end
   return ("the reference has no %s; similar are: %s"):format(name, table.concat(near, ", "))
end

return M
