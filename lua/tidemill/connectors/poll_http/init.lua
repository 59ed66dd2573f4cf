local PAGE = "connectors/poll_http.md"

local POLL_HTTP = {
   summary = "Reads a paged JSON API, following a cursor or the `Link` header, and then polls it "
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
      format = { type = "choice", default = "json", "json", help = "Responses are always JSON." },
      records = {
         type = "string", otherwise = "the answer is a list, or lines of JSON",
         help = 'The response field that contains the list of records, such as `"data.items"`.',
      },
      cursor = {
         type = "string",
         help = "The record field to use as the cursor. The last record's value is sent as "
            .. "`parameter`.",
      },
      next = {
         type = "string",
         help = "The response field that contains the next page's URL, or its cursor if "
            .. "`parameter` is set.",
      },
      next_header = { type = "string", help = "Like `next`, but names a response header." },
      parameter = {
         type = "string",
         help = "The query parameter for the cursor. If `url` already contains it, reading begins "
            .. "at that value.",
      },
      key = {
         type = "string", otherwise = "the record's whole text",
         help = "The field that identifies a record when a page is read again.",
      },
      every = {
         type = "duration", default = "10s",
         help = "How long to wait after the last page before polling again.",
      },
      timeout = { type = "duration", default = "30s", help = "How long a request may take." },
   },
}

return {
   summary = "Polls a paged HTTP API for new records.",
   needs = { "connectors/lua" },
   methods = { Job = { poll_http = POLL_HTTP } },
}
