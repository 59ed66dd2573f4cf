--- job:nats. Each connection makes a temporary consumer at the job's position. It acknowledges
--- nothing, so the server keeps no position that could differ from ours.
local client = require "tidemill.connectors.nats.client"
local payloads = require "tidemill.connectors.nats.payloads"
local shipped = require "tidemill.connectors.lua.shipped"
local subjects = require "tidemill.connectors.nats.subjects"

local mill = shipped.mill

---@class tidemill.NatsPosition
---@field sequence integer the stream is read up to here
---@field last integer? the sequence of the last message that passed the filter
---@field last_ms integer? when the server stored that message. After a restore, there is no `last`
--- until a message comes, and this time is the position
---@field last_ns string? the six digits after that millisecond; releases lack this and the rest
---@field stream string? its name, and its oldest message at the last look
---@field first integer?
---@field first_ms integer?
---@field first_ns string?

local PULL_MESSAGES, PULL_BYTES = 2000, 2 * 2 ^ 20
local CONSUMER_IDLE_MS = 60000 -- then the server removes it
local NS_PER_MS = 1e6
local NO_MESSAGE, NO_CONSUMER = 10037, 10014

---@param time string as the server writes it, without zeros at the end
---@return string digits the six after the millisecond
local function nanoseconds_of(time)
   return ((time:match("%.(%d+)") or "") .. "000000000"):sub(4, 9)
end

--- The first time after the last message of a position, as the server reads it.
---@param at tidemill.NatsPosition
---@return string
local function time_after(at)
   local ns = tonumber(at.last_ns or NS_PER_MS - 1) + 1
   local ms = (at.last_ms or 0) + math.floor(ns / NS_PER_MS)
   return ("%s.%03d%06dZ"):format(mill.format_time(ms, "%Y-%m-%dT%H:%M:%S"), ms % 1000,
      ns % NS_PER_MS)
end

--- Compare the time of a message with the one that we have noted. The stream's `created` cannot
--- stand in for this: in 2.9, it changes when the server restarts after an edit of the stream.
---@param o table
---@param nats tidemill.NatsClient
---@param sequence integer?
---@param ms integer?
---@param ns string? two streams may store a message in the same millisecond
---@return integer? order -1 if the message is older, 0 or 1; nil if the stream lacks it
local function compare_time(o, nats, sequence, ms, ns)
   if not sequence then return nil end
   local found = nats:ask("STREAM.MSG.GET." .. o.stream, { seq = sequence }, NO_MESSAGE)
   if not found then return nil end
   local later, slack = mill.time(found.message.time) - ms, ns and 0 or 1
   if ns and later == 0 then later = tonumber(nanoseconds_of(found.message.time)) - tonumber(ns) end
   if math.abs(later) <= slack then return 0 end
   return later > 0 and 1 or -1
end

--- A stream is known by the times of its messages, which mirrors and backups keep.
---@param o table
---@param nats tidemill.NatsClient
---@param at tidemill.NatsPosition
---@return boolean? is_same
local function has_messages_of(o, nats, at)
   local state = nats:ask("STREAM.INFO." .. o.stream).state
   if state.messages == 0 then return nil end
   local last = compare_time(o, nats, at.last, at.last_ms, at.last_ns)
   if last == 0 then return true end
   local oldest_ms = mill.time(state.first_ts)
   if at.last and oldest_ms > at.last_ms + 1 then return nil end -- it will be read whole
   local first = compare_time(o, nats, at.first, at.first_ms, at.first_ns)
   if first then return first == 0 end -- a backup has the first, but may lack the last
   local is_older = last == -1 or at.first ~= nil and oldest_ms < at.first_ms - 1
   if is_older or at.first and at.first > state.last_seq then return false end
   return nil
end

---@param o table
---@param at tidemill.NatsPosition
---@param net table
---@return boolean? is_same, string? why
local function recognize(o, at, net)
   if net.state.consumer then return true end -- it would have gone with its stream
   local is_same = has_messages_of(o, net.state.nats, at)
   if is_same == nil and (at.stream or o.stream) ~= o.stream then is_same = false end
   if is_same ~= false then return is_same end
   return false, ("the stream has other messages than the job read, up to number %d")
      :format(at.sequence)
end

--- Whether the stream has reused sequences that we have read.
---@param o table
---@param nats tidemill.NatsClient
---@param state table of the stream
---@param at tidemill.NatsPosition
---@return boolean
local function has_gone_back(o, nats, state, at)
   if state.last_seq < at.sequence then return true end
   if not at.last or at.last < state.first_seq then return false end
   local order = compare_time(o, nats, at.last, at.last_ms, at.last_ns)
   return order == 1 or not order and mill.time(state.first_ts) > at.last_ms + 1
