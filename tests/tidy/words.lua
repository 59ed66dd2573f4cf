--- One word for one thing in what users read: messages, help, the man page and the manuals.
local tree_of = require "tree"

-- Patterns for text in lower case.
local WORDS = {
   { "%f[%w_]epochs?%f[^%w_]", "batch" },
   { "%f[%w_]data%s+folders?%f[^%w_]", "data directory" },
   { "%f[%w_]mends?%f[^%w_]", "fix" },
   { "%f[%w_]mended%f[^%w_]", "fixed" },
   { "%f[%w_]mending%f[^%w_]", "fixing" },
}

-- Names that programs depend on. They are removed from a text before it is searched.
local NAMES = {
   "%-%-skip%-epoch", "\\%-\\%-skip\\%-epoch", -- the flag, also as the man page writes it
   "%-%-data FOLDER",
   '\\?"epoch\\?"', -- a field of JSON
   "`epoch`", "%w%.epoch", "epoch=", -- a field of a table, or of a log line
   "%(rows, [%a, ]*time, epoch%)", "%(list, time, epoch%)", "epoch: integer", -- a parameter
   "EPOCHS", "epoch%-[%%%d]", -- files
}

local function find_in(text, place, found)
   for _, name in ipairs(NAMES) do text = text:gsub(name, " ") end
   text = text:gsub("\\n", " "):lower()
   for _, word in ipairs(WORDS) do
      local wrong = text:match(word[1])
      if wrong then
         found[#found + 1] = ('%s: write "%s", not "%s"'):format(place, word[2], wrong)
      end
   end
end

--- Where the quoted string ends that begins at `start`.
local function end_of_quoted(text, start)
   local quote, at = text:sub(start, start), start + 1
   while at < #text and text:sub(at, at) ~= quote do
      at = at + (text:sub(at, at) == "\\" and 2 or 1)
   end
   return at
end

--- Where the comment or string ends that begins at `at`, and the string's text.
local function read_token(text, at, is_lua)
   if text:find("^[\"']", at) then
      local stop = end_of_quoted(text, at)
      return stop, text:sub(at + 1, stop - 1)
   end
   local _, stop, _, long = text:find(is_lua and "^%[(=*)%[(.-)%]%1%]" or "^/%*.-%*/", at)
   if stop then return stop, long end
   return select(2, text:find(is_lua and "^%-%-[^\n]*" or "^//[^\n]*", at)) or at
end

--- The strings of a C or Lua file, as {text=, at=}. Pieces that the language joins count as one.
local function strings_of(text, is_lua)
   local strings, last = {}, 0
   local opening = is_lua and "[\"'[-]" or "[\"'/]"
   local at = text:find(opening)
   while at do
      local stop, piece = read_token(text, at, is_lua)
      if piece then
         local between = text:sub(last + 1, at - 1):gsub("PRI%w+", "")
         if last > 0 and between:find(is_lua and "^%s*%.%.%s*$" or "^[%s\\]*$") then
            strings[#strings].text = strings[#strings].text .. piece
         else
            strings[#strings + 1] = { text = piece, at = at }
         end
         last = stop
      end
      at = text:find(opening, stop + 1)
   end
   return strings
end

--- A string without a space is a name or a path, and one that begins like a statement is SQL.
local function is_message(text)
   return text:find(" ") and not text:find("^%u%u%u%u%u%u .*tidemill_")
end

local function find_in_messages(tree)
   local found = {}
   for path, text in tree:each(function(p) return tree_of.is_engine(p) or p:find("^lua/") end) do
      for _, s in ipairs(strings_of(text, not tree_of.is_c(path))) do
         if is_message(s.text) then
            local _, lines = text:sub(1, s.at):gsub("\n", "")
            find_in(s.text, path .. ":" .. lines + 1, found)
         end
      end
   end
   return found
end

local function is_page(path)
   local part = path:match("^docs/(%l+)/.*%.md$")
   return path == "docs/tidemill.1.in" or part ~= nil and part ~= "internals"
end

--- The scripts of a page are code: they may name a variable after the field that it holds.
local function find_in_pages(tree)
   local found = {}
   for path, text in tree:each(is_page) do
      local is_script = false
      for number, line in tree_of.each_line(text) do
         if line:find("^%s*```") then is_script = line:find("```lua") ~= nil end
         if not is_script then find_in(line, path .. ":" .. number, found) end
      end
   end
   return found
end

local function c(text) return { ["engine/runtime/run/a.c"] = text } end
local function lua(text) return { ["lua/tidemill/a.lua"] = text } end
local function page(text) return { ["docs/reference/a.md"] = text } end
local function man(text) return { ["docs/tidemill.1.in"] = text } end

return {
   {
      name = "words: messages and help say batch, data directory and fix",
      find = find_in_messages,
      breaks = {
         c 'log("stopped at epoch %d");', c 'log("Epochs that wait");',
         c 'log("the data "\n    "folder is full");', c 'log("failed.\\nMend it");',
         c 'log("epoch 1 waits; use --skip-epoch");', c 'f(\'"\'); log("at epoch 1");',
         lua 'error("define it, or mend its name")', lua "error('the data ' .. 'folder')",
         lua "local HELP = [[\nshows the last epoch\n]]",
      },
      keeps = {
         c '/* the "last epoch" */\n#include "epoch/driver.h"\nput("epoch", epoch);',
         c 'log("batch 1 waits; use --skip-epoch 1");', c 'put("], \\"epoch\\": 1");',
         c 'run("SELECT store, epoch FROM tidemill_marks");', c 'log("EPOCHS is missing");',
         c 'log("we recommend an amendment");',
         lua '-- the "last epoch"\nlocal epoch = t["epoch"] - 1',
         lua 'return "fun(time: number, epoch: integer)"',
      },
   },
   {
      name = "words: the man page and the manuals say batch, data directory and fix",
      find = find_in_pages,
      breaks = {
         page "Each epoch is committed.", page "It is in the data folder.", page "Mend it.",
         page "```lua\nx()\n```\n```console\ntidemill: stopped at epoch 1\n```",
         man "Give up the rows of an epoch.", { ["docs/guides/operating/a.md"] = "Mend it." },
      },
      keeps = {
         page '`epoch` is the batch, as in `{"epoch":1}` and `f(rows, time, epoch)`.',
         page "Use `--skip-epoch`, or restore `EPOCHS`.", page "```lua a.lua\nprint(epoch)\n```",
         man ".BR \\-\\-skip\\-epoch", { ["docs/internals/a.md"] = "Each epoch is committed." },
      },
   },
}
