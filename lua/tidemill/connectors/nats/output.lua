--- to_nats. Each row keeps its id when it is sent again, so the stream drops copies.
local client = require "tidemill.connectors.nats.client"
local shipped = require "tidemill.connectors.lua.shipped"
local subjects = require "tidemill.connectors.nats.subjects"

local mill = shipped.mill

local TOO_LARGE = 10054
local IDLE_MS = 60000 -- nobody answers pings between batches, and a server closes after a few

--- A message has no key. If the subject cannot show it, the payload is the whole pair.
---@param o table
---@param value any
---@param key any
---@param window table?
---@return string row the subject, a blank, and the payload
local function encode(o, value, key, window)
   local subject = o.subject
   if type(subject) == "function" then
      if key == nil then subject = subject(value) else subject = subject(key, value, window) end
      subjects.check(subject)
   elseif key ~= nil and not o.message then
      value = { key, value == nil and mill.null or value, window }
   end
   if o.message then return subject .. " " .. o.message:encode(value) end
   local is_text = o.format == "text" and type(value) == "string"
   return subject .. " " .. (is_text and value or mill.json.encode(value))
end

---@param o table
---@param net table
---@return string[] filters the stream's subjects
local function reach_stream(o, net)
   local state = net.state
   if state.nats and net.now() > state.used_ms + IDLE_MS then
      state.nats.socket:close()
      state.nats = nil
   end
   state.nats, state.used_ms = state.nats or client.connect(o, net), net.now()
   local filters = state.nats:ask("STREAM.INFO." .. o.stream).config.subjects or {}
   if type(o.subject) == "string" and not subjects.is_among(filters, o.subject) then
      net.fail(("the stream does not take the subject %s, only: %s")
         :format(o.subject, table.concat(filters, " ")))
   end
   return filters
end

---@param o table
---@param nats tidemill.NatsClient
---@param count integer of the messages that were sent
---@param sent table<string, integer[]> their rows, by subject
---@param refused table<integer, string> gets the reasons
local function await_answers(o, nats, count, sent, refused)
   for _ = 1, count do
      local message, denied = nats:receive(type(o.subject) == "function")
      if denied then
         local rows = sent[denied] or error("the login may not publish to " .. denied, 0)
         refused[table.remove(rows)] = "the login may not publish to this subject"
      else
         local answer = message.status and {} or mill.json.decode(message.payload)
         if answer.error and answer.error.err_code == TOO_LARGE then
            refused[tonumber(message.subject:match("%d+$"))] = answer.error.description
         elseif answer.error or answer.stream ~= o.stream then
            error("the stream has not stored a message: "
               .. (answer.error and answer.error.description or "it does not answer"), 0)
         end
      end
   end
end

---@param o table
---@param rows string[]
---@param batch table
---@param net table
local function send(o, rows, batch, net)
   local filters = reach_stream(o, net)
   local nats, commands, sent, refused = net.state.nats, {}, {}, {}
   for i, row in ipairs(rows) do
      local subject, payload = row:match("^(%S+) (.*)$")
      local headers = ("NATS/1.0\r\nNats-Msg-Id: %s\r\n\r\n"):format(batch:row_id(i))
      if not (sent[subject] or subjects.is_among(filters, subject)) then
         refused[i] = "the stream does not take this subject"
      elseif #headers + #payload > nats.max_payload then
         refused[i] = ("the server's max_payload is %d bytes"):format(nats.max_payload)
      else
         sent[subject] = sent[subject] or {}
         table.insert(sent[subject], i)
         commands[#commands + 1] = ("HPUB %s %s%d %d %d\r\n%s%s\r\n")
            :format(subject, nats.inbox, i, #headers, #headers + #payload, headers, payload)
      end
   end
   nats.socket:write(table.concat(commands))
   await_answers(o, nats, #commands, sent, refused)
   for i = 1, #rows do
      if refused[i] then batch:refuse(i, refused[i]) end
   end
end

return shipped.output("to_nats", {
   name = "nats",
   effect = "acts",
   check = function(o)
      client.check(o)
      local has_type = type(o.message) == "table" and o.message.encode ~= nil
      if (o.format == "protobuf") ~= has_type or o.message and not has_type then
         error('write format = "protobuf" together with message = mill.protobuf(...)', 0)
      end
      if type(o.subject) ~= "function" then subjects.check(o.subject) end
   end,
   target = function(o)
      return o.stream .. (type(o.subject) == "string" and ":" .. o.subject or "")
   end,
   open = reach_stream,
   encode = encode,
   send = send,
})
