return {
   summary = "Reads access logs, logfmt, syslog, container logs, and lines that match a pattern.",
   kinds = { format = { "pattern", "access_log", "logfmt", "syslog", "cri", "docker" } },
   code = { formats = "input" },
   formats = {
      pattern = { order = 3, has_values = true, takes_record_begins = true,
         has_fixed_fields = true, takes_pattern = true, group = "line_pattern" },
      access_log = { order = 4, has_types_with = "extra", needs_names = true,
         has_fixed_fields = true, is_one_line = true, group = "access_log" },
      logfmt = { order = 6, has_types = true, is_one_line = true },
      syslog = { order = 7, has_dates = true, takes_record_begins = true, time_field = "time",
         group = "syslog_input" },
      cri = { order = 8, joins_lines = true, takes_record_begins = true },
      docker = { order = 9, joins_lines = true, takes_record_begins = true },
   },
   differences = {
      syslog_repeats = {
         of = "syslog input without `repeats`",
         v1 = "`message repeated 3 times` is one record.",
         v2 = "`message repeated 3 times` is three records.",
         write = "To keep one, write `repeats = false`.",
      },
   },
   groups = {
      access_log = {
         summary = 'Options of `format = "access_log"`.',
         page = "formats/logs.md#fields-that-a-server-adds",
         options = {
            extra = {
               type = "table", shape = "string[]", of_format = "access_log",
               otherwise = "available unparsed as `rest`",
               help = "Names for the fields that a server adds to each line, in their order: "
                  .. '`{ "request_time" }`. At most 50.',
            },
            load_balancer = {
               type = "boolean", of_format = "access_log",
               otherwise = "`true` if the script reads one of these fields",
               help = "Includes all [AWS load balancer "
                  .. "fields](formats/logs.md#load-balancers-of-aws) in each record.",
            },
         },
      },
      syslog_input = {
         summary = 'Options of `format = "syslog"`.',
         page = "formats/logs.md#repeated-messages",
         options = {
            repeats = {
               type = "boolean", of_format = "syslog", otherwise = "`true`",
               help = "Expands `message repeated 3 times: [ text]` into three records with the "
                  .. "message `text`. `false` keeps it as one record.",
            },
         },
      },
      line_pattern = {
         summary = 'Options of `format = "pattern"`.',
         page = "formats/logs.md#patterns",
         options = {
            padded = {
               type = "boolean", of_format = "pattern", otherwise = "`false`",
               help = "Lets a space in the pattern match one or more spaces, as in `INFO  [main]`.",
            },
            pattern = { -- no of_format: some sources choose files or topics by it
               type = "string", otherwise = 'required with `format = "pattern"`',
               help = 'The layout of a line, with a name in place of each field: `"<ip> '
                  .. '[<time:time>] <_>"`.',
            },
         },
      },
   },
}
