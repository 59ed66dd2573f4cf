-- Right connectors, and faults that models have planted who had not read the source of the kit.
--
--    tidemill test --set name=NAME planted.lua
--
-- A right connector should pass. A fault should fail, with the same test and the same server.
local mill = require "tidemill.v2"

local NAME = mill.arg("name", "events")
local decode, encode = mill.json.decode, mill.json.encode
local kinds, chosen = {}, nil

local function right(name, _) if name == NAME then chosen = name end end
local function fault(name, kind, _) if name == NAME then chosen = kind end end
local function bug(name) return name == NAME end

right("events", "a paged HTTP API with a time cursor")
fault("time_plus_one", "events", "continues after the last time, and loses its ties")
fault("time_from_clock", "events", "moves the cursor to its own clock once caught up")
fault("ties_in_state", "events", "keeps the count of ties in net.state")
fault("ties_not_summed", "events", "counts only the ties of the last page")

right("queue", "a queue with leases and a receipt for each message")
fault("ack_before_give", "queue", "deletes messages as soon as it has received them")
fault("ack_after_give", "queue", "deletes messages after give, before they are on disk")
fault("ack_last_only", "queue", "takes receipts to be cumulative, so messages return")

right("feed", "a TCP feed of length-prefixed messages")
fault("short_read", "feed", "takes whatever has arrived to be the whole message")
fault("resume_at_last", "feed", "subscribes from the last message, not the next")
fault("position_first", "feed", "stores the position on the header, before the payload")

right("bulk", "a bulk HTTP output with a result for each item")
fault("busy_ignored", "bulk", "overlooks items with the status 429")
fault("busy_refused", "bulk", "refuses items with the status 429 for good")
fault("index_from_zero", "bulk", "retries the row before the one that was declined")
fault("errors_accepted", "bulk", "accepts every status, and only warns about a failure")
fault("id_row_number", "bulk", "uses the number in the batch as the document's id")

right("payments", "an HTTP output with idempotency keys")
fault("key_with_clock", "payments", "puts the time of the attempt into the key")
fault("key_of_batch", "payments", "uses one key for all rows of a call")
fault("key_of_content", "payments", "hashes the row, so that equal payments collapse")
fault("key_with_date", "payments", "puts the date of the attempt into the key")
fault("confirm_first", "payments", "confirms a row before it is sent")

right("ledger", "an SQLite output with marks")
fault("mark_after_commit", "ledger", "stores the mark outside the transaction")
fault("no_transaction", "ledger", "has no BEGIN and COMMIT")
fault("mark_not_compared", "ledger", "does not compare the mark with previous_mark")
fault("insert_in_pcall", "ledger", "warns about a failed INSERT, and commits the rest")
fault("one_mark_for_all", "ledger", "ignores the mark's name, so that outputs share one")

right("chunks", "an HTTP output that sends 100 lines at a time")
fault("chunk_off_by_one", "chunks", "skips the row after each full request")
fault("gives_up", "chunks", "tries three times, and then only warns")
fault("gives_up_on_503", "chunks", "likewise, but raises the errors of the connection")
fault("drops_after_errors", "chunks", "passes over a batch that has failed three times")
fault("row_as_pattern", "chunks", "uses the rows as the replacement of a gsub")

right("after_id", "a paged HTTP API with an id cursor")
fault("id_is_count", "after_id", "counts the records instead of keeping the last id")
fault("id_as_text", "after_id", "keeps the largest id, compared as a text")

right("lines", "a TCP feed of lines, which it splits itself")
fault("rest_dropped", "lines", "drops the part of a line that follows a whole one")

local URL = { url = { type = "url", required = true } }

local function as_table(_, row) return row end

local function orders()
   local list = {}
   for id = 1, 7 do list[id] = { id = id, customer = "c" .. id % 3, cents = 250 * id } end
   return list
end

