--- job:poll_sql. A row may commit after one with a higher cursor, so recent rows are read again.
---
--- If the highest row at some moment is `top`, all lower rows have their cursors by then, and so
--- are written `overlap` later. When the transactions of that moment have ended, one more pass up
--- to `top` settles them. Until that pass, rows are given as they appear and remembered, as far as
--- there is room. The others wait for it.
local shipped = require "tidemill.connectors.lua.shipped"
local statements = require "tidemill.connectors.poll_sql.statements"
local transactions = require "tidemill.connectors.poll_sql.transactions"

local mill = shipped.mill

---@class tidemill.SqlPosition
---@field settled any[]? all rows up to this place were given
---@field seen table<string, 1> the digests of later rows that were given
---@field top any[]?
---@field top_ms number? when `top` was the highest place
---@field counted_after any[]?
---@field count integer of the rows after that place, up to `settled`

local DIGEST_DIGITS, SEEN_MAX = 14, 3000 -- a position has room for 60 KiB
local OVERLAP_MS = 10000
local COUNTED_MIN, COUNTED_MAX, MISSED_MAX = 1000, 20000, 100000 -- rows, for check_count
local POLLS_PER_NULL_CHECK = 60

---@param o table
local function check_address(o)
   if (o.url == nil) == (o.file == nil) then
      error("needs either the url of PostgreSQL, or the file of SQLite", 0)
   end
   local url, password = o.url or "postgres://", o.password or "${secret:"
   if not (url:find("^postgres%a*://") or url:find("^%${secret:")) then
      error('the url must be such as "postgres://USER@HOST/DATABASE"', 0)
   elseif url:find("://[^@]*:[^@]*[^@}]@") or url:find("password=[^$]")
      or not password:find("${secret:", 1, true) then
      error('the data directory would save this password; write password = mill.secret("NAME")', 0)
   end
end

