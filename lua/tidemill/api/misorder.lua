--- Warns of values that min, max and top do not put in the order that the user means.
---
--- Some values are wrong only beside others. So each aggregate of a script has a *site*, a number
--- that is the same in all Lua states, and C remembers the first form that any of them has met.
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local doubts = require "tidemill.api.doubts"
local numbers = require "tidemill.values.numbers"
local step_names = require "tidemill.api.step_names"

local C = abi.C
local type, abs = type, math.abs

abi.ffi.cdef "uint32_t mill_time_form(const char *text, size_t size);"

local M = {}

local NO_TIME, UNSORTED = 0, 1 -- engine/pipeline/data/time_form.h
local INTEGER, DECIMAL = 1, 2
local SITES_OF_NODE = 64 -- more than LIMIT_AGGREGATES_MAX
local NODES_MAX = 2 ^ 24 -- keeps sites below 2^31

local TIMES = 'min, max or top compares times as text, and "%s" does not sort by time%s. Compare '
   .. "what mill.time makes of them, as in max(e -> mill.time(e.time)); to get the text, write "
   .. "max(e -> { mill.time(e.time), e.time })"
local BESIDE = " beside those with another offset, precision or separator"
local LARGE = "min, max, top or top_keys of changing rows has got both decimals and integers of "
   .. "2^53 or more, and may misorder two that round to the same float. Make all of them decimals, "
   .. "as in max(r -> mill.decimal(r.n))"

-- By site: the form that was met last.
local time_forms, large_forms = setmetatable({}, { __mode = "k" }), {}
local has_said_times, has_said_large = false, false

--- The site of a node's aggregate. C keeps the forms over a reload, which may give a node's id to
--- another, so the site also depends on what the node is called.
---@param node table
---@param i integer? of the aggregate, if the node has several
---@return integer
function M.site(node, i)
   local names = { node.id, step_names.label(node) }
   for _, part in ipairs(node.parts or {}) do names[#names + 1] = part.name end
   local text = table.concat(names, " ")
   return C.mill_hash(text, #text) % NODES_MAX * SITES_OF_NODE + (i or 0)
end

--- A site for values that only one call meets. C need not know it.
---@return integer|table
function M.lone_site() return {} end

---@param text string
---@param form integer
---@param site integer|table
local function meet_time(text, form, site)
   local differs = form == UNSORTED or time_forms[site] ~= nil
      or type(site) == "number" and doubts.differs("times at " .. site, form)
   time_forms[site] = form
   if not differs then return end
   has_said_times = true
   doubts.say("compared times", TIMES:format(text, form == UNSORTED and "" or BESIDE))
end

--- Warn if a text is a time that does not sort among the others of its site.
---@param text string
---@param site integer|table
function M.check_text(text, site)
   if has_said_times then return end
   local form = C.mill_time_form(text, #text)
   if form ~= NO_TIME and form ~= time_forms[site] then meet_time(text, form, site) end
end

--- Changing rows are sorted by the keys of their values. From 2^53 on, the keys of decimals do not
--- sort among those of integers with the same nearest float (engine/pipeline/data/key.h).
---@param v any a checked value or score
---@param site integer
function M.check_key(v, site)
   if type(v) == "number" then
      if abs(v) < 2 ^ 53 or abs(v) > 2 ^ 64 then return end
   elseif not numbers.is_exact(v) or abs(numbers.near(v)) < 2 ^ 53 then
      return
   end
   local form = decimals.is_one(v) and DECIMAL or INTEGER
   if has_said_large or form == large_forms[site] then return end
   large_forms[site] = form
   has_said_large = doubts.differs("large numbers at " .. site, form)
   if has_said_large then doubts.say("compared large numbers", LARGE) end
end

return M
