--- Finds functions that read a part of a list key by the name of its field: `key.hotel` after
--- `key_by { "hotel", "night" }`. A list has no names, so that is always nil.
local editions = require "tidemill.api.editions"
local key_parts = require "tidemill.api.key_parts"
local lineage = require "tidemill.compile.lineage"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.analysis.summary"
local terms = require "tidemill.compile.terms"

local M = {}

local MAKES_KEYS = { key_by = true, map_keys = true, map_to_pair = true }
local TEXT = "%s: %s: the key is the list { %s }, so its field %s is nil. %s"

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

---@class tidemill.ListKeySearch
---@field job table
---@field names_of table<table, string[]> the names of the parts of each list, by its symbol
---@field seen table<table, true>

--- The names of the parts, if a term is a marked list, its symbol, or the key in an event.
---@param term table
---@param search tidemill.ListKeySearch
---@return string[]?
local function parts_of(term, search)
   local key = term.op == "field" and term.name == "key" and term[1].key_field or term
   return search.names_of[key.op == "table" and key[#key] or key]
end

---@param node table
---@param name string that is read
---@param names string[] of the parts
---@param job table
local function report(node, name, names, job)
   local way = "Read its parts by number, such as [1]"
   for index, own in ipairs(names) do
      if own == name then way = ("Read its part [%d]"):format(index) end
   end
   editions.warn(job, "list_key_fields",
      TEXT:format(node.line, step_names.of(node), table.concat(names, ", "), name, way), node)
end

--- A function with a loop is not followed, but its summary has the fields that it reads.
---@param node table
---@param call table a term
---@param search tidemill.ListKeySearch
local function search_call(node, call, search)
   for i = 2, #call do
      local names = parts_of(call[i], search) or {}
      local read = names[1] and summary.of(call[1].value):members_read(i - 1) or {}
      for _, name in ipairs(names) do
         if read[name] then report(node, name, names, search.job) end
      end
   end
end

---@param node table
---@param term table
---@param search tidemill.ListKeySearch
local function search_term(node, term, search)
   if search.seen[term] then return end
   search.seen[term] = true
   local names = term.op == "field" and parts_of(term[1], search)
   if names then report(node, term.name, names, search.job) end
   if term.op == "call" then search_call(node, term, search) end
   local has_default = term.op == "choice" and term[1] == term[2] and term[3].op ~= "constant"
   for i = has_default and 3 or 1, #term do search_term(node, term[i], search) end
end

---@param t table the tracer of a node
---@param makes_lists boolean whether its keys are to be marked for the later nodes
---@param search tidemill.ListKeySearch
local function search_node(t, makes_lists, search)
   for _, term in ipairs(t.rules) do search_term(t.node, term, search) end
   for _, item in ipairs(t.items) do search_term(t.node, item.term, search) end
   for i, row in ipairs(t.rows) do
      search_term(t.node, row.key, search)
      search_term(t.node, row.value, search)
      if makes_lists then t.rows[i] = t.with(row, { key = mark(row.key, search.names_of) }) end
   end
end

--- Refuse each such read in v2, and warn of it in the first edition.
---@param plan table
function M.check(plan)
   local traced ---@type table?
   local search = { job = plan.job, names_of = {}, seen = {} }
   for _, node in ipairs(plan.job.nodes) do
      local makes_lists = MAKES_KEYS[node.kind] ~= nil and key_parts.count(node.fn) ~= nil
      if makes_lists then traced = traced or lineage.new(plan) end
      if traced and not node.output then search_node(traced:trace(node), makes_lists, search) end
   end
end

return M
