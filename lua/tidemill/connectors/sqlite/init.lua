local DROPS_CACHE = "the cached answers are removed"

local TIMEOUT = {
   type = "duration", default = "1m",
   help = "How long to wait for a locked database. After that, the job warns and reopens it.",
}

return {
   summary = "Writes to SQLite tables, and looks up rows in them.",
   kinds = {
      output = { "to_sqlite" }, asker = { "sqlite" }, query = { "sqlite" },
      statement = { "sqlite" },
   },
   code = { lookup = "database:lookup", query = "database:query" },
   groups = {
      lookup_sqlite = {
         summary = "A `lookup` that queries SQLite.",
         page = "connectors/sqlite.md#lookups",
         options = {
            file = {
               type = "string", fixed = DROPS_CACHE,
               help = "The path of the SQLite database, which must exist.",
            },
            query = {
               type = "string", fixed = DROPS_CACHE,
               help = "A SELECT for one key, with `$1` or `?` as the placeholder for the key.",
            },
            rows = {
               type = "choice", default = "one", "one", "all", fixed = DROPS_CACHE,
               help = 'With `"one"`, the lookup fails for a key that matches several rows. With '
                  .. '`"all"`, it returns a list of rows.',
            },
            timeout = TIMEOUT,
         },
      },
   },
   methods = {
      Stream = {
         to_sqlite = {
            summary = "Writes the rows to an SQLite table. With `key`, a row replaces the stored "
               .. "row that has the same key.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "sql" },
            options = {
               file = {
                  type = "string", required = true,
                  help = "The path of the database. A missing file is created in WAL mode, so you "
                     .. "can read it while the job writes.",
               },
               timeout = TIMEOUT,
            },
            example = [[
amounts:to_sqlite { file = "shop.db", table = "amounts", key = "customer", create = true }]],
            page = "connectors/sqlite.md#writing",
            is = "output", code = "output",
            can = { delivery = "exactly once", in_cluster = "forwarded", one_writer = true },
         },
      },
   },
}
