--- Runs the functions of one source or output. It reaches the world only through `call` (host.lua),
--- so the engine and a test run the same code.
---
--- read, send, read_mark and put_mark do not raise. After a failure they close all connections, and
--- return nil, the message, whether waiting is useless, and the pause that a server asked for.
local credentials = require "tidemill.connectors.lua.credentials"
local hiding = require "tidemill.connectors.lua.hiding"
local delivery = require "tidemill.connectors.lua.delivery"
local json = require("tidemill.values.records").json
local make_net = require "tidemill.connectors.lua.net"
local null = require("tidemill.values.marks").null
local oauth = require "tidemill.connectors.lua.oauth"
local options = require "tidemill.api.options"
local parcel = require "tidemill.connectors.lua.parcel"
local records = require "tidemill.connectors.lua.records"
local sender = require "tidemill.connectors.lua.sender"

local M = {}

local POSITION_BYTES_MAX = 60 * 1024 -- with its heading, within RECEIVED_NOTE_BYTES_MAX
local IDLE_MS = 1000
local REPEATED = "it has given the same records again, and no new position, so they count twice; "
   .. "give a position after each page, also the last"
local HAS_SECRET = "the server repeats %s in its records, so the data directory and the outputs "
   .. "may get it; if it is a password or a token, send it in a header"
local TOO_SHORT = "the position has a word that equals %s, which is too short to hide, so the "
   .. "data directory has it; use a secret of at least 8 bytes"
local HAS_TOKEN = "the position has an OAuth token, so the data directory has it too; declare the "
   .. "option `oauth`, and pass it to net.http unchanged, or take the token out of the position"
local INPUT_ENDED = "the input has ended"

---@class tidemill.ConnectorSession: table
---@field o table? the options with their secrets; nil before `open`
---@field secrets table<string, string> by reference
---@field tokens table<string, string> likewise, of OAuth (oauth.lua)
---@field oauth_client table? the request that has got the newest token
---@field has_other_login boolean? a token is of a login that no option has, so it cannot be renewed
---@field position string? as hiding.hide leaves it
---@field keeper tidemill.PositionKeeper? of the job's position; a test has none
---@field resets integer sockets from before a reset are closed
local Session = {}
Session.__index = Session

--- Lua's other way to report a failure must not count as a success.
---@param result any
---@param why any
---@return any result
local function checked(result, why)
   if not result and why ~= nil then error(why, 0) end
   return result
end

---@param use tidemill.ConnectorUse
---@param call tidemill.ConnectorCall
---@param start table once, job, position, keeper, opens_any_database, is_in_cluster
---@return tidemill.ConnectorSession
function M.new(use, call, start)
   local s = setmetatable({
      use = use, connector = use.definition, call = call, once = start.once or false,
      job = start.job, position = start.position, secrets = {}, tokens = {}, resets = 0,
      opens_any_database = start.opens_any_database, keeper = start.keeper,
      is_in_cluster = start.is_in_cluster,
   }, Session)
   s.net = make_net(s)
   function s.give(given, ...) s:take(given, (...), select("#", ...) > 0) end
   return s
end

--- Make a call, and raise its failure.
---@param what string for the message
---@param name string
---@param request table
---@return any
function Session:must(what, name, request)
   if self.has_ended then error(INPUT_ENDED, 0) end
   local result, why = self.call(name, request)
   if result == nil then options.fail("%s: %s", what, why) end
   return result
end

---@return table<string, string> values the secrets of the options and the tokens, by reference
function Session:hidden()
   local values = {}
   for _, own in ipairs { self.secrets, self.tokens } do
      for reference, value in pairs(own) do values[reference] = value end
   end
   return values
end

---@param text string
---@return string text without secrets
function Session:mask(text) return hiding.mask(text, self:hidden()) end

---@param reference string
---@return string
function Session:secret(reference)
   local value = self.secrets[reference] or self:must("options", "secret", { text = reference })
   self.secrets[reference] = value
   return value
end

function Session:open()
   if self.o then return end
   self.secrets = {}
   for _, reference in ipairs(self.use.secrets) do self:secret(reference) end
   self.o = credentials.resolve(self.use.options, self.secrets)
   if self.connector.open then checked(self.connector.open(self.o, self.net)) end
   self.owes_ack = self.position ~= nil
end

---@param f fun(): any
---@return any result, string? message, boolean? is_final, number? retry_after_ms
function Session:attempt(f)
   self.final, self.retry_after_ms, self.has_ended = nil, nil, false
   local ok, result = pcall(self.open, self)
   if ok then ok, result = pcall(f) end
   self.is_reading, self.batch = false, nil
   if self.has_ended then return "idle" end
   if ok then return result end
   self.o, self.net.state, self.resets = nil, {}, self.resets + 1
   pcall(self.call, "reset", {})
   local message = tostring(result)
   local is_final = self.final ~= nil and message:find(self.final, 1, true) ~= nil
   return nil, self:mask(message), is_final, self.retry_after_ms
end

-- --- a source ---

--- A new copy each time: what a failed call has done to its copy must not count.
---@return any
function Session:last_position()
   return self.position and json.decode(hiding.restore(self.position, function(reference)
      return oauth.is_token(reference) and oauth.renew(self) or self:secret(reference)
   end))
end

