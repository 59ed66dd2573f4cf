local PAGE = "connectors/poll_http.md"

local POLL_HTTP = {
   summary = "Reads the pages of a JSON API by a cursor or the `Link` header, and then polls it "
      .. "for new records.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:poll_http { url = "http://127.0.0.1:4000", cursor = "id", parameter = "after" }',
   page = PAGE,
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, sender_keeps = true,
      delivery_note = "The API must list the oldest records first, and add new ones at the end.",
   },
   groups = { "connector_source", "http" },
   options = {
      format = { type = "choice", default = "json", "json", help = "Answers are always JSON." },
      records = {
         type = "string", otherwise = "the answer is a list, or lines of JSON",
         help = 'The field of the answer that has the list of records, such as `"data.items"`.',
      },
      cursor = {
         type = "string",
         help = "A field of the records. That of the last record is sent as `parameter`.",
      },
      next = {
         type = "string",
         help = "A field of the answer: the next page's URL, or with `parameter` its cursor.",
      },
      next_header = { type = "string", help = "Like `next`, for a header of the answer." },
      parameter = {
         type = "string",
         help = "The query parameter that takes the cursor. If `url` has it, reading begins there.",
      },
      key = {
         type = "string", otherwise = "the record's whole text",
         help = "The field that identifies a record when a page is read again.",
      },
      every = {
         type = "duration", default = "10s",
         help = "The pause after the last page.",
      },
      timeout = { type = "duration", default = "30s", help = "How long a request may take." },
   },
}

return {
   summary = "Polls an HTTP API that gives its records in pages.",
   needs = { "connectors/lua" },
   methods = { Job = { poll_http = POLL_HTTP } },
}
