--- The `net` that a connector's functions get.
---
---     give      a line break in a record's string becomes a space in JSON, and \n in other text
---     http      the method is POST with a body, else GET. Repeated headers are joined with commas,
---               and a compressed body is decompressed
---     query     the first statement's timeout holds for the whole connection. A `numeric` becomes
---               a decimal. In PostgreSQL, a statement that returns rows cannot have a WITH that
---               changes data
---     mask      returns only the first 64 KiB
---     count     names consist of a-z, 0-9 and _, also those of gauges
---     fail      the next attempt comes after 30 s
---
--- `why` reports a `read` that calls `net` for 12 times `deadline` without `give` or net.sleep. The
--- job warns if a first page has a secret of 12 bytes or more. It keeps the positions of the last
--- few targets too, if they are shorter than 1 KiB.
local arguments = require "tidemill.connectors.lua.arguments"
local connect = require "tidemill.connectors.lua.socket"
local credentials = require "tidemill.connectors.lua.credentials"
local http = require "tidemill.connectors.lua.http"
local json = require("tidemill.values.records").json
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local records = require "tidemill.connectors.lua.records"
local unseen = require "tidemill.api.unseen"

local QUERY = { url = "string", password = "string", file = "string", write = "boolean",
   sql = "string", params = "table", timeout = "string or number", raw = "boolean" }
local FIGURE_BYTES_MAX = 47 -- FIGURE_NAME_BYTES
local WARNING_MS = 60000

--- "net" is no consent to the disk, nor to the passwords that libpq finds by itself. So the job
--- must name each database.
---@param session tidemill.ConnectorSession
---@param address string a file or a URL
local function check_database(session, address)
   if session.opens_any_database or session.use.texts[address] then return end
   for text in pairs(session.use.texts) do
      if credentials.resolve(text, session.secrets) == address then return end
   end
   session.net.fail("net.query: a connector opens only the databases that the job names; let the "
      .. "job give the whole file or url as an option")
end

---@param session tidemill.ConnectorSession
---@param given table
---@return any[] rows
local function query(session, given)
   arguments.check("net.query", QUERY, given)
   if not given.sql or (given.url == nil) == (given.file == nil) then
      options.fail("net.query: needs sql, and either a url of PostgreSQL or a file of SQLite")
   end
   check_database(session, given.file or given.url)
   local params, rows = {}, {}
   for i = 1, table.maxn(given.params or params) do
      params[i] = given.params[i] == nil and null or given.params[i]
   end
   local lines = session:must("net.query", "query", {
      url = credentials.literal(given.url), password = credentials.literal(given.password),
      file = given.file, write = given.write, sql = given.sql, params = json.encode(params),
      timeout = arguments.timeout("net.query", given.timeout),
   })
   for line in lines:gmatch("[^\n]+") do
      rows[#rows + 1] = given.raw and line or records.decode(line)
   end
   return rows
end

---@param session tidemill.ConnectorSession
---@param what string
---@param figure table
local function report(session, what, figure)
   local name, value = figure.name, figure.value
   if type(name) ~= "string" or not name:find("^%l[%l%d_]*$") or #name > FIGURE_BYTES_MAX then
      options.fail('%s: needs a short name such as "skipped_rows" first, not %s', what,
         options.show(name))
   elseif type(value) ~= "number" or value - value ~= 0 or value < 0 and not figure.is_gauge then
      options.fail("%s: %s cannot take %s", what, name, options.show(value))
   end
   session:must(what, "figure", figure)
end

--- A watch for each field or path that an option names.
---@param use tidemill.ConnectorUse
---@param option string
---@param holder string?
---@return tidemill.Watch[]
local function watches_of(use, option, holder)
   local given, watches = use.options[option], {}
   for key, name in pairs(type(given) == "table" and given or { given }) do
      watches[#watches + 1] = unseen.name {
         step = use.target, name = tostring(type(key) == "string" and key or name), holder = holder,
         effect = ("which the option %s names"):format(option), takes_paths = true,
      }
   end
   return watches
end

---@param session tidemill.ConnectorSession
---@return table net
return function(session)
   local net, warned, watches = { state = {}, once = session.once, job = session.job }, {}, {}
   local notice = "" -- the engine may still show that of an earlier Lua state

   function net.http(given) return (http(session, given)) end
   function net.tcp(given) return (connect(session, given)) end
   function net.query(given) return (query(session, given)) end
   function net.mask(text) return (session:mask(tostring(text))) end
   function net.now() return (session:must("net.now", "now", {})) end
   function net.sleep(duration) session:sleep(arguments.duration("net.sleep", duration)) end
   function net.count(name, n) report(session, "net.count", { name = name, value = n or 1 }) end

   function net.pause(duration)
      session:must("net.pause", "sleep", { ms = arguments.duration("net.pause", duration) })
      session.has_more = true
   end

   function net.fail(message)
      session.final = tostring(message)
      error(session.final, 0)
   end

   function net.gauge(name, value)
      report(session, "net.gauge", { name = name, value = value, is_gauge = true })
   end

   function net.warn(name, message, n)
      local now = net.now()
      local is_due = not warned[name] or math.abs(now - warned[name]) >= WARNING_MS
      report(session, "net.warn", { name = name, value = n or 1,
         message = is_due and session:mask(tostring(message)) or nil })
      if is_due then warned[name] = now end
   end

   function net.notice(message)
      message = message and session:mask(tostring(message))
      if message == notice then return end
      session:must("net.notice", "figure", { name = "", value = 0, message = message })
      notice = message
   end

   function net.expect(option, record, holder)
      if type(option) ~= "string" then options.fail("net.expect: needs the name of an option") end
      watches[option] = watches[option] or watches_of(session.use, option, holder)
      for _, watch in ipairs(watches[option]) do watch:see(record) end
   end

   return net
end
