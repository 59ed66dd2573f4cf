local NULLS = "databases.md#nulls-and-missing-fields"

return {
   summary = "Options for outputs that can be down, and for databases.",
   kinds = { query = {} },
   differences = {
      database_values = {
         of = "a `char(n)` or `money` column of PostgreSQL",
         v1 = "its value is a text with the padding, or with a currency. The job warns.",
         v2 = "a `char(n)` has no padding, and `money` is a number. In the move, a followed table "
            .. "with such a column is read again. A state that keeps one is rebuilt, or the move "
            .. "is refused.",
         write = "In a query, `concat(column)` gives the old text.",
      },
      key_columns = {
         of = "a pair's key that does not fit an output's `key`",
         v1 = "it fills the first columns, also over fields of those names.",
         v2 = "it is refused; so is an SQL row whose key and field differ in a key column.",
         write = "Give the key one part for each column, or put `values()` before the output.",
      },
      table_keys = {
         of = "an SQL table whose key lacks the window, or changing rows into one without a key",
         v1 = "each window replaces the last, or each version is appended.",
         v2 = "it is refused.",
         write = 'Complete `key`; or write `keep = "last"` for windows, `updates()` for versions.',
      },
      empty_updates = {
         of = 'an empty CSV field with a type, into a table with `missing = "keep"`',
         v1 = "the stored value stays.",
         v2 = "it writes NULL over the stored value.",
         write = "To keep the value, give the source `null = false`.",
      },
      quiet_outputs = {
         of = "an SQL column that gets its default or is generated, a table that is missing at "
            .. "the start, `exactly_once = false`, or charts without `--http`",
         v1 = "the job warns.",
         v2 = "the job does not warn.",
         write = "No change is needed.",
      },
   },
   groups = {
      backlog = {
         summary = "How many rows may wait for an output that is down or slow.",
         page = "backlogs.md#options",
         options = {
            backlog = {
               type = "size", otherwise = '`"1GiB"`',
               help = "The maximum size of this output's unsent rows in the data directory.",
            },
            when_full = {
               type = "choice", "pause", "drop_oldest", otherwise = '`"pause"`',
               help = 'What happens when the backlog is full. `"pause"` stops reading input. '
                  .. '`"drop_oldest"` drops the oldest rows, and counts them.',
            },
         },
      },
      database = {
         summary = "The login and the timeout for a database server.",
         page = "databases.md#connecting",
         options = {
            password = {
               type = "secret",
               help = "A [`mill.secret`](jobs.md#secrets). A plain password is refused, here and "
                  .. "in the URL, because the script is stored in the data directory.",
            },
            timeout = {
               type = "duration", default = "1m",
               help = "How long to wait for a response or for a locked database file. After that, "
                  .. "the job warns and reconnects.",
            },
         },
      },
      sql = {
         summary = "How rows are written to an SQL table.",
         page = "databases.md#sql-tables",
         groups = { "backlog" },
         options = {
            table = { type = "string", required = true, help = "The case-sensitive table name." },
            key = {
               type = "any", shape = "string|string[]", otherwise = "rows are appended",
               help = "The column or columns of a primary key or unique index. A new row replaces "
                  .. "the stored row with the same key.",
            },
            keep = {
               type = "choice", "last", otherwise = "`key` must have the window",
               help = "Allows a `key` without the window. Each window then replaces the last one.",
            },
            local_times = {
               type = "boolean", otherwise = "`true`",
               help = "With `false`, window bounds are in UTC even in a column for [local "
                  .. "times](databases.md#types).",
            },
            value = {
               type = "string",
               help = "Writes the whole value to this column, instead of one column per field.",
            },
            columns = {
               type = "table", otherwise = "from the rows",
               shape = 'table<string, "string"|"integer"|"number"|"decimal"|"boolean"|"time"|'
                  .. '"json"|"bytes">',
               help = "The columns to write, with their [types](databases.md#types), such as `{ "
                  .. 'item = "string", count = "integer" }`. Other fields are ignored.',
            },
            units = {
               type = "table", shape = 'table<string, "days"|"s"|"ms"|"us"|"ns">',
               otherwise = "guessed",
               help = "The [unit of numbers](databases.md#numbers-as-times) written to time "
                  .. 'columns, such as `{ joined = "days", seen = "us" }`.',
            },
            nulls = {
               type = "choice", "default", "keep", otherwise = '`"default"`',
               help = '`"keep"` writes [a null](' .. NULLS .. ") as NULL, even if its column has a "
                  .. "default.",
            },
            missing = {
               type = "choice", "default", "keep", otherwise = '`"default"`',
               help = 'With `"keep"`, a row changes only the columns [for which it has fields]('
                  .. NULLS .. "). Requires `key`.",
            },
            create = {
               type = "boolean", otherwise = "`false`",
               help = "Creates a missing table, and adds missing columns. Without it, or if that "
                  .. "fails, the job [prints the statement]"
                  .. "(databases.md#a-missing-table-or-column).",
            },
            owns = {
               type = "boolean", otherwise = "true if the job has created the table",
               help = "Whether only this output writes there, so that [a sync](sync.md) may "
                  .. "delete rows that the job does not have.",
            },
            id = {
               type = "string",
               help = "Distinguishes two outputs of a job whose tables have the same name.",
            },
         },
      },
      query = {
         summary = "A `mill.table` whose rows come from a query.",
         page = "databases.md#a-query-as-a-table",
         groups = { "table_lookup", "database" },
         options = {
            query = { type = "string", help = "The SELECT statement. It runs read-only." },
            refresh = {
               type = "duration", default = "forever", forever = true,
               help = "How long to wait before running the query again. The job keeps running "
                  .. "during the query, and switches to the new rows between two batches. If the "
                  .. 'table [corrects rows](tables.md#correcting-rows), the default is `"1m"`.',
            },
            sample = {
               type = "string",
               help = "A CSV or JSON file that `tidemill test` reads instead of the database. It "
                  .. "needs `key`, a range or a network.",
            },
         },
      },
   },
}
