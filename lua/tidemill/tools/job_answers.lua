--- The answers that calls at the prompt have got: from a running job in `tidemill attach`, and from
--- the runs of collect(), first() and export().
---
--- To show a stream, the session runs again in other Lua states (tools/playground.lua). These
--- states must not ask the job, reload it, or write a file. So there such functions do nothing, or
--- return what they returned at the prompt, in the same order.
local literal = require "tidemill.tools.literal"

local M = {}

--- Lua text that makes a stream of the rows that `past` found, in each Lua state. Of changes, it
--- gives the rows that have come more often than they have gone.
M.PAST_STREAM = [[
function(job, found)
   local rows = job:file_stream(found.folder, { format = "json" })
   if found.has_changes then
      local json, is_pair = require("tidemill").json, found.shape ~= "records"
      found = { shape = found.shape, is_wrapped = true }
      rows = rows:flat_map_to_pair(function(c, emit)
         local function text(v) return json.encode(is_pair and { c.key, v, c.window } or v) end
         if c.old ~= nil then emit(text(c.old), -1) end
         if c.new ~= nil then emit(text(c.new), 1) end
      end):reduce_by_key(require("tidemill").sum):flat_map(function(row, count, emit)
         for _ = 1, count do emit({ ["tidemill.row"] = json.decode(row) }) end
      end)
   end
   if found.shape == "pairs" then
      return rows:map_to_pair(function(e) local r = e["tidemill.row"] return r[1], r[2] end)
   elseif found.shape == "windows" then
      return rows:map(function(e)
         local r = e["tidemill.row"]
         return { key = r[1], value = r[2], window = r[3] }
      end)
   elseif found.is_wrapped then
      return rows:map(function(e)
         local r = e["tidemill.row"]
         if r == nil then return e end
         return r
      end)
   end
   return rows
end]]

local AGAIN = [[
do
   local returned = require("tidemill").shown_job
   local function again(name, list)
      local i = 0
      return function()
         i = i + 1
         local answer = list[i]
         if answer and answer.make then return answer.make(returned, answer.value) end
         if answer then return answer.value end
         error(name .. "() asks the job, which a stream's function cannot; call it before, and "
            .. "keep its result in a variable", 2)
      end
   end
   %s
end]]

local Answers = {}
Answers.__index = Answers

--- The answers of one entry, by the function that asked.
local function new_group() return { state = {}, past = {}, ask = {} } end

--- An answer is {value =, question =, files = what must be kept open for it, make = the Lua text of
--- a function(job, value) that makes the call's result}.
function M.new()
   return setmetatable({ kept = {}, unused = {}, now = new_group(), shown = {}, earlier = {} },
      Answers)
end

--- @param goes_on boolean whether the entry begins with the stream that was shown last
function Answers:begin_entry(goes_on)
   for _, list in pairs(self.now) do
      for _, answer in ipairs(list) do self.shown = answer.question and self.now or self.shown end
   end
   self.earlier = goes_on and self.shown or {}
   self.now = new_group()
end

--- Keep the answers of the current entry, which stays in the session.
function Answers:keep() self.kept[#self.kept + 1], self.now = self.now, new_group() end

--- Reserve a place for the answers of an entry that joins the session only if `_` is used.
---@return table group for `use` or `drop`
function Answers:hold()
   self.kept[#self.kept + 1], self.unused[self.now] = self.now, true
   return self.now
end

---@param group table
function Answers:use(group) self.unused[group] = nil end

---@param group table
function Answers:drop(group)
   self.unused[group] = nil
   for i = #self.kept, 1, -1 do
      if self.kept[i] == group then table.remove(self.kept, i) end
   end
end

function Answers:add(name, answer)
   self.now[name] = self.now[name] or {}
   table.insert(self.now[name], answer)
end

--- An entry that continues the last stream reuses that stream's answers.
---@param name string
---@param question string
---@return table? answer
function Answers:find(name, question)
   local answer = (self.earlier[name] or {})[#(self.now[name] or {}) + 1]
   return answer and answer.question == question and answer or nil
end

function Answers:find_past(question) return self:find("past", question) end

--- The answers of a function that a run of the session needs, in order.
---@param name string
---@return table[]
function Answers:all(name)
   local list = {}
   for i = 1, #self.kept + 1 do
      local group = self.kept[i]
      for _, answer in ipairs(not self.unused[group] and (group or self.now)[name] or {}) do
         list[#list + 1] = answer
      end
   end
   return list
end

--- The same as Lua text.
---@param name string
---@return string
function Answers:list_text(name)
   local texts = {}
   for i, answer in ipairs(self:all(name)) do
      local make = answer.make or name == "past" and M.PAST_STREAM or nil
      texts[i] = ("{ value = %s, make = %s }"):format(literal.write(answer.value), make)
   end
   return "{ " .. table.concat(texts, ", ") .. " }"
end

--- Return Lua text that defines the prompt's functions in the Lua states that run the session.
---@param names table list of the names of all these functions
function Answers:text(names)
   local texts = {}
   for _, name in ipairs(names) do
      if self.now[name] or self:all(name)[1] then
         texts[#texts + 1] = ("%s = again(%q, %s)"):format(name, name, self:list_text(name))
      end
   end
   return ("local %s = %s "):format(table.concat(names, ", "), ("function() end"):rep(#names, ", "))
      .. AGAIN:format(table.concat(texts, " "))
end

return M