end

--- Set where a consumer begins. Only sequences show that messages were removed unread.
---@param o table
---@param net table
---@param state table of the stream
---@param at tidemill.NatsPosition
---@param config table of the consumer
local function choose_start(o, net, state, at, config)
   local is_reset = has_gone_back(o, net.state.nats, state, at)
   if is_reset then
      net.warn("stream_resets", ("the stream was made again or restored since message %d. The job "
         .. "reads the messages that are newer; unread ones of the old stream are lost")
         :format(at.sequence))
   end
   if is_reset or at.last_ms and not at.last and state.first_seq <= at.sequence + 1 then
      config.deliver_policy, config.opt_start_time = "by_start_time", time_after(at)
   else
      config.deliver_policy, config.opt_start_seq = "by_start_sequence", at.sequence + 1
   end
end

---@param o table
---@param net table
---@param info table of the stream
---@param at tidemill.NatsPosition?
---@return tidemill.NatsPosition at where the consumer begins
local function make_consumer(o, net, info, at)
   if info.config.retention ~= "limits" then
      net.fail(("the retention %q drops messages before the job has stored them; read a stream "
         .. 'with the retention "limits"'):format(info.config.retention))
   end
   local nats, state = net.state.nats, info.state
   local removed = math.max(state.first_seq - 1, 0)
   if not at and o.start == "latest" and state.messages > 0 then
      at = { sequence = state.last_seq, last = state.last_seq, last_ms = mill.time(state.last_ts),
         last_ns = nanoseconds_of(state.last_ts) }
   end
   at = at or { sequence = removed }
   local config = {
      ack_policy = "none", filter_subject = o.subject, mem_storage = true, num_replicas = 1,
      inactive_threshold = CONSUMER_IDLE_MS * NS_PER_MS,
   }
   choose_start(o, net, state, at, config)
   net.state.is_mirror = info.config.mirror ~= nil
   local made = nats:ask("CONSUMER.CREATE." .. o.stream,
      { stream_name = o.stream, config = config })
   net.state.consumer, net.state.delivered = o.stream .. "." .. made.name, 0
   net.state.batch = math.min(made.config.max_batch or PULL_MESSAGES, PULL_MESSAGES)
   net.state.at_start = { pending = made.num_pending, sequence = state.last_seq }
   if config.opt_start_seq then return at end
   return { sequence = made.delivered.stream_seq, last_ms = at.last_ms, last_ns = at.last_ns }
end

---@param message tidemill.NatsMessage
---@param at tidemill.NatsPosition at that message
---@return string
local function with_metadata(message, at)
   local headers, value = mill.object(), message.payload
   for name, text in message.headers:gmatch("\n([^:\r]+): *([^\r]*)") do
      headers[name] = headers[name] and headers[name] .. ", " .. text or text
   end
   if not pcall(mill.json.decode, value) then value = mill.json.encode(value) end
   return ('{"subject":%s,"sequence":%d,"time":%d,"headers":%s,"value":%s}'):format(
      mill.json.encode(message.subject), at.last, at.last_ms, mill.json.encode(headers), value)
end

