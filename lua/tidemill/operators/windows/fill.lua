--- The option fill of tumbling and sliding windows. It adds a stage after the windows, which passes
--- their results on and adds rows for windows without a result (engine/operators/windows/fill.c).
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local groups = require "tidemill.api.stages.groups"
local options = require "tidemill.api.options"
local panes = require "tidemill.api.stages.panes"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"

local C = abi.C
local error = error

local M = {}

local WINDOWS_DEFAULT, WINDOWS_MAX = 100, 100000 -- that are filled after one result

local function check_value(name, value, depth)
   local kind = type(value)
   if kind == "table" and depth < 32 then
      for _, element in pairs(value) do check_value(name, element, depth + 1) end
   elseif kind ~= "number" and kind ~= "string" and kind ~= "boolean" and kind ~= "cdata" then
      options.fail('%s: fill must be "previous" or a constant value, such as 0 or {n = 0}, and '
         .. "cannot have a %s. To compute a value, let map_values look at window.filled",
         name, kind)
   end
end

--- The option fill_for, or its default.
---@param name string of the window
---@param checked table the options
---@return number? ms nil for WINDOWS_DEFAULT
local function check_fill_for(name, checked)
   local ms = checked.fill_for
   if not checked.fill_gaps_only then
      return ms or editions.follows("endless_fill") and options.FOREVER or nil
   end
   local text = name .. ": fill_gaps_only needs the longest gap to fill, since later steps wait "
      .. 'that long; write for example fill_for = "1h"'
   if ms == options.FOREVER then options.fail("%s", text) end
   if not ms then editions.refuse("endless_fill", text) end
   return ms
end

--- How long a key is filled. If the script has not chosen that, `cut_text` is for the warning.
---@param name string
---@param slide number ms
---@param ms number? of check_fill_for
---@return { for_ms: number, cut_text: string?, is_endless: boolean? }
local function limit_of(name, slide, ms)
   local most = math.min(WINDOWS_MAX * slide, units.WINDOW_MAX)
   if not ms then
      return { for_ms = math.min(WINDOWS_DEFAULT * slide, most), cut_text = ("%d windows, the "
         .. "default of fill_for; set fill_for to choose another limit"):format(WINDOWS_DEFAULT) }
   elseif ms == options.FOREVER then
      return { for_ms = most, is_endless = true, cut_text = ("%d windows, the most that fill_for "
         .. "allows; check the records' times, or set fill_for to forget such keys without a "
         .. "warning"):format(most / slide) }
   elseif ms > most then
      options.fail("%s: fill_for must be at most %s with these windows, not %s", name,
         units.format_duration(most), units.format_duration(ms))
   end
   return { for_ms = ms }
end

--- Check the options of a window.
---@return table? {value=, for_ms=, gaps_only=}; nil if it is not filled
function M.check(window, checked)
   local name, slide = window.kind, units.PERIODS[window.unit] or window.slide
   if checked.fill == nil then
      if checked.fill_for or checked.fill_gaps_only then
         options.fail('%s: %s needs fill: "previous", or a value such as 0', name,
            checked.fill_for and "fill_for" or "fill_gaps_only")
      end
      return nil
   elseif window.emit == "update" then
      options.fail('%s: fill gives a row when a window closes, and emit = "update" gives none '
         .. "then; remove one of them", name)
   end
   check_value(name, checked.fill, 1)
   local fill = limit_of(name, slide, check_fill_for(name, checked))
   fill.value, fill.longest_ms = values.copy(checked.fill), slide
   fill.gaps_only = checked.fill_gaps_only or false
   return fill
end

-- Other engines' names for ways to fill. As the constant of a numeric series, each is a mistake.
local METHODS = {
   last = true, linear = true, locf = true, next = true, none = true, null = true, prev = true,
   zero = true,
}
local OF_NUMBERS = { avg = true, count = true, max = true, min = true, sum = true, summary = true }

