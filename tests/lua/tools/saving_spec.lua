-- Goal: the script has what its stream needs, in words that scripts know.
local half = require "half"
local saving = require "tidemill.tools.saving"

local FILES = {
   ["a.csv"] = { folder = "in", options = { files = "a.csv", format = "csv" } },
}

local function write(entries, expression, given)
   local session = { job = "job", name = "x", entries = entries, files = FILES,
      module = "tidemill.v2" }
   for name, value in pairs(given or {}) do session[name] = value end
   return saving.write(session, expression, given and given.is_output)
end

local HEAD = 'local mill = require "tidemill.v2"\n\nlocal job = mill.job("x")\n'

it("only what is needed is there", function()
   assert.equal(HEAD .. [[

local t = {}
table.insert(t, 1)
local function f(x) return g(x, t) end
function g() end
local s = job:queue_stream { { 1, 2 } }
s = s:map(f)

s:print()
]], write({
      "t = {}", "unused = 1", "table.insert(t, 1)", "function f(x) return g(x, t) end", "print(t)",
      "function g() end", "s = mill.stream { 1, 2 }", "s = s:map(f)",
   }, "s"))
end)

it("what was tried and replaced is not there", function()
   assert.equal(HEAD .. [[

local s = job:queue_stream { { 1 } }
local t = s:map(f)
s = s:filter(f)
local u = s:map(t)

u:print()
]], write({
      "s = mill.stream(2)", "s = mill.stream(1)",
      "t = s:map(g)", "t = s:map(f)", "s = s:filter(f)", "u = s:map(x)",
      "u = s:map(y)", "u = s:map(t)",
   }, "u"))
end)

it("a script that was there goes on", function()
   local given = { begin = "local j = 1\n", job = "j", is_output = true }
   assert.equal("local j = 1\n\nj:queue_stream { { 1 } }\n   :to_stdout()\n",
      write({}, "mill.stream(1):to_stdout()", given))
   assert.equal("local j = 1\n\nj:queue_stream { { f(1, 2), 3 } }\n",
      write({}, "mill.stream(f(1, 2), 3)", given))
   assert.equal("local j = 1\n\nj:queue_stream { a }\n", write({}, "mill.stream(a)", given))
end)

it("files become sources of the job", function()
   assert.equal(HEAD .. [[

job:file_stream("in", { files = "a.csv", format = "csv", null = "-" })
   :map(print)
   :print()
]], write({}, "mill.file('a.csv', {null = '-'})\n   :map(print)"))
   assert.truthy(write({}, "mill.file 'a.csv'"):find('job:file_stream("in"', 1, true))
   local err = half.failure(write, {}, "mill.file(name)")
   assert.truthy(err:find("file's name as a string", 1, true), err)
end)

it("a short function is needed by its name, not by those of its parameters", function()
   assert.equal(HEAD .. [[

local limit = 5
local is_slow = a -> a.name:match("x"):len() > limit

s
   :filter(is_slow)
   :print()
]], write({ "limit = 5", "add = |a, b| -> a + b",
      'is_slow = a -> a.name:match("x"):len() > limit' }, "s:filter(is_slow)"))
end)

it("a comment does not hide the output", function()
   assert.equal(HEAD .. "\ns -- all\n   :print()\n", write({}, "s -- all"))
end)
