local TEXT = "string|fun(record_or_key: any, value: any, window: any): string"

return {
   summary = "Sends rows, such as alerts, as e-mail.",
   needs = { "connectors/lua" },
   methods = {
      Stream = {
         to_email = {
            summary = "Sends the rows of each batch as an e-mail, through an SMTP server.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "connector_output", "tls_files" },
            options = {
               url = {
                  type = "string", required = true,
                  help = "`smtp://HOST:PORT`, or `smtps://HOST:PORT` for implicit TLS. The "
                     .. "default ports are 25 and 465. Most providers use port 587 with `smtp://`.",
               },
               from = {
                  type = "string", required = true,
                  help = 'The sender: `"mill@example.org"` or `"Mill <mill@example.org>"`.',
               },
               to = {
                  type = "any", shape = "string|string[]", required = true,
                  help = "A recipient, or a list of up to 100.",
               },
               user = { type = "secret", help = "The user to log in as." },
               password = {
                  type = "secret", help = "The password of `user`. It must be a `mill.secret`.",
               },
               starttls = {
                  type = "boolean", otherwise = "`true`, unless the host is this machine",
                  help = "With `smtp://`: require STARTTLS, and send nothing if the server lacks "
                     .. "it.",
               },
               subject = {
                  type = "any", shape = TEXT, otherwise = "the job, the key and the status",
                  help = "A string, or a function that returns the subject for a row. The "
                     .. "function receives the same arguments as a `map` function.",
               },
               body = {
                  type = "any", shape = TEXT, otherwise = "the row's fields",
                  help = "The text for one row: a string, or a function as for `subject`.",
               },
               zone = {
                  type = "string", otherwise = "UTC",
                  help = 'The time zone of the default body: `"Europe/Oslo"`.',
               },
               max_rows = {
                  type = "integer", default = 500, min = 1, max = 10000,
                  help = "The maximum number of rows per mail. With 1, each row gets its own mail.",
               },
               max_mails = {
                  type = "integer", default = 10, min = 1,
                  help = "Limits a batch to `max_mails` times `max_rows` rows. [Further rows are "
                     .. "set aside](connectors/email.md#many-rows).",
               },
               hello = {
                  type = "string", otherwise = "the domain of `from`",
                  help = "The host name that the job sends in its SMTP greeting.",
               },
               timeout = {
                  type = "duration", default = "1m", help = "How long to wait for an answer.",
               },
            },
            example = [[
events:to_email { url = "smtp://127.0.0.1", from = "mill@example.org", to = "ops@example.org" }]],
            page = "connectors/email.md#options",
            is = "output", code = "output",
            can = {
               delivery = "at least once", needs_server = true, in_cluster = "forwarded",
               delivery_note = "A mail that is sent again has the same `Message-ID`.",
            },
         },
      },
   },
}
