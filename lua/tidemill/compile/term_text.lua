--- Writes terms (terms.lua) for people, and hashes them for the store.
local characters = require "tidemill.values.characters"
local computed = require "tidemill.compile.computed"
local fingerprint = require "tidemill.compile.fingerprint"
local rooms = require "tidemill.api.rooms"
local terms = require "tidemill.compile.terms"
local traversal = require "tidemill.values.traversal"

local M = {}

local TEXT_MAX = 100

-- The order of their operands does not count.
local UNORDERED = { ["+"] = true, ["*"] = true, ["=="] = true, either = true }
local RANKS = {
   ["or"] = 1, ["and"] = 2, ["<"] = 3, ["<="] = 3, ["=="] = 3, [".."] = 4, ["+"] = 5, ["-"] = 5,
   ["*"] = 6, ["/"] = 6, ["%"] = 6, ["^"] = 8, ["="] = 0,
}
local UNARY_RANK, ATOM_RANK = 7, 9
local TURNED = { ["<"] = ">", ["<="] = ">=", ["=="] = "==" }

local Writer = {}
Writer.__index = Writer

---@param name_of fun(value: any): string? a lasting name for a value of the engine
---@param is_public fun(text: string): boolean whether a captured string may be shown
---@param words table<string, true>? those of the script
---@return table writer
function M.new(name_of, is_public, words)
   return setmetatable({
      name_of = name_of, is_public = is_public, texts = {}, ranks = {}, digests = {},
      hashes = { whole = {}, shape = {}, own = {} }, words = words or {}, readable = {},
   }, Writer)
end

---@param parts string[]
---@return string
local function hash(parts) return fingerprint.hash(table.concat(parts, "\0")) end

---@param value any
---@return string
function Writer:digest(value)
   if type(value) ~= "table" and type(value) ~= "function" then
      return computed.digest(value, self.name_of)
   end
   self.digests[value] = self.digests[value] or computed.digest(value, self.name_of)
   return self.digests[value]
end

