local CONNECTOR = {
   summary = "Declares a source or an output that is written in Lua, for `job:from` and "
      .. "`stream:to`.",
   parameters = { { "options" } },
   result = "tidemill.Connector",
   options = {
      name = {
         type = "string", required = true,
         help = "The name used in messages and in the data directory.",
      },
      version = {
         type = "integer", default = 1,
         help = "Increase this when stored positions become incompatible. The source then "
            .. "[reads from the start](sources.md#positions).",
      },
      summary = { type = "string", help = "A one-sentence description." },
      options = {
         type = "table", shape = "table<string, string|table>",
         help = "[The options](connectors/lua.md#options-and-secrets) that a job can pass to it.",
      },
      check = {
         type = "function", shape = "fun(o: table)",
         help = "`check(o)` runs when the script is loaded. Raise an error to reject the options.",
      },
      target = {
         type = "function", shape = "fun(o: table): string?",
         otherwise = "a source's `url`, without its login and query",
         help = "`target(o)` returns the name of the resource that is read or written. Each "
            .. "target has its own position or mark.",
      },
      open = {
         type = "function", shape = "fun(o: table, net: table)",
         help = "`open(o, net)` runs before the first call, and again after each error.",
      },
      format = {
         type = "any", shape = "string|table", default = "json",
         help = "The default [format](formats.md) of the source's records.",
      },
      read = {
         type = "function",
         shape = "fun(o: table, position: any, net: table, give: fun(records: any, position: any))",
         help = "`read(o, position, net, give)` makes it [a source](connectors/lua.md#a-source).",
      },
      recognize = {
         type = "function",
         shape = 'fun(o: table, position: any, net: table): boolean|"suspect"|nil, string?',
         help = "`recognize(o, position, net)` returns whether the server has [the data of the "
            .. "position](connectors/lua.md#recognizing-the-data).",
      },
      ack = {
         type = "function", shape = "fun(o: table, position: any, net: table)",
         help = "`ack(o, position, net)` runs when all records passed to `give` are on disk.",
      },
      send = {
         type = "function", shape = "fun(o: table, rows: any[], batch: table, net: table)",
         help = "`send(o, rows, batch, net)` makes it [an output](connectors/lua.md#an-output).",
      },
      encode = {
         type = "function", shape = "fun(o: table, value: any, key: any, window: table?): any",
         otherwise = "a line of JSON",
         help = "`encode(o, value, key, window)` returns a row for `send`: a string or a table.",
      },
      key = {
         type = "function", shape = "fun(o: table, value: any, key: any, window: table?): any",
         help = "`key(o, value, key, window)` returns the string or number by which the target "
            .. "[replaces rows](connectors/lua.md#changing-rows).",
      },
      order = {
         type = "function", shape = "fun(o: table, row: any): any",
         otherwise = "`key`, or the key of a pair",
         help = "`order(o, row)` returns a string or a number. Rows with the same one keep their "
            .. "order when one of them [must wait](connectors/lua.md#answers-for-each-row).",
      },
      recipients = {
         type = "function", shape = "fun(o: table): string[]",
         help = "`recipients(o)` returns the names of those who each get every row, and who "
            .. "[can wait](connectors/lua.md#answers-for-each-row) separately.",
      },
      effect = {
         type = "choice", "appends", "replaces", "acts",
         otherwise = '`"replaces"` with `key`, else `"appends"`',
         help = 'How a row affects the target, for `diff` and `repair`. Use `"acts"` if a row '
            .. "triggers an action, such as paging someone.",
      },
      max_rows = {
         type = "integer", min = 1, max = 1000000,
         help = "The default of the output's option `max_rows`.",
      },
      read_mark = {
         type = "function", shape = "fun(o: table, name: string, net: table): string?",
         help = "`read_mark(o, name, net)` returns [the mark](connectors/lua.md#marks), or nil.",
      },
      put_mark = {
         type = "function", shape = "fun(o: table, name: string, mark: string, net: table)",
         help = "`put_mark(o, name, mark, net)` stores the mark.",
      },
   },
   example = 'local quiet = mill.connector { name = "quiet", send = function() end }',
   page = "connectors/lua.md#the-declaration",
}

local PARAMETERS = {
   { "connector", "tidemill.Connector", "from `mill.connector`" },
   { "settings?", "table", "the options of the connector, and those of this method" },
}

local FROM = {
   is = "source", code = "nodes:from",
   summary = 'Reads from a connector that is written in Lua. The job needs `allow = {"net"}`.',
   parameters = PARAMETERS,
   result = "tidemill.Stream",
   groups = { "connector_source" },
   example = 'job:from(mill.connector { name = "quiet", read = function() end })',
   page = "connectors/lua.md#a-source",
   can = {
      delivery = "exactly once",
      delivery_note = "The server must be able to resume from a position. With only `ack`, at "
         .. "least once.",
      allow = "net", needs_server = true,
   },
}

local TO = {
   is = "output", code = "nodes:to",
   summary = 'Writes to a connector that is written in Lua. The job needs `allow = {"net"}`.',
   parameters = PARAMETERS,
   result = "tidemill.Stream",
   groups = { "connector_output" },
   example = 'events:to(mill.connector { name = "quiet", send = function() end })',
   page = "connectors/lua.md#an-output",
   can = {
      delivery = "at least once",
      delivery_note = "Exactly once if the connector stores a mark with the rows.",
      allow = "net", needs_server = true, in_cluster = "forwarded",
   },
}

local ID = {
   type = "string",
   help = "Distinguishes two sources or outputs that have the same target.",
}

return {
   summary = "Sources and outputs that you write in Lua.",
   kinds = { receiver = { "from" }, output = { "to" }, statement = {} },
   code = { mill = "functions" },
   differences = {
      rejected_rows = {
         of = "`to_email`, `to_nats` or `to_influxdb`, if the server rejects every row",
         v1 = "rows go to `refused/` if the server blames their content, subject or point.",
         v2 = "the rows wait until the server takes one, and `--once` fails.",
         write = "To give them up, use `--skip-epoch`.",
      },
   },
   classes = { Connector = { summary = "A source or an output in Lua, from `mill.connector`." } },
   groups = {
      connector_source = {
         summary = "Options of every source written in Lua.",
         page = "connectors/lua.md#options-of-the-job",
         groups = { "format", "batch_size" },
         options = { id = ID },
      },
      connector_output = {
         summary = "Options of every output written in Lua.",
         page = "connectors/lua.md#options-of-the-job",
         groups = { "backlog" },
         options = {
            id = ID,
            max_rows = {
               type = "integer", default = 1000, min = 1, max = 1000000,
               help = "The maximum number of rows to send at a time.",
            },
         },
      },
   },
   methods = { mill = { connector = CONNECTOR }, Job = { from = FROM }, Stream = { to = TO } },
}
