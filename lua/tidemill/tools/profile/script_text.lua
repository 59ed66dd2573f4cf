--- Searches the texts of a script and its modules for a profile's advice. Nothing is run.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local jutil = require "jit.util"
local shares = require "tidemill.tools.profile.shares"

local M = {}
M.__index = M

--- @param texts table by path
function M.new(texts) return setmetatable({ texts = texts, inner = {} }, M) end

--- Whether any of the texts has a pattern.
function M:has(pattern)
   for _, text in pairs(self.texts) do
      if text:find(pattern) then return true end
   end
   return false
end

--- Return the functions of a file, each before its inner functions.
function M:functions(path)
   if not self.inner[path] then
      local chunk = load(shares.text_of(self.texts, path) or "", "@" .. path, "t")
      local list = {}
      local function add(_, f) list[#list + 1] = f ~= chunk and f or nil end
      if chunk then bytecode.each_function(chunk, add) end
      self.inner[path] = list
   end
   return self.inner[path]
end

--- Return the innermost function of a line. The outer functions may only build the job.
function M:function_of(path, line)
   local list = self:functions(path)
   for i = #list, 1, -1 do
      local info = jutil.funcinfo(list[i])
      if info.linedefined <= line and line <= info.lastlinedefined then return list[i] end
   end
end

--- The first function that begins in a line.
function M:function_from(path, line)
   for _, f in ipairs(self:functions(path)) do
      if jutil.funcinfo(f).linedefined == line then return f end
   end
end

--- The number of the first line of a function that has a pattern.
function M:find(path, f, pattern)
   local info, lines = jutil.funcinfo(f), collections.lines(shares.text_of(self.texts, path))
   for number = info.linedefined, math.min(info.lastlinedefined, #lines) do
      if lines[number]:find(pattern) then return number end
   end
end

return M
