--- to_email. Each mail has a connection of its own: alerts are rare, and servers close idle ones.
local message = require "tidemill.connectors.email.message"
local shipped = require "tidemill.connectors.lua.shipped"
local smtp = require "tidemill.connectors.email.smtp"
local wording = require "tidemill.connectors.email.wording"

local mill = shipped.mill

local PORTS = { smtp = 25, smtps = 465 }
local RECIPIENTS_MAX = 100 -- what each server must take

---@param condition any
---@param format string the error without it
local function need(condition, format, ...)
   if not condition then error(format:format(...), 0) end
end

---@param o table gets host, port and has_tls
local function check_url(o)
   local scheme, rest = o.url:match("^(%l+)://(.-)/?$")
   local address, port = (rest or ""):match("^(.*):(%d+)$")
   address = address or rest or ""
   o.host = address:match("^[%w._-]+$") or address:match("^%[([%x:.]+)%]$")
   o.port, o.has_tls = tonumber(port or PORTS[scheme] or 0), scheme == "smtps"
   need(PORTS[scheme] and o.host and o.port >= 1 and o.port <= 65535,
      'url must be "smtp://HOST:PORT" or "smtps://HOST:PORT"; a login goes into user and password')
   need(not (o.has_tls and o.starttls), "starttls is for smtp://; smtps:// has TLS from the start")
end

---@param o table gets starttls
local function check_encryption(o)
   if o.has_tls then return end
   local is_local = o.host == "localhost" or o.host == "::1" or o.host:find("^127%.[%d.]+$")
   local has_files = (o.ca_file or o.certificate_file) ~= nil
   if o.starttls == nil then o.starttls = has_files or not is_local end
   need(o.starttls or not has_files and (is_local or not o.user),
      "a password or a certificate needs encryption; remove starttls = false")
end

---@param name string of the option
---@param text any
---@return tidemill.Mailbox
local function check_mailbox(name, text)
   local mailbox = message.mailbox(text)
   need(mailbox, '%s: %q is not one address in ASCII, such as "ops@example.org" or '
      .. '"Ops <ops@example.org>"%s', name, tostring(text),
      name == "to" and "; write several as a list" or "")
   return mailbox
end

---@param o table also gets sender and recipients
local function check(o)
   check_url(o)
   check_encryption(o)
   need(not o.user == not o.password, "give both user and password, or neither")
   need(not o.password or o.password:find("${secret:", 1, true),
      'the data directory would save this password; write password = mill.secret("NAME")')
   o.sender, o.recipients = check_mailbox("from", o.from), {}
   for i, text in ipairs(type(o.to) == "table" and o.to or { o.to }) do
      o.recipients[i] = check_mailbox("to", text)
   end
   need(o.recipients[1] and #o.recipients <= RECIPIENTS_MAX, "to must have 1 to %d addresses",
      RECIPIENTS_MAX)
   o.hello = o.hello or o.sender.address:match("@(.*)")
   need(o.hello:find("^[%w.:%[%]-]+$"), "hello must be the name of a host")
   for _, name in ipairs { "subject", "body" } do
      need(o[name] == nil or type(o[name]) == "string" or type(o[name]) == "function",
         "%s must be a string or a function", name)
   end
   need(pcall(mill.format_time, 0, "%F", { zone = o.zone }),
      'zone = %q is not a time zone such as "Europe/Oslo"', o.zone)
end

--- Send one mail.
---@param o table
---@param rows tidemill.MailRow[]
---@param left_out integer how many rows after these get no mail
---@param batch table
---@param net table
---@return string? refusal
local function mail(o, rows, left_out, batch, net)
   local subject, body = wording.of_mail(o, batch.job, rows)
   if left_out > 0 then
      body = ("Further rows of this batch that get no mail (max_mails): %d. They are in refused/ "
         .. "in the job's data directory.\n\n%s"):format(left_out, body)
   end
   local client = smtp.connect(o, net)
   -- Mailboxes drop a mail whose id they know, so another text must have another id.
   local refusal = client:send(o.sender, o.recipients, message.write {
      from = o.sender, to = o.recipients, subject = subject, body = body, time_ms = batch.time_ms,
      id = table.concat({ batch.id, batch.name, subject, body }, "\n"),
   })
   client:quit()
   return refusal
end

---@param o table
---@param rows tidemill.MailRow[]
---@param batch table
---@param net table
local function send(o, rows, batch, net)
   local most, mailed = o.max_mails * o.max_rows, {}
   for i = 1, math.min(#rows, most - batch.first) do mailed[i] = rows[i] end
   local left_out = batch.first + #mailed == most and batch.total - most or 0
   local refusal = mailed[1] and mail(o, mailed, left_out, batch, net)
   for i = refusal and 1 or #mailed + 1, #rows do
      batch:refuse(i, mailed[i] and refusal
         or ("the batch has more than %d rows; raise max_mails or max_rows"):format(most))
   end
end

return shipped.output("to_email", {
   name = "email", effect = "acts", check = check, encode = wording.of_row, send = send,
   open = function(o, net) smtp.connect(o, net):quit() end, -- before the first alert needs it
})
