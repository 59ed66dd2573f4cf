local STREAM, VALUE = "tidemill.Stream", "tidemill.Value"

local INITIAL = {
   type = "table", shape = "table<string, tidemill.Value>|tidemill.Value[][]",
   help = "The initial states, used only when the operator is new in the data directory. Write "
      .. "`{name = state}`, or a list of `{key, state}` for keys that are not strings.",
}

local COUNTS = [[
amounts:map_with_state(function(user, amount, state)
   state:update((state:get() or 0) + amount)
   return { user, state:get() }
end)]]

return {
   summary = "Keeps a state for each key.",
   differences = {
      null_duplicates = {
         of = "`drop_duplicates` by a list of names",
         v1 = "a record with a null in one of these fields is a dead letter.",
         v2 = "a null equals a null.",
         write = "To leave such records out, put a `filter` before it.",
      },
      latest_of_batches = {
         of = "`join_latest` with `updates()` or `changes()` on its right",
         v1 = "it warns that events may miss the version of their time.", v2 = "it is refused.",
         write = "Join the table itself, or compute the result with `map_with_state`.",
      },
      missed_duplicates = {
         of = "`drop_duplicates` with `within`, without event time",
         v1 = "a record that came during downtime goes on if it is read after `within`.",
         v2 = "a record that came during downtime is dropped if its key was known when the job "
            .. "stopped.",
         write = "To decide by the record's own time, put `event_time()` before it.",
      },
      reports_again = {
         of = "`map_with_state` after `changes()` or `updates()`, when an edit changes its meaning",
         v1 = "it follows `on_change`.",
         v2 = "it is not rebuilt unasked, because that would send its notices again.",
         write = "Choose with `--keep-state` or `--rebuild`.",
      },
      state_in_time_order = {
         of = "`map_with_state` after `event_time`, without `order`",
         v1 = "records are processed as they arrive, and `timeout` goes by the clock.",
         v2 = "records and `timeout` go by event time.",
         write = 'For the order of arrival, write `order = "arrival"`.',
      },
      late_repeats = {
         of = "`drop_duplicates` without `take_late`, before `late_records()`",
         v1 = "a late repeat of a counted record may be listed.",
         v2 = "it drops such repeats if a window lists the late records, and is otherwise refused.",
         write = "Choose with `take_late`.",
      },
   },
   stages = {
      snapshots = "snapshots", time_order = "time_order", update = "update",
      with_state = "with_state",
   },
   code = { packing_advice = "packing_advice" },
   classes = {
      State = {
         summary = "The state and the timers of a key, passed to the function of `map_with_state`.",
         fields = {
            time = {
               shape = "number", required = true,
               help = "The time of the record or timer, in ms. Without event time, a record's time "
                  .. "is the clock time.",
            },
            timing_out = {
               shape = "boolean", required = true,
               help = "Whether this is the call in which the key times out.",
            },
            woke_at = {
               shape = "number",
               help = "In a call by a timer: the time for which the timer was set.",
            },
            woke_for = { shape = VALUE, help = "In a call by a timer: the timer's name." },
         },
      },
   },
   methods = {
      Stream = {
         update_state_by_key = {
            summary = "Keeps a state for each key across batches, and emits (key, state). Every "
               .. "batch calls `f(values, state, key, time)` for all keys that have a state or new "
               .. "values.",
            parameters = {
               { "f", "fun(values: tidemill.Value[], state: tidemill.Value, key: tidemill.Value, "
                  .. "time: number): tidemill.Value?", "returns the new state; `nil` deletes it" },
               { "options?" },
            },
            result = STREAM,
            example = [[
amounts:update_state_by_key(function(values, count)
   return (count or 0) + #values
end)]],
            page = "operators/state.md#update_state_by_key",
            depends_on = "batches",
            can = {
               packs_values = true,
               if_slow = "it reads every key in each batch; map_with_state and running() read only "
                  .. "those that have records",
            },
            groups = { "migration" },
            options = {
               emit = {
                  type = "choice", default = "all", "all", "changed",
                  help = 'With `"all"`, each batch emits all keys with their states. With '
                     .. '`"changed"`, it emits only the keys whose state has changed.',
               },
               initial = INITIAL,
            },
         },
         map_with_state = {
            summary = "Calls `f(key, value, state)` for each pair, timer and timeout. Emits the "
               .. "result of `f`, or the records that `f` passes to its fourth parameter, `emit`. "
               .. "The state has the methods `get`, `update` and `remove`, and `wake_at` for "
               .. "timers.",
            parameters = {
               { "f", "fun(key: tidemill.Value, value: tidemill.Value, state: tidemill.State, "
                  .. "emit: fun(record_or_key: tidemill.Value, value?: tidemill.Value)): "
                  .. "tidemill.Value?, tidemill.Value?", "returns one record or pair, or nothing" },
               { "options?" },
            },
            result = STREAM,
            example = COUNTS,
            page = "operators/state.md#map_with_state",
            depends_on = "arrival",
            can = { packs_values = true },
            groups = { "migration" },
            options = {
               gives = {
                  type = "choice", default = "records", "records", "pairs",
                  help = 'With `"pairs"`, `f` returns a key and a value, or nothing.',
               },
               initial = INITIAL,
               order = {
                  type = "choice", "arrival", "time",
                  otherwise = '`"time"` after `event_time`, else `"arrival"`',
                  help = 'With `"time"`, records, timers and timeouts are processed [in event-time '
                     .. "order](operators/state.md#the-order-of-time).",
               },
               timeout = {
                  type = "duration", min = 1, forever = true, default = "forever",
                  help = "A key with a state times out if it has no record for longer than this.",
               },
            },
         },
         state_snapshots = {
            summary = "Emits all keys with their states after each batch. Must directly follow "
               .. "`map_with_state`.",
            parameters = {},
            result = STREAM,
            example = COUNTS .. ":state_snapshots()",
            page = "operators/state.md#all-states",
            depends_on = "batches",
            can = { packs_values = true },
         },
         in_time_order = {
            summary = "Buffers pairs until the watermark has passed them, and emits the pairs of "
               .. "each key sorted by event time.",
            parameters = {},
            result = STREAM,
            example = "amounts:in_time_order()",
            page = "operators/state.md#the-order-of-time",
         },
         drop_duplicates = {
            summary = "Emits the first record with each key and drops the others, across batches.",
            parameters = {
               { "f?", "string|string[]|fun(record: tidemill.Value): tidemill.Value",
                  "returns the key, or names its fields; by default the record is its own key" },
               { "options?" },
            },
            result = STREAM,
            example = 'events:drop_duplicates("url", { within = "1h" })',
            page = "operators/state.md#duplicates",
            depends_on = "arrival",
            options = {
               within = {
                  type = "duration", min = 0, default = "forever", forever = true,
                  help = "How long after an emitted record the same key counts as a duplicate. "
                     .. 'With `"forever"`, each key is emitted only once.',
               },
               order = {
                  type = "choice", "arrival", "time", otherwise = '`"arrival"`',
                  help = 'With `"arrival"`, the first record to arrive is emitted immediately. '
                     .. 'With `"time"`, the record with the earliest event time is emitted once '
                     .. "the watermark has passed it.",
               },
               take_late = {
                  type = "duration", min = 0,
                  otherwise = "long enough for the following window; `within` before `running()`",
                  help = "How far behind the watermark a record may be. Each key is kept for this "
                     .. "time in addition to `within`.",
               },
            },
         },
         join_latest = {
            summary = "Joins each value with the other stream's latest value for the same key, as "
               .. "of its event time. Emits (key, `{left =, right =}`); `right` is `nil` if there "
               .. "was none. The other stream may be a table.",
            parameters = { { "other", STREAM, "pairs with an event time: events, or a table" } },
            result = STREAM,
            example = "amounts:join_latest(others)",
            page = "operators/joins.md#join_latest",
            can = { packs_values = true },
         },
         open_version = {
            summary = "Tells `join_latest` that a row of its table has a new version.",
            is_hidden = true, is = "operator", code = "row_versions:open_version",
         },
      },
      State = {
         get = {
            summary = "Returns the key's state, or `nil`. Changes to a table are lost unless you "
               .. "call `update`.",
            parameters = {},
            result = VALUE,
            example = COUNTS,
            page = "operators/state.md#map_with_state",
         },
         exists = {
            summary = "Returns whether the key has a state.",
            parameters = {},
            result = "boolean",
            example = [[
amounts:map_with_state(function(user, amount, state)
   if state:exists() then return end
   state:update(true)
   return user .. " is new"
end)]],
            page = "operators/state.md#map_with_state",
         },
         update = {
            summary = "Sets the key's state. Raises an error after `remove` in the same call, and "
               .. "in a timeout call.",
            parameters = { { "value", VALUE, "the new state; not `nil`" } },
            example = COUNTS,
            page = "operators/state.md#map_with_state",
         },
         remove = {
            summary = "Deletes the key's state, and cancels its timers.",
            parameters = {},
            example = [[
amounts:map_with_state(function(user, amount, state)
   if amount == 0 then state:remove() else state:update(amount) end
end)]],
            page = "operators/state.md#map_with_state",
         },
         wake_at = {
            summary = "Sets a timer: when event time reaches `time`, the function is called for "
               .. "this key with a `nil` value. A stream without event time uses the clock. The "
               .. "key must have a state. Records of the same time come first. Count from "
               .. "`state.time`: a window's result has the time 1 ms before the window's end.",
            parameters = {
               { "time", "number|nil", "in ms since 1970; `nil` cancels the timer" },
               { "name?", VALUE, "anything that can be a key; a key has one timer of each name" },
            },
            example = [[
amounts:map_with_state(function(user, amount, state)
   if state.woke_at then return user .. " is idle" end
   state:update(amount)
   state:wake_at(state.time + 60000)
end, { order = "time" })]],
            page = "operators/state.md#timers",
         },
      },
   },
}
