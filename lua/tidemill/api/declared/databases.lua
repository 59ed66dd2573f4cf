local NULLS = "databases.md#nulls-and-missing-fields"

return {
   summary = "Options for outputs that can be down, and for databases.",
   kinds = { query = {} },
   groups = {
      backlog = {
         summary = "How many rows may wait for an output that is down or slow.",
         page = "backlogs.md#options",
         options = {
            backlog = {
               type = "size", otherwise = '`"1GiB"`',
               help = "How many bytes may wait for this output in the data directory.",
            },
            when_full = {
               type = "choice", "pause", "drop_oldest", otherwise = '`"pause"`',
               help = 'What a full backlog does. `"pause"` takes no more input. `"drop_oldest"` '
                  .. "drops the oldest rows, and counts them.",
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
                  .. "in the URL, because the data directory keeps the script.",
            },
            timeout = {
               type = "duration", default = "1m",
               help = "How long the database may be silent, or its file locked. Then the job "
                  .. "warns, and connects again.",
            },
         },
      },
      sql = {
         summary = "How rows go into a table of an SQL database.",
         page = "databases.md#sql-tables",
         groups = { "backlog" },
         options = {
            table = { type = "string", required = true, help = "The table's name, in exact case." },
            key = {
               type = "any", shape = "string|string[]", otherwise = "rows are appended",
               help = "A column, or a list of columns, with a primary key or a unique index. A row "
                  .. "replaces the one with the same key.",
            },
            value = {
               type = "string", help = "A column that gets each value whole, even one with fields.",
            },
            columns = {
               type = "table", otherwise = "from the rows",
               shape = 'table<string, "string"|"integer"|"number"|"decimal"|"boolean"|"time"|'
                  .. '"json"|"bytes">',
               help = "Names with [types](databases.md#types), such as "
                  .. '`{ item = "string", count = "integer" }`. Other fields are left out.',
            },
            units = {
               type = "table", shape = 'table<string, "days"|"s"|"ms"|"us"|"ns">',
               otherwise = "by size",
               help = "The [unit of numbers](databases.md#numbers-as-times) in columns of times, "
                  .. 'such as `{ joined = "days", seen = "us" }`.',
            },
            nulls = {
               type = "choice", "default", "keep", otherwise = '`"default"`',
               help = '`"keep"` writes [a null](' .. NULLS .. ") as NULL, even if its column has a "
                  .. "default.",
            },
            missing = {
               type = "choice", "default", "keep", otherwise = '`"default"`',
               help = 'With `"keep"`, a row changes only the columns [that it has fields for]('
                  .. NULLS .. "). That needs `key`.",
            },
            create = {
               type = "boolean", otherwise = "`false`",
               help = "Creates a missing table, and adds missing columns. Without it, or if that "
                  .. "fails, the job [prints the statement]"
                  .. "(databases.md#a-missing-table-or-column).",
            },
            id = {
               type = "string",
               help = "Tells two outputs of a job apart whose tables have the same name.",
            },
         },
      },
      query = {
         summary = "A `mill.table` whose rows come from a query.",
         page = "databases.md#a-query-as-a-table",
         groups = { "table_lookup", "database" },
         options = {
            query = { type = "string", help = "A SELECT that gives the rows. It runs read-only." },
            refresh = {
               type = "duration", otherwise = "never",
               help = "The pause before the query runs again. The job keeps running meanwhile, and "
                  .. "switches to the new rows between two batches.",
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
