--- The current rows of an output, for t:expect_table. A row replaces the one with its key and
--- window, and a null or a deletion removes that. If the output has a key of its own, that counts
--- (`target_of` in api/outputs.lua). Rows without any key stay.
local marks = require "tidemill.values.marks"
local json = require("tidemill.values.records").json
local rows_module = require "tidemill.tools.tester.rows"

local M = {}

local Table = {}
Table.__index = Table

--- What an output tells of the rows of its target; nil if it appends.
---@param node table
---@return table?
local function target_of(node)
   return node.target_rows or node.target_of and node.target_of(node.input) or nil
end

--- Why the rows of an output do not tell which of them are current.
---@param node table
---@return string? nil if they do
function M.refusal(node)
   local input, target = node.input, target_of(node)
   if not input.changes or input.keyed or target and target.key_of then return nil end
   return ("%s gets changing rows without a key, so it keeps each version; keep the pairs, or "
      .. "write t:expect"):format(node.kind)
end

---@param node table the output
---@param encode fun(value: any): string equal values must have one text
---@param decode fun(row: string): any
---@return table
function M.new(node, encode, decode)
   return setmetatable({
      input = node.input, target = target_of(node) or { by_window = true }, encode = encode,
      decode = decode, by_key = {}, keyless = {},
   }, Table)
end

--- A column or an id does not tell 1 from "1".
---@param key any
---@return any
local function with_texts(key)
   if type(key) == "string" then return key end
   if type(key) ~= "table" or key[1] == nil then return json.encode(key) end
   local texts = {}
   for i, part in ipairs(key) do texts[i] = with_texts(part) end
   return texts
end

--- The target's key of a row, which may be a deletion (operators/changes/shown.lua).
---@param self table
---@param row any
---@return any key nil if it has none
---@return boolean? is_gone, table? window
local function read_row(self, row)
   local is_list, target = type(row) == "table" and row ~= marks.null, self.target
   local is_null = is_list and row[2] == marks.null
   if is_null and target.needs_row and self.input.target_rows then return row[1], true, row[3] end
   if not self.input.keyed then
      local ok, key = pcall(target.key_of, row)
      if ok then return key end
   elseif is_list then
      local value
      if not is_null then value = row[2] end
      local ok, key = pcall(target.key_of, row[1], value, row[3])
      if not ok then key = row[1] end
      return key, is_null, row[3]
   end
end

--- A text for the place that a row has in the output; nil if it has no key.
---@param row any
---@return string? place, boolean? is_gone
function Table:place_of(row)
   local key, is_gone, window = read_row(self, row)
   if key == nil then return nil end
   if self.target.compares_texts then key = with_texts(key) end
   if self.target.by_window and type(window) == "table" then
      key = { key, window.start_ms, window.end_ms }
   end
   return self.encode(key), is_gone
end

--- Apply a row that the output got.
---@param line string its JSON
function Table:add(line)
   local row = self.decode(line)
   local key, is_gone = self:place_of(row)
   if key then
      self.by_key[key] = not is_gone and self.encode(row) or nil
   else
      table.insert(self.keyless, self.encode(row))
   end
end

--- The texts of the current rows, sorted.
---@return string[]
function Table:rows()
   local rows = {}
   for _, text in pairs(self.by_key) do rows[#rows + 1] = text end
   for _, text in ipairs(self.keyless) do rows[#rows + 1] = text end
   table.sort(rows)
   return rows
end

--- How the current rows differ from the wanted ones; nil if they do not.
---@param wanted string[] JSON
---@param tolerance number?
---@return string?
function Table:difference(wanted, tolerance)
   local missing, extra = rows_module.unmatched(wanted, self:rows(), tolerance)
   local is_extra, out = {}, {}
   for _, text in ipairs(extra) do is_extra[text] = true end
   for _, text in ipairs(missing) do
      local actual = self.by_key[self:place_of(self.decode(text)) or false]
      if is_extra[actual] then
         is_extra[actual] = nil
         out[#out + 1] = ("  expected  %s\n    but is  %s"):format(text, actual)
      else
         out[#out + 1] = "  missing   " .. text
      end
   end
   for _, text in ipairs(extra) do
      if is_extra[text] then out[#out + 1] = "  extra     " .. text end
   end
   return out[1] and table.concat(out, "\n")
end

--- Whether rows can go without the output being told.
---@return boolean
function Table:misses_withdrawals()
   local changes = self.input.changes
   return changes ~= nil and not changes.is_plain and not self.input.target_rows
end

return M