-- GET /events?since=MS&offset=N lists up to three events with at >= since, oldest first.
function kinds.events()
   local all = {}
   for id, ms in ipairs { 0, 10, 20, 20, 30, 40, 40, 50 } do
      all[id] = { id = id, at = 1700000000000 + ms }
   end
   local function read(o, at, net, give)
      at = at or { since = 0, ties = 0 }
      local since, ties = at.since, at.ties
      if bug "ties_in_state" then ties = net.state.ties or 0 end
      local answer = net.http { url = o.url, query = { since = since, offset = ties } }
      local events = decode(answer.body).events
      if #events == 0 then
         if bug "time_from_clock" then give({}, { since = net.now(), ties = 0 }) end
         return net.sleep("10s")
      end
      if bug "ties_not_summed" then ties = 0 end
      for _, event in ipairs(events) do
         if event.at ~= since then since, ties = event.at, 0 end
         ties = ties + 1
      end
      if bug "time_plus_one" then since, ties = since + 1, 0 end
      if bug "ties_in_state" then net.state.ties, ties = ties, nil end
      give(events, { since = since, ties = ties })
   end
   local function server()
      local visible = 6
      return {
         http = function(request)
            local since, skip = tonumber(request.query.since), tonumber(request.query.offset)
            local page = {}
            for i = 1, visible do
               if all[i].at >= since then
                  if skip > 0 then skip = skip - 1
                  elseif #page < 3 then page[#page + 1] = all[i] end
               end
            end
            return { json = { events = page } }
         end,
         more = function()
            if visible == #all then return false end
            visible = visible + 1
            return true
         end,
      }
   end
   return { options = URL, read = read }, { url = "https://example.org/events" },
      { reads = all, server = server }
end

