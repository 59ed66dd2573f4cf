return {
   summary = "Receives lines, webhooks and syslog messages from the network.",
   needs = { "formats/logs" },
   kinds = { receiver = { "listen", "socket", "syslog", "webhook" } },
   groups = {
      listener = {
         summary = "Options of sources that listen for clients.",
         page = "connectors/sockets.md#all-listeners",
         groups = { "batch_size", "encoding", "tls" },
         options = {
            max_clients = {
               type = "integer", default = 1024, min = 1, max = 65536, was = "clients",
               help = "The maximum number of connected clients. For webhooks the default is 128.",
            },
            token = {
               type = "secret",
               help = "A password of 1 to 256 bytes that clients must send. Required on addresses "
                  .. "other than loopback, unless you require a client certificate or a signature.",
            },
         },
      },
   },
   classes = {
      Origin = {
         fields = {
            client = {
               shape = "integer",
               help = "For received input: the connection number, counted from 1 after each start.",
            },
            headers = {
               shape = "table<string, string>",
               help = "The headers of a webhook request. Names are stored in lower case, but you "
                  .. "can look them up in any case.",
            },
            query = {
               shape = "table<string, string>",
               help = "For a webhook: the first value of each URL parameter, decoded.",
            },
            subject = {
               shape = "string",
               help = "For a webhook: the subject of the client's certificate, if the source "
                  .. "[requires one](tls.md#listeners).",
            },
         },
      },
   },
   methods = {
      Job = {
         listen = {
            is = "source", code = "source:listen",
            summary = "Receives lines over TCP or a unix socket, webhooks, or syslog messages. "
               .. "Webhooks are JSON by default. Syslog has no `format` option.",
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
                  help = "For webhooks: accept a request only if it has a valid "
                     .. "[HMAC-SHA-256](connectors/sockets.md#signatures) of its body. Write `{ "
                     .. 'secret = mill.secret("NAME") }`.',
                  fields = {
                     header = {
                        type = "string", otherwise = "that of the scheme",
                        help = "The header that contains the signature.",
                     },
                     max_age = {
                        type = "duration", otherwise = '`"5m"`',
                        help = "For schemes that sign a timestamp: its maximum difference from "
                           .. "the machine's clock.",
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
               delivery_note = "Exactly once after a record has reached the source's log. "
                  .. "Webhooks are acknowledged at that point, so they are delivered at least "
                  .. "once if the sender retries unanswered requests.",
               needs_server = true,
               cannot_join_lines = "the lines of its clients are mixed; let them send each record "
                  .. "as one line of JSON",
            },
         },
         socket_text_stream = {
            is = "source", code = "source:socket_text_stream",
            summary = "Connects to a TCP server and reads its lines. It reconnects when the "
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
               delivery_note = "Exactly once after a line has reached the source's log.",
               needs_server = true,
            },
         },
      },
   },
}
