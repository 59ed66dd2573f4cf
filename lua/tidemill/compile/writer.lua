--- The text of one segment's loop while it is written. Operators (api/operators.lua), stages and
--- codegen.lua add to it one after the other; docs/internals/compiler.md explains the loop.
---
--- The writer knows which local variables hold the record in hand:
---
---     keyed        whether it is a pair
---     key, value   names of variables; a record that is not a pair has no key
---     key_of_two   the variable of the key, if a constructor `{a, b}` has just made it
---     window       {first=, last=}: the variables with its window's bounds, or nil
---     followed     the node whose record it is; nil in the head of a stage
---     may_fill     whether the option fill may have made the row
---     is_deleted   an expression: whether the row is the last one of a key that is deleted; or nil
---     target_key   the variable with the key that the row has in an output's target; or nil
---     time         the variable with its event time, or nil
---     origin       an expression: the number of the input record from which it came
---     word         while the record is a word: the variable with the word's number
---     new_view     an expression that makes a new view of the input record; nil if it has none
---     own_view     the variable that holds a view of the input record, if there is one
---     watch        the last watch that api/unseen_fields.lua has written
---     has_slices   key and value are not strings, but each a struct mill_slice, or nil
---     story        compile/story.lua, if the loop is to tell the story of a key; else nil
---     segment      the segment that is being written
---     giver        the node of the stage whose rows the loop gets; nil if they come from a source
---     depth        how many lists the loop is in
---     after        {operators =, node =, takes_bytes =}: what comes after the input; the node is a
---                  stage or an output, or nil
local marks = require "tidemill.values.marks"
local results = require "tidemill.api.results"
local window_zones = require "tidemill.api.window_zones"

local M = {}

local IN_LIST, READING = 65536, 131072 -- enum mill_between
M.READING = READING

local Writer = {}
Writer.__index = Writer

function Writer:add(format, ...)
   table.insert(self.lines, select("#", ...) > 0 and format:format(...) or format)
end

--- Name a value that is made outside of the loop (a function, a pointer, a list).
---@param what table what segments.lua finds it by: its `kind`, and what that kind needs
function Writer:upvalue(name, what)
   if not self.wanted[name] then
      table.insert(self.names, name)
      self.wanted[name] = what
   end
   return name
end

--- Name a value that is the same in all workers, such as a function of the library.
function Writer:constant(name, value)
   return self:upvalue(name, { kind = "constant", value = value })
end

--- A new local variable.
function Writer:fresh(prefix)
   self.variables = self.variables + 1
   return prefix .. self.variables
end

--- Whether a function has a parameter of this number.
local function takes(f, n)
   local info = debug.getinfo(f, "u")
   return info.isvararg or info.nparams >= n
end

--- An expression: whether the option fill has made the row in hand. Its group says so, by
--- GROUP_FILLED (engine/pipeline/stage/stage.h); or its source, with `write_filled`.
function Writer:is_filled()
   local source = self.segment.input.source
   if source then return source.write_filled and source.write_filled(self) or "false" end
   self:upvalue("inp", { kind = "input" })
   return ("inp.groups[%s].changed == 65536"):format(self.origin)
end

--- An expression: the window in hand, as the script's functions get it.
function Writer:window_table()
   local zone = window_zones.of(self.followed or self.segment.input.node)
   local name = ("window%d%s"):format(zone.id, zone.has_key and "" or "_moved")
   return ("%s(%s, %s, %s, %s)"):format(self:constant(name, window_zones.maker(zone)),
      self.key or "nil", self.window.first, self.window.last,
      self.may_fill and self:is_filled() or "nil")
end

--- The window as one more argument, for functions that take it.
local function window_of(w, f)
   return w.window and takes(f, 3) and ", " .. w:window_table() or ""
end

--- The arguments of a function: (record), (key, value) or (key, value, window).
---@param f function? without it, the window is left out
function Writer:arguments(f)
   if not self.keyed then return self.value end
   return self.key .. ", " .. self.value .. (f and window_of(self, f) or "")
