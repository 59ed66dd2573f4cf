--- Refuses a pair's key that does not fit the option `key` of an output. What only the rows can
--- show is left to the output (engine/pipeline/output/sql/row_batch.c).
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local shapes = require "tidemill.compile.columns.shapes"
local terms = require "tidemill.compile.terms"
local timing = require "tidemill.api.timing"

local M = {}

local GIVES_SCALAR = {
   [".."] = true, ["+"] = true, ["-"] = true, ["*"] = true, ["/"] = true, ["%"] = true,
}
local HOLDS_LISTS = { json = true }
local GIVES_NUMBER = { count = true, sum = true, avg = true, distinct = true }
local HOUR_MS = 3600 * 1000
local DAY_MS = 24 * HOUR_MS
-- The shortest window that a field tells if its name ends with this word.
local PERIODS_MS = {
   window = 0, period = 0, bucket = 0, slot = 0, shift = 0, second = 1000, minute = 60 * 1000,
   hour = HOUR_MS, day = DAY_MS, date = DAY_MS, week = 7 * DAY_MS, month = 28 * DAY_MS,
   quarter = 84 * DAY_MS, year = 336 * DAY_MS,
}

--- One form of the pairs that an output gets.
---@class tidemill.KeyFit
---@field node table the output
---@field names string[] the columns for the key
---@field traced table the plan's lineage
---@field row table of lineage.lua
---@field key table a term
---@field parts table[] terms
---@field form string? see shapes.parts_of

---@param names string[]
---@param name any
---@return integer?
local function place_of(names, name)
   for i, own in ipairs(names) do
      if tostring(own):lower() == tostring(name):lower() then return i end
   end
end

---@param term table
---@param wanted table
---@return boolean?
local function contains(term, wanted)
   return select(2, collections.reached({ term }, function(one) return one end))[wanted]
end

