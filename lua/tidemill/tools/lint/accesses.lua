--- Marks the instructions of a call that load or write a *slot*, for captured.lua. A slot names a
--- variable and the keys that lead into it. Each part ends with "/". The key "#" is a position in a
--- list, and "*" is any other computed key.
local bytecode = require "tidemill.analysis.bytecode"
local effects = require "tidemill.analysis.effects"
local flow = require "tidemill.analysis.flow"
local library = require "tidemill.analysis.library"

local M = {}

---@class tidemill.Access: tidemill.Instruction
---@field slot string? that it loads or writes
---@field position integer? the last position in that slot, if it is a literal
---@field write tidemill.OuterChange? if it writes
---@field effect tidemill.LibraryEffect if the library writes; else empty
---@field is_preset boolean? it loads a named member that is there from the start
---@field takes tidemill.Access[] the loads whose values it uses as a whole
---@field helpers tidemill.Frame[] of the script's functions that it calls
---@field callee any of a call that has only one
---@field reads_up_to integer? as in the library's effect of that callee
---@field is_written boolean? some function writes its slot, or into it
---@field varies boolean? it draws a random number, or asks for the present time
---@field has_entries boolean? it writes into a table that is not empty at the start
---@field is_partial boolean? it writes into one entry of a table whose other entries are used too
---@field is_lookup boolean? it loads an entry of a cache, which is filled if it is missing
---@field fills boolean? it writes into a cache, or sets something up
---@field is_doubted boolean? it fills what may not be a cache
---@field leftovers "maybe"|"surely"? a later call reads what it leaves in a list

---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction that indexes a table
---@return string
local function key_of(list, ins)
   if ins.constant then return "." .. ins.constant:gsub("[/*#]", "_") end
   for _, origin in ipairs(ins.op:find("V$") and flow.origins(list, ins, ins.c) or {}) do
      if not flow.gives_position(list, origin, ins.c) then return "*" end
   end
   return "#"
end

---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return integer? position the literal that it indexes with, or that has led to its table
local function position_of(list, ins)
   if ins.op:find("^T[GS]ETB") then return ins.c end
   local from = ins.op:find("^T[GS]ETS") and flow.origin(list, ins, ins.b)
   return from and from.at < ins.at and position_of(list, from) or nil
end

---@param objects tidemill.Set?
---@return tidemill.Object? object the first that belongs to a variable
local function first_captured(objects)
   for _, object in ipairs(objects or {}) do
      if object.variable then return object end
   end
   return nil
end

---@param site tidemill.Site that reads or writes a member
---@param effect tidemill.LibraryEffect?
---@return string
local function key_at(site, effect)
   if effect then return effect.key and effect.key .. "/" or "" end
   return (site.ins.op:find("^T[GS]ET") and key_of(site.frame.list, site.ins) or "*") .. "/"
end

---@param object tidemill.Object?
---@return string?
local function slot_of(object)
   if not object then return nil end
   return object.site and slot_of(object.parent) .. key_at(object.site) or object.variable.id .. "/"
end

---@param ins tidemill.Access
---@param loaded table? the captured object that it gives
---@return boolean
local function is_preset(ins, loaded)
   local from = loaded and ins.op == "TGETS" and loaded.parent and loaded.parent.values[1]
   return type(from) == "table" and rawget(from, ins.constant) ~= nil
end

---@param ins tidemill.Access
---@param site tidemill.Site
local function mark_slot(ins, site)
   local change = site.change
   local target = change and change.likely[1]
   if change and target then
      ins.write, ins.effect = effects.describe(site, target.variable), change.effect or {}
      local key = change.how == "assigns to" and "" or key_at(site, change.effect)
      ins.slot = slot_of(target) .. key
      ins.has_entries = type(target.values[1]) == "table" and next(target.values[1]) ~= nil
   elseif ins.op:find("^[UGT]GET") then
      local loaded = first_captured(site.results[1])
      ins.slot, ins.is_preset = slot_of(loaded), is_preset(ins, loaded)
   end
end

---@param site tidemill.Site
---@return any callee if it is a call that has only one
local function callee_of(site)
   local callees = site.ins.op:find("^CALL") and site.operands[1] or {}
   return #callees == 1 and #callees[1].values == 1 and callees[1].values[1]
end

--- Whether an instruction reads a side table, draws a random number, or reads the clock.
---@param site tidemill.Site
---@return boolean?
local function varies(site)
   for _, object in ipairs(site.ins.op:find("^TGET") and site.operands[1] or {}) do
      if object.side_tables then return true end
   end
   local effect = library.effect_of(callee_of(site))
   return effect.is_random or effect.awaits or effects.reads_clock(site)
end

--- Turn a call of rawget or rawset into the instruction for `t[k]`, so that the same rules hold.
---@param ins tidemill.Access
---@param site tidemill.Site
local function undo_raw(ins, site)
   local f = ins.op:find("^CALLM?$") and ins.callee
   local t, key, value = unpack(ins.reads, 2, 4)
   if f == rawget and key then
      ins.op, ins.b, ins.c, ins.reads = "TGETV", t, key, { t, key }
      ins.slot = slot_of(first_captured(site.results[1]))
   elseif f == rawset and value then
      ins.op, ins.a, ins.b, ins.c, ins.reads = "TSETV", value, t, key, { t, value, key }
      ins.effect = {}
   end
