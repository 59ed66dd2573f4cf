--- The loop of a prompt: it reads entries, runs them, and shows what they give.
---
--- A "world" decides what can be typed at the prompt. A world has:
---
---     env, name, line                 as evaluation.run wants them
---     line_of(number, current)        the text of a line of the session, or of the current entry
---     begin_entry(goes_on)            an entry begins, perhaps with the last stream; optional
---     resolve(text)                   -> the entry with a variable's name for `_`; optional
---     rewrite(text)                   -> the text to compile in its place; optional
---     end_text()                      all entries of a typed text have ended; optional
---     keep(text, result)              an entry has succeeded
---     is_stream(value)                whether the value is shown when a variable gets it
---     show(value, expression, width)  -> lines; nil: the value is shown as any other
---     answer()                        -> lines: does what the entry asked for, such as `save "a"`
---     help(name)                      -> lines: what `?name` shows
---
--- and what completion.lua wants.
local collections = require "tidemill.values.collections"
local completion = require "tidemill.tools.completion"
local display = require "tidemill.tools.display"
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local inspect = require "tidemill.tools.inspect"
local pager = require "tidemill.tools.prompt.pager"
local printing = require "tidemill.tools.printing"
local script_text = require "tidemill.api.script_text"
local similar = require "tidemill.api.similar"
local tokens = require "tidemill.tools.tokens"

local M = {}

local RED, DIM = 31, 2

local Prompt = {}
Prompt.__index = Prompt

--- @param screen table {width = function, is_live = whether a person looks, has_colours =,
--- has_pages = whether long results wait for a key}
function M.new(world, screen)
   display.begin(screen.is_live)
   return setmetatable({ world = world, screen = screen }, Prompt)
end

local function write(text) io.stdout:write(text, "\n") end

--- If a message is about an unknown name, append the name that was probably meant.
local function add_guess(world, text)
   local first, rest = text:match("^([^\n]*)(.*)$")
   if first:find("; write ", 1, true) or first:find("did you mean", 1, true) then return text end
   local word = first:match("has no [%l ]*\"([%w_]+)\"") or first:match("global '([%w_]+)'")
   if not word then return text end
   first = first:gsub("; %S+ lists all names$", "")
   if word == "describe" and first:find("a stream has no operator", 1, true) then
      return ("%s; write describe(stream)%s"):format(first, rest)
   end
   local guess = similar.find(word, completion.names_of(world.env))
      or similar.find(word, completion.names_of(rawget(world.env, "mill")))
      or similar.find(word, world:methods())
   return guess and ("%s; did you mean %s?%s"):format(first, guess, rest) or text
end

local MESSAGE_MAX = 4000

--- Print an error, and return false. The text may hold data, so control characters are escaped.
function Prompt:fail(text)
   local lines = collections.lines(add_guess(self.world, text):sub(1, MESSAGE_MAX))
   for i, line in ipairs(lines) do lines[i] = inspect.clean(line) end
   io.stdout:flush()
   printing.coloured("stderr", self.screen.has_colours and RED, "error: ")
   io.stderr:write(table.concat(lines, "\n"), "\n")
   return false
end

--- Show one value. The world may have to run a job for that, which can fail.
function Prompt:show_value(value, expression)
   local ok, lines = pcall(self.world.show, self.world, value, expression, self.screen.width())
   if not ok then
      return self:fail(evaluation.describe_error({ err = tostring(lines) }, "", self.world.name,
         function(number) return self.world:line_of(number, expression) end))
   end
   if not lines then
      write(inspect.show(value))
      return true
   end
   if self.screen.has_pages then
      pager.show(lines, display.count_before_notes(lines))
   else
      for _, line in ipairs(lines) do write(line) end
   end
   if self.world:is_stream(value) then self.last = expression end
   return true
end

--- @param is_last boolean whether nothing else of the entry follows
function Prompt:show_values(text, result, is_last)
   local values = result.values
   for i = 1, values.n do
      local expression = text:gsub("[;%s]+$", "")
      if values.n > 1 then expression = ("(select(%d, %s\n))"):format(i, expression) end
      if not self:show_value(values[i], expression) then return false end
   end
   local name = is_last and result.kind == "statements" and values.n == 0 and tokens.assigned(text)
   local value = name and self.world.env[name]
   if type(value) == "table" and self.world:is_stream(value) then
      return self:show_value(value, name)
   end
   return true
end

--- Print the lines that f returns: help on a name, or the result of a command that an entry called.
function Prompt:write_answer(f, ...)
   local ok, lines = pcall(f, ...)
   if not ok then return self:fail(tostring(lines)) end
   for _, line in ipairs(lines) do write(line) end
   return true
end

--- Run one entry and show its values. @return boolean whether it succeeded
function Prompt:run_entry(text, is_last)
   local world = self.world
   if world.resolve then text = world:resolve(text) end
   if world.begin_entry then world:begin_entry(self.goes_on) end
   local result = evaluation.run(world, text)
   if result.err then
      local hint = not result.is_stopped and script_text.find_full_width(text)
         or result.at and script_text.find_other_arrow(text)
      if hint then result.err = result.err .. "; " .. hint end
      return self:fail(evaluation.describe_error(result, text, world.name, function(number)
         return world:line_of(number, text)
      end))
   end
   world:keep(text, result)
   return self:show_values(text, result, is_last) and self:write_answer(world.answer, world)
