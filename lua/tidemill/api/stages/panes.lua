--- Writes the code that all windows share. A record goes to the slot of its pane and key
--- (flow/window.h), `caches[pane][key]`, which costs one more lookup than in reduce_by_key.
local abi = require "tidemill.abi"
local encoded = require "tidemill.values.encoded"
local field_names = require "tidemill.api.field_names"
local folds = require "tidemill.api.stages.folds"
local groups = require "tidemill.api.stages.groups"
local key_periods = require "tidemill.api.stages.key_periods"
local text_field = require("tidemill.values.views").text_field
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, error, istype, encoded_text = type, error, ffi.istype, encoded.text

local M = {}

-- Lua remembers the slots of so many keys, in so many panes. Then it forgets all of them, because
-- old panes cost more than they save: with 1,000 panes, a record takes 150 ns longer.
local CACHE_MAX, PANES_MAX = 65536, 64
-- With more keys than that, most are forgotten before they come again. So the next ones go to C.
local UNCACHED = 4 * CACHE_MAX
-- A string in a cache grows old, and slows the collector. Frequent keys are among the first ones.
local STRINGS_MAX = 8192
local STRING_KEY = abi.STRING_KEY

--- Whether the results of running() have the time of their key's last record.
---@param node table
---@return boolean
local function keeps_time(node) return node.window.is_endless and node.keeps_time or false end

--- Add the settings of engine/operators/windows/idle_keys.h to those of a node's stage.
---@param settings table
---@param node table
---@param plan table
---@return table settings
function M.describe_keys(settings, node, plan)
   settings.ttl_ms, settings.keeps_time = node.ttl, keeps_time(node) or nil
   for _, ledger in ipairs(node.ttl and plan.ledgers or {}) do
      local is_own = plan.stages[ledger.producer].node.id == node.id
      if is_own and not plan.stages[ledger.reader].node.keeps_forgotten then
         settings.withdraws = true
      end
   end
   return settings
end

--- What bounds the state of running(), or of windows that remember their keys to fill them.
---@param node table
---@return tidemill.Bound? bound nil: its windows do
function M.bound(node)
   if not node.window.is_endless then return node.fill_bound end
   return { ms = node.ttl, option = "ttl",
      advice = "set the option ttl, if later aggregates may lose old rows; else use windows" }
end

