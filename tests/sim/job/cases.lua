--- Makes the case of a seed, and shrinks one that fails. A case is a table, written as Lua.
local chains = require "chains"
local histories = require "histories"

local M = {}

local random = math.random

local function sorted_names(t)
   local names = {}
   for name in pairs(t) do names[#names + 1] = type(name) == "string" and name or nil end
   table.sort(names)
   return names
end

--- Tables from the third level on take one line.
local function write(value, depth)
   if type(value) == "string" then
      return value:find("[\n\"]") and "[==[" .. value .. "]==]" or ("%q"):format(value)
   elseif type(value) ~= "table" then
      return type(value) == "number" and ("%.17g"):format(value) or tostring(value)
   end
   local parts = {}
   for i, item in ipairs(value) do parts[i] = write(item, depth + 1) end
   for _, name in ipairs(sorted_names(value)) do
      parts[#parts + 1] = value[name] and name .. " = " .. write(value[name], depth + 1) or nil
   end
   if depth >= 2 then return "{ " .. table.concat(parts, ", ") .. " }" end
   local indent = "\n" .. ("   "):rep(depth)
   return "{" .. indent .. "   " .. table.concat(parts, "," .. indent .. "   ") .. indent .. "}"
end

local function text_of(case) return "return " .. write(case, 0) .. "\n" end
local function read(text) return assert(loadstring(text))() end

--- @param is_cut boolean whether the live run has two jobs, with a stream between them
--- @return string case
function M.make(seed, is_cut)
   math.randomseed(seed)
   local case = {
      seed = seed, edition = random(4) == 1 and 1 or 2, is_timed = random(5) > 1,
      delay_ms = ({ 0, 3000, 30000 })[random(3)], idle_ms = random(3) > 1 and 10000 or nil,
   }
   local needs = chains.make(case)
   while is_cut and not chains.cut(case, needs) do needs = chains.make(case) end
   histories.add(case, needs)
   return text_of(case)
end

--- Each of these lists the ways to make a case smaller, as functions that change it. One that
--- returns false has made no valid case.

local function without_steps(case, add)
   for i = 1, #case.steps > 1 and not case.cut and #case.steps or 0 do
      add(function(c)
         local before = chains.finish(c)
         table.remove(c.steps, i)
         local needs = chains.finish(c)
         for need, is_needed in pairs(needs or {}) do
            if is_needed and not before[need] then return false end
         end
         return needs ~= nil
      end)
   end
end

local function without_records(case, add)
   local size = #case.records
   while size >= 1 do
      local length = size
      for from = #case.records - length + 1, 1, -length do
         add(function(c)
            for _ = 1, length do table.remove(c.records, from) end
         end)
      end
      size = size == 1 and 0 or math.ceil(size / 2)
   end
end

local function without_rounds(case, add)
   for i = #case.rounds, 1, -1 do
      add(function(c)
         if not table.remove(c.rounds, i) then return false end
         for _, record in ipairs(c.records) do
            record.round = record.round >= i and record.round - 1 or record.round
         end
      end)
      add(function(c) c.rounds[i] = c.rounds[i] and { wait_ms = c.rounds[i].wait_ms } end)
   end
end

local function without_variations(case, add)
   for _, name in ipairs { "has_rocksdb", "is_slow" } do
      add(function(c) c[name] = nil end)
   end
   for i in ipairs(case.lanes) do
      add(function(c) c.lanes[i].packs = 0 end)
      add(function(c) c.lanes[i].cuts_lines = nil end)
      add(function(c)
         c.lanes[i].way, c.lanes[i].packs = "append", 0
      end)
   end
   for _, name in ipairs { "a", "b" } do
      add(function(c) c.options[name] = c.options[name]:gsub("^max_.-, ", "") end)
   end
end

local WAYS = { without_steps, without_rounds, without_records, without_variations }

--- @param fails fun(text: string): boolean
--- @return string case
function M.shrink(text, fails)
   local before
   while text ~= before do
      before = text
      for _, way in ipairs(WAYS) do
         way(read(text), function(change)
            local case = read(text)
            local smaller = change(case) ~= false and text_of(case)
            if smaller and smaller ~= text and fails(smaller) then text = smaller end
         end)
      end
   end
   return text
end

return M
