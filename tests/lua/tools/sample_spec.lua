-- Goal: a stream's first rows are shown, and it is said of how much of the input they are.
-- Method: an engine that gives the rows of each batch.
local half = require "half"
local engine = require "fake_engine"
local launch_module = require "tidemill.tools.launch"
local sample = require "tidemill.tools.sample"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'local lines, values = job:text_file_stream("in"), job:queue_stream({}) '

local function show(stream, ...)
   engine.answers = { steps = { ... } }
   local spec = { path = "job.lua", text = HEAD .. stream .. ":to_stdout() return job" }
   local found = half.with_own_strings(function()
      return sample.take(launch_module.prepare(spec))
   end)
   return table.concat(sample.lines(found, 80, tostring), "\n"), engine.launches[#engine.launches]
end

after_each(function() engine.answers = {} end)

it("rows come until there are enough", function()
   local many = ('"x"\n'):rep(11)
   assert.truthy(show("lines", { "" }, { many }, "never"):find("\n(the first 10 rows)", 1, true))
   assert.equal(" value\n-------\n x\n(1 row)", show("lines", { '"x"\n' }))
   assert.equal("(no rows)", show("lines"))
end)

it("of results by batch the first batch is shown, by key", function()
   local text, launch = show("values:map_to_pair(print):reduce_by_key(print)",
      { '["b",1]\n["a",2]\n' }, { '["b",9]\n' }, "never")
   assert.equal(" key | value\n-----+-------\n a   |     2\n b   |     1\n(2 rows so far)", text)
   assert.is_true(launch.is_closed)
   text = show("lines:count()", { "5\n" }, { "6\n" }, "never")
   assert.truthy(text:find("5\n(1 row, from the first 1024 MiB of the input)", 1, true), text)
end)

it("records that fail are counted, with the reason of the first", function()
   assert.equal('(no rows)\n2 records failed: no price\nthe first one: "tea"\n1 record failed: x',
      show("lines", { "", '{"reason":"no price","record":"tea"}\n{"reason":"x"}\n'
         .. '{"reason":"no price","record":"rice"}\n' }))
end)

it("a file in another encoding has a remedy", function()
   local text = show("lines", { '"Kr\\\\xe4mer"\n' })
   assert.truthy(text:find("not UTF-8: the option encoding reads", 1, true), text)
   assert.falsy(show("lines", { '"Krämer"\n' }):find("encoding", 1, true))
end)

it("a common reason has a remedy", function()
   local text = show("lines", { "", '{"reason":"needs numbers, not a string"}\n' })
   assert.truthy(text:find("not a string\n   a column is read as numbers with", 1, true), text)
end)

it("what others send has no rows, and it is said what to do", function()
   local text, launch = show("job:stdin()")
   assert.truthy(text:find("(no rows: stdin gets records only while the job runs)", 1, true), text)
   assert.truthy(text:find("tidemill attach", 1, true))
   assert.is_nil(launch.options) -- it was not opened
end)

it("rows of windows are in the order of windows, then of keys", function()
   local text = show('values:event_time("t"):map_to_pair(print):tumbling("1s"):count()',
      { '["a",1,{"start_ms":2000,"end_ms":3000}]\n["b",2,{"start_ms":1000,"end_ms":2000}]\n'
         .. '["a",3,{"start_ms":1000,"end_ms":2000}]\n' })
   assert.truthy(text:find("|     3\n.*|     2\n.*|     1\n"), text)
end)

it("Ctrl-C shows no rows that could be taken for all", function()
   assert.has_error(function() show("lines", { '"x"\n', ended = "stopped" }) end, "stopped")
end)

it("a job that fails is closed", function()
   assert.has_error(function() show("lines", "broken") end, "broken")
   assert.is_true(engine.launches[#engine.launches].is_closed)
end)
