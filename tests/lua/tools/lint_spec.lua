-- Goal: findings come in the order of the script, can be silenced, and are explained.
-- Method: scripts; the page of the reference.
local half = require "half"
local engine = require "fake_engine"
local cli = require "tidemill.tools.cli"
local findings = require "findings"

local BAD = "return pritn(x) end):print()"

it("a comment silences a code, in the line or alone above it", function()
   assert.equal("T101:2", findings("lines:map(function(x)\n" .. BAD))
   assert.equal("", findings("lines:map(function(x)\n" .. BAD .. " -- lint: ignore T101\n"))
   assert.equal("", findings("lines:map(function(x)\n -- lint: ignore T105, T101\n" .. BAD))
   assert.equal("T101:2", findings("lines:map(function(x)\n" .. BAD .. " -- lint: ignore T102\n"))
   assert.equal("T101:2", findings("lines:map(function(x) -- lint: ignore T101\n" .. BAD))
end)

it("a comment may name a code that is not in use", function()
   assert.equal("", findings("lines:map(function(x) -- lint: ignore T104\nreturn x end):print()"))
   assert.equal("", findings("lines:map(function(x)\n-- lint: ignore T104, T101\n" .. BAD))
end)

it("findings are told in the order of their lines, with exit code 1", function()
   local path = os.tmpname()
   local function run(text)
      local file = assert(io.open(path, "wb"))
      file:write('local mill = require "tidemill" local job = mill.job("test")\n', text)
      file:close()
      local code, out, err = half.capture(half.with_own_strings, cli.main, { "lint", path })
      return code, (out:gsub("[^\n]*:(%d+): (T%d+): [^\n]*", "%1 %2")), err
   end
   assert.same({ 1, "3 T105\n4 T101\n", "" }, { run [[
job:stdin()
:map(function(x) return x:gsub("a", {}) end)
:map(function(x) return a(x) end):print() return job]] })
   assert.same({ 0, "", "" }, { run "job:stdin():print() return job" })
   local code, _, err = run "job:stdni()"
   assert.equal(2, code)
   assert.truthy(err:find('a job has no source "stdni"', 1, true))
   os.remove(path)
   engine.answers = {}
end)

it("functions of modules are the script's, too, with their own lines", function()
   local spec = { path = "a/job.lua", args = {}, overrides = {},
      modules = { lib = { path = "a/lib.lua", text = "return function(x)\n return pritn(x) end" } },
      text = 'local mill = require "tidemill" local job = mill.job("test") '
         .. 'job:stdin():map(require "lib"):print() return job' }
   local found = half.with_own_strings(require("tidemill.tools.lint_command").check, spec)
   assert.equal(1, #found)
   assert.same({ "a/lib.lua", 2, "T101" }, { found[1].path, found[1].line, found[1].code })
end)

it("each code has its paragraph and an example in the reference", function()
   local page = half.read("docs/reference/lint.md")
   for _, name in ipairs { "functions", "operators", "views" } do
      local text = half.read("lua/tidemill/tools/lint/" .. name .. ".lua")
      for code in text:gmatch('report%("(T%d+)"') do
         assert.truthy(page:find("\n## " .. code .. ": ", 1, true), code)
         assert.truthy(page:find(": " .. code .. ": ", 1, true), code)
      end
   end
end)

it("the rules look into short functions", function()
   assert.equal("", findings("lines:filter(x -> #x > 5):print()"))
   assert.equal("T101:2", findings("lines\n:map(x -> pritn(x)):print()"))
   assert.equal("T103:1", findings("local n = 0 lines:map(x -> do n = n + 1 return x end):print()"))
   assert.equal("T105:1", findings('lines:map(x -> x:gsub("a", c -> c)):print()'))
   assert.equal("T107:1", findings("values:reduce(|a, b| -> a - b):print()"))
end)

it("a function that mill does not have is found before a record reaches it", function()
   assert.equal("T101:2", findings("lines\n:map(x -> mill.parse_time(x)):print()"))
   assert.equal("", findings("local t = {} lines:map(x -> t.a or mill.time(x)):print()"))
end)

describe("in v2", function()
   local v2 = require "refusals"

   it("a finding that means wrong rows is refused, and its comment lifts that", function()
      for code, text in pairs {
         T101 = "events:map(function(e) return tonunber(e.v) end)",
         T107 = "keyed:reduce_by_key(function(a, b) return (a + b) / 2 end)",
         T108 = "events:map(function(e) local s = '' for k in next, e do s = s .. k end end)",
         T109 = "local t = {} events:map(function(e) for i = 1, 2 do t[i] = e end return t end)",
         T112 = "events:filter(function(e) return e.id == 1790123456789012481 end)",
         T115 = "keyed:alert { silent_after = '1h' } events",
         T118 = "keyed:running():percentile('v', 0.95)",
      } do
         v2.refuses(text, "add -- lint: ignore " .. code)
         v2.passes(text .. " -- lint: ignore " .. code)
      end
      v2.refuses("events:key_by('a', 'b')", 'job.lua:1: key_by ignores "b"')
   end)

   it("a right job is quiet", function()
      v2.passes("job:checkpoint() rows:filter('x') events:cache()")
      v2.passes("events:map(function() return type(other) == 'function' and other() end)")
      v2.passes("keyed:reduce_by_key(function(a, b) return math.sqrt(a * a + b * b) end)")
      v2.passes("events:map(function(e) local n = 0 for k in next, e do n = n + #k end end)")
   end)
end)
