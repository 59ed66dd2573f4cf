local EMPTIES_CHART = "the chart begins empty"
local DROPS_SERIES = "each series is missing until its next row"

local TO_DASHBOARD = {
   kind = {
      type = "choice", default = "table", "line", "bar", "table", "number", fixed = EMPTIES_CHART,
      help = "How the chart draws the rows.",
   },
   key = {
      type = "string", fixed = EMPTIES_CHART,
      help = "The record field to use as the key.",
   },
   value = {
      type = "string", fixed = EMPTIES_CHART,
      help = "The record field to use as the value.",
   },
   time = {
      type = "string", fixed = EMPTIES_CHART,
      otherwise = "the start of the row's window, or else the time of its batch",
      help = "The record field to use as the time, in ms.",
   },
   unit = {
      type = "string", fixed = EMPTIES_CHART,
      help = "A unit to show after each value, in line, bar and number charts.",
   },
   keep = {
      type = "choice", "newest", "each", otherwise = "depends on the stream", fixed = EMPTIES_CHART,
      help = 'With `"newest"`, the chart shows only the newest batch or window that has rows. '
         .. 'With `"each"`, rows stay until they are replaced, and a table lists the newest '
         .. "first. Line charts ignore this option.",
   },
   rows = {
      type = "integer", min = 1, max = 1000, otherwise = "depends on `kind`", fixed = EMPTIES_CHART,
      help = "How many rows or keys to show. The chart indicates when there are more.",
   },
   points = {
      type = "integer", default = 120, min = 2, max = 2000, fixed = EMPTIES_CHART,
      help = "How many points in time a line chart shows.",
   },
   threshold = {
      type = "any", shape = "number|string|table<string|integer, number|string>",
      help = "Draws a threshold in a line or bar chart: one number, or up to 8 named ones such as "
         .. "`{ warning = 300, critical = 500 }`. The highest is red. The axis extends to "
         .. "include them, unless that would flatten the lines; such a threshold is named under "
         .. "the chart.",
   },
}

local TO_METRICS = {
   labels = {
      type = "any", shape = "string|string[]", otherwise = "`key`", fixed = DROPS_SERIES,
      help = "For pairs: the label name for the key, or a list with a name for each part of the "
         .. "key. For records: the fields that become labels.",
   },
   value = {
      type = "string", otherwise = "each number", fixed = DROPS_SERIES,
      help = "Export only this field of each record.",
   },
   help = {
      type = "string", default = "The rows of to_metrics.",
      help = "A line that describes the metric.",
   },
   keep = {
      type = "choice", "newest", "each", otherwise = "depends on the stream",
      help = '[As for a chart](connectors/dashboard.md#to_dashboard). With `"newest"`, a series '
         .. "is removed if its key is missing from the newest window or batch.",
   },
   ttl = {
      type = "duration", forever = true, takes_never = true,
      otherwise = "depends on the stream", was = "expire_after",
      help = "A series is removed after the job has run this long without a row for it.",
   },
   max_series = {
      type = "integer", default = 10000, min = 1, max = 200000,
      help = "The maximum number of series. Beyond it, rows with new keys are skipped.",
   },
}

return {
   summary = "Shows rows as live charts and as metrics.",
   kinds = { output = { "to_dashboard", "to_metrics" } },
   methods = {
      Stream = {
         to_dashboard = {
            summary = "Draws the rows as a live chart on the web page that `--http` serves.",
            parameters = {
               { "title", "string", "the chart's title, unique within the job" },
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
            summary = "Exports the newest values of the stream at `/metrics`, for Prometheus.",
            parameters = {
               { "name", "string", "the metric's name; the suffix `_total` makes it a counter" },
               { "options?" },
            },
            result = "tidemill.Stream",
            options = TO_METRICS,
            example = 'amounts:to_metrics("shop_amount", { labels = "user" })',
            page = "connectors/dashboard.md#to_metrics",
            is = "output", code = "metrics",
            can = {
               delivery = "exactly once", in_cluster = "own", shows_metrics = true,
               delivery_note = "After a run without `--http`, a series is missing until its next "
                  .. "row.",
            },
         },
      },
   },
}
