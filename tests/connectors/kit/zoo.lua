-- Connectors that are right, or wrong in one way, each with the verdict that the kit must find.
-- They speak to the server of zoo_test.lua, or to that of e2e_kit.py.
local mill = require "tidemill"

local EXACT, REPEATS, LOSES = "exactly once", "at least once", "loses rows"
local STUCK, WRONG = "gets stuck", "has wrong rows"

local zoo = {}

local function add(name, verdict, functions, faults)
   functions.name, functions.options, functions.format = name, { url = "url" }, "text"
   zoo[name] = { verdict = verdict, connector = mill.connector(functions), faults = faults }
end

local function ask(o, net, verb, body, accept)
   local answer = net.http { method = "POST", url = o.url .. "/" .. verb, accept = accept,
      json = body or { none = true } }
   return answer.status == 200 and mill.json.decode(answer.body) or {}
end

local function reading(verb, take)
   return function(o, position, net, give)
      local ids = ask(o, net, verb, { after = position or 0 })
      if #ids == 0 then return net.sleep("1s") end
      if take then return take(ids, give, o, net) end
      give(table.concat(ids, "\n"), ids[#ids])
   end
end

local read = reading("page")

add("cursor", EXACT, { read = read }, 2)
add("endless_read", EXACT, { read = function(o, position, net, give)
   while true do
      read(o, position, net, function(lines, at)
         give(lines, at)
         position = at
      end)
   end
end })
add("sleeps_after_each_page", EXACT, { read = function(o, position, net, give)
   read(o, position, net, give)
   net.sleep("1s")
end })
add("own_retries", EXACT, { read = function(o, position, net, give)
   local ok, ids
   repeat ok, ids = pcall(ask, o, net, "page", { after = position or 0 }) until ok
   give(table.concat(ids, "\n"), ids[#ids])
end })
add("position_first", LOSES, { read = reading("page", function(ids, give)
   for _, id in ipairs(ids) do give(tostring(id), ids[#ids]) end
end) })
add("position_last", REPEATS, { read = reading("page", function(ids, give)
   give(table.concat(ids, "\n"))
   give("", ids[#ids])
end) })
add("off_by_one", LOSES, { read = reading("page", function(ids, give)
   give(table.concat(ids, "\n"), ids[#ids] + 1)
end) })
add("no_position", STUCK, { read = reading("page", function(ids, give)
   give(table.concat(ids, "\n"))
end) })
add("pops", LOSES, { read = reading("pop") })
add("acks_all_up_to", EXACT, { read = reading("peek"), ack = function(o, position, net)
   ask(o, net, "drop", { upto = position })
end })
add("acks_in_its_connection", REPEATS, {
   read = reading("peek", function(ids, give, _, net)
      net.state.upto = ids[#ids]
      give(table.concat(ids, "\n"), ids[#ids])
   end),
   ack = function(o, _, net) ask(o, net, "drop", { upto = net.state.upto or 0 }) end,
})
add("acks_before_sync", LOSES, { read = reading("peek", function(ids, give, o, net)
   give(table.concat(ids, "\n"), ids[#ids])
   ask(o, net, "drop", { upto = ids[#ids] })
end) })
add("skips_a_failed_page", LOSES, { read = function(o, position, net, give)
   local ok, ids = pcall(ask, o, net, "page", { after = position or 0 })
   if ok then give(table.concat(ids, "\n"), ids[#ids]) else give("", (position or 0) + 2) end
end })
add("gives_its_error", WRONG, { read = function(o, position, net, give)
   if not pcall(ask, o, net, "peek") then give("error") end
   read(o, position, net, give)
end })

add("adds_the_page_size", LOSES, { read = function(o, position, net, give)
   local ids = ask(o, net, "page", { after = position or 0 })
   if #ids == 0 then return net.sleep("1s") end
   give(table.concat(ids, "\n"), (position or 0) + 2)
end })

local last
add("position_in_memory", REPEATS, { read = function(o, _, net, give)
   read(o, last, net, function(lines, at)
      give(lines, at)
      last = at
   end)
end })

local function append(o, rows, _, net) ask(o, net, "put", { rows = rows }) end

local function put_mark(o, name, mark, net) ask(o, net, "put", { name = name, mark = mark }) end

local function marked(send)
   return { send = send, put_mark = put_mark, max_rows = 1,
      read_mark = function(o, name, net) return ask(o, net, "mark", { name = name })[1] end }
end

add("appends", REPEATS, { send = append })
add("marks", EXACT, marked(function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, name = batch.name, mark = batch.mark,
      after = batch.previous_mark })
end))
add("mark_first", LOSES, marked(function(o, rows, batch, net)
   put_mark(o, batch.name, batch.mark, net)
   append(o, rows, batch, net)
end))
add("mark_last", REPEATS, marked(function(o, rows, batch, net)
   append(o, rows, batch, net)
   put_mark(o, batch.name, batch.mark, net)
end))
add("mark_forgotten", STUCK, marked(append))
add("mark_cut", STUCK, marked(function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, name = batch.name, mark = batch.mark:sub(1, 8) })
end))
add("idempotent", EXACT, { send = function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, key = batch.id })
end })
add("key_from_the_clock", REPEATS, { send = function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, key = batch.id .. os.time() })
end })
add("remembers_one_id", REPEATS, { send = function(o, rows, batch, net)
   if ask(o, net, "mark")[1] == batch.id then return end
   ask(o, net, "put", { rows = rows, mark = batch.id })
end })
add("swallows_errors", LOSES, { send = function(...) pcall(append, ...) end })
add("tries_twice", LOSES, { send = function(...)
   if not pcall(append, ...) then pcall(append, ...) end
end }, 2)
add("ignores_the_status", LOSES, { send = function(o, rows, _, net)
   ask(o, net, "put", { rows = rows }, true)
end })
add("refuses_in_an_outage", LOSES, { send = function(o, rows, batch, net)
   if pcall(append, o, rows, batch, net) then return end
   for i = 1, #rows do batch:refuse(i, "down") end
end })
add("buffers", LOSES, { send = function(o, rows, batch, net)
   net.state.rows = net.state.rows or {}
   for _, row in ipairs(rows) do table.insert(net.state.rows, row) end
   if rows[#rows] == "4" then append(o, net.state.rows, batch, net) end
end })

local count = 0
add("counts_its_keys", LOSES, { send = function(o, rows, _, net)
   ask(o, net, "put", { rows = rows, key = count })
   count = count + 1
end })

add("key_from_the_batch", LOSES, { send = function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, key = batch.time_ms })
end })
add("sends_two_rows_at_most", LOSES, { send = function(o, rows, batch, net)
   ask(o, net, "put", { rows = { rows[1], rows[2] }, key = batch.id })
end })
add("accepts_401", LOSES, { send = function(o, rows, batch, net)
   ask(o, net, "put", { rows = rows, key = batch.id }, { 401 })
end })
add("refuses_at_429", LOSES, { send = function(o, rows, batch, net)
   local answer = net.http { url = o.url .. "/put", json = { rows = rows, key = batch.id },
      accept = { 429 } }
   for i = 1, answer.status == 429 and #rows or 0 do batch:refuse(i, "too many") end
end })
add("ignores_declined_rows", LOSES, { send = function(o, rows, _, net)
   ask(o, net, "offer", { rows = rows })
end })
add("raises_for_declined_rows", REPEATS, { send = function(o, rows, _, net)
   assert(#ask(o, net, "offer", { rows = rows }) == 0)
end })

add("retries_declined_rows", REPEATS, { send = function(o, rows, batch, net)
   for _, i in ipairs(ask(o, net, "offer", { rows = rows })) do batch:retry(i, "full") end
end })
add("retries_the_wrong_rows", LOSES, { send = function(o, rows, batch, net)
   for i in ipairs(ask(o, net, "offer", { rows = rows })) do batch:retry(i, "full") end
end })

local function connect(net) return net.tcp { host = "127.0.0.1", port = 1 } end

local function talk(socket, rows)
   socket:write(table.concat(rows, " ") .. "\n")
   assert(socket:line() == "ok")
end

add("tcp", REPEATS, { send = function(_, rows, _, net) talk(connect(net), rows) end })
add("tcp_without_answer", LOSES, { send = function(_, rows, _, net)
   connect(net):write(table.concat(rows, " ") .. "\n")
end })

add("takes_silence_for_success", LOSES, { send = function(_, rows, _, net)
   local s = connect(net)
   s:write(table.concat(rows, " ") .. "\n")
   if s:wait("1s") then assert(s:line() == "ok") end
end })
add("expects_whole_answers", STUCK, { send = function(_, rows, _, net)
   local s = connect(net)
   s:write(table.concat(rows, " ") .. "\n")
   assert(s:read() == "ok\r\n")
end })

local socket
add("keeps_a_dead_socket", STUCK, { send = function(_, rows, _, net)
   socket = socket or connect(net)
   talk(socket, rows)
end })

return zoo
