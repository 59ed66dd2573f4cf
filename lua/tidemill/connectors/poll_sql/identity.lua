--- Which data a position of poll_sql belongs to (connectors/lua/witnesses.lua).
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"
local mill = require("tidemill.connectors.lua.shipped").mill
local reading = require "tidemill.connectors.poll_sql.reading"
local witnesses = require "tidemill.connectors.lua.witnesses"

local M = {}

---@class tidemill.SqlIdentity
---@field server string?
---@field table string
---@field query string its digest
---@field order string[] the columns of a place
---@field witnesses tidemill.Witness[]

local DATABASE = [[
SELECT oid::text, has_function_privilege(to_regprocedure('pg_control_system()'), 'EXECUTE') AS may
FROM pg_database WHERE datname = current_database()]]
local SYSTEM = "SELECT system_identifier::text AS id FROM pg_control_system()"
local OTHER_DATA = "the last rows before the position have all changed. If this is another "
   .. "database or table, read it from the start with --reread poll_sql"

--- The first table of the query.
---@param o table
---@return string
function M.table_of(o)
   local text, pattern = o.query:lower(), '%f[%w_]from%s+([%w_."]+)'
   return text:gsub("%b()", "()"):match(pattern) or text:match(pattern) or "rows"
end

--- SQLite has no identity, so the path stands in. It never decides alone.
---@param o table
---@param net table
---@return string
local function server_of(o, net)
   if o.file then return digest.of(o.file) end
   if net.state.server then return net.state.server end
   local database = mill.json.decode(reading.query(o, net, DATABASE)[1])
   local system = database.may == true and reading.query(o, net, SYSTEM)[1] or ""
   net.state.server = digest.of(database.oid .. system)
   return net.state.server
end

---@param o table
---@param row tidemill.SqlRow
---@return tidemill.Witness
local function witness_of(o, row)
   local own = {}
   for _, name in ipairs(o.order) do own[name] = true end
   return witnesses.make(row.text, row.values, own)
end

--- Keep rows of a page as witnesses.
---@param o table
---@param identity tidemill.SqlIdentity
---@param rows tidemill.SqlRow[]
function M.note(o, identity, rows)
   witnesses.note(identity.witnesses, rows, function(row) return witness_of(o, row) end)
end

--- Choose the witnesses again: the first and the last rows up to the position.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@param last any[]? the place of the last row that was given
local function renew(o, at, net, last)
   if not last then return end
   local first = reading.range(o, net, { up_to = last, limit = witnesses.COUNT })
   local newest, rows = reading.range(o, net,
      { up_to = last, limit = witnesses.COUNT, is_reversed = true }), {}
   for i, row in ipairs(newest) do rows[#newest + 1 - i] = row end
   M.note(o, at.identity, first)
   M.note(o, at.identity, rows)
end

--- A key may be added to the columns: the places of fewer columns keep their meaning.
---@param o table
---@param identity tidemill.SqlIdentity
---@return boolean
local function fits(o, identity)
   for i, name in ipairs(identity.order) do
      if o.order[i] ~= name then return false end
   end
   return true
end

--- Make a position name the data that is read now.
---@param o table
---@param at tidemill.SqlPosition
---@param net table
---@return boolean has_new_witnesses
function M.update(o, at, net)
   local old, state = at.identity, net.state
   if old and not fits(o, old) then
      net.fail(("the position is of the columns %s; undo that change, or read from the start with "
         .. "--reread poll_sql"):format(table.concat(old.order, ", ")))
   end
   local new = { server = server_of(o, net), table = M.table_of(o), query = digest.of(o.query),
      order = o.order, witnesses = old and old.witnesses or {} }
   local last = new.witnesses[#new.witnesses]
   local is_stale = state.has_changes or not old or old.server ~= new.server
      or old.query ~= new.query
   at.identity, state.has_changes = new, false
   if not is_stale then return false end
   local kept = new.witnesses
   new.witnesses = {}
   renew(o, at, net, last and last.place or at.settled)
   if not new.witnesses[1] then new.witnesses = kept end -- other rows may come in their place
   return new.witnesses ~= kept
end

---@param o table
---@param net table
---@param witness tidemill.Witness
---@return string? text of its row
---@return boolean has_lower the table has a row before its place, and none in it
local function find_row(o, net, witness)
   local row = reading.range(o, net, { up_to = witness.place, limit = 1, is_reversed = true })[1]
   local place = row and { unpack(row.values, 1, #witness.place) }
   if row and mill.json.encode(place) == mill.json.encode(witness.place) then
      return row.text, false
   end
   return nil, row ~= nil
end

--- Columns that are known to change do not count.
---@param o table
---@param net table
---@param witness tidemill.Witness?
---@return boolean
local function is_unchanged(o, net, witness)
   if not witness then return true end
   local text, has_lower = find_row(o, net, witness)
   if not text then return not has_lower end
   local finding = witnesses.compare(witness, text, net.state.fickle or {})
   return finding ~= "changed" and finding ~= "other"
end

--- While the connection lasts, only the first and the last witness are checked before each poll.
---@param o table
---@param net table
---@param list tidemill.Witness[]
---@return boolean
local function are_ends_unchanged(o, net, list)
   return is_unchanged(o, net, list[#list]) and is_unchanged(o, net, list[1])
end

--- Rows are deleted from queues, and leave their place when they are updated. So those that are
--- gone count only if the table has rows before the first that was read.
---@param o table
---@param net table
---@param known tidemill.SqlIdentity
---@return tidemill.Testimony
---@return boolean may_skip
local function hear(o, net, known)
   local has_strangers = false
   local function find()
      local texts = {}
      for i, witness in ipairs(known.witnesses) do
         local text, has_lower = find_row(o, net, witness)
         texts[i], has_strangers = text, has_strangers or i == 1 and has_lower
      end
      return texts
   end
   local t = witnesses.hear(known.witnesses, find(), function()
      net.pause(cursor.LOOK_MS)
      return find()
   end)
   local has_changed = t.all.changed + t.all.other >= math.min(t.all.gone + 1, witnesses.COUNT)
   return t, known.query == digest.of(o.query) and (has_changed or has_strangers)
end

--- Say that the data may be other data, although nothing is refused. While the job runs, it is
--- usual that the newest rows change.
---@param net table
---@param t tidemill.Testimony
---@param is_connected boolean
local function warn_of_changes(net, t, is_connected)
   local has_all_changed = t.newest.changed == witnesses.COUNT
      and (not is_connected or t.all.same + t.all.edited == 0)
   local doubt = has_all_changed and OTHER_DATA or witnesses.doubt_of_oldest(t, "poll_sql")
   if doubt then net.warn("changed_last_rows", doubt) end
end

---@param o table
---@param position tidemill.SqlPosition
---@param net table
---@return boolean|"suspect"|nil is_same
---@return string? why
function M.recognize(o, position, net)
   local known, state = position.identity, net.state
   if not known or not fits(o, known) then return nil end
   local list, is_connected = known.witnesses, state.cursor ~= nil
   if is_connected and are_ends_unchanged(o, net, list) then return nil end
   local t, may_skip = hear(o, net, known)
   local is_same, why = witnesses.judge(t, known.server == server_of(o, net), may_skip)
   state.has_changes = next(t.differing) ~= nil or t.all.gone > 0
   if is_same == false or is_same == "suspect" then return is_same, why end
   state.fickle = state.fickle or {}
   for name in pairs(t.differing) do state.fickle[name] = true end
   if known.table == M.table_of(o) then warn_of_changes(net, t, is_connected) end
   return is_same
end

return M