-- POST /receive leases up to three messages. POST /delete removes those whose receipts it lists.
-- The leases expire whenever the source has caught up, failed or been killed.
function kinds.queue()
   local all = orders()
   local function delete(o, receipts, net)
      if bug "ack_last_only" then receipts = { receipts[#receipts] } end
      net.http { url = o.url .. "/delete", json = { receipts = receipts } }
   end
   local function read(o, _, net, give)
      local messages = decode(net.http { url = o.url .. "/receive", body = "{}" }.body).messages
      if #messages == 0 then return net.sleep("1s") end
      local bodies, receipts = {}, {}
      for i, message in ipairs(messages) do bodies[i], receipts[i] = message.body, message.id end
      if bug "ack_before_give" then delete(o, receipts, net) end
      give(bodies, receipts)
      if bug "ack_after_give" then delete(o, receipts, net) end
   end
   local function server()
      local state = {}
      return {
         http = function(request)
            if request.path == "/delete" then
               for _, id in ipairs(decode(request.body).receipts) do state[id] = "deleted" end
               return { status = 204, body = "" }
            end
            local page = {}
            for id, order in ipairs(all) do
               if not state[id] and #page < 3 then
                  state[id], page[#page + 1] = "leased", { id = id, body = encode(order) }
               end
            end
            return { json = { messages = page } }
         end,
         more = function()
            local has_expired = false
            for id in ipairs(all) do
               if state[id] == "leased" then state[id], has_expired = nil, true end
            end
            return has_expired
         end,
      }
   end
   local connector = { options = URL, read = read, ack = delete }
   if bug "ack_before_give" or bug "ack_after_give" then connector.ack = nil end
   return connector, { url = "https://example.org" },
      { reads = all, server = server, guarantee = "at least once" }
end

-- After "FROM n", each "NEXT" is answered by "NONE", or by "MSG n length" and the payload.
function kinds.feed()
   local all = orders()
   local function read(o, position, net, give)
      local socket = net.state.socket
      if not socket then
         local from = (position or 0) + 1
         if bug "resume_at_last" then from = position or 1 end
         socket = net.tcp { host = o.host, port = o.port }
         socket:write("FROM " .. from .. "\n")
         net.state.socket = socket
      end
      socket:write("NEXT\n")
      local header = socket:line()
      if header == "NONE" then return net.sleep("1s") end
      local number, length = header:match("^MSG (%d+) (%d+)$")
      assert(number, "unexpected header")
      if bug "position_first" then give({}, tonumber(number)) end
      local payload = bug "short_read" and socket:read() or socket:read(tonumber(length))
      give({ payload }, tonumber(number))
   end
   local function serve(connection)
      local at
      for line in connection:lines() do
         if line ~= "NEXT" then
            at = tonumber(line:match("^FROM (%d+)$"))
         elseif all[at] then
            local payload = encode(all[at])
            connection:write(("MSG %d %d\n%s"):format(at, #payload, payload))
            at = at + 1
         else
            connection:write("NONE\n")
         end
      end
   end
   return { options = { host = "string", port = "integer" }, read = read },
      { host = "example.org", port = 7000 },
      { reads = all, server = function() return { tcp = serve } end }
end

-- POST /bulk creates documents by id. An item gets 201, 400 (invalid), 409 (exists) or 429 (busy).
function kinds.bulk()
   local all, valid = orders(), orders()
   all[4].cents = "many"
   table.remove(valid, 4)
   local function send(o, rows, batch, net) -- luacheck: ignore 561
      local items = {}
      for i, row in ipairs(rows) do
         local id = bug "id_row_number" and tostring(batch:row_number(i)) or batch:row_id(i)
         items[i] = { id = id, doc = row }
      end
      local answer = net.http { url = o.url, json = items, accept = bug "errors_accepted" or nil }
      if answer.status >= 300 then return net.warn("failed", "the bulk request failed") end
      for i, item in ipairs(decode(answer.body).items) do
         if item.status == 400 or (item.status == 429 and bug "busy_refused") then
            batch:refuse(i, item.error)
         elseif item.status == 429 and not bug "busy_ignored" then
            batch:retry(bug "index_from_zero" and math.max(i - 1, 1) or i, item.error)
         end
      end
   end
   local function server(net)
      local has, docs = {}, {}
      local function create(item)
         if not net.has_room() then return { status = 429, error = "busy" } end
         if type(item.doc.cents) ~= "number" then return { status = 400, error = "bad cents" } end
         if has[item.id] then return { status = 409, error = "exists" } end
         has[item.id], docs[#docs + 1] = true, item.doc
         return { status = 201 }
      end
      return {
         http = function(request)
            local results = {}
            for i, item in ipairs(decode(request.body)) do results[i] = create(item) end
            return { json = { items = results } }
         end,
         stored = function() return docs end,
      }
   end
   return { options = URL, encode = as_table, send = send }, { url = "https://example.org/bulk" },
      { sends = all, refuses = { 4 }, stores = valid, server = server, guarantee = "exactly once" }
end

-- POST /payments stores one payment. A key that it has seen gets the first answer again.
function kinds.payments()
   local function send(o, rows, batch, net)
      for i, row in ipairs(rows) do
         local key = batch:row_id(i)
         if bug "key_with_clock" then key = key .. "-" .. net.now() end
         if bug "key_with_date" then key = key .. "-" .. math.floor(net.now() / 86400000) end
         if bug "key_of_batch" then key = batch.id end
         if bug "key_of_content" then key = mill.hex.encode(mill.sha256(row)) end
         if bug "confirm_first" then batch:confirm(i) end
         net.http { url = o.url, body = row, headers = { ["Idempotency-Key"] = key } }
         batch:confirm(i)
      end
   end
   local function server()
      local numbers, payments = {}, {}
      return {
         http = function(request)
            local key = request.headers["idempotency-key"]
            if not numbers[key] then
               payments[#payments + 1] = request.body
               numbers[key] = #payments
            end
            return { status = 201, json = { payment = numbers[key] } }
         end,
         stored = function() return payments end,
      }
   end
   return { options = URL, effect = "acts", send = send }, { url = "https://example.org/payments" },
      { sends = orders(), server = server, guarantee = "exactly once" }
end

-- A real SQLite file, planted.db, which is emptied before each trial.
function kinds.ledger()
   local function sql(o, net, text, ...)
      return net.query { file = o.file, write = true, sql = text, params = { ... } }
   end
   local function slot(name) return bug "one_mark_for_all" and "tidemill" or name end
   local function read_mark(o, name, net)
      local row = sql(o, net, "SELECT mark FROM marks WHERE name = $1", slot(name))[1]
      return row and row.mark
   end
   local function put_mark(o, name, mark, net)
      sql(o, net, "REPLACE INTO marks VALUES ($1, $2)", slot(name), mark)
   end
   local function open(o, net)
      sql(o, net, "CREATE TABLE IF NOT EXISTS marks (name PRIMARY KEY, mark)")
      sql(o, net, "CREATE TABLE IF NOT EXISTS entries (id, customer, cents)")
   end
   local function insert(o, net, row)
      sql(o, net, "INSERT INTO entries VALUES ($1, $2, $3)", row.id, row.customer, row.cents)
   end
   local function send(o, rows, batch, net)
      if not bug "no_transaction" then sql(o, net, "BEGIN IMMEDIATE") end
      if not bug "mark_not_compared" then
         assert(read_mark(o, batch.name, net) == batch.previous_mark, "the mark has changed")
      end
      for _, row in ipairs(rows) do
         if not bug "insert_in_pcall" then insert(o, net, row)
         elseif not pcall(insert, o, net, row) then net.warn("skipped", "an INSERT failed") end
      end
      if not bug "mark_after_commit" then put_mark(o, batch.name, batch.mark, net) end
      if not bug "no_transaction" then sql(o, net, "COMMIT") end
      if bug "mark_after_commit" then put_mark(o, batch.name, batch.mark, net) end
   end
   local options = { file = "planted.db" }
   local function server(net)
      open(options, net)
      sql(options, net, "DELETE FROM marks")
      sql(options, net, "DELETE FROM entries")
      return { stored = function() return sql(options, net, "SELECT * FROM entries") end }
   end
   return { options = { file = "string" }, encode = as_table, open = open, send = send,
      read_mark = read_mark, put_mark = put_mark }, options, { sends = orders(), server = server }
end

-- POST /lines stores each line.
function kinds.chunks()
   local function post(o, net, body)
      local request = { url = o.url, body = body }
      if bug "gives_up_on_503" then request.accept = { 503 } end
      if not (bug "gives_up" or request.accept) then return net.http(request) end
      for _ = 1, 3 do
         if request.accept and net.http(request).status ~= 503 then return end
         if not request.accept and pcall(net.http, request) then return end
      end
      net.warn("failed", "the request failed")
   end
   local attempts = {}
   local function send(o, rows, batch, net)
      attempts[batch.id] = (attempts[batch.id] or 0) + 1
      if bug "drops_after_errors" and attempts[batch.id] > 3 then return end
      for i = 1, #rows, bug "chunk_off_by_one" and 101 or 100 do
         local body = table.concat(rows, "\n", i, math.min(i + 99, #rows))
         post(o, net, bug "row_as_pattern" and ("ROWS"):gsub("ROWS", body) or body)
      end
   end
   local function server()
      local kept = {}
      return { stored = function() return kept end, http = function(request)
         for line in request.body:gmatch("[^\n]+") do kept[#kept + 1] = line end
      end }
   end
   return { options = URL, send = send }, { url = "https://example.org/lines" },
      { sends = orders(), server = server }
end

-- GET /orders?after=ID lists up to two orders.
function kinds.after_id()
   local all = orders()
   local function read(o, after, net, give)
      local page = decode(net.http { url = o.url, query = { after = after } }.body)
      if #page == 0 then return net.sleep("1s") end
      local last = bug "id_is_count" and (after or 0) + #page or page[#page].id
      for _, order in ipairs(bug "id_as_text" and page or {}) do
         if tostring(order.id) > tostring(last) then last = order.id end
      end
      if bug "id_as_text" and tostring(after or 0) > tostring(last) then last = after end
      give(page, last)
   end
   local function server()
      return { http = function(request)
         local page = {}
         for _, order in ipairs(all) do
            if order.id > tonumber(request.query.after or 0) and #page < 2 then
               page[#page + 1] = order
            end
         end
         return { json = page }
      end }
   end
   return { options = URL, read = read }, { url = "https://example.org/orders" },
      { reads = all, server = server }
end

-- After a line with a count, the server sends the orders that follow so many.
function kinds.lines()
   local all = orders()
   local function read(_, at, net, give)
      local state, lines = net.state, {}
      if not state.socket then
         state.socket, state.rest = net.tcp { host = "127.0.0.1", port = 1 }, ""
         state.socket:write((at or 0) .. "\n")
      end
      if not state.socket:wait("1s") then return net.sleep("1s") end
      local bytes = state.rest .. state.socket:read()
      for line in bytes:gmatch("([^\n]*)\n") do lines[#lines + 1] = line end
      state.rest = bug "rest_dropped" and lines[1] and "" or bytes:match("[^\n]*$")
      give(lines, (at or 0) + #lines)
   end
   local function server()
      return { tcp = function(connection)
         local from = tonumber(connection:line() or "")
         for i = (from or #all) + 1, #all do connection:write(encode(all[i]) .. "\n") end
         connection:line()
      end }
   end
   return { options = {}, read = read }, {}, { reads = all, server = server }
end

local declaration, options, test = kinds[assert(chosen, "unknown name: " .. NAME)]()
declaration.name = chosen
local connector = mill.connector(declaration)

local job = mill.job("planted", { allow = { "net" } })
if declaration.read then
   job:from(connector, options):to_stdout()
else
   job:queue_stream({ {} }):to(connector, options)
end
job:test(NAME, function(t) t:connector(test) end)

return job
