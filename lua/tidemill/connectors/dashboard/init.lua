local EMPTIES_CHART = "the chart begins empty"
local DROPS_SERIES = "each series is missing until its next row"

local TO_DASHBOARD = {
   kind = {
      type = "choice", default = "table", "line", "bar", "table", "number", fixed = EMPTIES_CHART,
      help = "How the chart draws the rows.",
   },
   key = {
      type = "string", fixed = EMPTIES_CHART,
      help = "The field of a record that the chart takes as its key.",
   },
   value = {
      type = "string", fixed = EMPTIES_CHART,
      help = "The field of a record that the chart takes as its value.",
   },
   time = {
      type = "string", fixed = EMPTIES_CHART,
      otherwise = "the start of the row's window, or else the time of its batch",
      help = "The field of a record that the chart takes as its time, in ms.",
   },
   unit = {
      type = "string", fixed = EMPTIES_CHART,
      help = "A text after each number of a line, bar or number.",
   },
   keep = {
      type = "choice", "newest", "each", otherwise = "by stream", fixed = EMPTIES_CHART,
      help = 'With `"newest"`, the chart shows the newest batch or window that has rows. With '
         .. '`"each"`, rows stay until they are replaced, and a table has the newest first. Lines '
         .. "ignore it.",
   },
   rows = {
      type = "integer", min = 1, max = 1000, otherwise = "by kind", fixed = EMPTIES_CHART,
      help = "How many rows or keys the chart shows. It says when there are more.",
   },
   points = {
      type = "integer", default = 120, min = 2, max = 2000, fixed = EMPTIES_CHART,
      help = "How many times a line covers.",
   },
   threshold = {
      type = "any", shape = "number|string|table<string|integer, number|string>",
      help = "Draws a line at this number, in a chart of lines or bars. Or up to 8 with names: "
         .. "`{ warning = 300, critical = 500 }`. The axis includes them, and the highest is red.",
   },
}

local TO_METRICS = {
   labels = {
      type = "any", shape = "string|string[]", otherwise = "`key`", fixed = DROPS_SERIES,
      help = "The name of the key's label, or a list with a name for each part of the key. Of "
         .. "records that are not pairs, the fields that become labels.",
   },
   value = {
      type = "string", otherwise = "each number", fixed = DROPS_SERIES,
      help = "The only field of a record that becomes a series.",
   },
   help = {
      type = "string", default = "The rows of to_metrics.",
      help = "A line that describes the metric.",
   },
   keep = {
      type = "choice", "newest", "each", otherwise = "by stream",
      help = '[As for a chart](connectors/dashboard.md#to_dashboard). With `"newest"`, a key that '
         .. "the newest window or batch lacks loses its series.",
   },
   expire_after = {
      type = "string", otherwise = "by stream",
      help = "A duration: a series that gets no row for this long, while the job runs, is removed. "
         .. 'Or `"never"`.',
   },
   max_series = {
      type = "integer", default = 10000, min = 1, max = 200000,
      help = "The most series. Beyond it, rows of new keys are left out.",
   },
}

return {
   summary = "Shows rows as live charts and as metrics.",
   kinds = { output = { "to_dashboard", "to_metrics" } },
   methods = {
      Stream = {
         to_dashboard = {
            summary = "Draws the rows as a live chart on the page of `--http`.",
            parameters = {
               { "title", "string", "of the chart; no other chart of the job may have it" },
               { "options?" },
            },
            result = "tidemill.Stream",
            options = TO_DASHBOARD,
            example = 'amounts:to_dashboard("Amounts", { kind = "bar", unit = "EUR" })',
            page = "connectors/dashboard.md#to_dashboard",
            is = "output", code = "charts",
            can = {
               delivery = "exactly once", in_cluster = "own", shows_chart = true,
               delivery_note = "After a run without `--http`, a chart begins empty.",
            },
         },
         to_metrics = {
            summary = "Puts the newest values of the stream into `/metrics`, for Prometheus.",
            parameters = {
               { "name", "string", "of the metric; one that ends in `_total` is a counter" },
               { "options?" },
            },
            result = "tidemill.Stream",
            options = TO_METRICS,
            example = 'amounts:to_metrics("shop_amount", { labels = "user" })',
            page = "connectors/dashboard.md#to_metrics",
            is = "output", code = "metrics",
            can = {
               delivery = "exactly once", in_cluster = "own", shows_metrics = true,
               delivery_note = "After a run without `--http`, a series waits for its next row.",
            },
         },
      },
   },
}
