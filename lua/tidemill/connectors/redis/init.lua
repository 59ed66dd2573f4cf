local DROPS_CACHE = "the cached answers are removed"

local URL = "`redis://USER@HOST:PORT/DATABASE`, of which only the host is needed, `rediss://` for "
   .. "TLS, or `unix://PATH?db=DATABASE`. It can be a `mill.secret`, or contain one."

return {
   summary = "Writes to Redis, and looks up keys in it.",
   kinds = { output = { "to_redis" }, asker = { "redis" } },
   code = { lookup = "database:lookup" },
   groups = {
      lookup_redis = {
         summary = "A `lookup` that queries Redis.",
         page = "connectors/redis.md#lookups",
         groups = { "database", "tls_files" },
         options = {
            url = { type = "secret", fixed = DROPS_CACHE, help = URL },
            key = {
               type = "string", otherwise = '`"{key}"`', fixed = DROPS_CACHE,
               help = "The Redis key, with `{key}` as the placeholder for the record's key. "
                  .. "Without `{key}`, `type` is required, and both options work as in `to_redis`.",
            },
            type = {
               type = "choice", "string", "hash", "zset", fixed = DROPS_CACHE,
               otherwise = '`"string"`, if `key` has `{key}`',
               help = "The Redis data type of `key`.",
            },
            format = {
               type = "choice", default = "auto", "auto", "json", "text", fixed = DROPS_CACHE,
               help = 'With `"auto"`, a value is parsed as JSON if it is valid JSON, and is text '
                  .. "otherwise. So `12` is a number, but `012` and integers beyond 64 bits are "
                  .. "text. The other formats apply to all values.",
            },
         },
      },
   },
   methods = {
      Stream = {
         to_redis = {
            summary = "Writes the rows to Redis: to a hash, a sorted set, strings, a list or a "
               .. "stream.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "database", "tls_files", "backlog" },
            options = {
               url = { type = "secret", required = true, help = URL },
               key = {
                  type = "string", required = true,
                  help = 'The Redis key. With `type = "string"`, the prefix of each key.',
               },
               type = {
                  type = "choice", "hash", "list", "stream", "string", "zset",
                  otherwise = '`"hash"` for pairs, `"list"` for records',
                  help = "The Redis [data type](connectors/redis.md#writing) to write.",
               },
               owns = {
                  type = "boolean", otherwise = "true if the job has created the `key`",
                  help = "Whether only this output writes there, so that [a sync](sync.md) may "
                     .. "delete rows that the job does not have.",
               },
               ttl = {
                  type = "duration", min = 1, default = "forever", forever = true,
                  help = "The time to live. Strings expire individually. With other types, the "
                     .. "whole `key` expires after this long without a new row.",
               },
               id = {
                  type = "string",
                  help = "Distinguishes two outputs of a job that have the same `key`.",
               },
            },
            example = [[
amounts:to_redis { url = "redis://127.0.0.1", key = "amounts", type = "zset" }]],
            page = "connectors/redis.md#writing",
            is = "output", code = "output",
            can = {
               delivery = "exactly once", in_cluster = "forwarded", needs_server = true,
               delivery_note = "Redis can lose rows that it has confirmed, unless it runs with "
                  .. "`appendonly yes`, `appendfsync always` and `maxmemory-policy noeviction`.",
            },
         },
      },
   },
}
