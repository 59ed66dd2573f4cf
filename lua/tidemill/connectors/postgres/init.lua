local DROPS_CACHE = "the cached answers are removed"
local FOLLOWING = "postgres-changes.md"

local URL = {
   type = "secret", required = true,
   help = "A libpq URL, `postgres://USER@HOST/DATABASE`, with optional parameters such as "
      .. "`?sslmode=verify-full`. It can be a `mill.secret`, or contain one.",
}

return {
   summary = "Writes to PostgreSQL tables, looks up rows in them, and follows their changes.",
   needs = { "operators/changes" },
   kinds = {
      output = { "to_postgres" }, asker = { "postgres" }, query = { "postgres" },
      receiver = { "postgres" }, statement = { "postgres" },
   },
   stages = { postgres_table = "table_stage" },
   stores_rows = { "postgres_table" },
   code = { lookup = "database:lookup", query = "database:query" },
   differences = {
      postgres_keys = {
         of = "a key from a column of a followed table",
         v1 = "it is compared as a Lua value. The job warns if PostgreSQL would compare it "
            .. "differently.",
         v2 = "it is [compared as in PostgreSQL](postgres-changes.md#keys), so a `citext` key is "
            .. "in lower case after a join or an aggregate.",
         write = "For the spelling of a row, read its column.",
      },
   },
   groups = {
      lookup_postgres = {
         summary = "A `lookup` that queries PostgreSQL.",
         page = "connectors/postgres.md#lookups",
         groups = { "database" },
         options = {
            url = {
               type = "secret", fixed = DROPS_CACHE,
               help = "A [PostgreSQL URL](connectors/postgres.md#connecting): "
                  .. "`postgres://USER@HOST/DATABASE`.",
            },
            query = {
               type = "string", fixed = DROPS_CACHE,
               help = "A SELECT for one key, with `$1` as the placeholder for the key.",
            },
            rows = {
               type = "choice", default = "one", "one", "all", fixed = DROPS_CACHE,
               help = 'With `"one"`, the lookup fails for a key that matches several rows. With '
                  .. '`"all"`, it returns a list of rows.',
            },
         },
      },
   },
   classes = {
      Postgres = { summary = "A database whose tables the job follows.", page = FOLLOWING },
   },
   methods = {
      Job = {
         postgres = {
            summary = "Connects to a PostgreSQL database. Call `table` on the result to read a "
               .. "table and follow its changes.",
            parameters = { { "options" } },
            result = "tidemill.Postgres",
            groups = { "database" },
            options = {
               url = URL,
               slot = {
                  type = "string", otherwise = "`tidemill_` and the job's name",
                  help = "The name of the replication slot and the publication that the job "
                     .. "creates. Each source on a server needs a different name.",
                  fixed = "the tables are read again, and you must drop the old slot",
               },
            },
            example = 'job:postgres { url = "postgres://shop@127.0.0.1/shop" }:table("orders")',
            page = FOLLOWING,
            is = "source", code = "source",
            can = {
               delivery = "exactly once", needs_server = true, sender_keeps = true,
               takes_snapshots = true,
               delivery_note = "A transaction is never split over batches.",
               cannot_join_lines = "it gives rows",
            },
         },
      },
      Postgres = {
         table = {
            summary = "Returns a table's current rows and their changes, as pairs of primary key "
               .. "and row.",
            parameters = {
               { "name", "string", "the table's name, or `SCHEMA.TABLE`, in exact case" },
               { "options?" },
            },
            result = "tidemill.Stream",
            options = {
               columns = {
                  type = "table", shape = "string[]", otherwise = "all",
                  help = "The columns to read in addition to the primary key. Fewer columns make "
                     .. "the job faster and its state smaller.",
                  fixed = "the table is read again",
               },
            },
            example = [[
job:postgres { url = "postgres://shop@127.0.0.1/shop" }
   :table("orders", { columns = { "customer", "cents" } })]],
            page = FOLLOWING .. "#options",
            can = { needs_server = true },
         },
      },
      Stream = {
         to_postgres = {
            summary = "Writes the rows to a PostgreSQL table. With `key`, a row replaces the "
               .. "stored row that has the same key.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "sql", "database" },
            options = {
               url = URL,
               table = {
                  type = "string", required = true,
                  help = "The table's name, or `SCHEMA.TABLE`. It is case-sensitive.",
               },
            },
            example = [[
amounts:to_postgres {
   url = "postgres://shop@127.0.0.1/shop", password = mill.secret("SHOP_PASSWORD"),
   table = "amounts", key = "customer", create = true,
}]],
            page = "connectors/postgres.md#writing",
            is = "output", code = "output",
            can = { delivery = "exactly once", in_cluster = "forwarded", needs_server = true },
         },
      },
   },
}
