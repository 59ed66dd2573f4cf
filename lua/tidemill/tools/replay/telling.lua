--- Prints the events of a key's story for people.
local json = require("tidemill.values.records").json
local printing = require "tidemill.tools.printing"

local M = {}

local SHOWN_MAX = 1000 -- bytes of a value
local BOLD, RED, GREEN, YELLOW = 1, 31, 32, 33

--- A value in one line.
local function show(value)
   if value == nil then return "none" end
   local text = json.encode(value)
   if #text <= SHOWN_MAX then return text end
   return ("%s... (%s; --json has all)"):format(
      (text:sub(1, SHOWN_MAX):gsub("[\192-\255][\128-\191]*$", "")), printing.size(#text))
end

local function line(colour, text)
   printing.coloured("stdout", not os.getenv("NO_COLOR") and colour or nil,
      (printing.visible(text):gsub("\n", "\\n")))
   io.stdout:write("\n")
end

local function step(colour, word, text)
   line(colour, (("    %-8s %s"):format(word, text):gsub(" +$", "")))
end

local function at(event)
   return event.event_time and "  at " .. printing.time(event.event_time) or ""
end

local function change(before, after)
   if before == after then return before .. ", as before" end
   if #before + #after <= 60 then return before .. " -> " .. after end
   return before, after
end

--- For each kind of event: function(event, story).
local tell = {}

local function tell_state(event, story)
   local first, second = change(show(event.before), show(event.after))
   local told = story.states[event.operator]
   story.states[event.operator] = show(event.after)
   if second and first == told then return step(nil, "state", "-> " .. second) end
   step(nil, "state", first)
   if second then step(nil, "", "-> " .. second) end
end

function tell.start(event, story)
   story.states[event.operator] = show(event.after)
   step(nil, "state", show(event.after))
end

--- Calls have told the value. The end of their batch adds timers, and records that wait.
function tell.state(event, story)
   if story.called[event.operator] ~= event.batch then return tell_state(event, story) end
   step(nil, "keeps", show(event.after))
end

function tell.record(event)
   step(nil, event.side or "record", show(event.value) .. at(event))
end

function tell.call(event, story)
   local what = event.cause == "record" and show(event.value)
      or event.timer and show(event.timer) or ""
   local word = event.cause == "record" and story.waits[event.operator] and "due" or event.cause
   step(nil, word, ((what .. at(event)):gsub("^ +", "")))
   tell_state(event, story)
end

function tell.row(event)
   step(GREEN, "row", ("%s  to %s%s"):format(show(event.row), event.to,
      event.new_key ~= nil and ", under the key " .. show(event.new_key) or ""))
end

function tell.failed(event)
   local record = event.value == nil and event.input and event.input.record or event.value
   step(RED, "failed", (record == nil and "" or show(record) .. ": ") .. event.reason)
end

function tell.late(event) step(YELLOW, "late", (event.reason:gsub("^late: ", ""))) end

--- Whether an event says nothing that the calls of its operator do not.
local function is_needless(event, story)
   return event.is_called
      or event.kind == "state" and story.called[event.operator] == event.batch
         and story.states[event.operator] == show(event.after)
end

local function begin_batch(event, story)
   local title = ("%s %.0f, %s"):format(event.kind == "start" and "before batch" or "batch",
      event.batch, printing.time(event.time))
   if title ~= story.title then
      line(BOLD, title)
      story.title, story.operator = title, nil
   end
end

--- The key is named if it is not the text that was typed, but its value as JSON.
local function begin_operator(event, story)
   local operator = event.operator
   if event.key ~= story.key then operator = ("%s, key %s"):format(operator, show(event.key)) end
   if operator ~= story.operator then
      line(nil, "  " .. operator)
      story.operator = operator
   end
end

local function count(story, event)
   local kind = event.kind
   story.counts[kind] = (story.counts[kind] or 0) + 1
   if kind == "call" then story.called[event.operator] = event.batch end
   if kind == "record" then story.waits[event.operator] = not event.is_called end
end

local function sum_up(counts)
   local function some(kind, noun)
      local n = counts[kind] or 0
      return ("%s %s%s"):format(printing.count(n), noun, n == 1 and "" or "s")
   end
   local parts = { some("record", "record"), some("row", "row") }
   for _, kind in ipairs { "failed", "late" } do
      if counts[kind] then parts[#parts + 1] = printing.count(counts[kind]) .. " " .. kind end
   end
   return table.concat(parts, ", ")
end

---@param key string as it was typed
---@return table {tell = function(event), finish = function()}
function M.new(key)
   local story = { key = key, counts = {}, states = {}, called = {}, waits = {} }
   local teller = {}

   function teller.tell(event)
      count(story, event)
      if is_needless(event, story) then return end
      begin_batch(event, story)
      if not tell[event.kind] then
         story.operator = nil
         return line(YELLOW, ("  %s: %s"):format(event.kind, event.text))
      end
      begin_operator(event, story)
      tell[event.kind](event, story)
   end

   function teller.finish() line(nil, sum_up(story.counts)) end
   return teller
end

return M
