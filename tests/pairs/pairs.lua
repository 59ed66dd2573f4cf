--- Every pair of methods is tried, with the examples of their declarations. So a new room is in
--- this test as soon as it is declared.
---
--- A pair is planned. If it is refused, the test follows the advice of the message, and plans it
--- again. Then it runs, as a job's test does: two batches, a restart, and a third. One example's
--- rows need not suit the next one's function, so records may fail, but the job must not.
--- tests/model checks the rows of such chains. A pair that needs a server is only planned.
---
--- Starting a job costs more than running it, so pairs of two operators share jobs. The pairs of a
--- job that fails are run again, each alone.
require "fake_engine"
local declared = require "tidemill.tools.declared"
local half = require "half"

local folder, only = arg[1], arg[2]
local share, shares = only:match("^(%d+)/(%d+)$")
local PROGRAM = os.getenv("TIDEMILL") or "build/tidemill"

local TIME = ":event_time(function() return 1000 end)"
local PAIR = ':map_to_pair(function() return "k", 1 end)'

local function add(step) return function(pair) pair.first = pair.first .. step end end

local function change(which, old, new)
   return function(pair) pair[which] = pair[which]:gsub(old, new, 1) end
end

local function put_time_first(pair)
   if not pair.first:find("^lines:") or pair.first:find(TIME, 1, true) then return false end
   pair.first = pair.first:gsub("^lines", "%0" .. TIME)
end

local function drop_second(pair) pair.second = pair.second:match("^%l+") end

--- What a message says, and what a user who follows it changes. The first that fits is followed,
--- unless it gives false.
local ADVICE = {
   { "[Pp]ut updates%(%) before", add(":updates()") },
   { "Join the events that these rows are made of", change("first", ".*", "amounts") },
   { "ttl has no effect%. Remove it", change("second", 'ttl = %b""', "") },
   { "latest%(%) makes changing rows", add(":latest()") },
   { "straight after the table", function(pair)
      pair.first = pair.first:gsub(":table%b()", "%0" .. TIME)
      if pair.second:find(":event_time") then drop_second(pair) end
   end },
   { "with map_to_pair", add(PAIR) },
   { "the window, which map_to_pair drops", add(PAIR) },
   { "values%(%) first", add(":values()") },
   { "Put event_time before", put_time_first },
   { "use a window in its place", change("first", ".*", 'amounts:tumbling("10s"):count()') },
   { "call event_time%(%) first", add(TIME) },
   { "both streams need event_time", add(TIME) },
   { "move it before that", function(pair) put_time_first(pair) drop_second(pair) end },
   { "write :event_time%(%.%.%.%):", drop_second }, -- the example of the first has done so
   { "Remove this call", drop_second },
   { "late_records: no record can be late", drop_second },
   { "Call late_records on the stream before", drop_second },
   { "remove one of the two", drop_second },
   { "give their windows the same slide",
      change("second", "others", 'others:window("30s", "10s")') },
   { 'write key = { "customer", "window_start" }',
      change("second", '"customer"', '{ "customer", "window_start" }') },
}
local ADVICE_MAX = 5
local SHARING_MAX = 8 -- pairs in one job

--- Producers of changing rows that no example has.
local CHANGING = {
   correct_for = 'amounts:tumbling("1m", { correct_for = "1h" }):sum()',
   update = 'amounts:tumbling("1m", { emit = "update" }):sum()',
}

local STREAMS = {
   { "lines", 'input:map(function(e) return e.t .. " " .. e.user .. "=1" end)' },
   { "events", 'input:event_time("t")' },
   { "amounts", 'input:event_time("t"):map_to_pair(function(e) return e.user, e.amount end)' },
   { "others", 'input:event_time("t"):map_to_pair(function(e) return e.user, e.temperature end)' },
}

--- An error in a function that gets a whole batch fails the job, so its rows must suit it.
local SUITED = {
   lines = ':map(function() return "a b" end)',
   events = ":map(function() return { amount = 1 } end)",
   amounts = ':map_to_pair(function() return "u1", 1 end)',
}

local SCRIPT = [[
local mill = require "tidemill"
local job = mill.job("pair", { on_error = "skip", max_error_ratio = 1,
   allow = { "os", "net" } })
local input = job:queue_stream({}):named("input")
input:to_stdout()
%s
job:test(%q, function(t)
   t:allow_broken_rules()
   for batch = 1, 3 do
      for i = 1, 4 do
         local e = { t = 1.7e12 + batch * 50000 + i, user = "u" .. i %% 2, device = "d", kind = "k",
            amount = i ^ 5 / 2, temperature = 20, url = "/" .. i }
         t:input_to("input", e)
         %s
      end
      t:advance()
      if batch == 2 then t:restart() end
   end
end)
return job
]]

--- An example as a step: `receiver` is the stream that it goes on from.
local function step_of(method, name, example)
   local text = example:gsub("^windows:", 'amounts:tumbling("1m"):')
   return {
      name = name, text = text .. (method.is == "source" and ':named("given")' or ""),
      is = method.is or text:find("^job:") and "first" or nil, can = method.can or {},
      method = method.name,
      gets_batches = method.room and method.room.path == "operators/whole_batches",
      receiver = text:match("^(%l+):") or text:match("amounts"),
   }
end

