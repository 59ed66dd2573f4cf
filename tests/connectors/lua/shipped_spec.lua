-- Goal: a shipped connector has its method's options and the job's time. Method: examples.
local half = require "half"
local shipped = require "tidemill.connectors.lua.shipped"

it("is checked under the name of its method", function()
   local code = shipped.output("to", { name = "c", send = print })
   assert.equal(5, code({ max_rows = 5 }).settings.rows_max)
   assert.matches("^to: unknown option", half.failure(code, { x = 1 }))
end)

it("has the batch time of the script", function()
   local _, spec = half.load('return require("tidemill").job("j")')
   spec.control.time_ms = 17
   assert.equal(17, shipped.mill.now())
end)
