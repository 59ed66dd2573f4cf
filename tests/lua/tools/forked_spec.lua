-- Goal: in a fork, a script that can act outside the job is not even loaded without consent, a new
-- one has the path that the job would give it, and a doubt about its batches is named.
-- Method: an engine that notes what it is given.
local half = require "half"
require "fake_engine"
local forked = require "tidemill.tools.forked"
local successor = require "tidemill.tools.successor"

local function script(options, body)
   return ('local mill = require "tidemill" local job = mill.job("test", {%s}) %s '
      .. 'job:text_file_stream("in"):map(f):print() return job\n')
      :format(options, body or "local f = tostring")
end

local function prepare(fork, text, allow)
   fork.is_again = true
   return half.with_own_strings(successor.prepare, { stored = true, fork = fork }, {
      path = "job.lua", text = text, args = {}, overrides = {}, modules = {}, allow = allow or {},
      time_ms = 5000,
   })
end

local function refusal(...)
   local ok, err = pcall(prepare, ...)
   assert.is_false(ok)
   assert.is_true(successor.is_refused())
   return err
end

describe("a script in a fork", function()
   it("needs consent for each way out, whoever allows it", function()
      for _, name in ipairs { "io", "os", "ffi", "require" } do
         local wanted = "^job.lua allows " .. name .. ".*add %-%-run%-unsafe$"
         assert.matches(wanted, refusal({}, script(('allow = {"%s"}'):format(name))))
         assert.matches(wanted, refusal({}, script(""), { [name] = "" }))
      end
   end)

   it("cannot catch the refusal", function()
      local text = 'pcall(require("tidemill").job, "x", {allow = {"io"}}) ' .. script("")
      assert.matches("allows io", refusal({}, text))
   end)

   it("is loaded with the time that it had", function()
      local launch, said = prepare({}, script(""))
      assert.equal(5000, launch.spec.time_ms)
      assert.is_nil(said.doubt)
      assert.is_false(successor.is_refused())
   end)

   it("is doubted if it reaches outside, or keeps a variable", function()
      local _, said = prepare({ has_consent = true }, script('allow = {"os"}'))
      assert.matches("allows os", said.doubt)
      _, said = prepare({}, script("", "local n = 0 local function f() n = n + 1 return n end"))
      assert.matches('captured variable "n"', said.doubt)
   end)

   it("is called as the job would call it", function()
      for given, wanted in pairs { ["/real/a/job.lua"] = "a/job.lua",
         ["/real/./new.lua"] = "new.lua", ["/other/new.lua"] = "/other/new.lua" } do
         local spec = { path = given }
         forked.adapt(spec, { job_path = "a/job.lua" }, {})
         assert.equal(wanted, spec.path)
      end
   end)
end)