--- A value in the form of an aggregate's result, which is a row for percentiles and histogram.
local function in_form_of(aggregate, value)
   if not (aggregate.asked and aggregate.asked.names) then return value end
   local row = {}
   for _, name in ipairs(aggregate.asked.names) do row[name] = value end
   return row
end

--- The constant of an aggregate. If that gives rows, one value stands for each field.
local function constant_of(of, value)
   if OF_NUMBERS[of.combine] and of.elements ~= "list" and not of.is_single and METHODS[value] then
      options.fail('%s: fill = %q would be that text in each filled row; write "previous", a '
         .. "number, or mill.null", of.window.kind, value)
   end
   local is_row = type(value) == "table" and value ~= values.null
   if not of.parts or is_row then return value end
   if of.is_single then return in_form_of(of.parts[1], value) end
   local row = {}
   for _, aggregate in ipairs(of.parts) do row[aggregate.name] = in_form_of(aggregate, value) end
   return row
end

--- The fields of the node that fills the windows of an aggregate's node.
function M.node_after(of, fill)
   local window = values.copy(of.window)
   of.fill_bound = { option = "fill_for",
      ms = not fill.is_endless and fill.for_ms + window.size + (window.correct_for or 0) or nil }
   window.correct_for = nil -- no record is late for this stage
   local node = {
      kind = "fill", stage = "fill", stands_for = of, keeps_place = true, fill = fill,
      keyed = true, windowed = true, event = of.event, window = window, may_be_filled = true,
      is_previous = fill.value == "previous",
      holds = fill.gaps_only and fill.for_ms + fill.longest_ms or nil,
   }
   if not node.is_previous then node.constant = constant_of(of, fill.value) end
   of.repeats_results = node.is_previous and of.parts and not of.is_single
   return node
end

--- Make the function that hands a result on: twice its window's end, plus 1 if it replaces an
--- earlier one, and then its value.
local function make_put(linker, node)
   local shuffle, key, value = linker:shuffle_of(node), linker.key, linker.value
   local write_key, pack = values.key, values.pack
   return {
      put = function(k, v, header, origin)
         write_key(key, k)
         C.mill_buffer_clear(value)
         C.mill_pack_number(value, header)
         pack(value, v, 1)
         if C.mill_shuffle_packed(shuffle, key, value, origin) ~= 0 then
            error("the result is larger than 16 MiB", 0)
         end
      end,
   }
end

function M.gather(w, node, stage)
   local again = node.input.window.correct_for and "(g.left == 0 and 0 or 1)" or "0"
   w:add("%s(%s, %s, 2 * %s + %s, %s)", w:made("fill" .. stage, node, make_put, "put"), w.key,
      w.value, w.window.last, again, w.origin)
end

function M.describe(node, plan)
   return {
      is_local = true, adds_rows = true,
      gives_corrections = (node.input.window.correct_for or 0) > 0,
      settings = {
         window_stage = plan.stage_of[node.input], fill_ms = node.fill.for_ms,
         correct_ms = node.input.window.correct_for or 0, is_previous = node.is_previous,
         gaps_only = node.fill.gaps_only, memory_ms = node.fill.for_ms + node.fill.longest_ms,
         cut_text = node.fill.cut_text, keeps_keys = node.fill.is_endless,
      },
   }
end

local HEAD = {
   write = function(w, node)
      panes.begin_window(w, node)
      groups.read_value(w)
      if not node.is_previous then
         local value = w:constant("fill_value" .. node.id, node.constant)
         if type(node.constant) == "table" then
            value = ("%s(%s)"):format(w:upvalue("copy", { kind = "runtime" }), value)
         end
         w:add("if %s then v = %s end", w:is_filled(), value)
      end
      w:unmark("v")
   end,
}

function M.lineage(t, node, row)
   t:rule("fill", node.fill.value)
   return row
end

function M.head() return HEAD end

return M
