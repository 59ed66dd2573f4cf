-- One stateful operator over generated records, with one hot key or with a key for each record.
-- With the shape `random`, those keys come in no order, and expire after `kept` records.
-- Each row becomes a number, and each batch prints their sum: harness/growth.py knows the total.
local mill = require "tidemill"
local job = mill.job("growth")

local START_MS, STEP_MS = 20000 * 24 * 3600 * 1000, 10
local name, is_hot = mill.arg("job"), mill.arg("shape") == "hot"
local is_random = mill.arg("shape") == "random"
local kept_ms = tonumber(mill.arg("kept", "0")) * STEP_MS

--- How long an operator keeps a key.
local function kept(usual) return is_random and ("%dms"):format(kept_ms) or usual end

--- Different numbers below 2^32 give different results.
local function mix(n)
   for _ = 1, 3 do
      n = (n % 2 ^ 32 * 1664525 + 1013904223) % 2 ^ 32
      n = bit.bxor(n, bit.rshift(n, 15))
   end
   return n
end

--- A random key is as long as a UUID without its dashes.
local function key_of(n)
   if is_hot then return 0 end
   if not is_random then return n end
   local a = mix(n)
   return bit.tohex(a) .. bit.tohex(mix(a)) .. bit.tohex(mix(a + 1)) .. bit.tohex(mix(a + 2))
end

--- The records are the numbers from 0 on, one every STEP_MS.
local function numbers(max_delay)
   return job:rate_stream {
      rows_per_second = 1e9, rows = tonumber(mill.arg("records")),
      max_records_per_batch = tonumber(mill.arg("batch")),
   }:event_time(function(e) return START_MS + e.value * STEP_MS end, { max_delay = max_delay })
end

--- Unless the key is hot, so many records in a row have one key.
local function keyed(each, max_delay)
   return numbers(max_delay):map_to_pair(function(e)
      return key_of(math.floor(e.value / each)), e.value
   end)
end

local function one() return 1 end
local function value(_, v) return v end
local function length(_, list) return #list end
local function field_n(_, row) return row.n end
local function add(a, b) return a + b end
local function is_even(v) return v % 2 == 0 end
local function is_negative(v) return v < 0 end
local function is_odd(v) return v % 2 == 1 end

local WINDOWS = {
   tumbling = function(s) return s:tumbling(kept "100d") end,
   update = function(s) return s:tumbling("100d", { emit = "update" }) end,
   sliding = function(s) return s:sliding("30s", "10s") end,
   session = function(s) return s:session(kept "100d") end,
   running = function(s) return s:running() end,
}

local AGGREGATES = {
   count = function(w) return w:count():map(value) end,
   distinct = function(w) return w:distinct():map(value) end,
   list = function(w) return w:list():map(length) end,
   last = function(w) return w:last():map(one) end,
   aggregate = function(w)
      return w:aggregate { init = function() return 0 end, merge = add,
         add = function(n) return n + 1 end }:map(value)
   end,
   top = function(w) return w:top(3):map(length) end,
   percentiles = function(w)
      return w:summarize { n = mill.count(), p = mill.percentiles(nil, { 50, 99 }) }:map(field_n)
   end,
   summarize = function(w) return w:summarize { n = mill.distinct() }:map(field_n) end,
}

--- The even records, and the odd ones.
local function sides(max_delay)
   local all = keyed(2, max_delay)
   return all:filter(function(_, v) return is_even(v) end),
      all:filter(function(_, v) return is_odd(v) end)
end

local function join(how, options, max_delay)
   local left, right = sides(max_delay)
   return left[how](left, right, options):map(one)
end

--- It gives 1 for a record that finds the state which the records before it have left.
local function with_state(order, has_timers)
   local wait_ms = is_random and kept_ms or 60000
   return keyed(1, "10s"):map_with_state(function(_, v, state)
      if state.woke_at then return state:remove() end
      local count = state:get() or 0
      state:update(count + 1)
      if has_timers then state:wake_at(state.time + wait_ms) end
      return count == (is_hot and v or 0) and 1 or 0
   end, { order = order })
