-- Goal: an option or a pattern without effect gets a warning, and one that works gets none.
local half = require "half"
local mistakes = require "tidemill.tools.mistakes"

local function warnings(stream, text)
   local plan = half.plan(stream .. ":to_stdout()")
   return table.concat(mistakes.warnings(plan, { path = "job.lua", text = text or "" }), "\n")
end

local function says(found, part) assert.truthy(found:find(part, 1, true), found) end

local function csv(options)
   return ('job:file_stream("in", {format = "csv", %s})'):format(options)
end

local TYPED = 'types = {At = "time"}, '

it("each option of times belongs where the text is read", function()
   for _, option in ipairs { 'zone = "+02:00"', 'time_format = "%d/%m/%Y"', "year = 2020",
      'unit = "s"' } do
      local with, without = (':event_time("at", {%s})'):format(option), ':event_time("at")'
      says(warnings(csv(option) .. without), option .. " is only for fields of the type time")
      says(warnings(csv(option) .. ":event_time(function(e) return e.at end)"), "does not use it")
      says(warnings(csv(TYPED) .. with), option .. " has no effect, since file_stream")
      says(warnings('job:stdin {format = "pattern", pattern = "<at:time> <x>"}' .. with), "already")
      says(warnings(csv(option)), "no field has the type time")
      for _, right in ipairs { csv("") .. with, csv(TYPED .. option) .. without,
         csv(TYPED .. option) .. with, csv(option) .. with, csv(TYPED .. option) } do
         assert.equal("", warnings(right))
      end
   end
end)

it("the zone of one column does not reach another", function()
   local source = csv(TYPED .. 'zone = "+02:00", year = 2020')
   says(warnings(source .. ':event_time("paid")'), "zone")
   assert.equal("", warnings(source .. ':event_time("paid", {zone = "UTC"})'))
   assert.equal("", warnings('job:stdin {format = "syslog", year = 2020}:event_time("time")'))
end)

it("a pattern of names has no fields", function()
   says(warnings('job:file_stream("in", {pattern = "<a> <b>"})'), 'format = "pattern"')
   says(warnings('job:text_file_stream("in", {pattern = "<a> <b>"})'), 'format = "pattern"')
   says(warnings('job:file_stream("in", {format = "cri", pattern = "<a>", files = "*.log"})'),
      "mill.regex")
   assert.equal("", warnings('job:file_stream("in", {format = "pattern", pattern = "<a> <b>"})'))
   assert.equal("", warnings('job:file_stream("in", {pattern = "*.log"})'))
end)

it("a regular expression has no classes of Lua", function()
   says(warnings("job:stdin()", '\nmill.regex("user=(%w+)")'), "job.lua:2: mill.regex takes no")
   says(warnings("job:stdin()", "mill.regex [[a%d]]"), "write \\d")
   assert.equal("", warnings("job:stdin()",
      'mill.regex [[%d0%20\\%s\\d+%]] s:match("%d") -- mill.regex("%d")\nlocal regex'))
end)

it("a job does not write under the prefix that it reads", function()
   local job = 'local s = job:text_file_stream("s3://b/in") s:to_files("s3://b/%s") s'
   says(warnings(job:format("in")), "may read the job's own results")
   says(warnings(job:format("in/out")), "may read the job's own results")
   assert.equal("", warnings(job:format("in/_out")) .. warnings(job:format("inner")))
end)

it("results for a URL of another kind do not stay on this disk unnoticed", function()
   local job = 'local s = job:stdin() s:to_files("%s") s'
   says(warnings(job:format("s3a://b/out")), "s3a: is a folder on this machine")
   assert.equal("", warnings(job:format("./s3a://b")) .. warnings(job:format("s3://b")))
   assert.equal("", warnings('local s = job:stdin() s:to_http{url = "http://127.0.0.1/"} s'))
end)

it("a function that takes the key of a pair for its value", function()
   local keyed = csv 'types = {ms = "number"}' .. ':key_by("user")'
   says(warnings(keyed .. ":filter(e -> e.ms == 5)"), "so e is the key")
   says(warnings(keyed .. ":running():count():map(function(r) return r.value end)"), "(key, r)")
   for _, right in ipairs { ":filter(|_, e| -> e.ms == 5)", ":map_values(e -> e.ms)",
      ':filter(k -> k:sub(1, 1) == "a")', ':filter("ok")', ":values():map(e -> e.ms)",
      ":map_keys(k -> { name = k }):filter(k -> k.name)" } do
      assert.equal("", warnings(keyed .. right))
   end
end)

it("a key of several parts that is compared as a whole", function()
   says(warnings(csv "" .. ':key_by {"a", "b"}:filter(k -> k == {"x", "y"})'), "compare the parts")
end)

it("a function that mill does not have", function()
   says(warnings(csv "" .. ":map(e -> mill.parse_time(e.t))"), '"parse_time"; did you mean time or')
end)
