--- Aggregates of windows that keep more than a number. Each has four functions: init(key),
--- add(acc, value, key), merge(acc, acc) and result(acc, key, window). The script gives the
--- functions of aggregate(); this module makes those of the built-in aggregates.
local abi = require "tidemill.abi"
local entries = require "tidemill.api.stages.entries"
local folds = require "tidemill.api.stages.folds"
local groups = require "tidemill.api.stages.groups"
local misorder = require "tidemill.api.misorder"
local order = require "tidemill.api.order"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local comes_before, values_of = entries.comes_before, entries.values_of
local to_score, is_above = order.to_score, order.is_above
local type, error, next, floor = type, error, next, math.floor

local M = {}

local SORTED_BY_INSERTION = 16 -- the most entries; LuaJIT does not compile table.sort

--- Makers of the built-in aggregates. Each has init, add, merge and result, like an aggregate of a
--- script.
local makers = {}

--- Counts different values. The accumulator is a set of encoded keys.
function makers.distinct(linker, node)
   local f, key_buffer, write_key, str = node.fn, linker.key, values.key, ffi.string
   local acc = {}
   function acc.init() return {} end
   function acc.add(set, v, k)
      if f then v = f(v, k) end
      write_key(key_buffer, v)
      set[str(C.mill_buffer_data(key_buffer), C.mill_buffer_size(key_buffer))] = true
   end
   function acc.merge(a, b)
      local encoded = next(b)
      while encoded do
         a[encoded] = true
         encoded = next(b, encoded)
      end
   end
   function acc.result(set)
      local n, encoded = 0, next(set)
      while encoded do
         n, encoded = n + 1, next(set, encoded)
      end
      return n
   end
   return acc
end

--- Returns a function that migrates a list of entries, by calling `migrate` for each value.
---@param migrate function(old, key, version) for one value
function M.migrate_values(linker, migrate)
   local buffer = linker.value
   return function(list, k, version)
      for i, old in ipairs(values_of(list)) do
         local entry, new = list[i], migrate(old, k, version)
         if new == nil then error("returned nothing", 0) end
         local is_packed = type(new) == "table" or views.is_view(new)
         entry[1] = is_packed and entries.pack(buffer, new) or new
         if type(entry[6]) == "table" then entry[6] = entry[6][1] end -- data/numbers.h
         if is_packed or entry[8] then
            entry[6], entry[7], entry[8] = entry[6] or 0, entry[7] or 0, is_packed
         end
      end
      return list
   end
end

