--- to_metrics: the rows become series of /metrics (engine/observe/inspect/series.h).
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local shown = require "tidemill.connectors.dashboard.shown"
local target_keys = require "tidemill.api.outputs.target_keys"
local units = require "tidemill.api.units"
local utf8 = require("tidemill.api.text").utf8
local values = require "tidemill.values.values"

local OPTIONS = rooms.options("Stream", "to_metrics")

local NAME_BYTES_MAX, HELP_BYTES_MAX = 100, 1000
local MINUTE_MS = 60 * 1000

--- The names of the job's own metrics (engine/observe/web/metrics.c), and of the metrics that
--- Prometheus adds to each target.
local TAKEN = { "^tidemill_", "^process_cpu_seconds_total$", "^process_resident_memory_bytes$",
   "^up$", "^scrape_" }

local function is_name(name)
   return type(name) == "string" and #name <= NAME_BYTES_MAX
      and name:find("^[A-Za-z_][A-Za-z0-9_]*$") and not name:find("^__")
end

local NAME_RULE = ("up to %d of A-Z a-z 0-9 _, not beginning with a digit or __")
   :format(NAME_BYTES_MAX)

local function check_name(name)
   if not is_name(name) then
      options.fail('to_metrics: needs a name such as "shop_sales", not %s; a name must be %s',
         options.show(name), NAME_RULE)
   end
   for _, pattern in ipairs(TAKEN) do
      if name:find(pattern) then
         options.fail('to_metrics: %q is reserved for the metrics of tidemill and of Prometheus; '
            .. 'put a word of your own before it, as in "shop_%s"', name, name)
      end
   end
end

--- @return string? the names, with commas between them
local function check_labels(given)
   if given == nil then return nil end
   local names, seen = type(given) == "string" and { given } or given, {}
   if type(names) ~= "table" or (values.list_length(names) or 0) == 0 then
      options.fail('to_metrics: labels must be a name, or a list such as { "host", "path" }')
   end
   for _, name in ipairs(names) do
      if not is_name(name) then
         options.fail("to_metrics: %s cannot be a label; a name must be %s", options.show(name),
            NAME_RULE)
      elseif name == "field" then
         options.fail('to_metrics: the label "field" tells the numbers of a row apart; choose '
            .. "another name")
      elseif seen[name] then
         options.fail("to_metrics: labels has %q twice", name)
      end
      seen[name] = true
   end
   return table.concat(names, ",")
end

local function check_help(help)
   if #help > HELP_BYTES_MAX or help:find("%c") or not help:find("%S") or not utf8.len(help) then
      options.fail("to_metrics: help must be one line of UTF-8, of 1 to %d bytes", HELP_BYTES_MAX)
   end
   return (help:gsub("\\", "\\\\"))
end

--- The slide of the nearest windows before a node, in ms; nil for sessions, or without windows.
local function slide_before(node)
   while node and not node.window do node = node.input or node.inputs and node.inputs[1] end
   if not node or node.merges_windows then return nil end
   return units.PERIODS[node.window.unit] or node.window.slide
end

--- A current row keeps its series. In a cluster, only expiry removes that of a key that has moved.
local function default_expiry(input, slide, has_labels)
   if shown.are_current(input) and not slide and not rawget(input.job, "cluster") then return 0 end
   if slide then return math.max(3 * slide, 5 * MINUTE_MS) end
   return has_labels and 60 * MINUTE_MS or 0
end

--- A series is known by the pair's key, or by the fields of a record that are its labels.
---@param labels string? their names, with commas between them
---@param input table
---@return table target
local function target_of(labels, input)
   if input.keyed then return { by_window = "start_ms", compares_texts = true } end
   local names = {}
   for name in (labels or ""):gmatch("[^,]+") do names[#names + 1] = name end
   local target = target_keys.made_by(input, function(record)
      local parts = {}
      for i, name in ipairs(names) do parts[i] = target_keys.field(record, name) end
      return parts
   end, names)
   target.reads_value, target.name = labels ~= nil, labels
   return target
end

return function(name, given)
   check_name(name)
   local checked = options.check("to_metrics", OPTIONS, given)
   local settings = {
      name = name, labels = check_labels(checked.labels), value = checked.value,
      help = check_help(checked.help), max_series = checked.max_series,
      expire_ms = checked.ttl == options.FOREVER and 0 or checked.ttl,
   }
   local target = "metrics:" .. name
   return {
      target = target, owns = target, format = "rows", settings = settings,
      if_shared = "write one metric, %q; give each its own name",
      target_of = function(input) return target_of(settings.labels, input) end,
      make_deleter = target_keys.make_deleter,
      follow = function(input)
         local slide = slide_before(input)
         settings.keep = checked.keep or shown.keep(input)
         settings.if_off = shown.if_off(input.job)
         settings.expire_ms = settings.expire_ms
            or default_expiry(input, slide, input.keyed or settings.labels)
         settings.shape = table.concat({ name, settings.labels or "", settings.value or "",
            input.windowed and (slide or "sessions") or input.keyed and "pairs" or "records" }, " ")
      end,
   }
end
