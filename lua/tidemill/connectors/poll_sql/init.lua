local PAGE = "connectors/poll_sql.md"

local POLL_SQL = {
   summary = "Reads the rows of a query in the order of a growing column, and then polls "
      .. "PostgreSQL or SQLite for new ones.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:poll_sql { file = "shop.db", query = "SELECT * FROM orders", cursor = "id" }',
   page = PAGE,
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, sender_keeps = true,
      delivery_note = "A row must be written within `overlap` after it got its cursor. On "
         .. "PostgreSQL, its commit may come at any time.",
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
         help = "The column that grows: an id, or the time of a row's last change.",
      },
      key = {
         type = "any", shape = "string|string[]", otherwise = "the cursor must be unique",
         help = "The column or columns that tell rows with the same cursor apart.",
      },
      overlap = {
         type = "duration", min = 0, otherwise = '`"10s"`; none for SQLite without `key`',
         help = "For how long the job looks for [rows that commit out of order](" .. PAGE
            .. "#rows-that-commit-out-of-order).",
      },
      max_wait = {
         type = "duration", min = 0, otherwise = "no limit",
         help = "PostgreSQL: how long to wait for open transactions after `overlap`.",
      },
      every = { type = "duration", default = "1s", help = "The pause after the last row." },
      page_rows = {
         type = "integer", default = 1000, min = 1, max = 3000,
         help = "How many rows one statement reads.",
      },
   },
}

return {
   summary = "Polls a query of PostgreSQL or SQLite by a cursor.",
   needs = { "connectors/lua" },
   methods = { Job = { poll_sql = POLL_SQL } },
}
