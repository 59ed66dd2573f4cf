-- Goal: no label, warning, refusal or shown lineage has a word that the script lacks. Method: the
-- example of each declared method is planned in both editions, on events and on changing rows, and
-- before steps that keep a state or often refuse. So a new room takes part by itself.
require "fake_engine"
local half = require "half"
local declared = require "tidemill.tools.declared"
local description = require "tidemill.compile.description"
local editions = require "tidemill.api.editions"
local script = require "tidemill.compile.script"

local SCRIPT = [[
local mill = require %q
local job = mill.job("j", { allow = { "os", "net" } })
local input = job:queue_stream({})
local lines, events = input:map(tostring), input:event_time("t")
local amounts, others = events:map_to_pair(function(e) return e.user, e.amount end)%s,
   events:map_to_pair(function(e) return e.user, e.limit end)%s
input:print()
local _ = %s
return job]]
local EXAMPLE_LINE = 8

local FOLLOWERS = {
   ':map_to_pair(function(a, b) return a, b end):latest():to_stdout()', ":count():print()",
   ':event_time("t"):print()', ':tumbling("1m"):sum():print()', ":changes():top_keys(1):print()",
}

--- Forms that add other nodes than their method's example.
local FORMS = {
   'amounts:tumbling("1m", { fill = 0 }):sum()', 'amounts:tumbling("1m"):count(v -> v > 1)',
   'amounts:join(others, { on = "id", as = "other" })',
   'amounts:key_by("a"):left_outer_join(others)',
   'amounts:tumbling("1m"):sum():join(others:tumbling("1m"):sum())', "amounts:join(others)",
   'amounts:debezium { key = "id" }',
   'job:file_stream("in", { format = "syslog", repeats = true })',
}

local OF_LABELS = "for the"
local OF_TERMS = "and or not if then else nil true false e i m key state other time error nothing "
   .. "each record records mill with"

local function examples()
   local list = { unpack(FORMS) }
   for _, method in ipairs(declared.methods()) do
      if ({ Stream = 1, Windows = 1, Trailing = 1 })[tostring(method.result):match("%a*$")] then
         list[#list + 1] = method.example:gsub("^windows:", 'amounts:tumbling("1m"):')
      end
   end
   return list
end

local faults, planned = {}, 0

local function check_words(shown, text, allowed)
   for word in shown:gsub('%b""', ""):gmatch("%f[%w]%a+") do
      if not (text .. " " .. allowed):find("%f[%a]" .. word .. "s?%f[%A]") then
         faults[shown] = text:match("local _ = (.*)\n")
      end
   end
end

local function check_message(message, text)
   for step in message:gmatch("([%w_]+) at job%.lua:%d") do check_words(step, text, "") end
   check_words(message:match("^job%.lua:%d+: ([%w_]+): ") or "", text, "")
end

local function check_lineage(lineage, text)
   for role, shown in lineage:gmatch("(%a+)[^\n]*\t([^\t\n]*)\n") do
      local is_option = shown:find("^[%a_]+ = ") -- it may be a default
      if not (shown:find("^~") or role == "source" or is_option) then
         check_words(shown, text, OF_TERMS)
         if shown:find(".%f[%w]if ") then faults[shown] = text end
      end
   end
end

local function check_script(text)
   local ok, plan = pcall(half.with_own_strings, script.plan, { path = "job.lua", text = text,
      modules = {}, args = {}, overrides = {}, allow = { os = true, net = true } })
   if not ok then return check_message(plan, text) end
   planned = planned + 1
   for _, operator in ipairs(plan.operators) do
      check_words(operator.label:match("^(.*) at "), text, OF_LABELS)
   end
   for _, note in ipairs(plan.notes) do check_message(note, text) end
   for _, stage in ipairs(description.of(plan).stages) do
      check_lineage(stage.lineage or "", text)
   end
   return plan
end

local function check_unused(plan, example)
   local counts = {}
   for _, label in ipairs(plan.unused) do
      local word = label:match("^%S+"):match("%a+$")
      local is_own = tonumber(label:match("%d+$")) >= EXAMPLE_LINE
      counts[word] = (counts[word] or 0) + (is_own and 1 or 0)
      if counts[word] > select(2, example:gsub(word, "")) then
         faults["unused " .. label] = example
      end
   end
end

--- Only a step with a name that is not its kind can be misnamed by those after it.
local function followers_of(plan)
   local last = plan.job.nodes[#plan.job.nodes]
   if last.output then return {} end
   local is_renamed = last.title or last.stands_for or last.input and last.input.title
   return is_renamed and FOLLOWERS or { FOLLOWERS[1] }
end

for _, module in ipairs(editions.MODULES) do
   it("messages have only the words of a script with " .. module, function()
      faults, planned = {}, 0
      for _, example in ipairs(examples()) do
         for _, before in ipairs { "", example:find("amounts") and ":latest()" } do
            local plan = check_script(SCRIPT:format(module, before, before, example))
            if plan then check_unused(plan, example) end
            for _, after in ipairs(plan and followers_of(plan) or {}) do
               check_script(SCRIPT:format(module, before, before, example .. after))
            end
         end
      end
      assert.same({}, faults)
      assert.is_true(planned > #examples())
   end)
end

it("programs keep the labels of 0.4.0 in the first edition", function()
   local labels = {}
   local plan = half.plan [[
      values:drop_duplicates("id"):debezium { key = "id" }:to_stdout()
      local ones = values:key_by("k")
      ones:join(ones):print()]]
   for _, operator in ipairs(description.of(plan).operators) do
      labels[#labels + 1] = operator.json_label
   end
   assert.same({ "key_by at job.lua:1", "flat_map_to_pair of debezium at job.lua:1",
      "current_rows of to_stdout at job.lua:1", "cogroup of join at job.lua:3" }, labels)
end)
