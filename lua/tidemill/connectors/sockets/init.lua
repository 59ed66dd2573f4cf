return {
   summary = "Receives lines, webhooks and syslog messages from the network.",
   needs = { "formats/logs" },
   kinds = { receiver = { "listen", "socket", "syslog", "webhook" } },
   groups = {
      listener = {
         summary = "For sources that wait for clients.",
         page = "connectors/sockets.md#all-listeners",
         groups = { "batch_size", "encoding", "tls" },
         options = {
            clients = {
               type = "integer", default = 1024, min = 1, max = 65536,
               help = "How many clients can be connected at a time. For webhooks the default is "
                  .. "128.",
            },
            token = {
               type = "secret",
               help = "A password that clients must send, of 1 to 256 bytes. It is required beyond "
                  .. "loopback, unless clients need a certificate or a signature.",
            },
         },
      },
   },
   classes = {
      Origin = {
         fields = {
            client = {
               shape = "integer",
               help = "Of received input: the number of the connection. It counts from 1 after "
                  .. "each start.",
            },
            headers = {
               shape = "table<string, string>",
               help = "The headers of a webhook's request. Their names are in lower case, but a "
                  .. "lookup may spell them in any case.",
            },
            query = {
               shape = "table<string, string>",
               help = "Of a webhook: the first value of each parameter of the URL, decoded.",
            },
            subject = {
               shape = "string",
               help = "Of a webhook: the subject of the client's certificate, if the source [asks "
                  .. "for one](tls.md#listeners).",
            },
         },
      },
   },
   methods = {
      Job = {
         listen = {
            is = "source", code = "source:listen",
            summary = "Receives what clients send: lines over TCP or a unix socket, webhooks, or "
               .. "syslog messages. Webhooks are JSON unless `format` says otherwise, and syslog "
               .. "takes no `format`.",
            parameters = {
               { "url", "string", '`"tcp://127.0.0.1:9999"`, `"unix:///path/to.sock"`, '
                  .. '`"http://127.0.0.1:8081/hooks"` (or `https://`) or '
                  .. '`"syslog://127.0.0.1:5514"`' },
               { "options?" },
            },
            result = "tidemill.Stream",
            groups = { "listener", "format" },
            options = {
               signature = {
                  type = "any",
                  help = "For webhooks: a request counts only with the right "
                     .. "[HMAC-SHA-256](connectors/sockets.md#signatures) of its body. Write `{ "
                     .. 'secret = mill.secret("NAME") }`.',
                  fields = {
                     header = {
                        type = "string", otherwise = "that of the scheme",
                        help = "The header that has the signature.",
                     },
                     max_age = {
                        type = "duration", otherwise = '`"5m"`',
                        help = "With a scheme that signs a time: how far that may be from the "
                           .. "clock.",
                     },
                     scheme = {
                        type = "choice", default = "plain", "plain", "stripe", "slack", "standard",
                        help = "What is signed, and how the header is written.",
                     },
                     secret = { type = "secret", required = true, help = "The key of the HMAC." },
                  },
               },
            },
            example = 'job:listen("tcp://127.0.0.1:9999", { format = "json" })',
            page = "connectors/sockets.md#listen",
            can = {
               delivery = "at most once",
               delivery_note = "A record counts exactly once from when it is in the source's log. "
                  .. "Webhooks are acknowledged from there, so they count at least once if the "
                  .. "sender repeats a request that got no answer.",
               needs_server = true,
               cannot_join_lines = "the lines of its clients are mixed; let them send each record "
                  .. "as one line of JSON",
            },
         },
         socket_text_stream = {
            is = "source", code = "source:socket_text_stream",
            summary = "Connects to a TCP server and reads its lines. It connects again when the "
               .. "connection ends.",
            parameters = {
               { "host", "string", "the server's name or address" },
               { "port", "integer|string", "from 1 to 65535" },
               { "options?" },
            },
            result = "tidemill.Stream",
            groups = { "batch_size", "encoding", "record_begins", "tls" },
            options = {
               format = {
                  type = "choice", default = "text", "text", objects = "reading",
                  help = "Lines, or the records of a `mill.format`.",
               },
            },
            example = 'job:socket_text_stream("127.0.0.1", 9998)',
            page = "connectors/sockets.md#socket_text_stream",
            can = {
               delivery = "at most once",
               delivery_note = "A line counts exactly once from when it is in the source's log.",
               needs_server = true,
            },
         },
      },
   },
}