end

local function duplicates(options)
   return numbers():drop_duplicates(function(e) return key_of(e.value) end, options):map(one)
end

local function over_batches(...)
   return keyed(1):map_values(one):reduce_by_key_and_window(add, ...):map(value)
end

local JOBS = {
   nothing = function() return keyed(1):map(one) end,
   short_session = function() return keyed(1):session("1s"):count():map(value) end,
   fill = function()
      return keyed(1):tumbling("1s", { fill = 0, fill_for = "2s" }):count():map(value)
   end,
   corrections = function()
      return keyed(1):tumbling("1s", { correct_for = kept "100d" }):count():map(value)
   end,
   top_keys = function() return keyed(1):tumbling("100d"):count():top_keys(1):map(one) end,
   batch_window = function() return keyed(1):window("1d", "1d"):map(one) end,
   batch_reduce = function() return over_batches("1d", "1d") end,
   batch_inverse = function() return over_batches(function(a, b) return a - b end, "1d", "1d") end,
   running_ttl = function() return keyed(1):running { ttl = kept "1m" }:count():map(value) end,
   join = function() return join("join", { within = kept "10ms" }) end,
   join_waiting = function() return join("join", { within = "10ms" }, "100d") end,
   outer_join = function() return join("full_outer_join", { within = kept "10ms" }, "1m") end,
   join_until = function()
      return join("join", { within = "forever",
         until_time = function(v) return START_MS + (v + 1) * STEP_MS end })
   end,
   join_latest = function() return join("join_latest") end,
   state = function() return with_state("arrival") end,
   state_by_time = function() return with_state("time") end,
   timers = function() return with_state("arrival", true) end,
   timers_by_time = function() return with_state("time", true) end,
   drop_duplicates = function() return duplicates() end,
   drop_duplicates_within = function() return duplicates { within = kept "1m" } end,
   in_time_order = function() return keyed(1, kept "1m"):in_time_order():map(one) end,
   held = function() return keyed(1, "100d"):in_time_order():map(one) end,
   over = function()
      return keyed(1):over("100d"):summarize { n = mill.distinct(), sum = mill.sum(),
         low = mill.min() }:map(one)
   end,
   over_leaving = function() return keyed(1):over(kept "10m"):count_distinct():map(one) end,
   ewma = function() return keyed(1):ewma("1m"):map(one) end,
   match = function()
      return keyed(2):match({ { "a", is_even }, { "b", is_odd } }, { within = "1m" }):map(one)
   end,
   match_open = function()
      return keyed(1):match({ { "a", one }, { "b", is_negative } },
         { within = kept "200ms", partial = true }):map(one)
   end,
   match_long = function()
      return keyed(2):match({ { "a", one, times = { 1, math.huge } }, { "b", is_negative } },
         { within = "100d", one_at_a_time = true, partial = true })
         :map(function(m) return #m.a end)
   end,
   alert_held = function() return keyed(2, "100d"):alert { when = is_even }:map(one) end,
   alert = function() return keyed(2):alert { when = is_even }:map(one) end,
   lookup = function()
      return keyed(1):lookup(function(k) return k end,
         { file = mill.arg("database"), query = "SELECT 1 AS n WHERE ? >= 0" })
         :map(function(_, v) return v.answer.n end)
   end,
   update_state = function()
      return keyed(1):update_state_by_key(function(new, count) return (count or 0) + #new end)
         :map(value)
   end,
   snapshots = function()
      return keyed(1):map_with_state(function(_, _, state) state:update((state:get() or 0) + 1) end,
         { order = "arrival" }):state_snapshots():map(value)
   end,
}

local function rows()
   if JOBS[name] then return JOBS[name]() end
   local window, aggregate = name:match("^(%l+)_(%l+)$")
   return AGGREGATES[aggregate](WINDOWS[window](keyed(1)))
end

-- Rows that may be corrected cannot be added up.
local results = name == "corrections" and rows() or rows():reduce(add)
results:to_stdout()

return job
