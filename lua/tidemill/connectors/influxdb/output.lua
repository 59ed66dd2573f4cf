--- to_influxdb and to_victoriametrics. Each line has its time before it is committed, so writing it
--- twice to InfluxDB is the same as once.
local event_time = require "tidemill.connectors.influxdb.event_time"
local lines = require "tidemill.connectors.influxdb.lines"
local shipped = require "tidemill.connectors.lua.shipped"

local mill = shipped.mill

local WITHOUT_TEXTS = "#" -- begins a row whose texts were left out; no line begins so
local PASSED_ON = { "user", "password", "ca_file", "certificate_file", "key_file", "timeout",
   "oauth" }
local LONG_LINE_BYTES = 64 * 1024
local BLAMES = { "partial write", "unable to parse", "parsing failed", "field type conflict" }

---@param o table
---@param net table
---@param path string
---@param request table for net.http
---@return table answer
local function ask(o, net, path, request)
   local server, query = o.url:match("^([^?]-)/*%f[?%z](.*)$")
   request.url, request.headers = server .. path .. query, { ["Content-Type"] = "text/plain" }
   request.headers.Authorization = o.token and (o.is_victoria and "Bearer " or "Token ") .. o.token
   for name, value in pairs(o.headers or {}) do request.headers[name] = value end
   for _, name in ipairs(PASSED_ON) do request[name] = o[name] end
   return net.http(request)
end

---@param o table
---@param net table
---@param body string
---@param accept integer[]
---@return table answer
local function post(o, net, body, accept)
   return ask(o, net, o.bucket and "/api/v2/write" or "/write", {
      method = "POST", body = body, accept = accept,
      query = { db = o.database, rp = o.retention_policy, bucket = o.bucket, org = o.org,
         precision = (o.bucket or o.is_victoria) and "ns" or "n" },
   })
end

---@param net table
---@param answer table
---@return string
local function describe(net, answer)
   local said = mill.trim(net.mask(answer.body):sub(1, 400))
   return ("the server answers %d: %s"):format(answer.status, said)
end

--- An empty write checks the login and the database. Version 2 answers it with 400.
---@param o table
---@param net table
local function open(o, net)
   local answer = post(o, net, "", { 400, 401, 403, 404 })
   if answer.status > 400 then net.fail(describe(net, answer)) end
   local is_influxdb = answer.headers["x-influxdb-build"] ~= nil
   if not o.is_victoria and not is_influxdb and answer.headers["x-server-hostname"] then
      net.fail("the server is VictoriaMetrics, which escapes text differently; use "
         .. "to_victoriametrics")
   end
end

--- Whether a single point is at fault, without a proof that the server takes others.
---@param answer table
---@return boolean
local function is_at_fault(answer)
   local is_blamed = answer.status == 422
   for _, words in ipairs(answer.status == 400 and BLAMES or {}) do
      is_blamed = is_blamed or mill.contains(answer.body, words)
   end
   return answer.status == 413 or is_blamed and shipped.trusts_blame()
end

--- Write some of a call's points. The server does not say which of them it refuses.
---@param o table
---@param net table
---@param batch table
---@param points table<integer, string>
---@param first integer
---@param last integer
---@return boolean goes_on
local function write(o, net, batch, points, first, last)
   if first > last then return true end
   local answer = post(o, net, table.concat(points, "\n", first, last), { 400, 413, 422 })
   if first == last and is_at_fault(answer) then
      batch:refuse(first, describe(net, answer))
   elseif answer.status >= 300 then
      batch:reject(describe(net, answer))
      return false
   else
      for i = first, last do batch:confirm(i) end
   end
   return true
end

---@param text string
---@param mark string " for a name, ' for a value
---@return string
local function quote(text, mark) return mark .. text:gsub("[\\" .. mark .. "]", "\\%0") .. mark end

---@param o table
---@param net table
---@param statement string InfluxQL
---@return table? result
---@return string? why not
local function run(o, net, statement)
   local answer = ask(o, net, "/query", {
      method = "POST", body = "", query = { db = o.database or o.bucket, q = statement },
      accept = { 400, 401, 403, 404, 405, 501 },
   })
   local result = answer.status == 200 and (mill.json.decode(answer.body).results or {})[1]
   if result and not result.error then return result end
   return nil, describe(net, answer)
end

