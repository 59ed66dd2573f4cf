local PAGE = "operators/changes.md"
local STREAM = "tidemill.Stream"

local stream = {
   latest = {
      summary = "Keeps the last value of each key as a changing row. A null withdraws the row.",
      parameters = { { "options?" } }, result = STREAM,
      options = {
         ttl = {
            type = "duration", min = 1, otherwise = "rows are kept for ever",
            help = "Withdraws the row of a key that had no record for longer than this: by event "
               .. "time if the stream has one, else by the clock.",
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
            type = "string", otherwise = "all events are of one table",
            help = "Takes only the events whose `source.table` is this.",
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
         .. "that comes, changes or goes.",
      parameters = {}, result = STREAM, example = "amounts:running():sum():changes()",
      page = PAGE .. "#back-to-events",
   },
}

return {
   summary = "Follows rows that change: keeps them, sums them up and joins them.",
   stages = {
      changes = "changes", changing_aggregates = "aggregates", changing_join = "join",
      changing_sessions = "aggregates", latest = "latest", shown = "shown",
   },
   derived = { "current_rows" },
   code = { streams = "streams" },
   methods = { Stream = stream },
}