end

--- The instruction or parameter that may have loaded a register from a slot.
---@param list tidemill.Access[]
---@param ins tidemill.Access
---@param register integer
---@return tidemill.Access?
local function load_of(list, ins, register)
   for _, origin in ipairs(flow.origins(list, ins, register) --[[@as tidemill.Access[] ]]) do
      if origin.slot and not origin.write then return origin end
   end
   return nil
end

--- The loads that an instruction takes. A helper's own instructions tell what it does with them.
---@param list tidemill.Access[]
---@param ins tidemill.Access
---@param site tidemill.Site
---@return tidemill.Access[]
local function taken_by(list, ins, site)
   local takes, is_passed_on = {}, ins.op == "MOV" or ins.helpers[1] and not site.members
   for i, register in ipairs(is_passed_on and {} or ins.reads) do
      local is_indexed = i == 1 and ins.op:find("^T[GS]ET")
      takes[#takes + 1] = not is_indexed and load_of(list, ins, register) or nil
   end
   return takes
end

--- The instructions of a frame, with their marks. A parameter has a slot too, if it is given one.
---@param frame tidemill.Frame
---@return tidemill.Access[]
function M.of(frame)
   local list = bytecode.instructions(frame.callee.code) --[[@as tidemill.Access[] ]]
   for n, objects in ipairs(frame.arguments) do
      local parameter = flow.parameter(list, n - 1) --[[@as tidemill.Access]]
      parameter.slot = slot_of(first_captured(objects))
   end
   for at, ins in ipairs(list) do
      ins.effect, ins.helpers, ins.varies = {}, {}, varies(frame.sites[at])
      ins.position, ins.callee = position_of(list, ins), callee_of(frame.sites[at])
      ins.reads_up_to = library.effect_of(ins.callee).reads_up_to
      mark_slot(ins, frame.sites[at])
      undo_raw(ins, frame.sites[at])
      for _, helper in pairs(ins.op ~= "FNEW" and frame.sites[at].called or {}) do
         table.insert(ins.helpers, helper)
      end
   end
   for at, ins in ipairs(list) do ins.takes = taken_by(list, ins, frame.sites[at]) end
   return list
end

--- Set `is_written` in the instructions of all calls.
---@param lists tidemill.Accesses
function M.mark_written(lists)
   local written = {}
   for _, list in pairs(lists) do
      for _, ins in ipairs(list) do
         if ins.write then written[ins.slot], written[ins.slot:gsub("[*#]/$", "")] = true, true end
      end
   end
   for _, list in pairs(lists) do
      for _, ins in ipairs(list) do ins.is_written = written[ins.slot] end
   end
end

-- --- questions about marked instructions ---

---@param text string
---@param start string
---@return boolean
function M.begins(text, start) return text:sub(1, #start) == start end

--- Like flow.reached, but a numeric loop counts as running at least once.
---@param list table[]
---@param first integer
---@param goes_on fun(ins: table, to: integer): boolean
---@return table<integer, true>
function M.reached(list, first, goes_on)
   return flow.reached(list, first, function(ins, to)
      return not (ins.op == "FORI" and to == ins.goal) and goes_on(ins, to)
   end)
end

--- The instructions that may have made the value of a write.
---@param list table[]
---@param write table
---@return table[] none for a constant or a call
function M.values_of(list, write)
   if write.op == "USETV" then return flow.origins(list, write, write.d) end
   return write.op:find("^[TG]SET") and flow.origins(list, write, write.a) or {}
end

--- The name of the parameter, or of its field, that an instruction gives. A captured table is no
--- input, even if it is passed as an argument.
---@param list table[]
---@param ins table
---@return string?
function M.input_of(list, ins)
   if ins.slot then return nil end
   if ins.op == "PARAM" or ins.op == "VARG" then return ins.op .. ins.a end
   local from = ins.op == "TGETS" and flow.origins(list, ins, ins.b) or {}
   local base = #from == 1 and M.input_of(list, from[1])
   return base and base .. "." .. ins.constant or nil
end

--- Names for the values that a register may have: a parameter, its field, or a result of an
--- instruction. One call may give both a key and a value.
---@param list table[]
---@param ins table
---@param register integer
---@return string[] names
---@return table[] origins the instruction of each
function M.names_of(list, ins, register)
   local names, all = {}, flow.origins(list, ins, register)
   local _, result = flow.origin(list, ins, register)
   for i, from in ipairs(all) do names[i] = M.input_of(list, from) or from.at .. ":" .. result end
   return names, all
end

--- Whether an instruction uses nothing of the parameters but what is known.
---@param list table[]
---@param ins table
---@param known table<string, true> grows
---@return boolean
function M.uses_only(list, ins, known)
   if M.input_of(list, ins) then return true end -- its use decides
   for _, register in ipairs(ins.reads) do
      local names, all = M.names_of(list, ins, register)
      for i, origin in ipairs(all) do
         local name, input = names[i], M.input_of(list, origin)
         while input and not known[name] and name:find(".", 1, true) do
            name = name:match("^(.*)%.")
         end
         if not known[name] then
            known[name] = not input or nil
            if input or not M.uses_only(list, origin, known) then return false end
         end
      end
   end
   return true
end

return M
