-- Since 0.1.0. States that hold numbers, and tables with --set form=2.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local has_tables = mill.arg("form", "1") == "2"

local function wrap(n) return has_tables and { n = n } or n end
local function number_of(v) return has_tables and v.n or v end
local function plus(a, b) return wrap((a and number_of(a) or 0) + number_of(b)) end
local function numbers_of(list)
   local numbers = {}
   for i, v in ipairs(list) do numbers[i] = number_of(v) end
   return numbers
end

local function form(options)
   if has_tables then options.version, options.migrate = 2, wrap end
   return options
end

local keyed = common.keyed(common.timed(job), function(e) return wrap(e.v) end)

common.write {
   each = keyed:map_with_state(function(key, v, state)
      state:update(plus(state:get(), v))
      return key, number_of(state:get())
   end, form { gives = "pairs", timeout = "1000d" }),
   ["running sum"] = keyed:update_state_by_key(function(values, state)
      for _, v in ipairs(values) do state = plus(state, v) end
      return state
   end, form { emit = "changed" }):map_values(number_of),
   ["sliding sum"] = keyed:sliding("300ms", "100ms"):reduce(plus, form {}):map_values(number_of),
   ["session sum"] = keyed:session("100ms")
      :aggregate({ init = function() return wrap(0) end, add = plus, merge = plus }, form {})
      :map_values(number_of),
   ["tumbling list"] = keyed:tumbling("200ms"):list(form {}):map_values(numbers_of),
   ["session list"] = keyed:session("100ms"):list(form {}):map_values(numbers_of),
   ["tumbling top"] = keyed:tumbling("200ms"):top(2, number_of, form {}):map_values(numbers_of),
}

return job
