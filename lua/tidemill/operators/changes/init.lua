local PAGE = "operators/changes.md"
local STREAM = "tidemill.Stream"

local stream = {
   latest = {
      summary = "Keeps the last value of each key as a changing row. A null withdraws the row.",
      parameters = { { "options?" } }, result = STREAM,
      options = {
         ttl = {
            type = "duration", min = 1, default = "forever", forever = true,
            help = "Withdraws a key's row after this long without a record, also from all later "
               .. "results. Uses event time if the stream has it, and otherwise the clock.",
         },
      },
      example = 'amounts:latest { ttl = "10m" }', page = PAGE .. "#latest",
      can = { packs_values = true },
   },
   debezium = {
      summary = "Turns Debezium's change events into the current rows of a table, as pairs of the "
         .. "primary key and the row.",
      parameters = { { "options" } }, result = STREAM,
      options = {
         key = {
            type = "any", shape = "string|string[]", required = true,
            help = "The column of the primary key, or a list of its columns. It may also have "
               .. 'fields of `source`, as in `{ "source.db", "id" }`.',
         },
         table = {
            type = "string", otherwise = "all tables",
            help = 'Keeps only the events of this table: `"orders"`, or with its database or '
               .. 'schema, as in `"shop.orders"` and `"shop.public.orders"`.',
         },
         schema = {
            type = "boolean", v2 = { default = true, keep = false },
            help = "Whether [values are converted](operators/changes.md#types-of-columns) to the "
               .. "types that an event's schema names.",
         },
         placeholder = {
            type = "string", otherwise = '`"__debezium_unavailable_value"`',
            help = "The connector's `unavailable.value.placeholder`, which stands for a large "
               .. "value that an update has left unchanged.",
         },
         one_table = {
            type = "boolean", default = false,
            help = "Whether an event replaces the row of its key even if that came from another "
               .. "table, as after a table or a database was renamed.",
         },
      },
      example = 'events:debezium { key = "id", table = "orders" }', page = PAGE .. "#debezium",
   },
   updates = {
      summary = "Turns changing rows into events: each new version of a row. Withdrawals are left "
         .. "out.",
      parameters = {}, result = STREAM, example = "amounts:running():sum():updates()",
      page = PAGE .. "#back-to-events", is = "operator", code = "updates", depends_on = "batches",
   },
   stamp = {
      summary = "Sets a field to the time at which a row got its present value, or an event came.",
      parameters = { { "field", "string" } }, result = STREAM, is = "operator", code = "stamp",
      example = 'events:stamp("changed_at")', page = PAGE .. "#stamp", depends_on = "batches",
   },
   changes = {
      summary = "Turns changing rows into events: a record `{key =, old =, new =}` for each key "
         .. "whose row is inserted, updated or withdrawn in a batch. Compare `old` and `new` to "
         .. "report a transition.",
      parameters = {}, result = STREAM, example = "amounts:running():sum():changes()",
      page = PAGE .. "#back-to-events", depends_on = "batches",
   },
}

return {
   summary = "Stores, aggregates and joins rows that are updated and deleted.",
   stages = {
      changes = "changes", changing_aggregates = "aggregates", changing_join = "join",
      changing_sessions = "aggregates", latest = "latest", shown = "shown",
   },
   derived = { "current_rows" },
   stores_rows = { "latest", "debezium" },
   code = { streams = "streams" },
   differences = {
      first_rows = {
         of = "events that go only into an inner join with a table",
         v1 = "while a new table is empty, they find no match.",
         v2 = "they wait for the first row of a new table.",
         write = "To end the wait sooner, set the job's `max_outage`.",
      },
      clock_in_rows = {
         of = "`mill.now()` or `os.time()` in a function of changing rows",
         v1 = "it is read only when a row changes, with a warning.", v2 = "it is refused.",
         write = "Write `mill.passed` or `mill.today`, or put `stamp` before the step.",
      },
      running_versions = {
         of = 'a step that cannot undo a row, after `running()` or `emit = "update"`',
         v1 = "it takes each new version for one more event.", v2 = "it is refused.",
         write = "Use `running()` or `top_keys`, or put `updates()` before the step.",
      },
      running_withdraws = {
         of = 'an output that appends, after `running()` or `emit = "update"` and further steps',
         v1 = "it gets each new version, and no withdrawal.",
         v2 = "it gets a null for a row that is withdrawn, and one row for each key.",
         write = "For each new version, put `updates()` before the output.",
      },
      running_refreshes = {
         of = 'a keyed output, after `running()` or `emit = "update"` and a function',
         v1 = "a row may stay as it was when the function is edited, or fails.",
         v2 = "an edit of the function corrects all rows, and a row for which it fails is deleted.",
         write = "No change is needed.",
      },
      outputs_sync = {
         of = "a keyed output of changing rows, after a restore, a lost table or an edit",
         v1 = "the job says that the target may be wrong, and names `tidemill sync`.",
         v2 = "the job syncs the target by itself. From a table that it has created, it deletes "
            .. "the rows that it does not have.",
         write = "If other programs add rows to that table, write `owns = false`.",
      },
      running_expires = {
         of = "an output, after `running { ttl = }` and a join, a union or a `lookup`",
         v1 = "the rows of an expired key are deleted.",
         v2 = "they stay. A `lookup`, or an outer join that would lose its match, is refused.",
         write = "To delete them, put `latest()` after the aggregate.",
      },
      running_history = {
         of = "a target's key that changes with a running result, or the peak of such results",
         v1 = "it gets a warning, since 0.3.0 kept the earlier versions.",
         v2 = "only the current rows count. What only a history needs is refused.",
         write = "Add `updates()` for all versions, or `latest()` for the current rows.",
      },
      withdrawn_records = {
         of = "an output without a key, of records that can be withdrawn",
         v1 = "it never shows that a record is withdrawn.", v2 = "it is refused.",
         write = "Give it pairs or a key, or put `updates()` or `changes()` before it.",
      },
      changes_by_key = {
         of = "`changes()`, if a key loses a row and gains another, as in an outer join",
         v1 = "it emits a withdrawal and an insert, with a warning.",
         v2 = "it emits one update.",
         write = "To tell apart rows that share a key, give each a key of its own.",
      },
      latest_of_rows = {
         of = "`latest()` of changing rows that may share a key",
         v1 = "it drops all but one row of each key.", v2 = "it is refused.",
         write = "Remove it, or write `running():last()`.",
      },
      events_with_windows = {
         of = "a join of events with windows that change",
         v1 = "each event matches all windows of its key.", v2 = "it is refused.",
         write = "On both sides, put the period in the key with `map_to_pair`. Then keep the "
            .. 'results with `updates():latest { ttl = "7d" }`.',
      },
      windows_with_rows = {
         of = "a join of final windows with windows that may change later",
         v1 = "a final result meets the rows of that moment.",
         v2 = "the results are changing rows, which follow both sides.",
         write = "Give the output a key. The state of the join must be rebuilt.",
      },
   },
   methods = { Stream = stream },
}
