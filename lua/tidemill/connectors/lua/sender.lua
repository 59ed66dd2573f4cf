--- What delivery.lua needs of a session's connector, and the warnings about rows that wait.
local M = {}

-- The figure and the message of each warning. They are given at once, since `send` may fail next.
local WARNINGS = {
   orphans = { "rows_without_recipient",
      "rows had waited for recipients that the script no longer has; they are dropped" },
   overtaken = { "overtaken_rows", "the target took rows that it had rejected, but only after a "
      .. "later row of their key; check that it has the newest value of that key" },
   unchecked = { "overtaken_rows", "before a restart or a reload, rows were sent ahead of earlier "
      .. "rows of their key, which the target had rejected; check that it has the newest values" },
}

---@param session table
---@return string[]?
local function recipients_of(session)
   local recipients = session.connector.recipients
   if not recipients then return nil end
   local names = recipients(session.o)
   local is_good = type(names) == "table" and names[1] ~= nil
   for _, name in ipairs(is_good and names or {}) do
      is_good = is_good and type(name) == "string" and name:find("^%C+$") ~= nil
   end
   if not is_good then session.net.fail("recipients must return a list of names, each one line") end
   return names
end

---@param session table
---@return (fun(row: any): string?)?
local function order_of(session)
   local order = session.connector.order
   return order and function(row)
      local key = order(session.o, row)
      if key == nil or type(key) == "string" then return key end
      if type(key) == "number" then return ("%.17g"):format(key) end
      return session.net.fail("order must return a string, a number or nil, not " .. type(key))
   end
end

---@param session table a tidemill.ConnectorSession that is open
---@return tidemill.Sender
function M.new(session)
   local c = session.connector
   return {
      send = function(rows, batch)
         session.batch, session.first_row, session.retry_after_ms = batch, rows[1], nil
         local result, why = c.send(session.o, rows, batch, session.net)
         if not result and why ~= nil then error(why, 0) end
         if result == false then error("send has returned false", 0) end
         return session.retry_after_ms
      end,
      refuse = function(index, number, why)
         session:must("batch:refuse", "refuse", { index = index, number = number, why = why })
      end,
      warn = function(name, n) session.net.warn(WARNINGS[name][1], WARNINGS[name][2], n) end,
      mask = function(text) return session:mask(text) end,
      fail = session.net.fail, order = order_of(session), recipients = recipients_of(session),
      replaces = c.key ~= nil and (c.effect or "replaces") == "replaces" and not c.keeps_copies,
      has_marks = c.put_mark ~= nil,
   }
end

---@param session table
---@param parcel tidemill.Parcel
---@param verdict tidemill.Verdict
function M.tell(session, parcel, verdict)
   if verdict.news then
      local place = session.is_in_cluster and "output's topic" or "data directory"
      session.net.warn("retried_rows", ("%s; these rows wait in the %s, and the job keeps trying")
         :format(verdict.news, place), math.max(parcel.put_off, 1))
   end
end

return M