function makers.list(linker, node)
   local make_entry = entries.maker(linker, node)
   local acc = {}
   function acc.init() return {} end
   function acc.add(list, v, _, time, i)
      list[#list + 1] = make_entry(v, time, i)
   end
   function acc.merge(a, b)
      local n = #a
      for i = 1, #b do a[n + i] = b[i] end
   end
   function acc.result(list)
      entries.sort(list)
      return values_of(list)
   end
   return acc
end

--- Whether an entry comes before another one in `top`: it is larger, or equal and earlier.
local function is_better(a, b)
   if is_above(a[6], b[6]) then return true end
   if is_above(b[6], a[6]) then return false end
   if comes_before(a, b) then return true end
   return not comes_before(b, a) and (a[7] or 0) < (b[7] or 0)
end

--- The n best entries are a plain list until there are n. From then on they are a heap that begins
--- at the list's end: list[n] is the worst one, which the next better entry replaces. A list that
--- is sorted, best first, is such a heap, too.
---
--- Put an entry at place i of the heap, or further down.
local function sift(list, entry, n, i)
   while 2 * i <= n do
      local child = 2 * i
      if child < n and is_better(list[n + 1 - child], list[n - child]) then
         child = child + 1
      end
      if not is_better(entry, list[n + 1 - child]) then break end
      list[n + 1 - i] = list[n + 1 - child]
      i = child
   end
   list[n + 1 - i] = entry
end

local function keep_best(list, entry, n)
   local count = #list + 1
   if count > n then
      if is_better(entry, list[n]) then sift(list, entry, n, 1) end
      return
   end
   list[count] = entry
   if count < n then return end
   for i = floor(n / 2), 1, -1 do sift(list, list[n + 1 - i], n, i) end
end

--- Sort a list, and cut it after the n best.
local function sort_best(list, n)
   if #list > SORTED_BY_INSERTION then
      table.sort(list, is_better)
   else
      for i = 2, #list do
         local entry, at = list[i], i
         while at > 1 and is_better(entry, list[at - 1]) do
            list[at] = list[at - 1]
            at = at - 1
         end
         list[at] = entry
      end
   end
   for i = #list, n + 1, -1 do list[i] = nil end
end

local PRUNED_EVERY = 1024

--- top with all records that are as good as the n-th. The first n entries of the list are sorted,
--- so each new entry must reach the score of the n-th.
local function make_ties(linker, node)
   local f, n, make_entry = node.fn, node.n, entries.maker(linker, node)
   local acc, site = {}, misorder.site(node)
   function acc.init() return {} end
   local function prune(list)
      sort_best(list, #list)
      for i = #list, n + 1, -1 do
         if is_above(list[n][6], list[i][6]) then list[i] = nil end
      end
   end
   function acc.add(list, v, k, time, i)
      local score = v
      if f then score = f(v, k) end
      if type(score) ~= "number" or score ~= score then score = to_score(score, site) end
      if list[n] and is_above(list[n][6], score) then return end
      local entry = make_entry(v, time, i)
      entry[6], entry[7] = score, #list
      list[#list + 1] = entry
      if #list == n or #list % PRUNED_EVERY == 0 then prune(list) end
   end
   function acc.merge(a, b)
      for i = 1, #b do a[#a + 1] = b[i] end
      prune(a)
   end
   function acc.result(list)
      prune(list)
      return values_of(list)
   end
   return acc
end

function makers.top(linker, node)
   if node.ties then return make_ties(linker, node) end
   local f, n, make_entry = node.fn, node.n, entries.maker(linker, node)
   local record, number = -1, 0
   local acc, site = {}, misorder.site(node)
   function acc.init() return {} end
   function acc.add(list, v, k, time, i)
      local score = v
      if f then score = f(v, k) end
      if type(score) ~= "number" or score ~= score then score = to_score(score, site) end
      local last = list[n]
      if last and is_above(last[6], score) then return end
      if i ~= record then record, number = i, 0 end
      number = number + 1 -- the order of entries of one record
      local entry = make_entry(v, time, i)
      entry[6], entry[7] = score, number
      keep_best(list, entry, n)
   end
   function acc.merge(a, b)
      if #a >= n then sort_best(a, n) end -- it is no heap if the script had a larger n before
      for i = 1, #b do keep_best(a, b[i], n) end
   end
   function acc.result(list)
      sort_best(list, n)
      return values_of(list)
   end
   return acc
end

--- The functions of a node's aggregate.
function M.make(linker, node)
   return node.acc or (node.make_acc or makers[node.built_in])(linker, node)
end

local function of(w, node, name)
   return w:made(("acc%d_%s"):format(node.id, name), node, M.make, name)
end

local function note(w, node, name) return node.acc and groups.note_state(w, name) or "" end

--- Add the value in hand to the accumulator in slot s, number q.
function M.add(w, t, node)
   local add = of(w, node, "add")
   local where = node.built_in and (", %s, %s"):format(w.time or "0", w.origin) or ""
   w:add("local a, b")
   w:add("if s.kind == 1 then a = s.num elseif s.kind ~= 0 then a = %s(q, s)", w:table(t, "value"))
   if node.acc and node.acc.create then
      w:constant("bad_create", groups.bad_result)
      w:add("else b = %s(%s) if b == nil then bad_create() end end", of(w, node, "create"), w.value)
      w:add("if b == nil then")
   else
      w:add("else a = %s(%s) end do", of(w, node, "init"), w.key)
   end
   w:unmark("a")
   w:add(note(w, node, "a"))
   w:add("b = %s(a, %s, %s%s)", add, w.value, w.key, where)
   w:add("if b == nil then b = a end end")
   w:add("if s.kind == 1 and type(b) == 'number' then s.num = b")
   -- What add has done to its accumulator must not be done again for want of memory.
   w:upvalue("rawequal", { kind = "runtime" })
   w:add("elseif s.kind ~= 0 then if not rawequal(a, b) then %s(q, b)", w:table(t, "put"))
   folds.end_when_full(w, t)
   w:add("end")
   folds.first_value(w, t, "b")
end

--- Merge the accumulators of a group into v.
function M.merge(w, node)
   local merge = of(w, node, "merge")
   groups.fold_others(w, node, ("%s %s b = %s(v, b) if b ~= nil then v = b end")
      :format(note(w, node, "v"), note(w, node, "b"), merge))
end

--- Make the result of the accumulator v.
function M.finish(w, node)
   if node.acc and not node.acc.result then return end
   local window = w.window and ", " .. w:window_table() or ""
   w:constant("bad_reduce", groups.bad_result)
   w:add(note(w, node, "v"))
   w:add("v = %s(v, k%s) if v == nil then bad_reduce() end", of(w, node, "result"), window)
   w:unmark("v")
end

return M