--- Other numbers or strings in the same place surely mean something else, and so do other values
--- under the same keys. Other code need not.
---@param value any
---@return string
function Writer:shape_of(value)
   local kind = type(value)
   if kind == "function" then return self.name_of(value) and kind or self:digest(value) end
   if kind ~= "table" then return kind end
   local keys = {}
   for key, element in traversal.pairs(value) do
      keys[#keys + 1] = type(element) == "function" and self:digest(element) or self:digest(key)
   end
   return hash(keys)
end

--- The shape of a choice by a record is its conditions. Recent records may never take the branch
--- that an edit has changed, so such an edit must not pass for other code.
---@param term table
---@return boolean
local function chooses_by_record(term) return term.op == "choice" and not term[1].has_state end

---@param term table
---@param way string as for Writer:hash
---@return string[]
function Writer:hash_operands(term, way)
   if term.op == "constant" then
      return { way == "shape" and self:shape_of(term.value) or self:digest(term.value) }
   end
   local parts, has_only_conditions = {}, way == "shape" and chooses_by_record(term)
   if way == "own" and term.op == "result" then return parts end
   for i, operand in ipairs(term) do
      parts[i] = self:hash_operand(operand, way, has_only_conditions and i > 1)
   end
   return parts
end

---@param operand table
---@param way string
---@param is_branch boolean only its conditions count
---@return string
function Writer:hash_operand(operand, way, is_branch)
   return is_branch and not chooses_by_record(operand) and "" or self:hash(operand, way)
end

---@param term table
---@param way "whole"|"shape"|"own" shape: without constants; own: without what earlier stages read
---@return string
function Writer:hash(term, way)
   local known = self.hashes[way]
   if known[term] then return known[term] end
   local parts = self:hash_operands(term, way)
   if UNORDERED[term.op] then table.sort(parts) end
   parts[#parts + 1] = way == "shape" and term.op == "<=" and "<" or term.op
   parts[#parts + 1] = term.op ~= "constant" and term.name or ""
   known[term] = hash(parts)
   return known[term]
end

---@param term table
---@param rank integer below which it needs parentheses
---@return string
function Writer:operand(term, rank)
   local text = self:text(term)
   return self.ranks[term] < rank and "(" .. text .. ")" or text
end

---@param term table
---@param first integer
---@param between string?
---@return string
function Writer:list(term, first, between)
   local texts = {}
   for i = first, #term do texts[#texts + 1] = self:text(term[i]) end
   return table.concat(texts, between or ", ")
end

-- Each gives a term's text, and its rank if that is not the highest.
local write = {}

function write.constant(w, term)
   local value = term.value
   if type(value) == "number" then return ("%.14g"):format(value) end
   if type(value) == "string" and (not term.name or w.is_public(value)) then
      return ("%q"):format(value)
   end
   local is_object = type(value) == "table" or type(value) == "function"
   return term.name or is_object and type(value) or tostring(value)
end

function write.symbol(_, term) return term.name end

function write.result(w, term) return ("%s(%s)"):format(term.name, w:text(term[1] or terms.NIL)) end

function write.either(w, term) return w:list(term, 1, " | "), 0 end

function write.field(w, term)
   local form = term.name:find("^[%a_][%w_]*$") and "%s.%s" or "%s[%q]"
   return form:format(w:operand(term[1], ATOM_RANK), term.name)
end

function write.index(w, term)
   return ("%s[%s]"):format(w:operand(term[1], ATOM_RANK), w:text(term[2]))
end

function write.call(w, term)
   local callee = term[1]
   if callee.op == "field" and callee[1] == term[2] then
      return ("%s:%s(%s)"):format(w:operand(term[2], ATOM_RANK), callee.name, w:list(term, 3))
   end
   return ("%s(%s)"):format(w:operand(callee, ATOM_RANK), w:list(term, 2))
end

function write.table(w, term)
   local texts, base = {}, term[#term.keys + 1]
   for i, key in ipairs(term.keys) do
      texts[i] = (key == i and "" or key .. " = ") .. w:text(term[i])
   end
   local text = "{" .. table.concat(texts, ", ") .. "}"
   return base and ("mill.with(%s, %s)"):format(w:text(base), text) or text
end

function write.time(w, term) return w:text(term[1]), w.ranks[term[1]] end

function write.steps(w, term)
   local texts = {}
   for _, one in ipairs(term) do
      if one ~= terms.NIL and w:text(one) ~= "nothing" then texts[#texts + 1] = w:text(one) end
   end
   return texts[1] and table.concat(texts, "; ") or "nothing", texts[2] and 0 or nil
end

function write.choice(w, term)
   local condition, yes, no = term[1], term[2], term[3]
   if yes == terms.TRUE and no == terms.FALSE then
      return w:text(condition), w.ranks[condition]
   elseif yes == terms.FALSE and no == terms.TRUE then
      return "not " .. w:operand(condition, UNARY_RANK), UNARY_RANK
   elseif yes == condition then
      return w:operand(yes, 1) .. " or " .. w:operand(no, 1), 1
   elseif no == terms.FALSE or no == condition then
      return w:operand(condition, 2) .. " and " .. w:operand(yes, 2), 2
   end
   return ("if %s then %s else %s"):format(w:text(condition), w:text(yes), w:text(no)), 0
end

---@param w table
---@param term table
---@return string, integer?
local function write_operator(w, term)
   local sign, rank, a, b = term.op, RANKS[term.op], term[1], term[2]
   if sign == "unary" then return term.name .. w:operand(a, UNARY_RANK), UNARY_RANK end
   if not rank then return ("%s(%s)"):format(sign, w:list(term, 1)) end
   if TURNED[sign] and a.op == "constant" then sign, a, b = TURNED[sign], b, a end
   return ("%s %s %s"):format(w:operand(a, rank), sign, w:operand(b, rank + 1)), rank
end

--- One line, which is cut if it is long.
---@param term table
---@return string
function Writer:text(term)
   if not self.texts[term] then
      local text, rank = (write[term.op] or write_operator)(self, term)
      if #text > TEXT_MAX then
         text = characters.head(text, TEXT_MAX - 3) .. "..."
         self.readable[term] = false
      end
      self.texts[term], self.ranks[term] = text:gsub("%c", "?"), rank or ATOM_RANK
   end
   return self.texts[term]
end

---@param w table
---@param name string? such as "rates.euro"
---@return boolean
local function is_written(w, name) return name ~= nil and w.words[name:match("[%w_]*$")] == true end

---@param w table
---@param term table
---@return boolean
local function has_readable_operands(w, term)
   for _, operand in ipairs(term) do
      if w:text(operand):find("^if ") or not w:is_readable(operand) then return false end
   end
   return true
end

-- Each says whether a term reads like the script. Lua's operators do if their operands do.
local reads = {
   index = has_readable_operands, call = has_readable_operands, unary = has_readable_operands,
   steps = has_readable_operands, choice = has_readable_operands,
}

function reads.constant(w, term)
   local kind = type(term.value)
   return kind ~= "table" and kind ~= "function" or is_written(w, term.name)
end

function reads.time(w, term) return w:is_readable(term[1]) end

function reads.field(w, term)
   return w.is_public(term.name) and has_readable_operands(w, term)
end

function reads.table(w, term)
   for _, key in ipairs(term.keys) do
      if type(key) == "string" and not w.is_public(key) then return false end
   end
   return has_readable_operands(w, term)
end

-- Of all stages, only an aggregate reads like a call: sum(e.cents).
function reads.result(w, term)
   return rooms.METHODS.Windows[term.name] ~= nil and is_written(w, term.name)
      and has_readable_operands(w, { term[1] })
end

--- Whether a term's text reads like the user's Lua: it is whole, has no `if` inside an expression,
--- and nothing of the steps and functions that only the library has.
---@param term table
---@return boolean
function Writer:is_readable(term)
   if term.op == "symbol" then return true end
   if self.readable[term] == nil then
      local judge = reads[term.op] or RANKS[term.op] and has_readable_operands
      self:text(term) -- which marks one that it cuts
      self.readable[term] = self.readable[term] == nil and judge ~= nil and judge(self, term)
   end
   return self.readable[term]
end

return M
