--- The script of a case.
local M = {}

--- `mix` makes a number of a row, so that any operator's rows can feed any other. Sums of floats
--- may differ in their last bits.
local HEAD = [[
local mill = require "$module"
local job = mill.job("sim", { max_error_ratio = 1, $job })

local function show(x)
   if type(x) == "number" then
      local is_whole = math.abs(x) >= 1e6 and math.abs(x) < 2 ^ 53
      return (is_whole and "%.0f" or "%.6g"):format(math.abs(x) < 1e-6 and 0 or x)
   elseif type(x) ~= "table" then
      return tostring(x)
   end
   local parts = {}
   for name, value in pairs(x) do parts[#parts + 1] = name .. "=" .. show(value) end
   table.sort(parts)
   return "{" .. table.concat(parts, " ") .. "}"
end

local function text(a, b, window)
   local row = { a = a, b = b, from = window and window.start_ms, to = window and window.end_ms }
   return show(mill.json.decode(mill.json.encode(row)))
end

local function mix(a, b, window)
   local n, all = 0, text(a, b, window)
   for i = 1, #all do n = (n * 31 + all:byte(i)) % 1000003 end
   return n
end

local function event(n)
   return { id = n % 40, user = "u" .. n % 3, device = "d" .. n % 2, url = "/" .. n % 7,
      amount = n % 11 == 0 and 0.5 or n % 601, temperature = n % 47 }
end

local function source(name, options)
   options.format = "json"
   return job:file_stream("$machine/" .. name, options):named(name)$time
      :filter(function(e) return e.id >= 0 end)
end

local s = $first
local others = source("b", { $b })
   :map_to_pair(function(e) return e.user, e.temperature end)
]]

--- Changing rows end as a table of how often each row is there.
local TO_TABLE = 's:map_to_pair(function(%s) return text(%s), 1 end):running():count():named("all")'
--- In the first edition, files would get no row for one that is withdrawn.
local WITHDRAWING = ":changes():map_to_pair(function(c) return c.key, c.new or 0 end)"
local TO_LIST = "s:map(function(%s) return text(%s) end)"

--- The parameters of a function on a stream.
function M.parameters(shape)
   return shape.windowed and "k, v, w" or shape.keyed and "k, v" or "e"
end

--- The last statement of a script.
function M.output(shape, edition)
   local names = M.parameters(shape)
   return (shape.changes and TO_TABLE or TO_LIST):format(names, names)
      .. (shape.changes and edition == 1 and WITHDRAWING or "")
      .. ':to_files("$machine/out")'
end

--- @param given table the machine, and the texts of the options of the job and of both sources
function M.text(case, given)
   local link = case.holds and ('job:file_stream("%s/a", { format = "stream", holds = %q, %s })'
      .. ':named("a")'):format(given.machine, case.holds, (given.a:gsub("recursive = true", "")))
   local time = (':event_time("t", { max_delay = %d, idle = %q })'):format(case.delay_ms,
      case.idle_ms and case.idle_ms .. "ms" or "forever")
   local names = setmetatable({
      first = link or ('source("a", { %s })'):format(given.a),
      module = case.edition == 2 and "tidemill.v2" or "tidemill",
      time = case.is_timed and time:gsub("= (%d+),", '= "%1ms",') or "",
   }, { __index = given })
   return ((HEAD .. case.body .. "\nreturn job\n"):gsub("%$(%l+)", names))
end

return M
