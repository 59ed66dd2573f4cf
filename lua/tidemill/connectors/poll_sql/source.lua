--- job:poll_sql. A row may commit after one with a higher cursor, so recent rows are read again.
---
--- If the highest row at some moment is `top`, all lower rows have their cursors by then, and so
--- are written `overlap` later. When the transactions of that moment have ended, one more pass up
--- to `top` settles them. Until that pass, rows are given as they appear and remembered, as far as
--- there is room. The others wait for it.
---
--- With a numeric cursor, only transactions count that have written data or used a sequence. With
--- any other, all but pg_dump count, because now() is the time at which a transaction began.
---
--- Each of these counters in `stats` comes with a warning:
---
---     long_transactions    a transaction has been open for twice `overlap`
---     passed_transactions  one is still open after `max_wait`, so its rows may be missed
---     missed_rows          rows have appeared before the position; a lower bound
---     null_cursors         a cursor or key is NULL; checked at a connection and each 60th poll
---     cursor_went_back     the table's last row is before the position
---     changed_last_rows    the last three rows that were read have all changed
---     rows_with_bytes      a BLOB has bytes that are not UTF-8
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"
local forms = require "tidemill.connectors.poll_sql.forms"
local identity = require "tidemill.connectors.poll_sql.identity"
local reading = require "tidemill.connectors.poll_sql.reading"
local shipped = require "tidemill.connectors.lua.shipped"
local statements = require "tidemill.connectors.poll_sql.statements"
local transactions = require "tidemill.connectors.poll_sql.transactions"

local mill = shipped.mill
local find_top, query, read_page = reading.find_top, reading.query, reading.page

---@class tidemill.SqlPosition
---@field has_values true? its rows were given in the forms of v2 (forms.lua)
---@field settled any[]? all rows up to this place were given
---@field cursor table has the later rows that were given (connectors/lua/cursor.lua)
---@field top any[]?
---@field top_ms number? when `top` was the highest place
---@field counted_after any[]?
---@field count integer of the rows after that place, up to `settled`
---@field identity tidemill.SqlIdentity

local OVERLAP_MS = 10000
local COUNTED_MIN, COUNTED_MAX, MISSED_MAX = 1000, 20000, 100000 -- rows, for check_count
local POLLS_PER_NULL_CHECK = 60
local HELD_BACK = "more than max_rows rows are recent, so the later ones wait for overlap"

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
   local text = ("the last row is now %s, and only rows after %s are read. If the table was "
      .. "emptied or restored, read it from the start with --reread poll_sql")
      :format(found, mill.json.encode(settled))
   net.warn("cursor_went_back", text)
   net.notice(text)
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
         .. "Raise overlap, or choose a cursor that only grows; --reread poll_sql reads them all")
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
      wait.notice = ("%s is still open and may commit older rows, so rows after the next %d wait "
         .. "for it; end it, or set max_wait"):format(open, o.max_rows)
      net.warn("long_transactions", wait.notice, wait.is_counted and 0 or 1)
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
   if not at.top or not net.state.cursor:is_ripe(at.top_ms, net.now()) then return false end
   return o.file ~= nil or have_transactions_ended(o, at, net)
end

--- Read a page, and find out which of its rows were given.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param up_to any[]?
---@return tidemill.CursorItem[] rows
---@return boolean has_more
local function examine(o, at, net, up_to)
   local has_more
   local function look()
      local rows
      rows, has_more = read_page(o, net, at.settled, up_to)
      return rows
   end
   local rows, warning = net.state.cursor:examine(look(), nil, function()
      net.pause(cursor.LOOK_MS)
      return look()
   end)
   if warning then net.warn("restless_fields", warning) end
   return rows, has_more
end

