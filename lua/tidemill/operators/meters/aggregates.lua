--- mill.increase, rate, time_avg, integral and time_in: objects that say what to read of a record,
--- and what to make of it. window.lua puts them to work.
local field_names = require "tidemill.api.field_names"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

local READING = { may_lack = true, skips_strings = true, may_be_empty = true }
local COUNTER, STEPS, LINES = 0, 1, 2 -- enum meter_shape

--- What each aggregate reads, and its result: code in which AMOUNT is the sum of its pieces, KNOWN
--- their length in ms, and UNIT the option `per` or `unit`.
local KINDS = {
   increase = { reads = "counter", result = "AMOUNT" },
   rate = { reads = "counter", result = "AMOUNT * UNIT / KNOWN" },
   time_avg = { reads = "gauge", result = "AMOUNT / KNOWN" },
   integral = { reads = "gauge", result = "AMOUNT / UNIT" },
   time_in = { reads = "condition", result = "AMOUNT / UNIT" },
}

M.NAMES = { "increase", "rate", "time_avg", "integral", "time_in" }

---@class tidemill.Meter
---@field kind string one of NAMES
---@field reads "counter"|"gauge"|"condition"
---@field result string as in KINDS
---@field fn function?
---@field field string?
---@field shape integer
---@field max_gap number? may be options.FOREVER
---@field forget_after number?
---@field doubts_leaps boolean? of a counter: a decrease may be a glitch
---@field has_chosen_resets boolean
---@field rolls_over_at number?
---@field unit number?
local Meter = {}

--- Only the refusals of other operators show it.
function Meter.__tostring(meter)
   return ("mill.%s, which needs event time and a window: write :tumbling(...):summarize{...} or "
      .. ":running():summarize{...}"):format(meter.kind)
end

---@return function?
local function check_function(what, reads, f)
   if reads == "condition" and f ~= nil then return field_names.check_condition(what, f) end
   return field_names.check_optional(what, f, READING)
end

---@param kind string one of NAMES
---@param f any
---@param given table? options
---@param what string? what messages call it
---@return tidemill.Meter
function M.make(kind, f, given, what)
   what = what or "mill." .. kind
   if given == nil and field_names.is_options(f) then f, given = nil, f end
   local checked = options.check(what, rooms.options("Windows", kind), given)
   local reads = KINDS[kind].reads
   return setmetatable({
      kind = kind, reads = reads, result = KINDS[kind].result,
      fn = check_function(what, reads, f), field = type(f) == "string" and f or nil,
      shape = reads == "counter" and COUNTER or checked.between == "line" and LINES or STEPS,
      max_gap = checked.max_gap, rolls_over_at = checked.rolls_over_at,
      unit = checked.per or checked.unit, forget_after = checked.forget_after,
      doubts_leaps = checked.resets == "confirmed",
      has_chosen_resets = given ~= nil and given.resets ~= nil,
   }, Meter)
end

function Meter.__call(meter, f, given) return M.make(meter.kind, f, given) end

--- mill.increase without a call stands for mill.increase(). Its defaults depend on the edition, so
--- it gets them only when a script uses it.
---@param meter tidemill.Meter
---@return tidemill.Meter
function M.called(meter) return meter.reads and meter or M.make(meter.kind) end

--- Whether a reading is the value until the next one.
---@param meter tidemill.Meter
---@return boolean
function M.is_step(meter) return meter.shape == STEPS end

---@param value any
---@return boolean
function M.is_meter(value) return getmetatable(value) == Meter end

--- The aggregate with the options that decide its result, for messages.
---@param meter tidemill.Meter
---@return string
function M.describe(meter)
   return meter.kind .. (meter.shape == LINES and " of lines" or "")
      .. (meter.rolls_over_at and (" that rolls over at %.0f"):format(meter.rolls_over_at) or "")
      .. (meter.unit and meter.unit ~= 1000 and (" in units of %.0f ms"):format(meter.unit) or "")
end

---@param mill table
function M.add(mill)
   for _, kind in ipairs(M.NAMES) do mill[kind] = setmetatable({ kind = kind }, Meter) end
end

return M
