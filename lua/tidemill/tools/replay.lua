--- `tidemill replay`: the story of one key, from a fork.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local printing = require "tidemill.tools.printing"
local records = require "tidemill.values.records"
local saved_test = require "tidemill.tools.replay.saved_test"
local telling = require "tidemill.tools.replay.telling"

local json = records.json

local M = {}

local EPIPE = 32

local function framed(key)
   local bytes = records.msgpack.encode(key)
   local n = #bytes
   return string.char(bit.rshift(n, 24), bit.band(bit.rshift(n, 16), 255),
      bit.band(bit.rshift(n, 8), 255), bit.band(n, 255)) .. bytes
end

--- Return the keys to look for: the word as typed, and its value if the word is JSON.
local function keys_of(word)
   local is_json, value = pcall(json.decode, word)
   return framed(word) .. (is_json and framed(value) or "")
end

local function describe_script(entry)
   local words = {}
   for name, value in pairs(entry.set) do
      words[#words + 1] = ("--set %s=%s"):format(name, value)
   end
   table.sort(words)
   table.insert(words, 1, printing.short_path(entry.path))
   return table.concat(words, " ")
end

--- What was done to the job within the span, as events.
local function changes_of(span)
   local list = {}
   for i, entry in ipairs(span.entries) do
      local is_script = entry.kind == "script"
      if entry.batch >= span.first and entry.time >= span.time and (i > 1 or not is_script) then
         list[#list + 1] = { batch = entry.batch, time = entry.time,
            kind = is_script and "reload" or entry.kind,
            text = is_script and describe_script(entry) or entry.text }
      end
   end
   return list
end

local function print_json(batch, time, members)
   return io.stdout:write(('{"batch":%.0f,"time":%.0f,%s}\n'):format(batch, time, members))
end

--- @return boolean whether the reader of standard output has gone
local function is_unread()
   local is_written, why, number = io.stdout:flush()
   if is_written or number == EPIPE then return not is_written end
   error("cannot write to standard output: " .. why, 0)
end

local function nothing_happened(options, span)
   return ("no keyed operator got the key %s in %s, and none has a state for it. "
      .. "`tidemill state` lists keys%s"):format(options.key,
      span.last > span.first and ("batches %.0f to %.0f"):format(span.first, span.last)
         or ("batch %.0f"):format(span.first),
      options.since and options.since ~= "all" and "; --since all goes further back" or "")
end

--- A label is `map "clean" at job.lua:7`, or has no name.
local function is_meant(label, text)
   return label == text or label:match("^%S+") == text or label:match('^%S+ "(.*)" at ') == text
end

local function others_got_it(options, passed_over)
   local labels = collections.sorted_keys(passed_over)
   return ("no operator %s got the key %s; these did: %s")
      :format(options.operator, options.key, table.concat(labels, ", "))
end

--- Takes the events of the fork, and puts the changes of the job between them.
local function new_listener(options, test)
   local teller = not options.json and telling.new(options.key)
   local changes, next_change = {}, 1
   local listener = { count = 0, passed_over = {} }

   local function tell_changes(batch)
      while changes[next_change] and changes[next_change].batch <= batch do
         local change = changes[next_change]
         next_change = next_change + 1
         if test then test.add(change) end
         if teller then
            teller.tell(change)
         else
            print_json(change.batch, change.time,
               ('"kind":"%s","text":%s'):format(change.kind, json.encode(change.text)))
         end
      end
   end

   function listener.on_span(span) listener.span, changes = span, changes_of(span) end

   function listener.on_script(text) listener.script = text end

   function listener.on_event(batch, time, members)
      local event = (teller or test or options.operator) and json.decode("{" .. members .. "}")
      if event then event.batch, event.time = batch, time end
      if not members:find('^"kind":"start"') then tell_changes(batch) end
      if test then test.add(event) end
      if options.operator and not is_meant(event.operator, options.operator) then
         listener.passed_over[event.operator] = true
         return false
      end
      listener.count = listener.count + 1
      if teller then teller.tell(event, #members) else print_json(batch, time, members) end
      return is_unread()
   end

   function listener.on_batch_end()
      if teller then teller.flush() end
      return is_unread()
   end

   function listener.finish()
      tell_changes(math.huge)
      if teller then teller.finish() end
      io.stdout:flush()
   end
   return listener
end

local function report_saved(path, err)
   if err then return 1, "no test was saved: " .. err end
   engine.log("info", "the test is saved; run it with: tidemill test " .. path)
   return 0
end

--- @param path string? of the test, unless it is saved for root
local function tell(options, path)
   local test = options.save_test and saved_test.new(options.key)
   local listener = new_listener(options, test)
   local code, text = engine.replay(options.data, {
      keys = keys_of(options.key), since = options.since, run_unsafe = options.run_unsafe,
      shows_status = options.shows_status, on_span = listener.on_span,
      on_script = listener.on_script, on_event = listener.on_event,
      on_batch_end = listener.on_batch_end,
   })
   if code ~= 0 then return code, text end
   if listener.count == 0 then
      return 1, next(listener.passed_over) and others_got_it(options, listener.passed_over)
         or nothing_happened(options, listener.span)
   end
   listener.finish()
   if not test then return 0 end
   local through = options.save_through or {}
   local err = test.save(through[1] or path, listener.script, listener.span, through[2])
   if err or path then return report_saved(path, err) end
   return 0
end

--- Making a test runs the script, so a child process does that, which cannot regain root's rights.
local function save_for_root(options)
   local path = finding.absolute(options.save_test)
   local folder = engine.with_reach(path, engine.real_path, path:match("^(.*/)"))
   if not folder then return report_saved(path, path .. ": its folder does not exist") end
   finding.leave_closed_folder(options)
   local through = os.tmpname()
   local code = engine.run_command { "replay", "--data", options.data, "--save-through", through,
      folder, unpack(options.words, 2) }
   local text, err = require("tidemill.tools.launch").read_file(through)
   os.remove(through)
   if code ~= 0 then return code end
   return report_saved(options.save_test,
      err or engine.with_reach(path, saved_test.write_file, path, text, "wbx"))
end

---@param options table data, key, operator, since, json, save_test, run_unsafe
---@return integer exit code, string? message
function M.main(options)
   if not options.key then return 2, "replay: name a key with --key" end
   local path = not options.save_through and options.save_test
   if path and engine.with_reach(path, engine.real_path, path) then
      return 2, ("--save-test: %s exists; remove it, or name another file"):format(path)
   end
   if path and options.owner then return save_for_root(options) end
   return tell(options, path)
end

return M
