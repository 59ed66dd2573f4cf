--- Finds functions that read a part of a list key by the name of its field: `key.hotel` after
--- `key_by { "hotel", "night" }`. A list has no names, so that is always nil.
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local lineage = require "tidemill.compile.lineage"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.analysis.summary"
local terms = require "tidemill.compile.terms"

local M = {}

local MAKES_KEYS = { key_by = true, map_keys = true, map_to_pair = true }
local TEXT = "%s: %s: the key is the list { %s }, so its field %s is nil. Read its part [%d]"

---@param node table
---@return boolean
local function may_make_lists(node)
   if not MAKES_KEYS[node.kind] or field_names.only(node.fn) then return false end
   return field_names.of(node.fn)[1] ~= nil or summary.of(node.fn):list_length() ~= nil
end

--- Let a list extend a symbol. Each name that is read from it then becomes a field of that symbol.
---@param key table a term
---@param names_of table<table, string[]> gets the names of the parts, by that symbol
---@return table key
local function mark(key, names_of)
   if key.op ~= "table" or key[#key.keys + 1] then return key end
   local parts, names = {}, {}
   for i, index in ipairs(key.keys) do
      if index ~= i then return key end
      parts[i], names[i] = key[i], key[i].op == "field" and key[i].name or "..."
   end
   local symbol = terms.symbol("list of " .. table.concat(names, ", "))
   names_of[symbol] = names
   return terms.table(parts, symbol)
end

--- Return the name that a term reads from a marked list, with its place and the names of all parts.
---@param term table
---@param names_of table<table, string[]>
---@return string? name, integer? index, string[]? names
local function find_read(term, names_of)
   if term.op ~= "field" then return nil end
   local of = term[1]
   local changed_key = of.op == "field" and of.name == "key" and of[1].changed_key
   if changed_key and changed_key.op == "table" then of = changed_key[#changed_key] end
   for index, name in ipairs(names_of[of] or {}) do
      if name == term.name then return name, index, names_of[of] end
   end
end

---@param node table
---@param term table
---@param search { job: table, names_of: table<table, string[]>, seen: table<table, true> }
local function report_reads(node, term, search)
   if search.seen[term] then return end
   search.seen[term] = true
   local name, index, names = find_read(term, search.names_of)
   if names then
      editions.warn(search.job, "list_key_fields", TEXT:format(node.line, step_names.of(node),
         table.concat(names, ", "), name, index), node)
   end
   for _, operand in ipairs(term) do report_reads(node, operand, search) end
end

--- Refuse each such read in v2, and warn of it in the first edition.
---@param plan table
function M.check(plan)
   local traced ---@type table?
   local search = { job = plan.job, names_of = {}, seen = {} }
   for _, node in ipairs(plan.job.nodes) do
      local makes_lists = may_make_lists(node)
      traced = traced or makes_lists and lineage.new(plan) or nil
      local t = traced and not node.output and traced:trace(node) or { rows = {} }
      for _, term in ipairs(t.rules or {}) do report_reads(node, term, search) end
      for _, item in ipairs(t.items or {}) do report_reads(node, item.term, search) end
      for i, row in ipairs(t.rows) do
         report_reads(node, row.key, search)
         report_reads(node, row.value, search)
         if makes_lists then t.rows[i] = t.with(row, { key = mark(row.key, search.names_of) }) end
      end
   end
end

return M
