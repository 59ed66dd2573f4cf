local PAGE = "operators/changes.md"
local STREAM = "tidemill.Stream"

local stream = {
   latest = {
      summary = "Keeps the last value of each key as a changing row. A null withdraws the row.",
      parameters = { { "options?" } }, result = STREAM,
      options = {
         ttl = {
            type = "duration", min = 1, otherwise = "rows are kept forever",
            help = "Withdraws a key's row after this long without a record. Uses event time if "
               .. "the stream has it, and otherwise the clock.",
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
            help = "The column of the primary key, or a list of its columns.",
         },
         table = {
            type = "string", otherwise = "all events belong to one table",
            help = "Keeps only the events whose `source.table` has this value.",
         },
      },
      example = 'events:debezium { key = "id", table = "orders" }', page = PAGE .. "#debezium",
   },
   updates = {
      summary = "Turns changing rows into events: each new version of a row. Withdrawals are left "
         .. "out.",
      parameters = {}, result = STREAM, example = "amounts:running():sum():updates()",
      page = PAGE .. "#back-to-events", is = "operator", code = "updates",
   },
   changes = {
      summary = "Turns changing rows into events: a record `{key =, old =, new =}` for each row "
         .. "that is inserted, updated or withdrawn.",
      parameters = {}, result = STREAM, example = "amounts:running():sum():changes()",
      page = PAGE .. "#back-to-events",
   },
}

return {
   summary = "Stores, aggregates and joins rows that are updated and deleted.",
   stages = {
      changes = "changes", changing_aggregates = "aggregates", changing_join = "join",
      changing_sessions = "aggregates", latest = "latest", shown = "shown",
   },
   derived = { "current_rows" },
   code = { streams = "streams" },
   methods = { Stream = stream },
}
