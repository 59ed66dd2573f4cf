-- Goal: what cannot work is refused with a way on. Method: plans of small jobs.
local description = require "tidemill.compile.description"
local half = require "half"

local C = 'local c = mill.connector { name = "c", read = print, send = print, '
   .. 'options = { t = "table" } } '
local function allowed() return { allow = { net = true } } end

it("needs the job's consent", function()
   assert.matches('to is not allowed.*"net"', half.plan_refusal(C .. "lines:to(c)"))
   assert.matches('from is not allowed.*"net"', half.plan_refusal(C .. "job:from(c):print()"))
end)

it("two with one target need an id", function()
   assert.matches("an id", half.plan_refusal(C .. "lines:to(c) lines:to(c)", allowed()))
   assert.matches("an id", half.plan_refusal(C .. "job:from(c) job:from(c)", allowed()))
   assert.equal(2, #half.plan(C .. 'lines:to(c) lines:to(c, { id = "b" })', allowed()).outputs)
end)

it("a changed option changes the settings, so a reload restarts the source", function()
   local function code(n)
      local plan = half.plan(C .. ("job:from(c, { t = { n = %d } }):print()"):format(n), allowed())
      return description.of(plan).sources[1].settings.code
   end
   assert.equal(code(1), code(1))
   assert.not_equal(code(1), code(2))
end)

it("a cluster refuses the source, and takes the output", function()
   local check = require("tidemill.compile.cluster_check").check
   local plan = half.plan(C .. "job:from(c):to(c)", allowed())
   plan.cluster = { brokers = "127.0.0.1:1" }
   assert.matches("another job copy this input into a topic", half.failure(check, plan))
   plan.sources = {}
   check(plan)
end)
