-- Since 0.2.0. Windows over batches.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local keyed = common.keyed(common.events(job))
local values = keyed:values()

local function subtract(a, b) return a - b end
local function as_pairs(stream) return stream:key_by(function() return "all" end) end

common.write {
   window = keyed:window("2s"),
   count = as_pairs(values:count_by_window("2s")),
   reduce = as_pairs(values:reduce_by_window(common.add, "2s")),
   inverse = as_pairs(values:reduce_by_window(common.add, subtract, "2s")),
   by_value = values:count_by_value_and_window("2s"),
   reduce_by_key = keyed:reduce_by_key_and_window(mill.sum, "2s"),
   inverse_by_key = keyed:reduce_by_key_and_window(common.add, subtract, "2s"),
   group = keyed:group_by_key_and_window("2s"),
}

return job