--- Make the functions that find slots by pane and key, or by pane, key and value.
function M.make_slots(linker, node)
   local t, key_buffer = linker:table(linker.plan.stage_of[node]).pointer, linker.key
   local write_key, write_two, element = values.key, values.key_of_two, linker.value
   local has_sets = node.elements == "distinct"
   -- Else values may leave the store while their pane takes records, or go to another instance.
   -- A value that comes again also moves the time of its key.
   local remembers = has_sets
      and not (node.ttl or keeps_time(node) or node.window.correct_for or linker.plan.cluster)
   local caches, cached, pane_count, uncached = {}, 0, 0, 0
   local made = { caches = caches }

   local function forget()
      for p in pairs(caches) do caches[p] = nil end
      cached, pane_count = 0, 0
   end
   made.forget = forget

   function made.open(p)
      if pane_count >= PANES_MAX then forget() end
      local cache = {}
      caches[p] = cache
      pane_count = pane_count + 1
      return cache
   end

   function made.pane_slot(cache, p, k)
      local q
      if has_sets then
         write_key(key_buffer, k)
         q = C.mill_set_slot(t, p, key_buffer, remembers)
      elseif type(k) == "string" then
         q = C.mill_pane_string(t, p, k, #k)
      else
         write_key(key_buffer, k)
         q = C.mill_pane_key(t, p, key_buffer)
      end
      if q == 0 then error("the key is longer than 64 KiB", 0) end
      if uncached > 0 then
         uncached = uncached - 1
      elseif type(k) == "string" and cached < STRINGS_MAX or type(k) == "number" or k == true then
         cache[k] = q
         cached = cached + 1
         if cached >= CACHE_MAX then
            forget()
            uncached = UNCACHED
         end
      end
      return q
   end

   function made.slot_of_bytes(p, k)
      local q
      if istype(encoded_text, k) then
         q = C.mill_pane_string(t, p, k.text, k.len)
      else
         write_key(key_buffer, k)
         q = C.mill_pane_key(t, p, key_buffer)
      end
      if q == 0 then error("the key is longer than 64 KiB", 0) end
      return q
   end

   local counts = node.combine == "avg"
   function made.add_in_c(p, k, v, time)
      if type(k) ~= "cdata" or type(v) ~= "number" then return false end
      if istype(encoded_text, k) then
         return (C.mill_pane_add(t, p, STRING_KEY, k.text, k.len, v, time, counts))
      end
      return istype(encoded.whole, k)
         and (C.mill_pane_add(t, p, k.ptr[0], k.ptr + 1, k.len - 1, v, time, counts))
   end

   function made.slot_of_two(p, k)
      write_two(key_buffer, k)
      local q = C.mill_pane_key(t, p, key_buffer)
      if q == 0 then error("the key is longer than 64 KiB", 0) end
      return q
   end

   function made.add_element(set, time, v)
      if type(v) == "string" and C.mill_set_add_string(t, set, time, v, #v) then return end
      write_key(element, v)
      if not C.mill_set_add_key(t, set, time, element) then
         error("the value is longer than 64 KiB", 0)
      end
   end
   return made
end

--- Returns the loop's name for a field of what M.make_slots makes.
local function slots(w, node, t, field)
   return w:made(("t%d_%s"):format(t, field), node, M.make_slots, field)
end

local DAY_MS = 24 * 3600 * 1000
local DAYS_KEPT = 1024

--- For windows of a time zone: the day, week or month of the last record, and a function that finds
--- the period of another time. The calendar is slow, so the periods of many days are kept: input
--- that is not sorted goes from day to day.
local function make_period(linker, node)
   local stage = linker.plan.stage_of[node]
   local period = ffi.new("struct mill_period")
   local kept = ffi.new("struct mill_period[?]", DAYS_KEPT)
   local calendar = ffi.cast("struct calendar *", linker.host.calendars[stage])
   local step = node.window.unit == "part" and node.window.size or DAY_MS
   local function find(time)
      local found = kept[(time - time % step) / step % DAYS_KEPT]
      if time < found.from_ms or time >= found.to_ms then
         C.mill_calendar_find(calendar, time, found)
      end
      period.place_ms, period.from_ms, period.to_ms = found.place_ms, found.from_ms, found.to_ms
      return found.place_ms
   end
   return { last = period, find = find }
end

--- Write the beginning of the day, week or month of the record into p.
---@return string first, string last its real bounds, as expressions
function M.find_period(w, node, t)
   if type(node.window.place) == "function" then return key_periods.find(w, node) end
   local last = w:made("period" .. t, node, make_period, "last")
   local find = w:made(last .. "_find", node, make_period, "find")
   w:add("local p = %s.place_ms", last)
   w:add("if %s < %s.from_ms or %s >= %s.to_ms then p = %s(%s) end", w.time, last, w.time, last,
      find, w.time)
   return last .. ".from_ms", last .. ".to_ms"
end

--- Give the record in hand the time of its batch, and a key if it has none. That time is on
--- the steady scale, which follows no jump of the machine's clock (engine/job/epoch/job_clock.h).
local function enter_batch(w, node, t)
   w:add("local bt = %s.needed_ms + %d", w:table(t, "pointer"),
      node.window.size % node.window.slide - 1)
   w.time = "bt"
   w.key = node.global and "true" or node.by_value and w.value or w.key
end

--- Write the record's pane into p.
function M.find_pane(w, node, t)
   if node.window.is_by_batch then enter_batch(w, node, t) end
   if node.window.is_endless then
      w:add("local p = 0")
   elseif not node.window.zone then
      w:add("local p = %s - %s %% %d", w.time, w.time, node.window.pane)
   else
      M.find_period(w, node, t)
   end
end

--- Refuse a late record: all its windows had ended at the watermark before this epoch. If the job
--- drops late records, only the first one of an epoch goes to C, which notes its place.
--- The operator late_records repeats the test `late`. It finds a stage by its window, by
--- `refuses_late` of its node, or by the function `judges_time(node)` of its kind.
function M.refuse_late(w, node, late)
   w:upvalue("is_late", { kind = "runtime" })
   w:add("if %s then", late)
   if node.job.options.late == "drop" and not w.story then
      w:add("if cnt[%d].late == 0 then is_late(%s) end", node.id, w.time)
      w:add("cnt[%d].late = cnt[%d].late + 1 %s end", node.id, node.id, w:next_element())
   else
      w:add("is_late(%s) end", w.time)
   end
end

--- The field whose different values are counted, if the script names it. Its text goes into the set
--- without becoming a Lua string.
local function field_of_set(node)
   return node.elements == "distinct" and node.fn and field_names.only(node.fn)
end

--- Find the pane p of the record in hand. Its value becomes the aggregate's f(value, key), if there
--- is such a function, and add_to_set does not call it.
---@param judged string? the variable that says whether the record is late; the pane by default
function M.enter(w, node, t, judged)
   local pointer = w:table(t, "pointer")
   M.find_pane(w, node, t)
   if not node.window.is_endless and not node.window.is_by_batch then
      M.refuse_late(w, node, ("%s < %s.needed_ms"):format(judged or "p", pointer))
   end
   if node.combine == "lua" or not node.fn or field_of_set(node) then return end
   local v = w:fresh("v")
   w:add("local %s = %s(%s, %s)", v, w:function_of(node), w.value, w.key)
   w.value = v
end

local function open_cache(w, node, t)
   w:add("local cache = %s[p] or %s(p)", slots(w, node, t, "caches"), slots(w, node, t, "open"))
end

--- Whether a function, which gets the key as its n-th argument, may look at it.
local function may_read_key(f, n)
   if not f then return false end
   local info = type(f) == "function" and debug.getinfo(f, "u")
   return not info or info.isvararg or info.nparams >= n
end

local function aggregate_reads_key(node)
   local acc = node.acc or {}
   local reads = may_read_key(acc.init, 1) or may_read_key(acc.add, 3)
      or (node.combine ~= "lua" or node.gathers) and may_read_key(node.fn, 2)
   for _, part in ipairs(node.parts or {}) do reads = reads or may_read_key(part.fn, 2) end
   return reads or node.make_acc ~= nil
end

--- As `takes_bytes` of a kind of stage: a field that is the key need not become a Lua string,
--- unless a function gets it.
---@param node table
---@return "keys"|false
function M.takes_bytes(node)
   return node.input.kind == "key_by" and not node.window.is_by_batch
      and type(node.window.place) ~= "function" and not aggregate_reads_key(node) and "keys"
end

local IS_SUM = { count = true, sum = true, avg = true }

--- Leave a count or a sum to C, if the key is bytes already. C finds the slots of many
--- records at once. Other records go on to the code after this.
---@param w table
---@param node table
---@param t integer
function M.add_in_c(w, node, t)
   if not (w.after.takes_bytes and IS_SUM[node.combine]) or w.story or w.checked then return end
   w:add("if %s(p, %s, %s, %s) then", slots(w, node, t, "add_in_c"), w.key,
      node.combine == "count" and "1" or w.value, w.time or "0")
   folds.end_when_full(w, t)
   w:add("%s end", w:next_element())
end

--- Find the slot of the key in its pane: s, whose number is q.
function M.find_slot(w, node, t)
   if w.after.takes_bytes then
      w:add("local q if type(%s) == 'cdata' then q = %s(p, %s) else", w.key,
         slots(w, node, t, "slot_of_bytes"), w.key)
   end
   local assign = w.after.takes_bytes and "q = %s end" or "local q = %s"
   if w.key == w.key_of_two then
      w:add(assign, ("%s(p, %s)"):format(slots(w, node, t, "slot_of_two"), w.key))
   else
      open_cache(w, node, t)
      w:add(assign,
         ("cache[%s] or %s(cache, p, %s)"):format(w.key, slots(w, node, t, "pane_slot"), w.key))
   end
   w:add("local s = %s.slots[q]", w:table(t, "pointer"))
end

--- Widen the span of a slot that had a value before. This comes last: nothing may fail after it.
local function widen_span(time)
   return ("if not is_new then if T < sp.first_ms then sp.first_ms = T end "
      .. "if T > sp.last_ms then sp.last_ms = T end end"):gsub("T", time)
end

--- Add the value in hand to slot s, whose first and last time the table knows.
---@param add function(w, node, t)
function M.add_with_time(w, node, t, add)
   -- Getting the span may allocate memory, so it comes before the record counts.
   w:add("local is_new, sp = s.kind == 0, %s.spans[q]", w:table(t, "pointer"))
   w:add("if is_new then sp.first_ms = %s sp.last_ms = %s end", w.time, w.time)
   w.at_end = widen_span(w.time)
   add(w, node, t)
   w:add(w.at_end)
   w.at_end = nil
end

--- Add the value in hand to a window's slot. The slot needs its times only where keys grow old by
--- event time, or results have it.
function M.add(w, node, t, add)
   if node.ages_by or keeps_time(node) then return M.add_with_time(w, node, t, add) end
   add(w, node, t)
end

--- Add the value in hand to the set of its key and pane. C also notes its time.
function M.add_to_set(w, node, t)
   local add, field, time = slots(w, node, t, "add_element"), field_of_set(node), w.time or "0"
   local read = field and ("%s(%s, %s)"):format(w:function_of(node), w.value, w.key)
   if field then -- it fails before the key does, as in other aggregates
      w:add("local text, size = %s(%s, %q)", w:constant("text_field", text_field), w.value, field)
      w:add("local other if not text then other = %s end", read)
   end
   open_cache(w, node, t)
   w:add("local set = cache[%s] or %s(cache, p, %s)", w.key, slots(w, node, t, "pane_slot"), w.key)
   if field then
      w:add("if not (text and C.mill_set_add_string(%s, set, %s, text, size)) then",
         w:table(t, "pointer"), time)
      w:add("%s(set, %s, text and %s or other) end", add, time, read)
   else
      w:add("%s(set, %s, %s)", add, time, w.value)
   end
   folds.end_when_full(w, t)
end

--- Read the window of a group. Results of running() and of windows over batches do not show it.
function M.begin_window(w, node)
   if keeps_time(node) then w:set_time("g.state.num") end
   if node.window.is_endless or node.window.is_by_batch then return end
   w:add("local ws, we = g.start_ms, g.end_ms local tm = we - 1")
   if node.window.shown_size then w:add("ws = we - %d", node.window.shown_size) end
   if type(node.window.place) == "function" then key_periods.check(w, node) end
   w.window, w.time = { first = "ws", last = "we" }, "tm"
end

--- The head of windows whose values C has merged.
M.MERGED = {
   write = function(w, node)
      M.begin_window(w, node)
      groups.read_value(w, node)
   end,
}

return M
