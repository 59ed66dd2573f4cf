local PAGE = "connectors/poll_sql.md"

local POLL_SQL = {
   summary = "Reads the rows of a PostgreSQL or SQLite query in the order of an increasing "
      .. "column, and then polls for new rows.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:poll_sql { file = "shop.db", query = "SELECT * FROM orders", cursor = "id" }',
   page = PAGE,
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, sender_keeps = true,
      delivery_note = "A row must be written within `overlap` after its cursor value was "
         .. "assigned. On PostgreSQL, it may be committed at any later time.",
   },
   groups = { "connector_source", "database" },
   options = {
      format = { type = "choice", default = "json", "json", help = "Rows are always JSON." },
      url = { type = "secret", help = 'PostgreSQL: `"postgres://USER@HOST/DATABASE"`.' },
      file = { type = "string", help = "SQLite: the path of the database." },
      query = {
         type = "string", required = true,
         help = "A SELECT without parameters. The job adds the condition, the order and the limit.",
      },
      cursor = {
         type = "string", required = true,
         help = "A column whose values increase: an id, or the time of a row's last change.",
      },
      key = {
         type = "any", shape = "string|string[]", otherwise = "the cursor must be unique",
         help = "The column or columns that distinguish rows with the same cursor value.",
      },
      overlap = {
         type = "duration", min = 0, otherwise = '`"10s"`; none for SQLite without `key`',
         help = "For how long the job looks for [rows that commit out of order]"
            .. "(connectors/poll_sql.md#rows-that-commit-out-of-order).",
      },
      max_wait = {
         type = "duration", min = 0, default = "forever", forever = true,
         help = "PostgreSQL: how long to wait for open transactions after `overlap`.",
      },
      every = {
         type = "duration", default = "1s",
         help = "How long to wait after the last row before polling again.",
      },
      max_rows = {
         type = "integer", default = 1000, min = 1, max = 3000, was = "page_rows",
         help = "How many rows one statement reads.",
      },
   },
}

return {
   summary = "Polls a PostgreSQL or SQLite query for new rows.",
   needs = { "connectors/lua" },
   methods = { Job = { poll_sql = POLL_SQL } },
}