local function find_steps()
   local steps = {}
   for _, method in ipairs(declared.methods()) do
      if method.result == "tidemill.Stream" or method.result == "tidemill.Windows"
         or method.result == "tidemill.Trailing" then
         steps[#steps + 1] = step_of(method, declared.full_name(method), method.example)
      end
   end
   for name, text in declared.sorted(CHANGING) do
      steps[#steps + 1] = step_of({ is = "first" }, name, text)
   end
   return steps
end

--- Define the streams that an example uses, but for one.
local function streams_for(text, given)
   local lines = {}
   for _, stream in ipairs(STREAMS) do
      if text:find("%f[%w]" .. stream[1] .. "%f[%W]") and stream[1] ~= given then
         lines[#lines + 1] = ("local %s = %s"):format(stream[1], stream[2])
      end
   end
   return table.concat(lines, "\n")
end

---@param pair table the texts of the two steps
---@return table part of a script: {name=, body=, feeding=}
local function part_of(first, second, pair)
   local body = ("%s\nlocal %s = %s\n%s\nlocal _ = %s%s"):format(streams_for(pair.first),
      second.receiver, pair.first, streams_for(pair.second, second.receiver), pair.second,
      second.is == "output" and "" or ":to_stdout()")
   local is_fed = first.is == "source" and not first.can.makes_own_input
   local source = pair.second:match(':named%("(.-)"') or "given"
   local feeding = is_fed and ("t:input_to(%q, mill.json.encode(e))"):format(source) or ""
   return { name = first.name .. " " .. second.name, body = body, feeding = feeding }
end

local function script_of(parts)
   local bodies, names = {}, {}
   for i, part in ipairs(parts) do
      local body = i == 1 and part.body or part.body:gsub(':named%("', "%0p" .. i .. "_")
      bodies[i], names[i] = ("do\n%s\nend"):format(body), part.name
   end
   return SCRIPT:format(table.concat(bodies, "\n"), table.concat(names, ", "), parts[1].feeding)
end

--- @return string? why the script is refused
local function refusal_of(text)
   local spec = { path = "job.lua", text = text, modules = {}, args = {}, overrides = {},
      allow = { os = true, net = true } }
   local ok, err = pcall(half.with_own_strings, require("tidemill.compile.script").plan, spec)
   return not ok and tostring(err) or nil
end

--- @return boolean whether the message has advice
local function follow(message, pair)
   for _, advice in ipairs(ADVICE) do
      if message:find(advice[1]) and advice[2](pair) ~= false then return true end
   end
   return false
end

--- @return table? part, string? the last refusal
local function join(first, second)
   -- Two operators must not have one name.
   local pair = { first = first.text, second = second.text:gsub(':named%("', "%0second_") }
   if second.gets_batches then pair.first = pair.first .. SUITED[second.receiver] end
   local message
   for _ = 0, ADVICE_MAX do
      local part = part_of(first, second, pair)
      message = refusal_of(script_of { part })
      if not message then return part end
      if not follow(message, pair) then break end
   end
   return nil, message
end

local passed, failed = 0, 0
local jobs, shared = {}, {} -- lists of parts; the one that takes further pairs

local function report(name, fault)
   if fault then print(("not ok %s: %s"):format(name, fault)) end
   passed, failed = passed + (fault and 0 or 1), failed + (fault and 1 or 0)
end

local function try(first, second)
   local part, message = join(first, second)
   if not part or first.can.needs_server or second.can.needs_server then
      return report(first.name .. " " .. second.name, message)
   elseif first.is == "source" or second.is == "output" then
      return table.insert(jobs, { part })
   end
   if #shared == SHARING_MAX then shared = {} end
   if #shared == 0 then table.insert(jobs, shared) end
   table.insert(shared, part)
end

--- Run the jobs from a number on, and count their pairs. @return table the numbers that failed
local function run_jobs(from)
   for i = from, #jobs do
      local file = assert(io.open(("%s/%d.lua"):format(folder, i), "wb"))
      assert(file:write(script_of(jobs[i])))
      assert(file:close())
   end
   local pipe = assert(io.popen(("seq -f '%s/%%.0f.lua' %d %d | xargs -r -n 50 -P $(nproc) "
      .. "%s test --verbose --allow os --allow net 2>&1")
      :format(folder, from, #jobs, PROGRAM)))
   local is_good, bad = {}, {}
   for line in pipe:lines() do
      local good = line:match("^ok: .-/(%d+)%.lua: ")
      if good then
         is_good[tonumber(good)] = true
      elseif not line:find("^tidemill: warning") and not line:find("^# %d+ passed") then
         print(line)
      end
   end
   pipe:close()
   for i = from, #jobs do
      if is_good[i] then passed = passed + #jobs[i] else bad[#bad + 1] = i end
   end
   return bad
end

local function run_all()
   local count, bad = #jobs, run_jobs(1)
   for _, i in ipairs(bad) do
      report("job " .. i, "it has failed, or has not run: " .. jobs[i][1].name)
      for _, part in ipairs(#jobs[i] > 1 and jobs[i] or {}) do table.insert(jobs, { part }) end
   end
   for _, i in ipairs(run_jobs(count + 1)) do report(jobs[i][1].name, "it fails alone") end
end

local function is_in_share(number) return share and (number - share) % shares == 0 end

local function try_all(steps)
   for i, first in ipairs(steps) do
      for j, second in ipairs(first.is == "output" and {} or steps) do
         local is_chosen = only == "" or first.method == only or second.method == only
            or first.name == only or is_in_share(i + j)
         if is_chosen and second.is ~= "source" and second.is ~= "first" then try(first, second) end
      end
   end
end

try_all(find_steps())
run_all()
print(("# %d passed, %d failed"):format(passed, failed))
os.exit(failed == 0 and 0 or 1)
