local DROPS_CACHE = "the cached answers are removed"

return {
   summary = "Asks a server for the key of each record.",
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
               help = "How many requests run at a time, however many workers the job has.",
            },
            timeout = {
               type = "duration", default = "10s", help = "How long one request may take.",
            },
            format = {
               type = "choice", default = "auto", "auto", "json", "text", fixed = DROPS_CACHE,
               help = 'With `"auto"`, a body is JSON if its Content-Type says so, if it is a valid '
                  .. "object or list, or if it is valid JSON and has no Content-Type. Text loses "
                  .. "its last line end. Only `\"text\"` takes a page of HTML.",
            },
         },
      },
   },
   methods = {
      Stream = {
         lookup = {
            summary = "Asks a web server or a database about a key of each record, and puts the "
               .. "answer into the record. Answers are cached in the data directory.",
            parameters = {
               {
                  "field_or_f",
                  "string|string[]|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
                     .. "window: tidemill.Value): tidemill.Value",
                  "the field that has the key, a list of such fields, or a function that gives it",
               },
               { "options" },
            },
            result = "tidemill.Stream",
            groups = { "lookup_redis", "lookup_postgres", "lookup_sqlite", "lookup_http" },
            takes_one_group = true,
            options = {
               ttl = {
                  type = "duration", default = "10m", min = 0,
                  help = 'How long an answer is used, by the clock. With `"0s"`, it is used only '
                     .. "for its batch.",
               },
               into = {
                  type = "string", default = "answer",
                  help = "The field that gets the answer, in place of any field of that name.",
               },
               on_error = {
                  type = "choice", default = "wait", "wait", "dead_letter", "nil",
                  help = "[What happens if a key gets no answer](operators/lookups.md#errors).",
               },
               max_answer_bytes = {
                  type = "size", default = "1MiB",
                  help = 'A key with a larger answer fails. At most `"16MiB"`.',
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
events:lookup("user", { url = "http://127.0.0.1:8080/users/{key}", into = "profile" })]],
            page = "operators/lookups.md#the-operator",
            can = { needs_server = true, is_cache = true },
         },
      },
   },
}