--- The option with other columns for the pair's key.
---@param fit tidemill.KeyFit
---@param names string[]
---@return string
local function option_text(fit, names)
   local all = { unpack(names) }
   for _, name in ipairs(fit.node.columns.key) do
      all[#all + 1] = shapes.IS_BOUND[name] and name or nil
   end
   return (#all > 1 and 'key = { "%s" }' or 'key = "%s"'):format(table.concat(all, '", "'))
end

--- What the value gives a column; terms.NIL if surely nothing.
---@param fit tidemill.KeyFit
---@param name string
---@return table term
local function field_for(fit, name)
   local value, whole = fit.row.value, fit.node.columns.value
   if whole or GIVES_SCALAR[value.op] or value.op == "result" and GIVES_NUMBER[value.name] then
      return name:lower() == (whole or "value"):lower() and value or terms.NIL
   end
   for _, own in ipairs(value.keys or {}) do
      if place_of({ name }, own) then return terms.field(value, own) end
   end
   return terms.field(value, name)
end

--- The place of the column that has the name of a part. That of a nested field says too little.
---@param fit tidemill.KeyFit
---@param part table
---@return integer?
local function home_of(fit, part)
   return part.op == "field" and part[1].op ~= "field" and place_of(fit.names, part.name) or nil
end

--- A column for each part, which has the part's name if that is known.
---@param fit tidemill.KeyFit
---@return string[]
local function names_of_parts(fit)
   local names = {}
   for i, part in ipairs(fit.parts) do
      local name = part.op == "field" and part.name or fit.names[i]
      names[i] = name and not place_of(names, name) and name or "key" .. i
   end
   return names
end

-- Each rule returns what is wrong with a tidemill.KeyFit, or nil.

---@param fit tidemill.KeyFit
---@return string?
local function too_many(fit)
   local first = fit.names[1]
   if #fit.names == 1 and (fit.form == "object" or first == "key"
      or HOLDS_LISTS[fit.node.columns.type_of(first)]) then
      return nil
   end
   for _, name in ipairs(fit.form == "object" and fit.key.keys or {}) do
      if not place_of(fit.names, name) then
         return ("the pair's key has a field %q, which is no key column. Write %s")
            :format(name, option_text(fit, fit.key.keys))
      end
   end
   if #fit.parts <= #fit.names then return nil end
   return ("the pair's key has %d parts, which is too many for %s. Write %s%s"):format(#fit.parts,
      option_text(fit, fit.names), option_text(fit, names_of_parts(fit)), #fit.names > 1 and ""
      or "; for the whole key in one column, put map_keys(|k, _| -> mill.json.encode(k)) first")
end

---@param fit tidemill.KeyFit
---@return boolean
local function has_known_length(fit)
   local key = fit.key
   return fit.form == "list" and key[#key].op ~= "call" -- a call may return several parts
      or GIVES_SCALAR[key.op] or home_of(fit, key) ~= nil or type(key.value) == "string"
end

---@param fit tidemill.KeyFit
---@return string?
local function too_few(fit)
   if #fit.parts >= #fit.names or not has_known_length(fit) then return nil end
   local unfilled = 0
   for _, name in ipairs(fit.names) do
      if not fit.node.columns.replaces_rows or field_for(fit, name) == terms.NIL then
         unfilled = unfilled + 1
      end
   end
   if unfilled <= #fit.parts then return nil end
   return ("the pair's key has %d part%s, which is too few for %s. Key the pairs by all of these, "
      .. "or write %s"):format(#fit.parts, #fit.parts > 1 and "s" or "",
      option_text(fit, fit.names), option_text(fit, names_of_parts(fit)))
end

--- The columns, with each one that is named like a part in that part's place.
---@param fit tidemill.KeyFit
---@return string[]
local function reorder(fit)
   local names = { unpack(fit.names) }
   for i, part in ipairs(fit.parts) do
      local from = home_of(fit, part) and place_of(names, part.name) or i
      names[i], names[from] = names[from], names[i]
   end
   return names
end

--- Whether the column with a part's name is meant for something else.
---@param fit tidemill.KeyFit
---@param home integer
---@param part table
---@return boolean
local function is_taken(fit, home, part)
   local other, field = fit.parts[home], field_for(fit, fit.names[home])
   if other then return other.name == part.name end
   for _, case in ipairs(shapes.cases(field)) do
      if case.name == part.name then return false end
   end
   return field ~= terms.NIL
end

---@param fit tidemill.KeyFit
---@return string?
local function misplaced(fit)
   if fit.form == "object" or #fit.parts > #fit.names then return nil end
   for i, part in ipairs(fit.parts) do
      local home = home_of(fit, part)
      if home and home ~= i and not is_taken(fit, home, part) then
         return ("the pair's key fills the columns in order, so its field %q would go into the "
            .. "column %q. Write %s; if that is meant, make records directly before the output, "
            .. "as in map(|k, v| -> { %s = %s, ... })"):format(part.name, fit.names[i],
            option_text(fit, reorder(fit)), fit.names[i], fit.form and ("k[%d]"):format(i) or "k")
      end
   end
end

---@param fit tidemill.KeyFit
---@return string?
local function overwrites(fit)
   local written = {}
   terms.split(fit.row.value, written)
   for i, name in ipairs(fit.names) do
      local part, field = fit.parts[i] or terms.NIL, field_for(fit, name)
      if written[name] and part.op == "field" and field.op == "field" and part ~= field
         and part[1] == field[1] and (fit.form or #fit.names == 1) then
         return ("the pair's key %q would replace the field %q of its value. Write %s, or make "
            .. "that field the key"):format(part.name, name, option_text(fit, names_of_parts(fit)))
      end
   end
end

--- Whether a part of a key is made only of constants, and of fields of a source other than the
--- time. Any other part may tell the window.
---@param part table
---@param window table
---@param seen table<table, boolean>
---@return boolean
local function is_timeless(part, window, seen)
   if seen[part] or part.op == "constant" then return true end
   seen[part] = true
   if part.op == "result" or contains(window, part) then return false end
   local record = part
   while record.op == "field" do record = record[1] end
   if record.op == "symbol" then return true end
   for _, operand in ipairs(part) do
      if not is_timeless(operand, window, seen) then return false end
   end
   return part.op ~= "call" or #part > 1 -- without arguments, it may read a clock
end

--- Whether a name such as "order_day" says that each window has other values.
---@param name any
---@param window table
---@return boolean
local function names_period(name, window)
   local period_ms = PERIODS_MS[(tostring(name):match("%u*%l*$")):lower()]
   return period_ms ~= nil and period_ms <= (window.slide or 0)
end

---@param fit tidemill.KeyFit
---@param parts table[] what the key columns get
---@param window table
---@param term table that of the window
---@return boolean
local function may_tell_window(fit, parts, window, term)
   for i, part in ipairs(parts) do
      if part == terms.NIL or names_period(part.name, window) or names_period(fit.names[i], window)
         or not is_timeless(part, term, {}) then
         return true
      end
   end
   return false
end

--- The last node that has windows, if only steps on single records follow it.
---@param node table?
---@return table?
local function last_windowed(node)
   while node and not node.windowed do node = not node.stage and node.input or nil end
   return node
end

--- What the key columns get: the parts of a pair's key, and then fields of the value.
---@param fit tidemill.KeyFit
---@return table[] terms
local function key_values(fit)
   local parts = fit.node.input.keyed and { unpack(fit.parts) } or {}
   local is_known = not parts[1] or has_known_length(fit)
   for i = #parts + 1, #fit.names do
      parts[i] = is_known and field_for(fit, fit.names[i]) or terms.NIL
   end
   return parts
end

---@param fit tidemill.KeyFit
---@return string?
local function lacks_window(fit)
   local columns, last = fit.node.columns, last_windowed(fit.node.input)
   local window = last and timing.window_of(last)
   if not last or not window or window.is_by_batch or not columns.replaces_rows
      or columns.keeps_last or #fit.names < #columns.key then
      return nil
   end
   local parts = key_values(fit)
   for _, row in ipairs(fit.traced:trace(last).rows) do
      if may_tell_window(fit, parts, window, row.window) then return nil end
   end
   return ('key lacks the window, so each window would replace the one before it. %s key = '
      .. '{ "%s", "window_start" }, or keep = "last" if that is meant, or if the key already '
      .. "differs from window to window"):format(last == fit.node.input and "Write"
      or "Give the rows a field window_start, such as the window's start_ms, and write",
      table.concat(fit.names, '", "'))
end

--- Whether a term is made only of constants and the window.
---@param term table
---@param window table
---@param seen table<table, boolean>
---@return boolean
local function is_fixed(term, window, seen)
   if seen[term] or term == window then return true end
   seen[term] = true
   for _, operand in ipairs(term) do
      if not is_fixed(operand, window, seen) then return false end
   end
   return term.op ~= "symbol" and term.op ~= "result"
end

--- Whether a node gives at most one pair for each window.
---@param node table
---@return boolean
local function gives_one(node)
   local stage = inputs.nearest_stage(node) or node
   return stage.built_in == "top_keys" and stage.n == 1 and not stage.may_exceed
end

--- Refuse a window as the whole key of a table, if a window may have several pairs.
---@param node table
---@param fits tidemill.KeyFit[]
local function check_window_alone(node, fits)
   local input, first = node.input, fits[1]
   if not (first and input.windowed and node.columns.replaces_rows) or gives_one(input) then
      return
   end
   for _, fit in ipairs(fits) do
      if fit.key ~= first.key or not is_fixed(fit.key, fit.row.window, {}) then
         return editions.refuse("key_columns", ("%s: key has only the window, so the pairs of a "
            .. "window would replace each other. Write %s; if there is only one key, make it a "
            .. "constant with map_keys"):format(node.kind, option_text(fit, names_of_parts(fit))),
            node)
      end
   end
end

---@param fit tidemill.KeyFit
---@return string?
local function lost_window(fit)
   if fit.node.input.windowed or not fit.node.columns.replaces_rows then return nil end
   for _, name in ipairs(fit.node.columns.key) do
      if shapes.IS_BOUND[name] and field_for(fit, name) == terms.NIL
         and not (fit.form == "object" and place_of(fit.key.keys, name)) then
         local has_spare_part = fit.form == "list" and #fit.parts > #fit.names
         return ("key has %q, but the rows have neither a window nor such a field. %s"):format(name,
            has_spare_part and "That name is only for a window's bound: give the column for a "
               .. "part of the pair's key another name"
            or "Steps such as map and map_with_state drop the window: put it into the value "
               .. "before them, with map_values")
      end
   end
end

---@param fit tidemill.KeyFit
---@return string?
local function misfit(fit)
   return too_many(fit) or too_few(fit) or misplaced(fit) or overwrites(fit)
end

--- Refuse an output if all forms of its pairs break a rule. A union may swap two parts on purpose.
---@param fits tidemill.KeyFit[]
---@param rule fun(fit: tidemill.KeyFit): string?
---@param difference string
---@return boolean is_refused
local function apply(fits, rule, difference)
   for _, fit in ipairs(fits) do
      if not rule(fit) then return false end
   end
   local first = fits[1]
   if first then editions.refuse(difference, first.node.kind .. ": " .. rule(first), first.node) end
   return first ~= nil
end

--- Whether a key may replace a field by mistake. It is meant if the key names the column, or is
--- made of that field, as by e.email:lower().
---@param fit tidemill.KeyFit
---@param place integer
---@return boolean
local function may_replace(fit, place)
   local field, part = field_for(fit, fit.names[place]), fit.parts[place]
   if field == terms.NIL or fit.form == "object" then return false end
   if not part then return not has_known_length(fit) end
   for _, case in ipairs(part.op ~= "result" and shapes.cases(field) or {}) do
      if contains(part, case) then return false end
   end
   return true
end

---@param node table
---@param names string[]
---@param fits tidemill.KeyFit[]
local function check_rows(node, names, fits)
   local doubtful, fieldless = {}, {}
   for i, name in ipairs(names) do
      local is_doubtful, has_field = not fits[1], not fits[1]
      for _, fit in ipairs(fits) do
         is_doubtful = is_doubtful or may_replace(fit, i)
         has_field = has_field or field_for(fit, name) ~= terms.NIL
      end
      doubtful[#doubtful + 1] = is_doubtful and name or nil
      fieldless[#fieldless + 1] = not has_field and name or nil
   end
   local text = ('%s: in v2, a row is refused if its key differs from a field "%s" of its value. '
      .. "If it can, leave that field out"):format(node.kind, table.concat(doubtful, '" or "'))
   if doubtful[1] and editions.follows("key_columns", node, text)
      or editions.is_strict(node.job.edition) then
      node.columns.check_keys(doubtful, fieldless)
   end
end

---@param node table an output that has the option `key`
---@param rows table[] of lineage.lua; none if they are not known
---@param traced table the plan's lineage
function M.check(node, rows, traced)
   local names, fits = shapes.key_columns(node.columns), {}
   for _, row in ipairs(rows) do
      for _, key in ipairs(shapes.cases(row.key)) do
         local parts, form = shapes.parts_of(key, names)
         fits[#fits + 1] = { node = node, names = names, traced = traced, row = row, key = key,
            parts = parts, form = form }
      end
   end
   if apply(fits, lost_window, "table_keys") then return end
   if not place_of(node.columns.key, names[1]) then return check_window_alone(node, fits) end
   local keyed = node.input.keyed
   if keyed and apply(fits, misfit, "key_columns") or apply(fits, lacks_window, "table_keys") then
      return
   end
   if keyed and node.columns.check_keys then check_rows(node, names, fits) end
end

return M