---@param o table
---@param net table
---@param records string[]
---@param message tidemill.NatsMessage
---@param at tidemill.NatsPosition at that message
local function add_records(o, net, records, message, at)
   if not o.metadata then return payloads.add_records(o, net, records, message.payload) end
   records[#records + 1] = with_metadata(message, at)
end

--- Whether a message was read before. A mirror that lagged behind the position sends those again.
---@param state table of `net`
---@param at tidemill.NatsPosition
---@param ms number? of a message
---@param ns string
---@return boolean
local function was_read(state, at, ms, ns)
   if at.last or not (at.last_ms and state.is_mirror) then return false end
   return ms < at.last_ms or ms == at.last_ms and ns <= (at.last_ns or ns)
end

--- A message's numbers are in its reply subject, which newer servers begin with two more parts:
--- $JS.ACK.STREAM.CONSUMER.deliveries.sequence.number.nanoseconds.pending
local NUMBERS = "%d+%.(%d+)%.(%d+)%.(%d+)(%d%d%d%d%d%d)%.%d+"
local SHORT_REPLY = "^" .. ("[^.]+%."):rep(4) .. NUMBERS .. "$"
local LONG_REPLY = "^" .. ("[^.]+%."):rep(6) .. NUMBERS

--- Fetch the messages that wait, or else the first ones that come.
---@param o table
---@param net table
---@param at tidemill.NatsPosition moves on
---@param may_wait boolean
---@return string[] records
---@return integer count of the messages
local function pull(o, net, at, may_wait)
   local state, records, count = net.state, {}, 0
   state.nats:request("CONSUMER.MSG.NEXT." .. state.consumer, {
      batch = state.batch, max_bytes = PULL_BYTES + state.nats.max_payload, no_wait = true,
      expires = may_wait and math.min(o.pull_wait, o.timeout / 2) * NS_PER_MS or nil,
   }, "pull")
   local room = PULL_BYTES + state.nats.max_payload -- a pull that is exactly full gets no notice
   while count < state.batch and room ~= 0 do
      local message = state.nats:receive()
      if count == 0 and (message.status or ""):find("Exceed") then
         net.fail(("the server gives no messages: %s; raise its max_payload or its limits")
            :format(message.status))
      end
      if message.status then break end
      local sequence, number, ms, ns = message.reply:match(SHORT_REPLY)
      if not sequence then sequence, number, ms, ns = message.reply:match(LONG_REPLY) end
      state.delivered, count = state.delivered + 1, count + 1
      if tonumber(number) ~= state.delivered then error("a message was dropped on its way", 0) end
      at.sequence = tonumber(sequence)
      if not was_read(state, at, tonumber(ms), ns) then
         at.last, at.last_ms, at.last_ns = at.sequence, tonumber(ms), ns
         add_records(o, net, records, message, at)
      end
      room = room - #message.subject - #message.reply - #message.headers - #message.payload
   end
   return records, count
end

---@param state table of `net`
---@return integer? pending nil if the consumer is gone, or has sent what we did not get
local function count_pending(state)
   if not state.consumer then return nil end
   local info = state.nats:ask("CONSUMER.INFO." .. state.consumer, nil, NO_CONSUMER)
   return info and info.delivered.consumer_seq == state.delivered and info.num_pending or nil
end

--- A filter passes over other subjects, so that their removal is not taken for a loss. The consumer
--- hears of a message a moment after the stream, so `pending` vouches only for the previous end.
---@param state table of `net`
---@param pending integer?
---@return integer sequence up to which no message waits for us
local function find_passed(state, pending)
   if pending == 0 then return state.previous_end end
   return state.delivered >= state.at_start.pending and state.at_start.sequence or 0
end

---@param o table
---@param state table of the stream
---@param at tidemill.NatsPosition
local function note_oldest(o, state, at)
   at.stream = o.stream
   if state.messages == 0 then return end
   at.first, at.first_ms = state.first_seq, mill.time(state.first_ts)
   at.first_ns = nanoseconds_of(state.first_ts)
end

---@param o table
---@param at tidemill.NatsPosition?
---@param net table
---@param give fun(records: string[], position: tidemill.NatsPosition)
local function read(o, at, net, give)
   local state = net.state
   local info = state.nats:ask("STREAM.INFO." .. o.stream)
   local pending = count_pending(state)
   if not pending and state.consumer then -- the stream may be another, so `recognize` comes first
      state.consumer = nil
      return net.pause(0)
   end
   if not pending then at = make_consumer(o, net, info, at) end
   note_oldest(o, info.state, at)
   if not pending then give({}, at) end

   local before, removed = at.sequence, math.max(info.state.first_seq - 1, 0)
   at.sequence = math.max(before, removed)
   local records, count = pull(o, net, at, state.is_idle)
   local missed, doubt = at.sequence - before - count, ""
   if o.subject then
      missed, doubt = removed - before, ", perhaps of other subjects"
      at.sequence = math.max(at.sequence, find_passed(state, pending))
   end
   if missed > 0 then
      net.warn("missed_messages", ("the stream removed %d messages after number %d before the job "
         .. "read them%s; raise its limits"):format(missed, before, doubt), missed)
   end
   give(records, at)

   net.gauge("sequence", at.sequence)
   net.gauge("messages_behind", math.max(info.state.last_seq - at.sequence, 0))
   state.previous_end = info.state.last_seq
   state.is_idle = count == 0 or at.sequence >= info.state.last_seq
   if state.is_idle or net.once and at.sequence >= state.at_start.sequence then net.sleep(0) end
end

return shipped.source("nats", {
   name = "nats",
   check = function(o)
      client.check(o)
      payloads.check(o)
      if o.subject then subjects.check(o.subject, true) end
      if o.metadata and (o.format ~= "json" or o.lines) then
         error('metadata needs format = "json", without lines', 0)
      end
   end,
   target = function(o) return o.stream end,
   open = function(o, net) net.state.nats = client.connect(o, net) end,
   recognize = recognize,
   read = read,
})
