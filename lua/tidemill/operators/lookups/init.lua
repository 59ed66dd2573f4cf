local DROPS_CACHE = "the cached answers are removed"

return {
   summary = "Looks up a key of each record in a web server or a database.",
   -- Its C half asks the web server of web_server.lua.
   needs = { "connectors/http", "operators/changes" },
   stages = { lookups = "stage" },
   code = { lookup = "web_server" },
   groups = {
      lookup_http = {
         summary = "A `lookup` that asks a web server.",
         page = "operators/lookups.md#a-web-server",
         groups = { "http" },
         options = {
            url = {
               type = "url", fixed = DROPS_CACHE,
               help = "The URL of a GET, with `{key}` in its path or its query.",
            },
            concurrency = {
               type = "integer", default = 64, min = 1, max = 512,
               help = "The maximum number of concurrent requests, for all workers together.",
            },
            timeout = {
               type = "duration", default = "10s", help = "How long one request may take.",
            },
            format = {
               type = "choice", default = "auto", "auto", "json", "text", fixed = DROPS_CACHE,
               help = 'With `"auto"`, a body is parsed as JSON if it has a JSON Content-Type, if '
                  .. "it is a valid object or list, or if it is valid JSON without a Content-Type. "
                  .. 'The final line break of a text is removed. Only `"text"` accepts an HTML '
                  .. "page.",
            },
         },
      },
   },
   methods = {
      Stream = {
         lookup = {
            summary = "Looks up a key of each record in a web server or a database, and adds the "
               .. "answer to the record. Answers are cached in the data directory.",
            parameters = {
               {
                  "field_or_f",
                  "string|string[]|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
                     .. "window: tidemill.Value): tidemill.Value",
                  "the key's field, a list of fields, or a function that returns the key",
               },
               { "options" },
            },
            result = "tidemill.Stream",
            groups = { "lookup_redis", "lookup_postgres", "lookup_sqlite", "lookup_http" },
            takes_one_group = true,
            options = {
               ttl = {
                  type = "duration", default = "10m", min = 0, forever = true,
                  help = 'How long an answer is cached, by the clock. With `"0s"`, it is used only '
                     .. "for its batch.",
               },
               as = {
                  type = "string", default = "answer", was = "into",
                  help = "The field in which the answer is stored. An existing field of that name "
                     .. "is replaced.",
               },
               on_error = {
                  type = "choice", default = "wait", "wait", "dead_letter", "nil",
                  help = "[What happens if a lookup fails](operators/lookups.md#failures).",
               },
               max_answer_bytes = {
                  type = "size", default = "1MiB",
                  help = 'A lookup fails if its answer is larger than this. At most `"16MiB"`.',
               },
               types = {
                  type = "table", shape = 'table<string, "decimal">',
                  help = "The fields of an answer that are [decimals](numbers.md#decimals): "
                     .. '`{ price = "decimal" }`.',
               },
               sample = {
                  type = "table", shape = "table<tidemill.Value, tidemill.Value>",
                  help = "The answers [in tests](operators/lookups.md#tests-and-trials), by key.",
               },
            },
            example = [[
events:lookup("user", { url = "http://127.0.0.1:8080/users/{key}", as = "profile" })]],
            page = "operators/lookups.md#the-operator",
            can = { needs_server = true, is_cache = true },
         },
      },
   },
}
