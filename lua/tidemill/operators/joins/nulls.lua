--- Null keys in a join. A null cannot be a key, or a part of one. Where a row with one must go on,
--- the join gets a mark in its place, which differs for the two sides and so matches nothing. The
--- operator join_nulls turns the marks into nil again.
local stages = require "tidemill.api.stages"
local target_keys = require "tidemill.api.outputs.target_keys"
local values = require "tidemill.values.values"

local is_nothing, list_length, next, type = target_keys.is_nothing, values.list_length, next, type

local M = {}

--- Of the left and the right side. flow/join_keys.c passes over keys with an empty list.
M.MARKS = { { { {} } }, { { {}, {} } } }

---@param v any
---@return boolean
local function is_mark(v)
   local inner = type(v) == "table" and v[2] == nil and v[1]
   return type(inner) == "table" and type(inner[1]) == "table" and next(inner[1]) == nil
end

---@param k table
---@param count integer see M.has_null
---@return integer
local function length_of(k, count) return math.max(count, list_length(k) or table.maxn(k)) end

--- Whether a key, or a part of it, is null.
---@param k any
---@param count integer a list has at least so many parts
---@return boolean
function M.has_null(k, count)
   if is_nothing(k) then return true end
   if type(k) ~= "table" then return false end
   for i = 1, length_of(k, count) do
      if is_nothing(k[i]) then return true end
   end
   return false
end

--- A key with a mark for each null.
---@param k any
---@param count integer see M.has_null
---@param mark table of M.MARKS
---@return table
function M.marked(k, count, mark)
   if is_nothing(k) then return mark end
   local parts = {}
   for i = 1, length_of(k, count) do
      if is_nothing(k[i]) then parts[i] = mark else parts[i] = k[i] end
   end
   return parts
end

---@param k table the key of a row that a join gives
---@return table?
local function unmarked(k)
   if is_mark(k) then return nil end
   local parts
   for i = 1, #k do
      if is_mark(k[i]) then
         parts = parts or { unpack(k) }
         parts[i] = nil
      end
   end
   return parts or k
end

M.join_nulls = { gives = "same" }

---@param w table
---@param node table
function M.join_nulls.write(w, node)
   local k = w:fresh("k")
   w:enter(node)
   w:add("local %s = %s if type(%s) == 'table' then %s = %s(%s) end", k, w.key, k, k,
      w:constant("unmarked", unmarked), k)
   w.key = k
end

---@return table parts none changes
function M.join_nulls.lineage() return {} end

--- Give the rows of a join their null keys again.
---@param matches table their stream
---@param name string of the method
---@return table stream
function M.restore(matches, name)
   local stage = matches.node.gives_for or matches.node
   matches.node.is_optional = true
   return stages.add_node(matches, {
      kind = "join_nulls", keyed = true, title = name, gives_for = stage, keeps_place = true,
   })
end

return M