end

--- The arguments (value, key, window) of a function that leaves the key as it is.
function Writer:value_arguments(f)
   return self.value .. ", " .. self.key .. window_of(self, f)
end

--- The script's function of a node.
function Writer:function_of(node)
   return self:upvalue("f" .. node.id, { kind = "function", node = node })
end

--- In checked loops: do not call an operator for the element that ran past its deadline there.
function Writer:check_skip(node)
   if self.checked then
      self:upvalue("skipped", { kind = "runtime" })
      self:add("if ctl.skip_op == %d then skipped(%d) end", node.id, self.depth)
   end
end

--- In checked loops: of a list, run only the element of the dead letter that is being fed. `only`
--- is a struct feeding_only.
function Writer:check_only(d)
   if self.checked then
      self:upvalue("only", { kind = "only" })
      self:add("if only[4] == %d and only[%d] ~= 0xffffffff and only[%d] ~= j then goto next%d end",
         self.segment.id, d, d, d + 1)
   end
end

--- What splits strings into words, and makes Lua strings of the words.
---@param field string "pointer", "strings" (by the words' numbers) or "fill"
function Writer:splitter(index, field)
   local name = "sp" .. index .. (field == "pointer" and "" or "_" .. field)
   return self:upvalue(name, { kind = "splitter", index = index, field = field })
end

--- What the loop needs of the table in which a stage gathers its records.
---@param field string "pointer", or another field of what table_link.lua makes
function Writer:table(stage, field)
   local name = "t" .. stage .. (field == "pointer" and "" or "_" .. field)
   return self:upvalue(name, { kind = "table", stage = stage, field = field })
end

local function make_table(linker, node)
   return { pointer = linker:table(linker.plan.stage_of[node]).pointer }
end

--- Name the struct mill_table of a stage, also in a loop that does not end there.
---@param node table of the stage
function Writer:table_of(node) return self:made("table" .. node.id, node, make_table, "pointer") end

--- Name a value that an operator makes for its loops, once in each worker.
---@param make function(linker, node): makes a table of such values. It may have two functions more:
---   forget() is called after the node's stage has forgotten its keys, and reset() after a call of
---   a script's function has failed
---@param field string the value's name in that table
function Writer:made(name, node, make, field)
   return self:upvalue(name, { kind = "made", node = node, make = make, field = field })
end

--- Say which operator runs. This comes before each call of a script's function.
function Writer:enter(node)
   self:add("ctl.op = %d", node.id)
   self.has_operator = true
   self:check_skip(node)
end

--- Call the script's function of a node, which must return one value.
---@param prefix string of the variable for the value
---@return string value the variable
function Writer:call(node, arguments, prefix)
   self:enter(node)
   local value, extra = self:fresh(prefix), self:fresh("x")
   self:add("local %s, %s = %s(%s)", value, extra, self:function_of(node), arguments)
   self:constant("bad_map", results.bad_record)
   self:add("if %s == nil or %s ~= nil then bad_map(%s, %s) end", value, extra, value, extra)
   self:unmark(value)
   return value
end

--- Turn mill.null into nil, for a variable that holds a whole value; only lists and tables contain
--- mill.null. This costs nothing in a trace, which knows the value's type.
function Writer:unmark(name)
   self:constant("is_null", marks.is_null)
   self:add("if type(%s) == 'table' and is_null(%s) then %s = nil end", name, name, name)
end

--- The statement that leaves the element in hand and goes on with the next one.
function Writer:next_element()
   return ("goto next%d"):format(self.depth)
end

--- Keep the element in hand from an operator, stage or output if a condition holds.
---@param node table
---@param condition string
function Writer:skip_if(node, condition)
   local counter = ("cnt[%d].%s"):format(node.id,
      (node.stage or node.output) and "elements" or "filtered")
   self:add("if %s then %s = %s + 1 %s end", condition, counter, counter, self:next_element())
end

--- The record in hand is now the value of a variable.
function Writer:set_record(value)
   self.keyed, self.key, self.value, self.window = false, nil, value, nil
end

--- The record in hand is now a pair without a window.
function Writer:set_pair(key, value)
   self.keyed, self.key, self.value, self.window = true, key, value, nil
end

--- Forget what the records of a node do not have: a union loses the time, or the window, unless all
--- its streams have one.
function Writer:follow(node)
   if not (node.event or node.carries_time) then self.time = nil end
   if not node.windowed then self.window = nil end
   self.may_fill, self.followed = node.may_be_filled, node
end

--- Begin the code that runs only for a new record or element, and not when C goes on in the middle
--- of its list. open_list() ends it.
function Writer:begin_element()
   self:add("local m%d, j%d = 0, 0", self.depth, self.depth)
   self:add("local q%d", self.depth) -- the event time
   self:add("if ctl.depth <= %d then", self.depth)
end

--- Give the element in hand a time.
---@param code string
function Writer:set_time(code)
   self:add("local tm = %s", code)
   self.time = "tm"
end

--- Loop over a list that an operator got for the element in hand. The code before this has put the
--- list into saved[depth + 1] and its length into m<depth>: there they are found again when C goes
--- on in the middle of the list. In the loop, j counts from 0.
---@param name string? a variable to hold the list
---@param keeps_key boolean? whether the elements have the element's key, and its window
function Writer:open_list(node, name, keeps_key)
   local d, time = self.depth, self.time
   local kept = not keeps_key and {}
      or self.window and { self.key, self.window.first, self.window.last } or { self.key }
   for i, variable in ipairs(kept) do self:add("saved[%d] = %s", -10 * i - d, variable) end
   self.in_list, self.has_operator = node.id + IN_LIST, false
   self:add("ctl.m%d = m%d", d, d)
   if time then self:add("q%d = %s saved[%d] = %s", d, time, -d - 1, time) end
   self:add("else")
   if time then
      self:add("q%d = saved[%d]", d, -d - 1)
      self.time = "q" .. d
   end
   self:add("m%d = ctl.m%d j%d = ctl.j%d", d, d, d, d)
   self:add("if ctl.depth == %d then ctl.op = %d ctl.depth = 0 end", d + 1, self.in_list)
   self:add("end")
   if name then self:add("local %s = saved[%d]", name, d + 1) end
   for i in ipairs(kept) do
      kept[i] = self:fresh("h")
      self:add("local %s = saved[%d]", kept[i], -10 * i - d)
   end
   self:add("for j = j%d, m%d - 1 do", d, d)
   self:add("ctl.j%d = j ctl.op = %d", d, self.in_list + READING)
   self:check_only(d)
   self.open[#self.open + 1] = ("::next%d:: end"):format(d + 1)
   self.depth, self.key = d + 1, kept[1] or self.key
   self.window = kept[2] and { first = kept[2], last = kept[3] }
end

--- Tell C that the reading of an element is over, if no operator has done so. This must come before
--- anything is kept or counted for the element.
function Writer:end_reading()
   if not self.has_operator then self:add("ctl.op = %d", self.in_list or 0) end
end

--- Count a record that reaches a stage or an output. The counters of the operators before it are
--- checked against this one (flow/accounting.h).
function Writer:arrive(node)
   self:end_reading()
   self:add("cnt[%d].elements = cnt[%d].elements + 1", node.id, node.id)
   self:add("ctl.op = %d", node.id)
   self:check_skip(node)
end

---@param keyed boolean whether the loop begins with pairs
---@param checked boolean whether it looks for elements that must be skipped
function M.new(keyed, checked)
   return setmetatable({
      lines = {}, names = {}, wanted = {}, open = {}, variables = 0, depth = 0,
      keyed = keyed, checked = checked,
   }, Writer)
end

return M
