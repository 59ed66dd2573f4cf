local DROPS_CACHE = "the cached answers are removed"

local TIMEOUT = {
   type = "duration", default = "1m",
   help = "How long the file may be locked. Then the job warns, and opens it again.",
}

return {
   summary = "Writes to a table of SQLite, and answers queries from it.",
   kinds = {
      output = { "to_sqlite" }, asker = { "sqlite" }, query = { "sqlite" },
      statement = { "sqlite" },
   },
   code = { lookup = "database:lookup", query = "database:query" },
   groups = {
      lookup_sqlite = {
         summary = "A `lookup` that asks SQLite.",
         page = "connectors/sqlite.md#lookups",
         options = {
            file = {
               type = "string", fixed = DROPS_CACHE,
               help = "The path of a database of SQLite. A missing file is an error.",
            },
            query = {
               type = "string", fixed = DROPS_CACHE,
               help = "One SELECT for one key, with `$1` or `?` where the key goes.",
            },
            rows = {
               type = "choice", default = "one", "one", "all", fixed = DROPS_CACHE,
               help = 'With `"one"`, a key with several rows fails. With `"all"`, the answer is a '
                  .. "list of the rows.",
            },
            timeout = TIMEOUT,
         },
      },
   },
   methods = {
      Stream = {
         to_sqlite = {
            summary = "Writes the rows to a table of SQLite. With `key`, a row replaces the one "
               .. "with the same key.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "sql" },
            options = {
               file = {
                  type = "string", required = true,
                  help = "The path of the database. A missing file is created, in WAL mode, so "
                     .. "that you can read while the job writes. Its permissions follow the umask. "
                     .. "`create` also makes a missing folder.",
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