end

--- An entry that begins like ":filter(...)" continues the stream that was shown last.
function Prompt:with_stream(text)
   return self.last and text:find("^%s*:%f[^:]") and self.last .. text or text
end

function Prompt:run_entries(typed)
   local text = self:with_stream(typed)
   self.goes_on = text ~= typed
   local head, tail = tokens.split_last(text)
   local ok = not head or self:run_entry(head, false)
   return ok and self:run_entry(tail or text, true)
end

--- Run a text that was typed or pasted as a whole.
---@return boolean whether it succeeded
function Prompt:run(text)
   local begin = engine.clock()
   local about = text:match("^%s*%?%s*(.-)%s*$") or text:match("^%s*help +(%a[%w_.]*)%s*$")
   if about then return self:write_answer(self.world.help, about) end
   -- A script may change what the prompt itself uses, such as the metatable of its globals.
   local ran, ok = pcall(self.run_entries, self, text)
   if self.world.end_text then self.world:end_text() end
   if not ran then ok = self:fail(tostring(ok)) end
   if self.screen.is_live then
      local took = ("%.1f ms"):format((engine.clock() - begin) * 1000)
      printing.coloured("stdout", self.screen.has_colours and DIM, took)
      write("")
   end
   return ok
end

--- Whether a text needs no more lines: it is complete, or has an error that more lines cannot mend.
function M.is_whole(text)
   if text:find("^%s*%?") then return true end
   if loadstring("return " .. text) then return true end
   local _, err = loadstring(text)
   return not err or not err:find("near '<eof>'$")
end

--- The places where lines end outside of all brackets, blocks and strings.
local function find_ends(text)
   local ends, list = {}, tokens.of(text)
   for i, t in ipairs(list) do
      local next_from = list[i + 1] and list[i + 1].from or #text + 1
      local between = t.after <= 0 and text:sub(t.to + 1, next_from - 1):find("\n", 1, true)
      if between then ends[#ends + 1] = t.to + between end
   end
   ends[#ends + 1] = #text + 1
   return ends
end

--- The entries of a text: each ends with the line that completes it, unless the next line goes on
--- with the stream (":filter(...)").
---@return function iterator: entry, where it begins, where the rest begins
function M.entries_of(text)
   local ends, i, from = find_ends(text), 1, 1
   return function()
      while ends[i] do
         local line_end = ends[i]
         i = i + 1
         local entry = text:sub(from, line_end - 1)
         local is_last = not ends[i]
         if is_last or not text:find("^%s*[:.][%a_]", line_end) and M.is_whole(entry) then
            local begin = text:find("%S", from)
            from = line_end + 1
            if entry:find("%S") then return entry:gsub("^%s*\n", ""), begin, from end
         end
      end
   end
end

--- The editor of lines for a prompt, with its history in the user's state folder.
function Prompt:open_editor()
   local home = os.getenv("HOME")
   local folder = os.getenv("XDG_STATE_HOME") or home and home .. "/.local/state"
   return engine.line_editor(folder and folder .. "/tidemill/history", function(line)
      return completion.complete(self.world, self:with_stream(self.entry .. line),
         self.screen.width())
   end)
end

--- Read an entry, of one line or more.
---@return string|boolean|nil text; false: Ctrl-C; nil: no more
---@return boolean? whether Ctrl-C discarded typed text
function Prompt:read_entry(editor)
   local text
   self.entry = ""
   repeat
      local line, was_text = editor:read(self.entry == "" and "mill> " or "   .. ")
      if not line then return line, was_text or self.entry ~= "" end
      text = self.entry .. line
      self.entry = text .. "\n"
   until M.is_whole(text)
   return text
end

local LEAVE = { exit = true, quit = true }

--- Read and run entries until the person leaves. @param editor table {read =, remember =}
function Prompt:interact(editor)
   local was_cancelled = false
   while true do
      local text, was_text = self:read_entry(editor)
      local is_cancelled = text == false and not was_text
      if text == nil or is_cancelled and was_cancelled then break end
      if text and LEAVE[text:match("^%s*(%a*)[%s()]*$")] then break end
      was_cancelled = is_cancelled
      if is_cancelled then
         write("Ctrl-C again, or Ctrl-D, exits")
      elseif text and text:find("%S") then
         editor:remember(text)
         self:run(text)
      end
   end
   write("")
   return 0
end

local function line_number(text, at) return select(2, text:sub(1, at - 1):gsub("\n", "")) + 1 end

--- Run all entries of a text, up to the first that fails. @return integer exit code
function Prompt:run_text(text)
   for entry, from, rest in M.entries_of(text) do
      if not self:run(entry) then
         if text:find("%S", rest) then
            io.stderr:write(("line %d failed, so the rest, from line %d on, did not run\n"):format(
               line_number(text, from), line_number(text, text:find("%S", rest))))
         end
         return 1
      end
   end
   return 0
end

return M
