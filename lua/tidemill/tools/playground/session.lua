--- The entries of a prompt that later runs must repeat, and the last result, `_`.
---
--- A function must keep the `_` that it was typed with. So each result that is used gets a variable
--- of its own, such as _3, and that name replaces `_` in the entry. A result that nobody uses only
--- keeps its lines, which are blank.
local bytecode = require "tidemill.analysis.bytecode"
local tokens = require "tidemill.tools.tokens"

local M = {}

---@class SessionEntry
---@field text string
---@field is_blank boolean?
---@field name string? of the variable that gets its value
---@field answers table? of tools/job_answers.lua, while it is blank

---@class Session
---@field list SessionEntry[]
---@field line_count integer
---@field result { value: any, entry: SessionEntry }? what `_` stands for
---@field offered { value: any, entry: SessionEntry, before: any }? that of the running entry
local Session = {}
Session.__index = Session

---@param env table the prompt's globals
---@param answers table of tools/job_answers.lua
---@return Session
function M.new(env, answers)
   local own = type(rawget(env, "_"))
   return setmetatable({ env = env, answers = answers, list = {}, line_count = 0, used = 0,
      is_name_taken = own == "table" or own == "function" }, Session)
end

---@param entry SessionEntry
function Session:append(entry)
   self.list[#self.list + 1] = entry
   self.line_count = self.line_count + select(2, entry.text:gsub("\n", "")) + 1
end

--- Keep an entry that may have changed a variable. If it has set `_`, that is now a usual variable.
---@param text string
---@return SessionEntry
function Session:keep(text)
   local own = rawget(self.env, "_")
   local is_placeholder = text:find("%f[%w_]_%s*,[%w_%s,]*=") or text:find(",%s*_%s*=")
   if not rawequal(own, self.before_entry) and not is_placeholder then
      self.is_name_taken = type(own) ~= "nil"
   end
   self.answers:keep()
   self:append { text = text }
   return self.list[#self.list]
end

--- Make a value the last result.
---@param value any
---@param text string the expression that returned it
---@param entry SessionEntry? if the expression was kept
function Session:offer(value, text, entry)
   if self.is_name_taken or self.offered then return end
   self.offered = { value = value, entry = entry or { text = text, is_blank = true },
      before = rawget(self.env, "_") }
   rawset(self.env, "_", value)
end

--- Take the offer back, because the value could not be shown.
function Session:withdraw()
   if self.offered then rawset(self.env, "_", self.offered.before) end
   self.offered = nil
end

--- Accept the offer of the previous entry, and forget the result before it.
function Session:settle()
   local old, new = self.result and self.result.entry, self.offered
   if not new then return end
   if old and old.is_blank then self.answers:drop(old.answers) end
   if old then old.answers = nil end
   if new.entry.is_blank then
      new.entry.answers = self.answers:hold()
      self:append(new.entry)
   end
   self.result, self.offered = { value = new.value, entry = new.entry }, nil
end

--- How often a text reads and sets the global `_`.
---@param text string
---@return { GGET: integer, GSET: integer }
local function count_uses(text)
   local counts, chunk = { GGET = 0, GSET = 0 }, loadstring("return " .. text) or loadstring(text)
   if not chunk then return counts end
   bytecode.each_function(chunk, function(list)
      for _, ins in ipairs(list) do
         if counts[ins.op] and ins.constant == "_" then counts[ins.op] = counts[ins.op] + 1 end
      end
   end)
   return counts
end

--- Rename the global `_`, but no parameter, loop variable or field of that name. The compiler tells
--- them apart: only renaming the global lowers the number of its reads.
---@param text string
---@param name string
---@return string
local function rename(text, name)
   local uses = count_uses(text)
   if uses.GGET == 0 then return text end
   if uses.GSET > 0 then
      return loadstring("return " .. text) and text or ("_ = %s; %s"):format(name, text)
   end
   local list, left = tokens.of(text), uses.GGET
   for i = #list, 1, -1 do
      local t = list[i]
      local other = t.text == "_" and text:sub(1, t.from - 1) .. name .. text:sub(t.to + 1)
      if other and count_uses(other).GGET < left then text, left = other, left - 1 end
   end
   return text
end

--- Return an entry's text with the last result's variable in place of `_`.
---@param text string
---@return string
function Session:resolve(text)
   self:settle()
   self.before_entry = rawget(self.env, "_")
   local result = self.result
   if not (result and rawequal(self.before_entry, result.value)) then return text end
   while type(rawget(self.env, "_" .. self.used + 1)) ~= "nil" do self.used = self.used + 1 end
   local entry = result.entry
   local name = entry.name or "_" .. self.used + 1
   local resolved = text:find("%f[%w_]_%f[^%w_]") and rename(text, name) or text
   if resolved ~= text and not entry.name then
      if entry.answers then self.answers:use(entry.answers) end
      self.used, entry.name, entry.is_blank = self.used + 1, name, nil
      rawset(self.env, name, result.value)
   end
   return resolved
end

--- The entries as statements.
---@param has_blanks boolean? each entry keeps its line numbers
---@return string[]
function Session:statements(has_blanks)
   local texts = {}
   for _, entry in ipairs(self.list) do
      if not entry.is_blank then
         texts[#texts + 1] = (entry.name and entry.name .. " = " or "") .. entry.text
      elseif has_blanks then
         texts[#texts + 1] = entry.text:gsub("[^\n]+", "")
      end
   end
   return texts
end

return M
