--- What Tab does at a prompt: it completes variables and keywords, the names in a table, methods,
--- options, and the fields of the records that a function gets.
---
--- The world (tools/prompt.lua) knows more than its variables:
---
---     methods(value, text)   names after "value:"; the value is nil if it is not known, but only
---                            the text that gives it
---     fields(expression, path)   names of the fields of the records of a stream; with a list of
---                            names and numbers, of what is there in each record
---     options(call)          names of the options that a call takes: see call_with_table
---     paths(start)           files and folders whose paths begin with a text
---     topics()               names for `?name`
local collections = require "tidemill.values.collections"
local columns = require "tidemill.tools.columns"
local tokens = require "tidemill.tools.tokens"

local M = {}

local KEYWORDS = collections.matches("and do else elseif end false for function if in local nil \z
   not or repeat return then true until while", "%a+")

--- Return the index of the bracket that the token at i closes.
local function opening_of(list, i)
   local depth = list[i].depth
   repeat i = i - 1 until i < 1 or list[i].depth == depth and list[i].after == depth + 1
   return i
end

local CLOSING = { [")"] = true, ["}"] = true, ["]"] = true }

local function is_value(t)
   return t ~= nil and (t.kind == "name" or t.kind == "string" or CLOSING[t.text])
end

--- Where the chain of names and calls begins that ends with a token: `a.b(c):d` begins with a.
local function chain_start(list, i)
   while i > 1 do
      local t, before = list[i], list[i - 1]
      if CLOSING[t.text] then
         i = opening_of(list, i)
         if i <= 1 or not is_value(list[i - 1]) then return math.max(i, 1) end
         i = i - 1
      elseif t.kind == "string" and before.kind == "name" then
         i = i - 1
      elseif t.kind == "name" and (before.text == "." or before.text == ":") then
         i = i - 2
      else
         return i
      end
   end
   return 1
end

--- The text of the chain that ends with a token.
local function chain_text(text, list, i)
   if not is_value(list[i]) then return nil end
   return text:sub(list[chain_start(list, i)].from, list[i].to)
end

--- The value of "a.b.c", if it can be found without a call.
local function value_of(env, path)
   local value = env
   for name in path:gmatch("[^.]+") do
      if type(value) ~= "table" or not name:find("^[%a_][%w_]*$") then return nil end
      value = rawget(value, name)
   end
   return value
end

local function names_of(value)
   local names = {}
   for name in next, type(value) == "table" and value or {} do
      if type(name) == "string" and name:find("^[%a_][%w_]*$") then names[#names + 1] = name end
   end
   return names
end
M.names_of = names_of

--- Return a table's public names, sorted. Names that begin with `_` are Lua's or tidemill's own.
function M.public_names(t)
   local names = {}
   for name in next, t do
      if type(name) == "string" and not name:find("^_") then names[#names + 1] = name end
   end
   table.sort(names)
   return names
end

--- Whether a short function that begins with a token has a parameter: `e ->`, or `|k, v|`.
local function has_short_parameter(list, i, name)
   if list[i].text ~= "|" then return list[i].text == name and (list[i + 1] or {}).text == "->" end
   local j, is_found = i + 1, false
   while list[j] and (list[j].kind == "name" or list[j].text == ",") do
      j, is_found = j + 1, is_found or list[j].text == name
   end
   return is_found and (list[j] or {}).text == "|"
end

--- Whether a function that begins with a token has a parameter.
local function has_parameter(list, i, name)
   if has_short_parameter(list, i, name) then return true end
   if list[i].text ~= "function" or (list[i + 1] or {}).text ~= "(" then return false end
   for j = i + 2, #list do
      if list[j].text == name then return true end
      if list[j].text == ")" then return false end
   end
end

--- Find the innermost call of a method whose arguments contain a token.
---@return string? stream the text before the method's colon
---@return string? method
local function method_around(text, list, i)
   local closed = 0
   for j = i - 1, 4, -1 do
      if CLOSING[list[j].text] then
         closed = closed + 1
      elseif list[j].text:find("^[({[]$") then
         if closed == 0 and list[j - 2].text == ":" then
            return chain_text(text, list, j - 3), list[j - 1].text
         end
         closed = math.max(closed - 1, 0)
      end
   end
end

-- Each text and function in the arguments of these methods reads the rows.
local READS_FIELDS = {
   key_by = true, plot = true, select = true, sort_by = true, summarize = true,
   summarize_by_key = true,
}

--- Return the text of the stream whose records a parameter gets: for the name e in
--- `s:map(function(e) return e.`, that is s.
local function stream_of_parameter(text, list, name)
   for i = #list, 1, -1 do
      if has_parameter(list, i, name) then
         local stream, method = method_around(text, list, i)
         if READS_FIELDS[method] then return stream end
         local is_method = i > 4 and list[i - 1].text == "(" and list[i - 3].text == ":"
         return is_method and chain_text(text, list, i - 4) or nil
      end
   end
end

--- The names and numbers that follow a variable, as in `e.user["home town"][1]`.
---@return string? variable, table path; nothing if the text is more than that
local function split_path(text)
   local list, path, i = tokens.of(text), {}, 2
   while list[i] do
      local t, closing = list[i + 1] or {}, list[i + 2] or {}
      if list[i].text == "." and t.kind == "name" then
         path[#path + 1], i = t.text, i + 2
      elseif list[i].text == "[" and closing.text == "]" and t.kind ~= "name" then
         local chunk = load("return " .. t.text, "=key", "t", {})
         path[#path + 1], i = chunk and chunk(), i + 3
      else
         return nil
      end
   end
   return list[1].text, path
end

--- Return the fields of a chain such as `e.user`, where e is a function's record. @return table?
local function fields_of_chain(world, text, list, chain)
   local variable, path = split_path(chain)
   local stream = variable and stream_of_parameter(text, list, variable)
   return stream and world:fields(stream, path)
end

--- The names that can follow "value.". @return table names, boolean? whether they are fields
local function members(world, text, list)
   local path = chain_text(text, list, #list - 1)
   if not path then return {} end
   local fields = fields_of_chain(world, text, list, path)
   if fields then return fields, true end
   return names_of(value_of(world.env, path))
end

--- The two innermost brackets that are open at the end.
local function open_brackets(list)
   local open = {}
   for i, t in ipairs(list) do
      if t.text == "(" or t.text == "{" or t.text == "[" then
         open[#open + 1] = i
      elseif CLOSING[t.text] then
         open[#open] = nil
      end
   end
   return open[#open], open[#open - 1]
end

--- Which argument begins at a token, from 1.
---@param open integer the token that opens the list of arguments
local function position_of(list, open, at)
   local position = 1
   for i = open + 1, at - 1 do
      if list[i].text == "," and list[i].depth == list[at].depth then position = position + 1 end
   end
   return position
end

--- The call whose argument is the innermost open table.
---@return integer? the last token of what is called, integer? the table's position
local function find_callee(list)
   local inner, outer = open_brackets(list)
   if not inner or list[inner].text ~= "{" then return nil end
   if is_value(list[inner - 1]) then return inner - 1, 1 end
   if outer and list[outer].text == "(" then return outer - 1, position_of(list, outer, inner) end
end

--- The call that takes the table in which a name begins at the end of a text.
---@return table? call {position = of the table among the arguments, method = the name after ":",
--- text = of the method's object, or else of the function, value = what that text gives, if known}
local function call_with_table(env, text, list)
   local last = list[#list]
   if not last or last.text ~= "{" and last.text ~= "," then return nil end
   local callee, position = find_callee(list)
   if not callee then return nil end
   local call = { position = position }
   if callee > 2 and list[callee - 1].text == ":" then
      call.method, callee = list[callee].text, callee - 2
   end
   call.text = chain_text(text, list, callee)
   call.value = call.text and value_of(env, call.text)
   return call.text and call
end

--- All names that could stand at the end of a text. @return as members
local function candidates(world, text)
   local list = tokens.of(text)
   local last = list[#list] and list[#list].text
   if last == "." then return members(world, text, list) end
   if last == ":" then
      local path = chain_text(text, list, #list - 1)
      return path and world:methods(value_of(world.env, path), path) or {}
   end
   local call = call_with_table(world.env, text, list)
   local names = call and world:options(call) or {}
   if #names > 0 then return names end
   names = names_of(world.env)
   for _, word in ipairs(KEYWORDS) do names[#names + 1] = word end
   return names
end

local function common_start(names)
   local start = names[1]
   for _, name in ipairs(names) do
      while name:sub(1, #start) ~= start do start = start:sub(1, -2) end
   end
   return start
end

--- Names in columns.
local function show(names, width)
   local widest = 0
   for _, name in ipairs(names) do widest = math.max(widest, columns.width_of(name) + 2) end
   local count, lines = math.max(1, math.floor(width / widest)), {}
   for i = 1, #names, count do
      local cells = {}
      for j = i, math.min(i + count - 1, #names) do
         cells[#cells + 1] = columns.pad(names[j], widest)
      end
      lines[#lines + 1] = (table.concat(cells):gsub("%s+$", ""))
   end
   return table.concat(lines, "\r\n")
end

--- What was typed of a text in quotes that has no end yet. @return string? text, table? tokens
local function open_string(text)
   local list = tokens.of(text)
   local last = list[#list]
   if not last or last.kind ~= "string" or last.to ~= #text then return nil end
   local quote = last.text:sub(1, 1)
   local is_open = quote ~= "[" and (#last.text == 1 or last.text:sub(-1) ~= quote)
   return is_open and last.text:sub(2) or nil, list
end

--- What the text in quotes at the end names: a field, as in `e["pri` and `s:event_time("ti`, or a
--- path.
local function quoted_names(world, text, list, start)
   local i = #list - 1
   local fields
   if i > 1 and list[i].text == "[" then
      local chain = chain_text(text, list, i - 1)
      fields = chain and fields_of_chain(world, text, list, chain)
   else
      local stream, method = method_around(text, list, #list)
      local names_field = READS_FIELDS[method] or method == "event_time" and list[i].text == "("
      fields = stream and names_field and world:fields(stream)
   end
   return fields or world:paths(start)
end

--- Return the names that begin with a word, sorted and without duplicates.
local function matching(word, names)
   local found = {}
   for _, name in ipairs(names) do found[name] = name:sub(1, #word) == word or nil end
   return collections.sorted_keys(found)
end

--- Return the word at the end of a text, the candidate names, and whether they are fields.
local function find_names(world, text)
   local quoted, list = open_string(text)
   if quoted then return quoted, quoted_names(world, text, list, quoted) end
   local word = text:match("[%a_][%w_]*$") or ""
   local before = text:sub(1, #text - #word)
   if before:find("^%s*%?%s*$") then return word, world:topics() end
   if word == "" and not before:find("[.:{(,?=]%s*$") then return word, {} end
   return word, candidates(world, before)
end

local function is_name(text) return text:find("^[%a_][%w_]*$") and loadstring("local " .. text) end

--- How a field is written after the record: `.price`, or `["Net price"]`.
local function field_text(name)
   if is_name(name) then return "." .. name end
   return ('["%s"]'):format(name:gsub('[\\"]', "\\%0"))
end

--- Return the fields that begin with a word. If no field matches exactly, letter case is ignored.
local function matching_fields(word, names)
   local found = matching(word, names)
   for _, name in ipairs(#found == 0 and names or {}) do
      if name:sub(1, #word):lower() == word:lower() then found[#found + 1] = name end
   end
   return found
end

--- Complete the word after "record.". @return as M.complete
local function complete_field(text, word, names, width)
   local found = matching_fields(word, names)
   if #found == 0 then return nil end
   local start = common_start(found)
   local more = start:sub(1, #word) == word and start:sub(#word + 1):match("^[%w_]*")
   if #found == 1 and not (more and is_name(start)) then
      return field_text(start), nil, #text:match("%.%s*[%w_]*$")
   elseif #found == 1 or more and more ~= "" then
      return more
   end
   for i, name in ipairs(found) do found[i] = field_text(name):gsub("^%.", "") end
   return nil, show(found, width)
end

--- @param text string what was typed up to the cursor, with earlier lines of the entry
--- @param width integer of the terminal
--- @return string? inserted at the cursor
--- @return string? shown above the prompt
--- @return integer? how many characters before the cursor are removed first
function M.complete(world, text, width)
   if text:find("^%s*$") or text:find("\n%s*$") then return "   " end
   local word, names, are_fields = find_names(world, text)
   if are_fields then return complete_field(text, word, names, width) end
   names = matching(word, names)
   if #names == 0 then return nil end
   local more = common_start(names):sub(#word + 1)
   if more ~= "" then return more end
   return nil, #names > 1 and show(names, width) or nil
end

return M
