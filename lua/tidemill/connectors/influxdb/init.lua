local PAGE = "connectors/influxdb.md"

local POINTS = {
   summary = "How rows become points.",
   page = PAGE .. "#rows-and-points",
   options = {
      measurement = {
         type = "string", otherwise = "each record is a whole point",
         help = "The measurement of all rows.",
      },
      key = {
         type = "any", shape = "string|string[]", otherwise = '`"key"`',
         help = "The tag name for the key of a pair. If the key is a list, a list of tag names in "
            .. "the same order.",
      },
      tags = { type = "any", shape = "string|string[]", help = "The fields that become tags." },
      time = {
         type = "string",
         otherwise = "the window's start, the event time, the field `time`, or the batch time",
         help = "The field with the point's time, in any form that `mill.time` reads.",
      },
      types = {
         type = "table", shape = 'table<string, "float"|"integer"|"unsigned">',
         help = 'The [types](' .. PAGE .. '#types) of numbers, by field: `{ count = "integer" }`.',
      },
      timeout = { type = "duration", default = "30s", help = "How long a request may take." },
   },
}

local TO_INFLUXDB = {
   summary = "Writes each row as a point to InfluxDB.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'events:to_influxdb { url = "http://127.0.0.1:8086", database = "a", '
      .. 'measurement = "b" }',
   page = PAGE,
   is = "output", code = "output:to_influxdb",
   can = {
      delivery = "exactly once", needs_server = true, in_cluster = "forwarded",
      delivery_note = "A resent point has the same tags and time, so it overwrites the first copy.",
   },
   groups = { "connector_output", "http", "points" },
   options = {
      database = { type = "string", help = "The database, for the version 1 API." },
      retention_policy = {
         type = "string", otherwise = "the default of `database`", help = "The retention policy.",
      },
      bucket = { type = "string", help = "The bucket, for the version 2 API." },
      org = { type = "string", help = "The organization of `bucket`." },
      token = { type = "secret", help = "Sent as `Authorization: Token TOKEN`." },
   },
}

local TO_VICTORIAMETRICS = {
   summary = "Writes the numbers of each row as samples to VictoriaMetrics.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'events:to_victoriametrics { url = "http://127.0.0.1:8428", measurement = "events" }',
   page = PAGE .. "#victoriametrics",
   is = "output", code = "output:to_victoriametrics",
   can = {
      delivery = "at least once", needs_server = true, in_cluster = "forwarded",
      delivery_note = "Exactly once with `-dedup.minScrapeInterval=1ms`. The server acknowledges "
         .. "samples before it stores them, so a server crash loses the last few seconds.",
   },
   groups = { "connector_output", "http", "points" },
}

return {
   summary = "Writes points to InfluxDB and VictoriaMetrics.",
   needs = { "connectors/lua" },
   groups = { points = POINTS },
   differences = {
      influx_event_time = {
         of = "`to_influxdb` or `to_victoriametrics` after `event_time`, without `time`",
         v1 = "a point gets the field `time`, or else the batch time and a warning.",
         v2 = "a point gets the event time.",
         write = 'To keep the field, write `time = "time"`.',
      },
   },
   methods = { Stream = { to_influxdb = TO_INFLUXDB, to_victoriametrics = TO_VICTORIAMETRICS } },
}
