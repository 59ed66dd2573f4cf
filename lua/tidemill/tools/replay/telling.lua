--- Prints the events of a key's story for people.
local characters = require "tidemill.values.characters"
local declared = require "tidemill.tools.declared"
local json = require("tidemill.values.records").json
local printing = require "tidemill.tools.printing"

local M = {}

local SHOWN_MAX = 1000 -- bytes of a value
local HELD_MAX = 2 ^ 20 -- bytes of the events that are sorted by operator at a time
local BOLD, RED, GREEN, YELLOW = 1, 31, 32, 33
local KEPT = { value = true, version = true, held = true, timers = true, timeout = true }

--- A value in one line.
local function show(value)
   if value == nil then return "none" end
   local text = json.encode(value)
   if #text <= SHOWN_MAX then return text end
   return ("%s... (%s; --json has all)"):format(characters.head(text, SHOWN_MAX),
      printing.size(#text))
end

--- @return any a copy of a list, with these fields of its items as times of day
local function with_times(list, ...)
   if type(list) ~= "table" or type(list[1]) ~= "table" then return list end
   local copy = {}
   for i, item in ipairs(list) do
      if type(item) ~= "table" then return list end
      copy[i] = {}
      for name, value in pairs(item) do copy[i][name] = value end
      for _, name in ipairs { ... } do
         if type(item[name]) ~= "number" then return list end
         copy[i][name] = printing.time(item[name])
      end
   end
   return copy
end

--- Format all that an operator keeps of a key. The script's own values stay as they are.
local function show_kept(kept, operator)
   if declared.is_window(operator) then return show(with_times(kept, "start", "end")) end
   if type(kept) ~= "table" or not (kept.timers or kept.held or kept.timeout) then
      return show(kept)
   end
   for name in pairs(kept) do
      if not KEPT[name] then return show(kept) end
   end
   local is_time = kept.value ~= nil and type(kept.timeout) == "number"
   return show { value = kept.value, version = kept.version, held = with_times(kept.held, "time"),
      timers = with_times(kept.timers, "at"),
      timeout = is_time and printing.time(kept.timeout) or kept.timeout }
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
   local after = show_kept(event.after, event.operator)
   local first, second = change(show_kept(event.before, event.operator), after)
   local told = story.states[event.operator]
   story.states[event.operator] = after
   if second and first == told then return step(nil, "state", "-> " .. second) end
   step(nil, "state", first)
   if second then step(nil, "", "-> " .. second) end
end

function tell.start(event, story)
   story.states[event.operator] = show_kept(event.after, event.operator)
   step(nil, "state", story.states[event.operator])
end

--- The calls have shown the value already. The end of their batch adds timers and held records.
function tell.state(event, story)
   if story.called[event.operator] ~= event.batch then return tell_state(event, story) end
   step(nil, "keeps", show_kept(event.after, event.operator))
end

function tell.record(event)
   step(nil, event.side or "record", show(event.value) .. at(event))
end

function tell.call(event, story)
   local what = event.cause == "record" and show(event.value)
      or event.timer and show(event.timer) or ""
   local is_due = event.cause == "record" and story.waits[event.operator] and not event.is_paired
   local word = is_due and "due" or event.cause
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

--- Whether an event only repeats what the calls of its operator have shown.
local function is_needless(event, story)
   return event.is_called or event.kind == "record" and event.is_paired
      or event.kind == "state" and story.called[event.operator] == event.batch
         and story.states[event.operator] == show_kept(event.after, event.operator)
end

local function begin_batch(event, story)
   local title = ("%s %.0f, %s"):format(event.kind == "start" and "before batch" or "batch",
      event.batch, printing.time(event.time))
   if title ~= story.title then
      line(BOLD, title)
      story.title, story.operator = title, nil
   end
end

--- Print an operator's heading. It names the key if that is not the typed text, but its JSON value.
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
   local function some(kind, noun) return printing.counted(counts[kind] or 0, noun) end
   local phrases = { some("record", "record"), some("row", "row") }
   for _, kind in ipairs { "failed", "late" } do
      if counts[kind] then phrases[#phrases + 1] = printing.count(counts[kind]) .. " " .. kind end
   end
   return table.concat(phrases, ", ")
end

local function tell_event(event, story)
   count(story, event)
   if is_needless(event, story) then return end
   begin_batch(event, story)
   if not tell[event.kind] then
      story.operator = nil
      local says_kind = event.text:sub(1, #event.kind) == event.kind
      return line(YELLOW, "  " .. (says_kind and "" or event.kind .. ": ") .. event.text)
   end
   begin_operator(event, story)
   tell[event.kind](event, story)
end

--- A record that becomes due in its own batch is shown once, by its call.
local function pair_with_calls(events)
   local waiting = {}
   for _, event in ipairs(events) do
      local waits = event.kind == "record" and not event.is_called
      if event.event_time and (waits or event.cause == "record") then
         local name = json.encode { event.event_time, event.value }
         waiting[name] = waiting[name] or {}
         local record = not waits and table.remove(waiting[name])
         if waits then table.insert(waiting[name], event) end
         if record then record.is_paired, event.is_paired = true, true end
      end
   end
end

---@param key string as it was typed
---@return table {tell = function(event, its size), flush = function(), finish = function()}
function M.new(key)
   local story = { key = key, counts = {}, states = {}, called = {}, waits = {} }
   local teller = {}
   local groups, held_size, first = {}, 0, nil -- the events of a batch, by operator

   function teller.flush()
      for _, events in ipairs(groups) do
         pair_with_calls(events)
         for _, event in ipairs(events) do tell_event(event, story) end
      end
      groups, held_size, first = {}, 0, nil
   end

   function teller.tell(event, size)
      local waits = tell[event.kind] and event.kind ~= "start"
      if not waits or held_size > HELD_MAX or first and first.batch ~= event.batch then
         teller.flush()
      end
      if not waits then return tell_event(event, story) end
      local name = event.operator .. show(event.key)
      if not groups[name] then
         groups[name] = {}
         groups[#groups + 1] = groups[name]
      end
      table.insert(groups[name], event)
      held_size, first = held_size + (size or 0), first or event
   end

   function teller.finish()
      teller.flush()
      line(nil, sum_up(story.counts))
   end
   return teller
end

return M
