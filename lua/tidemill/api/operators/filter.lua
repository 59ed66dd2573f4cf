--- filter: drops the records for which a function returns nil or false.
return {
   gives = "same",
   keeps = true,
   write = function(w, node)
      w:enter(node)
      w:add("if not %s(%s) then cnt[%d].filtered = cnt[%d].filtered + 1 %s end",
         w:function_of(node), w:arguments(node.fn), node.id, node.id, w:next_element())
   end,
}