--- Read a page for the last time.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param give function
---@return boolean has_more
local function settle(o, at, net, give)
   local c = net.state.cursor
   local rows, has_more
   if c.entries[1] then
      rows, has_more = examine(o, at, net, at.top)
   else
      rows, has_more = read_page(o, net, at.settled, at.top)
   end
   if #rows == 0 and not at.top then
      check_top(o, net, at.settled)
      return false
   end
   local new, passed = {}, {}
   for _, row in ipairs(rows) do
      if not row.entry then new[#new + 1] = row.text end
      at.settled, passed[row.entry or row.earlier or row] = row.values, true
   end
   c:filter(function(entry) return not passed[entry] end)
   identity.note(o, at.identity, rows)
   at.count = at.count + #rows
   local has_later = at.top ~= nil and not (net.once and net.state.has_found_top)
   if not has_more then at.top, at.top_ms = nil, nil end
   net.notice(nil)
   give(new, at)
   return has_more or has_later
end

--- Remember rows that are not settled, as far as there is room.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param rows tidemill.SqlRow[]
---@param has_more boolean else the rows show which others are gone
---@return string[] new
local function remember(o, at, net, rows, has_more)
   local c, now, new, taken, is_there = net.state.cursor, net.now(), {}, {}, {}
   for _, row in ipairs(rows) do is_there[row.entry or row.earlier or row] = true end
   if not has_more then c:filter(function(entry) return is_there[entry] end) end
   for i, row in ipairs(rows) do
      if not (row.entry or row.earlier) and #c.entries >= cursor.ENTRIES_MAX then break end
      if c:take(row, now) then new[#new + 1] = row.text end
      taken[i] = row
   end
   if new[1] or not at.identity.witnesses[1] then identity.note(o, at.identity, taken) end
   return new
end

--- Give the new ones among the rows that are not settled.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param give function
---@return boolean has_more
local function look_ahead(o, at, net, give)
   local rows, has_more = examine(o, at, net)
   if #rows == 0 then
      check_top(o, net, at.settled)
      return false
   end
   local new = remember(o, at, net, rows, has_more)
   if not at.top then
      at.top = has_more and find_top(o, net) or rows[#rows].values
      at.top_ms, net.state.has_found_top, net.state.wait = net.now(), true, nil
   end
   net.notice(has_more and (net.state.wait and net.state.wait.notice or HELD_BACK) or nil)
   give(new, at)
   if has_more then
      net.pause(math.min(o.every, o.overlap))
      check_nulls(o, net)
   end
   return has_more
end

--- Release 0.4.0 stored digests of places, and a BLOB as the text that JSON makes of it.
---@param o table
---@param at table
---@param net table
local function adopt(o, at, net)
   local hex_by_text = {}
   for _, row in ipairs(o.file and read_page(o, net, at.settled) or {}) do
      if row.as_text and row.as_text == mill.json.encode(at.settled or {}) then
         at.settled, at.counted_after, at.count = row.values, row.values, 0
      end
      if row.as_text then
         hex_by_text[digest.of(row.as_text)], at.top, at.top_ms = mill.sha256(row.id), nil, nil
      end
   end
   for hex in pairs(at.seen) do
      net.state.cursor:adopt(hex_by_text[digest.from_hex(hex)] or hex, true, { rank = "" }, 0)
   end
   at.seen = nil
end

--- The cursor of the last call is kept, unless the engine has chosen another position.
---@param o table
---@param at table
---@param net table
local function open_cursor(o, at, net)
   local state = net.state
   if not state.cursor or mill.json.encode(at.cursor or {}) ~= state.stored then
      state.cursor = cursor.open(at.cursor, o.overlap, digest.of(o.query))
   end
   if at.seen then adopt(o, at, net) end
end

---@param o table
---@param position tidemill.SqlPosition?
---@param net table
---@param give function
local function read(o, position, net, give)
   local at, state = position or { count = 0 }, net.state
   open_cursor(o, at, net)
   forms.check(o, at, position == nil, net)
   local has_new_witnesses = identity.update(o, at, net)
   local function store(rows)
      at.cursor = state.cursor:save()
      state.stored = mill.json.encode(at.cursor)
      give(rows, at)
      if o.file then reading.warn_of_bytes(net, rows) end
   end
   if has_new_witnesses then store({}) end
   if at.top and at.top_ms > net.now() then at.top, at.top_ms = nil, nil end -- a clock set back
   check_nulls(o, net)
   repeat
      local has_more = (may_settle(o, at, net) and settle or look_ahead)(o, at, net, store)
      if not has_more or at.count > COUNTED_MAX then check_count(o, at, net, store) end
   until not has_more
   net.sleep(o.every)
end

return shipped.source("poll_sql", {
   name = "poll_sql", check = check, read = read, recognize = identity.recognize,
   target = function(o) -- the columns and conditions of the query may change
      return ("%s by %s"):format(identity.table_of(o), table.concat(o.order, ", "))
   end,
})
