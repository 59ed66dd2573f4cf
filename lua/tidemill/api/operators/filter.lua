--- filter: drops the records for which a function returns nil or false.
local conditions = require "tidemill.api.conditions"
local field_names = require "tidemill.api.field_names"
local unseen_fields = require "tidemill.api.unseen_fields"

---@param w table
---@param node table
---@return string variable with the verdict on the record in hand
local function write_call(w, node)
   local call = ("%s(%s)"):format(w:function_of(node), w:arguments(node.fn))
   return conditions.write(w, node, node.fn, call, { record = w.value })
end

--- After windows with correct_for (operators/changes/inference.lua): a null passes. A result that
--- fails the filter becomes a null if it replaces an earlier result, which the window's group says
--- (enum window_result).
local function write_correcting(w, node)
   local v = w:fresh("v")
   w:upvalue("inp", { kind = "input" })
   w:add("local %s = %s", v, w.value)
   w:add("if %s then", node.input.nulls_from and v .. " ~= nil" or "true")
   w:add("if not %s then", write_call(w, node))
   w:add("if inp.groups[%s].left == 0 then cnt[%d].filtered = cnt[%d].filtered + 1 %s end",
      w.origin, node.id, node.id, w:next_element())
   w:add("%s = nil end end", v)
   w.value = v
end

return {
   gives = "same",
   keeps = true,
   method = function(stream, f)
      return { fn = field_names.check_condition("filter", f, stream.node.keyed) }
   end,
   write = function(w, node)
      w:enter(node)
      unseen_fields.write(w, node, node.fn, w.value, "f", "so none passes")
      if node.nulls_from then return write_correcting(w, node) end
      w:add("if not %s then cnt[%d].filtered = cnt[%d].filtered + 1 %s end",
         write_call(w, node), node.id, node.id, w:next_element())
   end,
}
