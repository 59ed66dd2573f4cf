--- A client of SMTP (RFC 5321), with STARTTLS (RFC 3207) and AUTH (RFC 4954).
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local REPLY_LINES_MAX = 100
local SHOWN_BYTES_MAX = 300
local CLOSING = 421

---@class tidemill.SmtpReply
---@field code integer
---@field lines string[] without the code
---@field text string for messages

---@class tidemill.Smtp
---@field net table
---@field socket table
local Client = {}
Client.__index = Client

--- Send a command, if there is one, and read a reply.
---@param command string?
---@return tidemill.SmtpReply
function Client:ask(command)
   if command then self.socket:write(command .. "\r\n") end
   local lines = {}
   for i = 1, REPLY_LINES_MAX do
      local code, more, rest = self.socket:line():match("^([2-5]%d%d)([ -]?)(.*)$")
      if not code then break end
      lines[i] = rest
      if more ~= "-" then
         local text = code .. " " .. table.concat(lines, " "):sub(1, SHOWN_BYTES_MAX)
         return { code = tonumber(code), lines = lines, text = text:gsub("[^ -~]", "?") .. "" }
      end
   end
   return self.net.fail("the server does not speak SMTP; check the port in url")
end

--- Raise an error unless a reply has a code. Waiting helps with 4xx, and not with 5xx.
---@param code integer
---@param what string what the reply is about
---@param reply tidemill.SmtpReply
---@return tidemill.SmtpReply
function Client:expect(code, what, reply)
   if reply.code == code then return reply end
   if reply.code >= 500 then
      self.net.fail(("the server refuses %s: %s"):format(what, reply.text))
   end
   error(("the server does not take %s now: %s"):format(what, reply.text), 0)
end

---@param name string
---@return table<string, string> extensions their parameters, between blanks
function Client:hello(name)
   local lines, extensions = self:expect(250, "EHLO", self:ask("EHLO " .. name)).lines, {}
   for i = 2, #lines do
      local keyword, parameters = lines[i]:upper():match("^([%w-]*)=?(.*)$")
      extensions[keyword] = (extensions[keyword] or " ") .. parameters .. " "
   end
   return extensions
end

---@param o table
---@param ways string the parameters of the extension AUTH
function Client:log_in(o, ways)
   local encode, what = mill.base64.encode, "the user or the password"
   local function step(code, command, login)
      local reply = self:ask(command .. encode(login))
      if login ~= "" then -- a server may quote the command
         reply.text = reply.text:gsub(encode(login):sub(1, 8):gsub("%p", "%%%0") .. "%S*", "***")
      end
      self:expect(code, what, reply)
   end
   if ways:find(" PLAIN ") then
      step(235, "AUTH PLAIN ", "\0" .. o.user .. "\0" .. o.password)
   elseif ways:find(" LOGIN ") then
      step(334, "AUTH LOGIN", "")
      step(334, "", o.user)
      step(235, "", o.password)
   else
      self.net.fail("the server offers neither AUTH PLAIN nor AUTH LOGIN; if it needs no login, "
         .. "remove user and password")
   end
end

--- Whether a reply tells of a mailbox without room. RFC 5321 (4.5.3.1.10) lets a client take 552
--- for 452 after RCPT. After the text, 552 may also mean that the mail is too large.
---@param reply tidemill.SmtpReply
---@param is_for_recipient boolean
---@return boolean
local function is_full(reply, is_for_recipient)
   return reply.code == 452 or is_for_recipient and reply.code == 552
      or reply.lines[1]:find("^[45]%.2%.2%f[%D]") ~= nil
end

---@class tidemill.SmtpOutcome
---@field accepted string[] the recipients for which the text was sent
---@field busy table<string, string> those that must be tried again, and why
---@field refusals string[] why others are refused for good
---@field failure string? why the server has not taken the text
---@field is_full boolean? a mailbox of `accepted` has no room for it
---@field is_final boolean? it will never take that text

---@param to string[]
---@return tidemill.SmtpOutcome
function Client:address(to)
   local outcome = { accepted = {}, busy = {}, refusals = {} }
   for _, address in ipairs(to) do
      local reply, what = self:ask(("RCPT TO:<%s>"):format(address)), "the recipient " .. address
      if reply.code < 300 then
         table.insert(outcome.accepted, address)
      elseif reply.code >= 500 and not is_full(reply, true) then
         table.insert(outcome.refusals, ("the server refuses %s: %s"):format(what, reply.text))
      elseif reply.code < 400 or reply.code == CLOSING then
         self:expect(250, what, reply)
      else
         outcome.busy[address] = ("the server does not take %s now: %s"):format(what, reply.text)
      end
   end
   return outcome
end

--- Send a mail to those recipients that the server accepts. If it accepts none, the transaction
--- stays open.
---@param from string
---@param to string[]
---@param text string from message.write
---@return tidemill.SmtpOutcome
function Client:send(from, to, text)
   self:expect(250, "the sender " .. from, self:ask(("MAIL FROM:<%s>"):format(from)))
   local outcome = self:address(to)
   if not outcome.accepted[1] then return outcome end
   self:expect(354, "DATA", self:ask("DATA"))
   local reply = self:ask(text:gsub("\n%.", "\n..") .. ".")
   if reply.code < 400 or reply.code == CLOSING then
      self:expect(250, "the mail", reply)
      return outcome
   end
   outcome.is_full = is_full(reply, false)
   outcome.is_final = reply.code >= 500 and not outcome.is_full
   outcome.failure = (outcome.is_final and "the server refuses the mail: "
      or "the server does not take the mail now: ") .. reply.text
   return outcome
end

--- The server has the mails by now, so a failure here must not send them again.
function Client:quit()
   pcall(self.ask, self, "QUIT")
   pcall(self.socket.close, self.socket)
end

--- Connect, encrypt and log in.
---@param o table the options of to_email, with host, port and has_tls from the URL
---@param net table
---@return tidemill.Smtp
function M.connect(o, net)
   local files = { ca_file = o.ca_file, certificate_file = o.certificate_file,
      key_file = o.key_file }
   local socket = net.tcp { host = o.host, port = o.port, timeout = o.timeout,
      tls = o.has_tls and files or nil }
   local self = setmetatable({ net = net, socket = socket }, Client)
   self:expect(220, "the connection", self:ask())
   local extensions = self:hello(o.hello)
   if o.starttls then
      if not extensions.STARTTLS then
         net.fail("the server does not offer STARTTLS; use its port for smtps://, or send without "
            .. "encryption with starttls = false")
      end
      self:expect(220, "STARTTLS", self:ask("STARTTLS"))
      socket:start_tls(files)
      extensions = self:hello(o.hello)
   end
   if o.user then self:log_in(o, extensions.AUTH or "") end
   return self
end

return M
