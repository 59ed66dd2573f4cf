--- The stage that keeps the rows of a followed table
--- (engine/connectors/postgres/follow/table_stage.h).
local abi = require "tidemill.abi"
local collections = require "tidemill.values.collections"
local latest = require "tidemill.operators.changes.latest"
local narrowing = require "tidemill.operators.changes.narrowing"
local needs = require "tidemill.values.needs"
local positions = require "tidemill.api.positions"
local rows = require "tidemill.operators.changes.rows"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

ffi.cdef [[const char *mill_postgres_give(const struct mill_control *c, uint32_t index,
   const char *text, size_t size, double time_ms, struct buffer *key);]]

local M = { gives_changes = true }

local KEY_BYTES_MAX = 15 * 2 ^ 10

--- Add a table to those that its source follows. One that leads to no output is never described.
---@param followed table of tables.lua
local function subscribe(followed)
   local settings = followed.lines.node.settings
   if followed.number then return end
   positions.follow(settings) -- of no other source: each slot has its own
   followed.number = settings.table_count + 1
   settings.table_count = followed.number
   settings["table." .. followed.number] = followed.name
   settings["columns." .. followed.number] = followed.columns
   settings.rereads = settings.rereads .. "\n" .. followed.name
end

--- The job's nodes with the script's own functions, in place of those that read lines.
---@param job table
---@return table[]
local function readers_of_rows(job)
   local own = {}
   for _, node in ipairs(job.nodes) do
      if not node.reads_table_lines then own[#own + 1] = node end
      for _, time in ipairs(node.followed and node.followed.times or {}) do
         own[#own + 1] = { [type(time[1]) == "string" and "field" or "fn"] = time[1] }
      end
   end
   return own
end

---@param node table
---@param readers table
---@return tidemill.Need
function M.seen_fields(node, readers)
   return node.gives_versions or narrowing.seen_fields(node, readers)
end

--- The columns that the script can see in any copy of a table, each between line ends.
---@param followed table
---@param plan table
---@return string? nil: it may see all
local function fields_read(followed, plan)
   local need = {} ---@type tidemill.Need
   for _, stage in ipairs(plan.stages) do
      if stage.node.followed == followed then
         need = needs.unite(need, stage.node.seen_fields or true)
      end
   end
   for _, time in ipairs(followed.times) do
      need = needs.unite(need, type(time[1]) ~= "string" or { [time[1]] = true })
   end
   if type(need) ~= "table" or need[2] then return nil end
   return (("\n" .. table.concat(collections.sorted_keys(need), "\n") .. "\n"):gsub("%z", ""))
end

--- A table's name in SQL, with which a move between editions asks for its types.
---@param name string
---@return string
local function quoted(name)
   return ('"%s"'):format((name:gsub('"', '""'):gsub("%.", '"."', 1)))
end

---@param node table
---@param plan table
---@return table
function M.describe(node, plan)
   local followed, source = node.followed, node.followed.lines.node.settings
   subscribe(followed)
   if node.gives_versions then followed.lines.node.settings["stamped." .. followed.name] = true end
   return {
      has_state = true, detail = followed.name
         .. (node.gives_versions and " for join_latest" or node.event and " with a time" or ""),
      bound = { advice = "it keeps each row of its table: delete old rows there" },
      readers = readers_of_rows(node.job),
      settings = {
         copy_of = followed.lines.node.target .. " " .. followed.name,
         needs_time = node.event ~= nil, gives_versions = node.gives_versions,
         fields_read = fields_read(followed, plan),
         server = "postgres", url = source.url, password = source.password,
         timeout = source.timeout, relation = quoted(followed.name), has_forms_in_past = true,
         may_lack_facts = not node.gives_versions, -- a release without facts had no such copy
      },
   }
end

---@param linker table
---@return table made
local function make_giver(linker)
   local control, key, text_of = linker.control, rows.new_buffer(KEY_BYTES_MAX), views.text_of
   local function give(line, index, time)
      local text, size = text_of(line)
      local fault = C.mill_postgres_give(control, index, text, size, time, key)
      if fault ~= nil then error(ffi.string(fault), 0) end
   end
   return { give = give }
end

---@param w table the writer of a loop
---@param node table
---@param input integer 1: the lines that have got a time
function M.gather(w, node, _, input)
   w:add("%s(%s, %s, %s)", w:made("table" .. node.id, node, make_giver, "give"), w.value, w.origin,
      input == 1 and w.time or -1)
end

local VERSIONS = {
   write = function(w, node)
      rows.read_time(w, node)
      w:add("local v = {rank = value_of(cells[g.first]), row = value_of(cells[g.first + 1]),")
      w:add("in_snapshot = g.left == 1 or nil}")
   end,
}

---@param node table
---@return table
function M.head(node) return node.gives_versions and VERSIONS or latest.head() end

return M