---@param o table
local function check(o)
   check_address(o)
   o.order = { o.cursor }
   for _, name in ipairs(type(o.key) == "table" and o.key or { o.key }) do
      if type(name) ~= "string" then error("key must be a column, or a list of columns", 0) end
      if name ~= o.cursor then o.order[#o.order + 1] = name end
   end
   o.overlap = o.overlap or (o.file and not o.key and 0 or OVERLAP_MS) -- SQLite has one writer
end

---@param o table
---@param net table
---@param sql string
---@param parameters any[]?
---@return string[] rows as JSON
local function query(o, net, sql, parameters)
   return net.query {
      url = o.url, password = o.password, file = o.file, timeout = o.timeout,
      sql = sql, params = parameters, raw = true,
   }
end

---@param o table
---@param net table
---@param text string a row
---@return any[] place
local function place_of(o, net, text)
   local row, place = mill.json.decode(text), {}
   for i, name in ipairs(o.order) do
      place[i] = row[name]
      if place[i] == nil then
         net.fail(("the rows have no column %q; case matters"):format(name))
      end
      if o.url and (type(place[i]) == "number" or type(place[i]) == "cdata") then
         place[i] = mill.json.encode(mill.pick(row, name)):match(":([^:]*)}$") -- all its digits
      end
   end
   return place
end

--- The rows after the settled ones. One more is read, to see a tie at the page's border.
---@param o table
---@param net table
---@param after any[]?
---@param up_to any[]?
---@return { text: string, place: any[], digest: string }[] rows
---@return boolean has_more
local function read_page(o, net, after, up_to)
   local rows, range = {}, { after = after, up_to = up_to, limit = o.max_rows + 1 }
   local previous = after and mill.json.encode(after)
   for i, text in ipairs(query(o, net, statements.range(o, range))) do
      local place = place_of(o, net, text)
      local id = mill.json.encode(place)
      if id == previous then
         net.fail(('two rows have (%s) = %s; name a column that tells them apart: key = "id"')
            :format(table.concat(o.order, ", "), id))
      end
      if i > o.max_rows then return rows, true end
      rows[i] = { text = text, place = place, digest = mill.sha256(id):sub(1, DIGEST_DIGITS) }
      previous = id
   end
   return rows, false
end

---@param o table
---@param net table
---@param up_to any[]?
---@param offset integer? leaves out this many of the highest rows
---@return any[]? place of the highest row
local function find_top(o, net, up_to, offset)
   local range = { up_to = up_to, limit = 1, offset = offset, is_reversed = true }
   local text = query(o, net, statements.range(o, range))[1]
   return text and place_of(o, net, text)
end

--- Warn if the highest row is below the position: new rows may get cursors that we have passed.
---@param o table
---@param net table
---@param settled any[]?
local function check_top(o, net, settled)
   local top = settled and find_top(o, net, settled)
   local found = top and mill.json.encode(top)
   if not top or found == mill.json.encode(settled) or found == net.state.low_top then return end
   if read_page(o, net, settled)[1] then return end -- the row was just updated
   net.state.low_top = found
   net.warn("cursor_went_back", ("the last row is now %s, and only rows after %s are read. If the "
      .. "table was emptied or restored, give the source a new id to read it from the start")
      :format(found, mill.json.encode(settled)))
end

--- Count the last settled rows again. If there are more now, we have passed over some.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param give function
local function check_count(o, at, net, give)
   if not at.settled then return end
   local range = { after = at.counted_after, up_to = at.settled, limit = at.count + MISSED_MAX }
   local count = mill.json.decode(query(o, net, statements.count(o, range))[1]).n
   if count > at.count then
      net.warn("missed_rows", ("rows have appeared before the position %s, and are not read: %d. "
         .. "Raise overlap, or choose a cursor that only grows; a new id reads from the start")
         :format(mill.json.encode(at.settled), count - at.count), count - at.count)
   end
   at.count = count
   if count > 2 * COUNTED_MIN then
      at.counted_after, at.count = find_top(o, net, at.settled, COUNTED_MIN), COUNTED_MIN
   end
   give({}, at)
end

---@param o table
---@param net table
local function check_nulls(o, net)
   local state = net.state
   state.polls = (state.polls or 0) + 1
   if state.has_nulls or state.polls % POLLS_PER_NULL_CHECK ~= 1 then return end
   state.has_nulls = query(o, net, statements.nulls(o))[1] ~= nil
   if state.has_nulls then
      net.warn("null_cursors", ("rows whose %s is NULL are not read; use COALESCE in the query, "
         .. "or leave them out there"):format(table.concat(o.order, " or ")))
   end
end

--- A new connection begins its wait again.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@return boolean
local function have_transactions_ended(o, at, net)
   local now = net.now()
   local wait = net.state.wait or { since_ms = now, only_writers = tonumber(at.top[1]) ~= nil }
   net.state.wait = wait
   if wait.is_over then return true end
   local open = transactions.find_open(wait, function(sql)
      return net.query { url = o.url, password = o.password, timeout = o.timeout, sql = sql }
   end)
   if not open then
      wait.is_over = true
   elseif o.max_wait and now >= wait.since_ms + o.max_wait then
      wait.is_over = true
      net.warn("passed_transactions", ("%s is still open after max_wait; if it commits rows up to "
         .. "%s, they are not read"):format(open, mill.json.encode(at.top)))
   elseif now >= wait.since_ms + o.overlap then
      net.warn("long_transactions", ("%s is still open and may commit older rows, so rows after "
         .. "the next %d wait for it; end it, or set max_wait"):format(open, o.max_rows),
         wait.is_counted and 0 or 1)
      wait.is_counted = true
   end
   return wait.is_over == true
end

--- Whether no more rows can appear up to `top`.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@return boolean
local function may_settle(o, at, net)
   if o.overlap == 0 then return true end
   if not at.top or net.now() < at.top_ms + o.overlap then return false end
   return o.file ~= nil or have_transactions_ended(o, at, net)
end

--- Read a page for the last time.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param give function
---@return boolean has_more
local function settle(o, at, net, give)
   local rows, has_more = read_page(o, net, at.settled, at.top)
   if #rows == 0 and not at.top then
      check_top(o, net, at.settled)
      return false
   end
   local new = {}
   for _, row in ipairs(rows) do
      if not at.seen[row.digest] then new[#new + 1] = row.text end
      at.settled, at.seen[row.digest] = row.place, nil
   end
   at.count = at.count + #rows
   local has_later = at.top ~= nil and not (net.once and net.state.has_found_top)
   if not has_more then at.top, at.top_ms = nil, nil end
   give(new, at)
   return has_more or has_later
end

--- Give the new ones among the rows that are not settled.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param give function
---@return boolean has_more
local function look_ahead(o, at, net, give)
   local rows, has_more = read_page(o, net, at.settled)
   if #rows == 0 then
      check_top(o, net, at.settled)
      return false
   end
   local seen = has_more and at.seen or {} -- a whole result shows which rows are gone
   local new, room = {}, SEEN_MAX - #mill.fields(seen)
   for _, row in ipairs(rows) do
      if not at.seen[row.digest] then
         if #new >= room then break end
         new[#new + 1] = row.text
      end
      seen[row.digest] = 1
   end
   if not at.top then
      at.top = has_more and find_top(o, net) or rows[#rows].place
      at.top_ms, net.state.has_found_top, net.state.wait = net.now(), true, nil
   end
   at.seen = seen
   give(new, at)
   if has_more then
      net.pause(math.min(o.every, o.overlap))
      check_nulls(o, net)
   end
   return has_more
end

return shipped.source("poll_sql", {
   name = "poll_sql",
   check = check,
   target = function(o) -- the columns and conditions of the query may change
      local text, pattern = o.query:lower(), '%f[%w_]from%s+([%w_."]+)'
      local from = text:gsub("%b()", "()"):match(pattern) or text:match(pattern) or "rows"
      return ("%s by %s"):format(from, table.concat(o.order, ", "))
   end,
   read = function(o, position, net, give)
      local at = position or { seen = {}, count = 0 }
      if at.top and at.top_ms > net.now() then at.top, at.top_ms = nil, nil end -- a clock set back
      check_nulls(o, net)
      repeat
         local has_more = (may_settle(o, at, net) and settle or look_ahead)(o, at, net, give)
         if not has_more or at.count > COUNTED_MAX then check_count(o, at, net, give) end
      until not has_more
      net.sleep(o.every)
   end,
})
