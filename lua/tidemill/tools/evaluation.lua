--- Runs what somebody types at a prompt, whatever the prompt is for.
---
--- An entry is an expression, whose values are shown, or statements. Its local variables are kept
--- as globals, so that later entries see them, also those of a script that was pasted. An entry
--- that fails changes no variable.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local long_literals = require "tidemill.api.long_literals"
local tokens = require "tidemill.tools.tokens"

local M = {}

local function is_incomplete(message) return message:find("near '<eof>'$") ~= nil end

--- Find where a text stops being Lua: the first token after which no continuation could be valid.
local function find_culprit(text)
   local list = tokens.of(text)
   local low, high = 1, #list
   while low < high do
      local middle = math.floor((low + high) / 2)
      local chunk, err = loadstring(text:sub(1, list[middle].to))
      if chunk or is_incomplete(err) then low = middle + 1 else high = middle end
   end
   return list[low] and list[low].from or 1
end

--- Compile an entry. An expression's chunk takes a function that receives the values. The chunk of
--- statements takes a function that keeps the local variables, and returns what the text returns.
---@param place table {env =, name = of the chunk, line = the number of the entry's first line}
---@return function? chunk, string kind: "expression" or "statements", or what is wrong
---@return integer|boolean|nil at: the offset of the error, or true if the text is unfinished
local function compile(place, text)
   local function try(body)
      return load(("\n"):rep(place.line - 1) .. body, "@" .. place.name, "t", place.env)
   end
   if loadstring("return " .. text) then
      return try("(...)(" .. text:gsub("[;%s]+$", "") .. "\n)"), "expression"
   end
   local _, err = loadstring(text)
   if err then return nil, err:gsub("^.-:%d+: ", ""), is_incomplete(err) or find_culprit(text) end
   local head, returned = tokens.split_return(text)
   local tail = "\ndo (...)() end"
   -- The brackets prevent a tail call, which would hide the line from messages.
   if returned and returned:find("%S") then tail = tail .. " return (" .. returned .. "\n)" end
   local chunk
   chunk, err = try(head .. tail)
   return chunk, chunk and "statements" or err, not chunk and 1 or nil
end

--- Set a table back to what it was.
local function restore(t, before)
   for name in next, collections.merged(t) do t[name] = before[name] end
   for name, value in next, before do t[name] = value end
end

--- Make the local variables of the calling chunk globals.
local function keep_locals(env)
   return function()
      local i = 1
      local name, value = debug.getlocal(2, i)
      while name do
         if name:find("^[%a_]") and value ~= nil then env[name] = value end
         i = i + 1
         name, value = debug.getlocal(2, i)
      end
   end
end
M.keep_locals = keep_locals

local function text_of_error(err)
   if type(err) == "string" then return err end
   local meta = type(err) == "table" and debug.getmetatable(err)
   if meta and type(meta.__tostring) == "function" then
      local ok, text = pcall(meta.__tostring, err)
      if ok and type(text) == "string" then return text end
   end
   return ("%s was raised as an error"):format(err == nil and "nothing" or "a " .. type(err))
end

local entry_thread ---@type thread? of the entry that runs
local OUTSIDE = {}

--- Like pcall, for a function that runs a job while an entry waits. A job has its own guards for
--- time and Ctrl-C, so the entry leaves engine.call_typed meanwhile. Ctrl-C ends the entry.
---@param name string of the caller, for a message
---@param f function
---@return boolean ok
---@return any result
function M.call_outside(name, f, ...)
   local arguments, count = { ... }, select("#", ...)
   local function call() return f(unpack(arguments, 1, count)) end
   if coroutine.running() == entry_thread then
      local has_yielded, ok, result = pcall(coroutine.yield, OUTSIDE, call)
      if has_yielded then return ok, result end
   end
   return false, name .. ": cannot be called in a coroutine, or in a function that table.sort or "
      .. "gsub calls; call it before, and keep its result in a variable"
end

--- As engine.call_typed, but f may use M.call_outside.
---@param f function
---@return boolean ok
---@return any err
---@return boolean? is_stopped
local function call_entry(f)
   local thread, has_answer, answer, call = coroutine.create(f), nil, nil, nil
   local function resume()
      entry_thread = thread
      local ok, mark, asked = coroutine.resume(thread, has_answer, answer)
      if not ok then error(mark, 0) end
      if coroutine.status(thread) ~= "dead" and mark ~= OUTSIDE then
         error("attempt to yield from outside a coroutine", 0)
      end
      call = asked
   end
   while true do
      local ok, err, is_stopped = engine.call_typed(resume, text_of_error)
      if not (ok and call) then return ok, err, is_stopped end
      has_answer, answer = pcall(call)
      if not has_answer and answer == "stopped" then return false, answer, true end
   end
end

--- Run an entry. Meanwhile its text is in place.running.
---@return table {kind =, values = {n =, ...}}; or {err = message, at = offset of a syntax error,
--- is_incomplete =, is_stopped = by Ctrl-C}
function M.run(place, text)
   local chunk, kind, at = compile(place, place.rewrite and place:rewrite(text) or text)
   if not chunk then
      return { err = kind, at = at ~= true and at or #text, is_incomplete = at == true }
   end
   for _, one in ipairs(long_literals.find(text)) do engine.log("warn", one.text) end
   local shown = { n = 0 }
   local function take(...) shown = { n = select("#", ...), ... } end
   local before = collections.merged(place.env)
   place.running = text
   local ok, err, is_stopped = call_entry(function()
      if kind == "expression" then chunk(take) else take(chunk(keep_locals(place.env))) end
   end)
   if ok then return { kind = kind, values = shown } end
   restore(place.env, before)
   return { err = is_stopped and "stopped" or text_of_error(err), is_stopped = is_stopped }
end

--- The place in a line to which a message points: the first name in quotes that the line contains,
--- or the operator with which the message begins.
local function find_word(line, message)
   for word in message:gmatch("['\"]([^'\"]+)['\"]") do
      local from = line:find(word, 1, true)
      if from then return from end
   end
   local first = message:match("^[%a_.]+")
   return first and line:find(first, 1, true) or line:find("%S") or 1
end

--- The line and the column of a syntax error.
local function find_offset(text, at)
   local before = text:sub(1, at - 1):match("[^\n]*$")
   return before .. text:sub(at):match("^[^\n]*"), #before + 1
end

--- Columns of a CSV file may have blanks: r.Net Amount is no Lua.
local function guess_field(text, at)
   local record, first = text:sub(1, at - 1):match("([%a_][%w_]*)%.([%a_][%w_]*) +$")
   local rest = text:sub(at):match("^[%a_][%w_]*")
   local is_name = record and rest and loadstring("local " .. rest) -- and no keyword
   return is_name and ('; for a field write %s["%s %s"]'):format(record, first, rest) or ""
end

--- A message with the line that it is about, and a caret below the place.
---@param result table of run
---@param line_of function(number) -> the text of a line of the session
---@return string
function M.describe_error(result, text, name, line_of)
   if result.is_stopped then return result.err end
   if result.at then
      return M.point_at(result.err .. guess_field(text, result.at), find_offset(text, result.at))
   end
   local mark = name:gsub("%p", "%%%0") .. ":(%d+): "
   local number = tonumber(result.err:match(mark))
   local message = result.err:gsub(" at " .. mark, ": "):gsub(mark, "")
   local line = number and line_of(number)
   -- The variable of a result was typed as `_` (playground/session.lua).
   message, line = message:gsub("'_%d+'", "'_'"), line and line:gsub("%f[%w_]_%d+%f[^%w_]", "_")
   return line and M.point_at(message, line, find_word(line, message)) or message
end

--- An error of a script, with its line and a caret below the message's own lines.
---@param texts table the text of each file, by the path that messages have
function M.point_into(message, texts)
   for path, text in pairs(texts) do
      local _, at, number = message:find(path:gsub("%p", "%%%0") .. ":(%d+): ")
      local line = at and collections.lines(text)[tonumber(number)]
      if line and line:find("%S") then
         return M.point_at(message, line, find_word(line, message:sub(at + 1)))
      end
   end
   return message
end

--- A message, below it the line, and a caret below the column.
function M.point_at(message, line, column)
   local from = math.max(1, column - 60)
   local shown = line:sub(from, from + 75):gsub("%c", " ")
   return ("%s\n  %s\n  %s^"):format(message, shown, (" "):rep(column - from))
end

return M
