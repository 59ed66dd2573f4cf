--- Topics of Kafka: job:kafka. engine/connectors/kafka/source reads the settings that are made
--- here.
local cluster = require "tidemill.connectors.kafka.cluster"
local codecs = require "tidemill.connectors.kafka.codecs"
local collections = require "tidemill.values.collections"
local formats = require "tidemill.api.formats"
local kafka = require "tidemill.api.kafka"
local options = require "tidemill.api.options"
local positions = require "tidemill.api.positions"
local rooms = require "tidemill.api.rooms"
local strings = require "tidemill.api.strings"
local values = require "tidemill.values.values"

local OPTIONS = rooms.options("Job", "kafka")

--- @return string[] their names, sorted, each once
local function check_topics(given)
   local topics = {}
   if type(given) == "table" and (values.list_length(given) or 0) == 0 then
      options.fail('kafka: topics must be a name or a list of names: '
         .. 'topics = { "clicks", "views" }')
   end
   for _, name in ipairs(type(given) == "table" and given or { given }) do
      topics[kafka.check_topic("kafka", name)] = true
   end
   return collections.sorted_keys(topics)
end

--- Refuse the classes of Lua's and Java's patterns, which would silently match other topics.
local function check_pattern(pattern)
   if pattern == "" or pattern:find("[%z%%]") or pattern:find("\\[dD]") then
      options.fail('kafka: pattern must be a POSIX regular expression, such as "logs-[0-9]+", '
         .. 'not %s', options.show(pattern))
   end
   return pattern
end

--- With format = "pattern", the option `pattern` is the format's.
local function add_topics(settings, checked)
   local pattern
   if checked.format ~= "pattern" then pattern, checked.pattern = checked.pattern, nil end
   if (pattern == nil) == (checked.topics == nil) then
      options.fail('kafka: needs either topics = "clicks" or pattern = "clicks-.*"')
   end
   settings.pattern = pattern and check_pattern(pattern)
   settings.topics = not pattern and table.concat(check_topics(checked.topics), ",") or nil
end

local function is_count(n, max)
   return type(n) == "number" and n >= 0 and n < max and n == math.floor(n)
end

local function add_offsets(settings, offsets)
   local function expect(is_right)
      if is_right then return end
      options.fail("kafka: start must have offsets by topic and partition: "
         .. "start = { offsets = { clicks = { [0] = 120, [1] = 98 } } }")
   end
   expect(type(offsets) == "table")
   for topic, partitions in pairs(offsets) do
      expect(type(topic) == "string" and type(partitions) == "table")
      for number, offset in pairs(partitions) do
         expect(is_count(number, 2 ^ 31) and is_count(offset, 2 ^ 53))
         settings[("offset.%s-%d"):format(kafka.check_topic("kafka", topic), number)] = offset
      end
   end
end

local function check_time(time)
   local ms = (type(time) == "string" or type(time) == "number") and strings.time(time)
   if not ms or not is_count(math.floor(ms), 2 ^ 53) then
      options.fail('kafka: start: the time must be "2024-05-01T08:00:00Z" or a Unix time, not %s',
         options.show(time))
   end
   return math.floor(ms)
end

local function add_start(settings, start)
   local only = type(start) == "table" and next(start, (next(start))) == nil and next(start)
   if start == "earliest" or start == "latest" then
      settings.start = start
   elseif only == "time" then
      settings.start, settings.start_ms = "time", check_time(start.time)
   elseif only == "offsets" then
      settings.start = "earliest"
      add_offsets(settings, start.offsets)
   else
      options.fail('kafka: start must be "earliest", "latest", { time = ... } or { offsets = ... }')
   end
end

--- The source has no target: it keeps its offsets when its brokers or its topics change.
return function(_, given)
   local checked = options.check("kafka", OPTIONS, given)
   local settings = kafka.settings("kafka", "consumer", checked)
   settings.has_text_keys = checked.encoding and (checked.key == "text" or checked.key == "json")
   codecs.set_up_source("kafka", settings, checked)
   add_topics(settings, checked)
   add_start(settings, checked.start)
   settings.discover_ms = checked.discover_every
   settings.chooses_start = checked.start ~= "earliest" or nil
   positions.follow(settings, "kafka:")
   local key = checked.key
   checked.key, checked.message_key = nil, key -- formats know a table's option of this name
   return {
      source = "kafka", target = "", detail = settings.topics or settings.pattern,
      options = formats.check_messages("kafka", checked), settings = settings,
      messages = { key = key, topic = (settings.topics or ""):match("^[^,]*") }, keyed = key ~= nil,
      refuse_cluster = cluster.refuse_source,
      is_ordered = key ~= nil, -- print() could not sort messages that have no key
   }
end
