--- Adds up the samples of a profile: by the kind of work, by operator, and by line of the script.
local collections = require "tidemill.values.collections"

local M = {}

--- Group samples by a key, and return a row for each group, the largest first.
---@param key_of function(sample) -> string; nil leaves the sample out
---@param row_of function(samples of a key) -> table, to which `share` is added
local function rows_by(samples, total, key_of, row_of)
   local groups, keys, seconds = {}, {}, {}
   for _, sample in ipairs(samples) do
      local key = key_of(sample)
      if key then
         if not groups[key] then groups[key], seconds[key], keys[#keys + 1] = {}, 0, key end
         table.insert(groups[key], sample)
         seconds[key] = seconds[key] + sample.seconds
      end
   end
   table.sort(keys, function(a, b)
      if seconds[a] ~= seconds[b] then return seconds[a] > seconds[b] end
      return a < b
   end)
   local rows = {}
   for i, key in ipairs(keys) do
      rows[i] = row_of(groups[key])
      rows[i].share = seconds[key] / total
   end
   return rows
end

local function sum(samples, counts)
   local seconds = 0
   for _, sample in ipairs(samples) do
      if not counts or counts(sample) then seconds = seconds + sample.seconds end
   end
   return seconds
end

local function by_work(samples, total)
   return rows_by(samples, total, function(s) return s.work end,
      function(own) return { work = own[1].work } end)
end

--- The text of a file. A sample has only the end of a long path.
function M.text_of(texts, path)
   if texts[path] then return texts[path] end
   for whole, text in pairs(texts) do
      if whole:sub(-#path) == path then return text end
   end
end

local function line_text(texts, path, number)
   local line = collections.lines(M.text_of(texts, path) or "")[number]
   return line and line:match("^%s*(.-)%s*$")
end

--- Append the texts of a script and its modules to `versions`, unless they equal the last version.
function M.add_version(versions, texts)
   for path, text in pairs(texts) do
      if versions[#versions][path] ~= text then return table.insert(versions, texts) end
   end
end

--- A sample does not name its version, so it keeps its line only if all versions have the same text
--- there.
function M.forget_changed_lines(samples, versions)
   for i = 2, #versions do
      for _, s in ipairs(samples) do
         if s.line > 0
            and line_text(versions[i - 1], s.path, s.line) ~= line_text(versions[i], s.path, s.line)
         then
            s.line = 0
         end
      end
   end
end

--- @param answer table of engine/observe/inspect/profile.h
--- @return table as docs/reference/profiling.md describes its JSON, without advice and notes
function M.of(answer)
   local samples, total = answer.samples, sum(answer.samples)
   local function operator_row(own)
      return { operator = own[1].operator, parts = by_work(own, total) }
   end
   local function line_row(own)
      local path, line = own[1].path, own[1].line
      return { path = path, line = line, text = line_text(answer.texts, path, line),
         compiled = sum(own, function(s) return s.is_compiled end) / sum(own),
         parts = by_work(own, total) }
   end
   return {
      job = answer.job, seconds = answer.seconds, cpu_seconds = total,
      records = math.max(answer.records, 0), work = by_work(samples, total),
      operators = rows_by(samples, total,
         function(s) return s.operator ~= "" and s.operator or nil end, operator_row),
      lines = rows_by(samples, total,
         function(s) return s.line > 0 and ("%s:%09d"):format(s.path, s.line) or nil end, line_row),
   }
end

return M
