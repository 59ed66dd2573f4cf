--- Operators reach their state only through the types of engine/pipeline/stage/types/.
local tree_of = require "tree"

local HIDDEN = {
   "^pipeline/state/keys%.h", "^pipeline/state/store", "^pipeline/state/meta%.h",
   "^pipeline/state/delta%.h", "^pipeline/state/parts%.h", "^pipeline/state/expiring/",
   "^pipeline/state/recent/", "^pipeline/stage/types/item_key%.h",
   "^pipeline/stage/types/place_changes%.h", "^pipeline/stage/types/due_lists%.h",
}

-- Other headers include some of those, so their names are looked for too.
local NAMES = {
   "store_batch_%w", "store_get", "store_iterate", "store_next", "store_has_any", "store_write",
   "store_%w+_header", "STORE_%u", "expiring_%w+%(", "delta_%w+%(", "due_lists_%w", "meta_%w+%(",
}

local function is_operator(path) return path:find("^engine/operators/") and path:find("%.[ch]$") end

local function find_store_in_operators(tree)
   local found = {}
   for path, text in tree:each(is_operator) do
      for number, line in tree_of.each_line(text) do
         local header = line:match('^%s*#%s*include%s+"([^"]+)"')
         for _, pattern in ipairs(header and HIDDEN or NAMES) do
            if (header or line):find(header and pattern or "%f[%w_]" .. pattern) then
               found[#found + 1] = ("%s:%d: use pipeline/stage/types/state_place.h")
                  :format(path, number)
            end
         end
      end
   end
   return found
end

return {
   {
      name = "state: no operator sees the store or its keys",
      find = find_store_in_operators,
      breaks = {
         { ["engine/operators/a/a.c"] = '#include "pipeline/state/keys.h"\n' },
         { ["engine/operators/a/a.h"] = '#include "pipeline/state/store.h"\n' },
         { ["engine/operators/a/a.c"] = "store_batch_put(b, f, key, value);\n" },
         { ["engine/operators/a/a.c"] = "int f = STORE_STATE;\n" },
      },
      keeps = { {
         ["engine/operators/a/a.c"] = '#include "pipeline/stage/types/state_map.h"\n'
            .. '#include "operators/a/a_store.h"\nfill_store_get(s);\n',
         ["engine/pipeline/stage/a.c"] = '#include "pipeline/state/keys.h"\n',
      } },
   },
}
