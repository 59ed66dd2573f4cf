-- No state: a nested order is copied, edited in six places, and written.
local mill = require "tidemill"
local job, input = mill.job("scrub"), mill.arg("input")

job:file_stream(input .. "orders", { format = "json" }):map(function(e)
   local order = mill.copy(e)
   order.user.email = nil
   order.user.address.country = order.user.address.country:upper()
   order.payment.card = order.payment.card:sub(-4)
   order.is_large = order.payment.cents >= 50000
   order.status = "exported"
   order.debug = nil
   return order
end):to_files(mill.arg("output"))

return job