---@param position any
---@return string?
function Session:position_text(position)
   if position == nil or rawequal(position, null) then return nil end
   local text = json.encode(position)
   if type(position) == "string" and json.decode(text) ~= position then
      options.fail("give: a position must be UTF-8; use mill.base64.encode for other bytes")
   end
   local short = not self.has_short_secret and hiding.find_short(text, self.secrets)
   if short then
      self.has_short_secret = true
      self.net.warn("secrets_in_positions", TOO_SHORT:format(short))
   end
   if self.has_other_login and hiding.hide(text, self.tokens) ~= text then
      self.net.warn("secrets_in_positions", HAS_TOKEN)
   end
   text = hiding.hide(text, self.has_other_login and self.secrets or self:hidden())
   if #text > POSITION_BYTES_MAX then
      options.fail("give: the position has %d bytes as JSON; the limit is 60 KiB", #text)
   end
   return text
end

--- Records stay as they are. A server that repeats a secret does so from the first page on.
---@param page string?
function Session:look_for_secrets(page)
   if self.has_looked or not page or page == "" then return end
   self.has_looked = true
   local reference = hiding.find_long(page, self:hidden())
   if reference then self.net.warn("secrets_in_records", HAS_SECRET:format(reference)) end
end

---@param given string|any[]
---@param position any
---@param wants_position boolean the call has that argument, even if it is nil
function Session:take(given, position, wants_position)
   if not self.is_reading then options.fail("give: can be called only while read runs") end
   local request = { position = self:position_text(position) }
   if self.use.has_frames then
      request.frames = records.frames(given)
   else
      request.lines = records.lines(given, self.o.format == "json")
   end
   local after = request.position or self.position
   if #(request.frames or request.lines) == 0 and after == self.position then return end
   self:must("give", "give", request)
   local page = request.lines or request.frames[1]
   local is_repeated = wants_position and after == self.position and page == self.last_page
   self.last_page = page
   self:look_for_secrets(page)
   self.position, self.has_more, self.owes_ack = after, true, true
   if is_repeated then self.net.warn("repeated_pages", REPEATED) end
end

function Session:acknowledge()
   if not (self.owes_ack and self.connector.ack) then return end
   local was_reading = self.is_reading
   self.is_reading = false
   self:must("ack", "sync", {})
   checked(self.connector.ack(self.o, self:last_position(), self.net))
   self.is_reading, self.owes_ack = was_reading, false
end

--- Within `read`, sleeping means that the source has caught up.
---@param ms number
function Session:sleep(ms)
   if not self.is_reading then return self.net.pause(ms) end
   self:acknowledge()
   self:must("net.sleep", "sleep", { ms = self.once and 0 or ms, has_caught_up = true })
   self.has_slept, self.has_ended = true, self.once
   if self.once then error(INPUT_ENDED, 0) end
end

--- Ask the connector whether its server has the data of the position.
---@return boolean? is_same nil if it cannot tell
---@return string? why
---@return boolean? is_unsure the data may only have changed
function Session:recognize()
   if not (self.connector.recognize and self.position) then return nil end
   local is_same, why = self.connector.recognize(self.o, self:last_position(), self.net)
   if is_same == nil then return checked(nil, why) end
   return is_same ~= false and is_same ~= "suspect", why, is_same == "suspect"
end

--- Without a job, the server stays the same, so any doubt is the connector's mistake.
function Session:check_position()
   if self.keeper then return self.keeper:check(self) end
   local is_same, why = self:recognize()
   if is_same == false then
      self.net.fail("recognize has returned false for the source's own data: " .. tostring(why))
   end
end

--- Before a reload: only check the position. It connects only if the connector has a question.
---@return true?
function Session:probe()
   local function check() return self:check_position() or true end
   if self.connector.recognize then return self:attempt(check) end
   return (pcall(check)) or nil
end

---@return "more"|"idle"|nil
function Session:read()
   return self:attempt(function()
      self:check_position()
      self:acknowledge()
      local began = self.net.now()
      self.is_reading, self.has_more, self.has_slept = true, false, false
      checked(self.connector.read(self.o, self:last_position(), self.net, self.give))
      self:acknowledge()
      if not (self.has_more or self.has_slept) then
         self:sleep(math.max(IDLE_MS - math.abs(self.net.now() - began), 0))
      end
      return self.has_slept and "idle" or "more"
   end)
end

-- --- an output ---

--- Send rows of one batch (delivery.lua). Afterwards, also after a failure, `left` has those that
--- are still to be sent, `sent` counts those that were taken, and `pause_ms`, `ends_round` and
--- `why_left` say how to go on.
---@param rows any[]
---@param about table `prefix` for the ids, `epoch`, `first` or `numbers`, `recipients` as in
---   `left`, `orders`, `is_last` if no new rows can come, and the other fields of the batch
---@return true?, string?, boolean?, number?
function Session:send(rows, about)
   about.job, self.delivery = self.job, self.delivery or delivery.new(self.once)
   local p, verdict = parcel.new(rows, about), { pause_ms = 0, ends_round = false }
   local ok, message, is_final, retry_after_ms = self:attempt(function()
      verdict = self.delivery:send(p, sender.new(self))
      sender.tell(self, p, verdict)
      return true
   end)
   self.left, self.sent, self.why_left = p:left(), p.sent, self.delivery.why
   self.pause_ms, self.ends_round = verdict.pause_ms, verdict.ends_round
   if ok then return ok end
   self.delivery:forget()
   return nil, message, is_final, retry_after_ms
end

--- For a connector without marks, this only runs `open`.
---@param name string
---@return string|false|nil mark false: the target has none
function Session:read_mark(name)
   return self:attempt(function()
      local read_mark = self.connector.read_mark
      local mark = read_mark and checked(read_mark(self.o, name, self.net))
      if not mark or mark == "" or rawequal(mark, null) then return false end
      if type(mark) ~= "string" then error("read_mark must return a string or nil", 0) end
      return mark
   end)
end

---@param name string
---@param mark string
---@return true?
function Session:put_mark(name, mark)
   return self:attempt(function()
      checked(self.connector.put_mark(self.o, name, mark, self.net))
      return true
   end)
end

return M
