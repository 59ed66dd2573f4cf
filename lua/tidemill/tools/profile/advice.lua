--- What to write instead, where a profile has a large share. Advice is given only if the script's
--- text shows that it applies.
local lint = require "tidemill.tools.lint"
local rooms = require "tidemill.api.rooms"
local script_text = require "tidemill.tools.profile.script_text"

local M = {}

local LINE_SHARE, OPERATOR_SHARE, INTERPRETED_SHARE = 0.05, 0.1, 0.05
local FINDING_SHARE = 0.02 -- of a line in which a fault is found

-- The names of the methods that declare `packs_values`, and the texts of `if_slow` by method.
local KEEPERS, BY_OPERATOR = {}, {}
for _, methods in pairs(rooms.METHODS) do
   for name, method in pairs(methods) do
      local can = method.can or {}
      if can.packs_values then KEEPERS[#KEEPERS + 1] = name end
      BY_OPERATOR[name] = BY_OPERATOR[name] or can.if_slow
   end
end

--- The lists of all windows are called "tumbling_list" and so on.
local function method_of(label) return (label:match("^[%w_]*"):gsub("^%a+_list$", "list")) end

local function is_keeper(label)
   for _, word in ipairs(KEEPERS) do
      if method_of(label):find("%f[%w]" .. word .. "%f[%W]") then return true end
   end
   return false
end

local function advise_packing(script, operator)
   if not operator or not is_keeper(operator) then return nil end
   for _, by_method in ipairs(rooms.code "packing_advice") do
      local advise = by_method[method_of(operator)]
      if advise then return advise(script, operator) end
   end
   return not script:has("mill%.pick")
      and "give it only the fields that are read again, with mill.pick" or nil
end

-- By kind of work: the least share, and the advice or a function that returns the advice or nil.
local BY_WORK = {
   collector = { 0.15, "make fewer tables and strings for each record" },
   packing = { 0.15, advise_packing },
   compiler = { 0.15, "this ends when the loops are warm, so profile for longer. If it stays, "
      .. "`tidemill explain` shows where LuaJIT gives up" },
   shuffle = { 0.2, "filter before the operator that groups by key; sum, count and summarize "
      .. "combine records before they are sorted" },
   tables = { 0.3, "states are read from the store's files; make batches longer with the options "
      .. "batch and batch_bytes. A larger state_cache saves about a tenth" },
   commit = { 0.2, "each batch writes the states that it has changed; keep them small, or make "
      .. "batches longer with the options batch and batch_bytes" },
   rocksdb = { 0.15, "the store rewrites its files as states change; keep states small, or make "
      .. "batches longer with the options batch and batch_bytes" },
   outputs = { 0.3, "give fewer rows, or put fewer fields into the rows that the script makes" },
}

-- Advice by a pattern in the text of a line. The match must contain `within`, and no text of the
-- script may contain `unless`.
local BY_TEXT = {
   { "table%.sort", "sorting is slow; if it finds a percentile or the largest values of a window, "
      .. "mill.percentiles and top need none" },
   { "table%.remove%b()", "removing the first of a list moves all others; if the list is long, "
      .. "keep the index of its first element", within = ",%s*1%s*%)$" },
   { "mill%.copy", "if only a few of the fields are needed, mill.pick is faster than mill.copy" },
   { "json%.decode", 'let the source parse it, with format = "json": it reads only the fields that '
      .. "are used", unless = "format%s*=%s*[\"']json" },
   { "%^%%s%*%(%.%-%)%%s%*%$", "this pattern backtracks at each character; mill.trim does the "
      .. "same faster" },
}

local function percent(share) return ("%.0f %%"):format(share * 100) end

--- Find the operator with the largest share of a kind of work, if that is over a third of the work.
---@return string? its label, number that share
local function main_operator(p, work)
   local best, most = nil, work.share / 3
   for _, operator in ipairs(p.operators) do
      for _, part in ipairs(operator.parts) do
         if part.work == work.work and part.share > most then best, most = operator, part.share end
      end
   end
   return best and best.operator, most
end

--- Add lint's findings for lines that take time, and for functions sampled in the interpreter.
--- @return boolean whether lint has found anything
local function add_findings(p, script, is_slow, add)
   local has_found = false
   for _, line in ipairs(p.lines) do
      local function report(code, place, text)
         has_found = true
         add(("%s:%d"):format(place.path, place.line), ("%s (%s)"):format(text, code))
      end
      local f = is_slow and line.compiled < 0.5 and script:function_of(line.path, line.line)
      if f then lint.find_uncompiled({ f }, report) end
      if line.share >= FINDING_SHARE then
         lint.find_uncompiled(script:functions(line.path), function(code, place, text)
            if place.line == line.line then report(code, place, text) end
         end)
      end
   end
   return has_found
end

local function add_interpreted(p, script, has_jit, add)
   local share = 0
   for _, line in ipairs(p.lines) do share = share + line.share * (1 - line.compiled) end
   local is_slow = share >= INTERPRETED_SHARE
   if has_jit and add_findings(p, script, is_slow, add) or not is_slow then return end
   add(("%s is in lines that are not compiled"):format(percent(share)), has_jit
      and "`tidemill explain` shows where LuaJIT gives up" or "run the job without --jit off")
end

local function add_lines(p, script, add)
   for _, line in ipairs(p.lines) do
      for _, rule in ipairs(line.share >= LINE_SHARE and BY_TEXT or {}) do
         local found = (line.text or ""):match(rule[1])
         if found and found:find(rule.within or "")
            and not (rule.unless and script:has(rule.unless))
         then
            add(("%s:%d takes %s"):format(line.path, line.line, percent(line.share)), rule[2])
         end
      end
   end
end

local function add_work(p, script, work, add)
   local rule = BY_WORK[work.work]
   if not rule or work.share < rule[1] then return end
   local operator, share = main_operator(p, work)
   local text = rule[2]
   if type(text) == "function" then text = text(script, operator) end
   if not text then return end
   local where = operator and (", %s in %s"):format(percent(share), operator) or ""
   add(("%s takes %s%s"):format(work.work, percent(work.share), where), text)
end

--- @param p table of shares.of @param answer table from which that was made @return list of texts
function M.of(p, answer)
   local list, is_said = {}, {}
   local function add(what, text)
      text = ("%s: %s."):format(what, text)
      if not is_said[text] then list[#list + 1], is_said[text] = text, true end
   end
   local script = script_text.new(answer.texts)
   add_interpreted(p, script, answer.jit, add)
   add_lines(p, script, add)
   for _, o in ipairs(p.operators) do
      local text = o.share >= OPERATOR_SHARE and BY_OPERATOR[method_of(o.operator)]
      if text then add(("%s takes %s"):format(o.operator, percent(o.share)), text) end
   end
   for _, work in ipairs(p.work) do add_work(p, script, work, add) end
   return list
end

return M