---@param o table
---@param net table
---@param key string the series, a blank, and the time
---@return string? why the point stays
local function delete(o, net, key)
   local series, time = key:match("^(.*) (.*)$")
   if time == "" then return nil end -- its versions are a history, at their batch times
   if o.is_victoria then return "VictoriaMetrics cannot delete a sample" end
   local name, tags = lines.split_series(series)
   local known, why = run(o, net, "SHOW TAG KEYS FROM " .. quote(name, '"'))
   if not known then return why end
   for _, row in ipairs(known.series and known.series[1].values or {}) do
      tags[row[1]] = tags[row[1]] or "" -- else points with further tags would go too
   end
   local parts = { ("DELETE FROM %s WHERE time = %s"):format(quote(name, '"'), time) }
   for tag, value in pairs(tags) do
      parts[#parts + 1] = quote(tag, '"') .. " = " .. quote(value, "'")
   end
   return select(2, run(o, net, table.concat(parts, " AND ")))
end

--- Lines with different fields add up to one point, so the first field is compared too.
---@param o table
---@param net table
---@param points table<integer, string>
---@param keys string[]
local function warn_of_replaced(o, net, points, keys)
   local is_written, count = {}, 0
   for i, point in pairs(points) do
      local time = point:sub(-21):match("%S+$"):sub(1, o.is_victoria and -7 or -1) -- it keeps ms
      local field = time .. " " .. point:sub(1, point:find("=", keys[i]:match("^.*() "), true))
      if is_written[field] then count = count + 1 end
      is_written[field] = true
   end
   if count > 0 then
      net.warn("replaced_points", "rows have the same tags and time, so the server keeps only one "
         .. "of them; name what tells them apart in tags or time", count)
   end
end

---@param o table
---@param net table
---@param batch table
---@param i integer
local function withdraw(o, net, batch, i)
   local why = delete(o, net, batch.keys[i])
   if not why then return batch:confirm(i) end
   if not o.is_victoria then open(o, net) end -- the login or the database may be gone
   batch:refuse(i, "the point is withdrawn, but " .. why)
end

---@param rows string[]
---@param batch table
---@return table<integer, string> points none for a deletion
---@return integer cut how many have lost their texts
local function points_of(rows, batch)
   local points, cut = {}, 0
   for i, row in ipairs(rows) do
      if batch.deleted[i] or row == "" then
         points[i] = nil
      elseif mill.starts_with(row, WITHOUT_TEXTS) then
         points[i], cut = row:sub(2), cut + 1
      else
         points[i] = row
      end
   end
   return points, cut
end

--- VictoriaMetrics stores the lines before one that is too long for it. So a long line goes alone,
--- or each attempt would store them again.
---@param o table
---@param rows string[]
---@param batch table
---@param net table
local function send(o, rows, batch, net)
   local points, cut = points_of(rows, batch)
   local first = 1
   for i = 1, #rows do
      if not points[i] or o.is_victoria and #points[i] > LONG_LINE_BYTES then
         if not write(o, net, batch, points, first, i - 1) then return end
         if not points[i] then
            withdraw(o, net, batch, i)
         elseif not write(o, net, batch, points, i, i) then
            return
         end
         first = i + 1
      end
   end
   if not write(o, net, batch, points, first, #rows) then return end
   warn_of_replaced(o, net, points, batch.keys)
   if cut > 0 then
      net.warn("rows_with_texts", "VictoriaMetrics stores only numbers, so fields with texts are "
         .. "left out; name them in tags, or remove them", cut)
   end
end

---@param name string
---@param check fun(o: table)
---@return function
local function declare(name, check)
   local make = shipped.output("to_" .. name, {
      name = name, max_rows = 5000, open = open, send = send,
      check = function(o)
         check(o)
         lines.check(o)
      end,
      target = function(o)
         return (o.database or o.bucket or "") .. "/" .. (o.measurement or "")
      end,
      key = function(o, value, key, window)
         return lines.series(o, value, key) .. " " .. (lines.time(o, value, window, true) or "")
      end,
      encode = function(o, value, key, window)
         if key ~= nil and (value == nil or rawequal(value, mill.null)) then return "" end
         local line, has_texts = lines.line(o, value, key, window)
         return has_texts and WITHOUT_TEXTS .. line or line
      end,
   }, name == "victoriametrics")
   return function(given)
      local node = make(given)
      function node.follow(input) event_time.follow(node, input) end
      return node
   end
end

return {
   to_victoriametrics = declare("victoriametrics", function(o) o.is_victoria = true end),
   to_influxdb = declare("influxdb", function(o)
      local is_mixed = (o.database or o.retention_policy) and (o.bucket or o.org)
      if is_mixed or not (o.database or o.bucket) then
         error("needs either a database (version 1), or a bucket and its org (version 2)", 0)
      end
   end),
}
