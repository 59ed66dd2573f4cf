--- to_email. Each mail has a connection of its own: alerts are rare, and servers close idle ones.
local message = require "tidemill.connectors.email.message"
local shipped = require "tidemill.connectors.lua.shipped"
local smtp = require "tidemill.connectors.email.smtp"
local wording = require "tidemill.connectors.email.wording"

local mill = shipped.mill

local PORTS = { smtp = 25, smtps = 465 }
local RECIPIENTS_MAX = 100 -- what each server must take
local PUT_OFF_MAILS_MAX = 16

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

---@param o table
---@return string[]
local function addresses(o)
   local list = {}
   for i, mailbox in ipairs(o.recipients) do list[i] = mailbox.address end
   return list
end

--- Mailboxes drop a mail whose id they know, so another text must have another id.
---@param o table
---@param rows tidemill.MailRow[]
---@param left_out integer how many rows after these get no mail
---@param batch table
---@return string
local function text_of(o, rows, left_out, batch)
   local subject, body = wording.of_mail(o, batch.job, rows)
   if left_out > 0 then
      body = ("Further rows of this batch that get no mail (max_mails): %d. They are in refused/ "
         .. "in the job's data directory.\n\n%s"):format(left_out, body)
   end
   return message.write {
      from = o.sender, to = o.recipients, subject = subject, body = body,
      time_ms = math.min(batch.time_ms, mill.now()), -- the batch time may be ahead of the clock
      id = table.concat({ batch.id, batch.name, subject, body }, "\n"),
   }
end

---@param outcome tidemill.SmtpOutcome
---@param address string
---@param own tidemill.SmtpOutcome of a mail to that recipient alone
---@return boolean has_it
local function add_outcome(outcome, address, own)
   local failure = own.failure and ("%s (to %s)"):format(own.failure, address)
   if not own.accepted[1] then
      outcome.busy[address], outcome.refusals[#outcome.refusals + 1] = own.busy[address],
         own.refusals[1]
   elseif own.is_final then
      table.insert(outcome.refusals, failure)
   else
      outcome.busy[address] = failure
   end
   return own.accepted[1] ~= nil and not failure
end

--- After the text, one reply counts for all recipients. To see who is meant, ask for each alone.
---@param o table
---@param client tidemill.Smtp
---@param text string
---@param outcome tidemill.SmtpOutcome gets what each has answered
local function send_singly(o, client, text, outcome)
   local accepted, has_any = outcome.accepted, false
   for _, address in ipairs(accepted) do
      local own = accepted[2] and client:send(o.sender.address, { address }, text) or outcome
      if not own.accepted[1] then client:expect(250, "RSET", client:ask("RSET")) end
      has_any = add_outcome(outcome, address, own) or has_any
   end
   local is_about_text = not has_any and not outcome.is_full and #accepted == #o.recipients
   if is_about_text then outcome.busy, outcome.refusals = {}, {} else outcome.failure = nil end
end

--- A server that refuses all recipients may need a login, so their mail must wait.
---@param o table
---@param client tidemill.Smtp
---@param batch table
---@param text string
---@return tidemill.SmtpOutcome
local function mail(o, client, batch, text)
   local to, put_off = batch.recipients, client.net.state.put_off or {}
   local outcome = client:send(o.sender.address, to, text)
   if #outcome.refusals == #to then
      local refusals = #to == #o.recipients and outcome.refusals
         or client:address(addresses(o)).refusals
      if #refusals == #o.recipients then client.net.fail(table.concat(refusals, "; ")) end
   end
   local may_be_mailbox = outcome.is_full or put_off[batch.id] or #outcome.accepted < #o.recipients
   if outcome.failure and not outcome.is_final and may_be_mailbox then
      send_singly(o, client, text, outcome)
   end
   return outcome
end

--- A server that puts off many different mails is down, and should not get all that wait.
---@param batch table
---@param net table
---@param count integer of the mail's rows
---@param why string
local function put_off(batch, net, count, why)
   local state = net.state
   state.put_off = state.put_off or { count = 0 }
   if not state.put_off[batch.id] then
      state.put_off[batch.id], state.put_off.count = true, state.put_off.count + 1
   end
   if state.put_off.count > PUT_OFF_MAILS_MAX then error(why, 0) end
   for i = 1, count do batch:retry(i, why) end
end

---@param outcome tidemill.SmtpOutcome
---@param count integer of the mail's rows
---@param batch table
---@param net table
local function answer(outcome, count, batch, net)
   for address, why in pairs(outcome.busy) do batch:retry_recipient(address, why) end
   if outcome.is_final and count == 1 and shipped.trusts_blame() then
      return batch:refuse(1, outcome.failure)
   end
   if outcome.is_final then return batch:reject(outcome.failure) end
   if outcome.failure then return put_off(batch, net, count, outcome.failure) end
   net.state.put_off = nil
   if outcome.refusals[1] then
      net.warn("refused_recipients", table.concat(outcome.refusals, "; ")
         .. "; only the others get the mail", #outcome.refusals)
   end
end

---@param o table
---@param rows tidemill.MailRow[]
---@param batch table
---@param net table
local function send(o, rows, batch, net)
   local most, mailed = o.max_mails * o.max_rows, {}
   for i, row in ipairs(rows) do
      if batch:row_number(i) <= most then
         mailed[i] = row
      else
         batch:refuse(i, ("the batch has more than %d rows; raise max_mails or max_rows")
            :format(most))
      end
   end
   if not mailed[1] then return end
   local left_out = batch:row_number(#mailed) == most and batch.total - most or 0
   local client = smtp.connect(o, net)
   local outcome = mail(o, client, batch, text_of(o, mailed, left_out, batch))
   client:quit()
   answer(outcome, #mailed, batch, net)
end

return shipped.output("to_email", {
   name = "email", effect = "acts", check = check, encode = wording.of_row, send = send,
   recipients = addresses,
   open = function(o, net) smtp.connect(o, net):quit() end, -- before the first alert needs it
})
