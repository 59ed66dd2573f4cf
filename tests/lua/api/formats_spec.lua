-- Goal: a source's format and its options are what they must be, or say what is wrong; C gets them
-- as plain values.
-- Method: sources of scripts on both sides of each rule; the plan that is made of them.
local half = require "half"
local formats = require "tidemill.api.formats"
local description = require "tidemill.compile.description"

local function refusal(text)
   return half.refusal('local mill = require "tidemill" local job = mill.job("test") '
      .. text .. ":print() return job"):match("^job.lua:1: (.*)$")
end

--- What C is told of the first source.
local function described(text)
   local plan = half.plan("job:" .. text .. ":print()")
   return description.of(plan).sources[1]
end

it("a source without a format gives lines", function()
   local source = described 'file_stream("in")'
   assert.same({ "text", false, "*" }, { source.format, source.strict, source.settings.pattern })
   assert.is_nil(source.csv)
   assert.equal("text", described('text_file_stream("in")').format)
end)

it("names of files are chosen by files, and by pattern where that is no format's", function()
   assert.equal("*.a", described('file_stream("in", { files = "*.a" })').settings.pattern)
   assert.equal("*.a",
      described('file_stream("in", { pattern = "*.a", format = "csv" })').settings.pattern)
   local source = described
      'file_stream("in", { pattern = "<a> <b>", files = "*.log", format = "pattern" })'
   assert.same({ "*.log", "<a> <b>" }, { source.settings.pattern, source.layout })
end)

it("an option of another format is named", function()
   for option, owner in pairs {
      ["strict = true"] = "json", ["header = true"] = "csv", ["multiline = true"] = "csv",
      ["columns = {}"] = "csv", ['separator = ";"'] = "csv",
   } do
      assert.equal(('stdin: %s is an option of format = "%s"'):format(option:match("%w+"), owner),
         refusal(('job:stdin { format = "access_log", %s }'):format(option)))
   end
   assert.matches('stdin: types is an option of format = "csv", "logfmt", "json".*", and '
      .. 'of "access_log" with extra', refusal 'job:stdin { format = "access_log", types = {} }')
   assert.equal('stdin: pattern is an option of format = "pattern"',
      refusal 'job:stdin { format = "json", pattern = "<a>" }')
end)

it("options of values are for formats whose fields have types", function()
   local d = described('file_stream("in", { format = "csv", decimal = ",", unit = "s" })')
   assert.same({ ",", "s" }, { d.decimal, d.unit, d.time_format, d.zone })
   assert.equal('stdin: decimal is an option of format = "csv", "logfmt" and "pattern"',
      refusal 'job:stdin { format = "json", decimal = "," }')
   assert.equal('stdin: unit is an option of format = "csv", "logfmt" and "pattern", and of '
      .. "event_time and mill.time", refusal 'job:stdin { unit = "s" }')
   assert.equal('stdin: zone is an option of format = "csv", "logfmt", "syslog" and "pattern", and '
      .. "of event_time and mill.time", refusal 'job:stdin { format = "cri", zone = "UTC" }')
end)

it("msgpack is read from files", function()
   assert.equal('stdin: this source cannot read format = "msgpack"; it works with '
      .. "files and some message brokers",
      refusal 'job:stdin { format = "msgpack" }')
   assert.equal("msgpack", described('file_stream("in", { format = "msgpack" })').format)
   assert.equal("file_stream: max_records_per_batch counts lines, and msgpack has none; "
      .. "max_bytes_per_batch limits it",
      refusal 'job:file_stream("in", { format = "msgpack", max_records_per_batch = 1 })')
end)

it("a format whose room is absent is refused", function()
   assert.error_matches(function() formats.check("stdin", { format = "xml" }, false) end,
      'stdin: this build has no format "xml"', 1, true)
end)
