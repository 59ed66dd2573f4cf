--- Runs a job on as much of its input as the first rows of its first output need, and shows them.
local engine = require "tidemill.engine"
local exact_rows = require "tidemill.tools.exact_rows"
local field_summary = require "tidemill.tools.field_summary"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local records = require "tidemill.values.records"
local steps = require "tidemill.compile.steps"

local M = {}

local ROWS_MAX = 10
local LOOK_S = 0.5 -- how long to look for rows, if few records give any
local DESCRIBE_S = 3 -- the same for all the rows of `describe`
local FIELDS_ROWS_MAX = 200 -- rows in which Tab looks: few records may have an inner field
local SORT_MAX = 10000
local ROWS_BYTES_MAX = 4 * 2 ^ 20 -- of a batch; a function may emit without end

--- How much a batch reads: a stream's first rows come from little. Operators that collect a batch
--- get more, and all of a file if their results are shown.
M.BATCH, M.COLLECTED_BATCH, M.WHOLE_BATCH = "64KiB", "1MiB", "1048576GiB"

--- How many rows `describe` looks at.
M.DESCRIBED_ROWS = SORT_MAX

--- Whether a job's rows are only right if it reads all of its files in one batch. Other input has
--- no end, and a lookup gives the same rows for any share of the input.
function M.needs_whole(plan)
   for _, source in ipairs(plan.sources) do
      if not source.node.has_files and source.node.source ~= "queue" then return false end
   end
   for _, stage in ipairs(plan.stages) do
      if not stage.node.asks_server then return true end
   end
   return false
end

local function split_lines(text, list)
   for line in (text or ""):gmatch("([^\n]*)\n") do
      if #list > SORT_MAX then return end -- nobody will see more
      list[#list + 1] = line
   end
end

--- Apply the changes of a batch to the rows that are current.
---@param found table
---@param text string lines [1,ROW] for a row that comes, and [-1,ROW] for one that goes
local function count_rows(found, text)
   local counts, seen = found.counts, found.seen
   for sign, row in text:gmatch("%[(%-?1),([^\n]*)%]\n") do
      if not counts[row] then seen[#seen + 1] = row end
      counts[row] = (counts[row] or 0) + tonumber(sign)
   end
end

--- Make `rows` of the counts, in the order in which they came.
---@param found table
local function list_current(found)
   for _, row in ipairs(found.seen) do
      for _ = 1, math.min(found.counts[row], SORT_MAX + 1 - #found.rows) do
         found.rows[#found.rows + 1] = row
      end
   end
end

--- Whether results come only when windows close.
local function has_windows(plan)
   for _, stage in ipairs(plan.stages) do
      if stage.node.window then return true end
   end
end

--- Whether the rows of a node come from an operator by key, and not in the order of their input.
local function has_key_order(node)
   if not node.keyed then return false end
   while node and not node.stage do node = node.input end
   return node ~= nil and not node.ranks_batch
end

--- Run a batch. @return boolean whether it was the last batch
local function run_batch(launch, found, batches_max)
   local rows, err, ended = launch:step()
   if not rows or ended == "stopped" then error(rows and "stopped" or err, 0) end
   found.batches, found.has_ended = found.batches + 1, ended ~= nil
   if found.batches == batches_max then return true end
   local text = rows[1] or ""
   found.is_cut = found.is_cut or #text > ROWS_BYTES_MAX
   if found.is_cut and found.seen[1] then -- withdrawals of earlier rows may be cut off
      found.has_ended = false
      return true
   end
   if found.changes then count_rows(found, text) else split_lines(text, found.rows) end
   split_lines(rows[2], found.letters)
   found.shown = found.batches
   return found.has_ended
end

---@param plan table
---@param found table
---@return boolean
local function has_results_by_batch(plan, found)
   return #plan.stages > 0 and not found.changes and not has_windows(plan)
end

--- Run batches until there are enough rows. Operators such as reduce_by_key give results for each
--- batch: then the first batch is shown, and the second only tells whether the input had ended.
--- Changing rows get as many batches as there is time for.
local function run_batches(launch, plan, found, wanted)
   local until_s = engine.clock() + (wanted > ROWS_MAX and DESCRIBE_S or LOOK_S)
   local batches_max = has_results_by_batch(plan, found) and 2 or math.huge
   while not run_batch(launch, found, batches_max) do
      local is_late = found.batches > 1 and engine.clock() > until_s
      local may_be_all = found.is_whole and batches_max == 2 -- the second batch tells
      if not may_be_all and (#found.rows > wanted or is_late) then break end
   end
end

--- Sort pairs by key, and rows of windows by window first.
local function sort_by_key(rows)
   if #rows > SORT_MAX then return end
   local keys, windows = {}, {}
   for _, row in ipairs(rows) do
      local key, _, window = unpack(records.json.decode(row), 1, 3)
      keys[row] = type(key) == "table" and records.json.encode(key) or key
      windows[row] = type(window) == "table" and window.start_ms or 0
   end
   table.sort(rows, function(a, b)
      if windows[a] ~= windows[b] then return windows[a] < windows[b] end
      local x, y = keys[a], keys[b]
      if type(x) ~= type(y) then return type(x) < type(y) end
      if x == y or type(x) ~= "string" and type(x) ~= "number" then return a < b end
      return x < y
   end)
end

--- @return string? the kind of a source whose records others send
local function find_received(plan)
   for _, source in ipairs(plan.sources) do
      if source.node.is_received then return source.node.kind end
   end
end

--- Run a job that was prepared (tools/launch.lua).
---@param how table? {rows = how many are wanted, is_whole = whether a batch has all of its files}
---@return table {rows = list of JSON, letters = the same, of records that failed,
--- shape = as in grid.lua, has_ended = whether this was all input, batches =, is_lazy =,
--- received = a source for which there are no rows, because only a running job gets its records}
function M.take(launch, plan, jit_off, how)
   how = how or {}
   local received = find_received(plan)
   if received then return { rows = {}, letters = {}, received = received } end
   local output = plan.outputs[1].node
   local node = output.counts_rows_of or output.input
   local found = {
      rows = {}, letters = {}, batches = 0, shown = 0, is_lazy = #plan.stages == 0,
      shape = steps.shape_of(node),
      batch_bytes = plan.options.batch_bytes, has_files = plan.sources[1].node.has_files,
      is_whole = how.is_whole, has_whole_windows = how.is_whole and has_windows(plan),
      changes = output.counts_rows_of ~= nil, counts = {}, seen = {},
   }
   -- Called by pcall itself, so that a message does not begin with a line of this file.
   local ok, err = pcall(launch.open, launch, {
      capture = true, once = true, virtual_clock = true, hear_signals = true, jit_off = jit_off,
      rows_max = ROWS_BYTES_MAX, show_status = how.is_whole,
   })
   if ok then ok, err = pcall(run_batches, launch, plan, found, how.rows or ROWS_MAX) end
   launch:close()
   if not ok then error(err, 0) end
   list_current(found)
   if has_key_order(node) then sort_by_key(found.rows) end
   return found
end

--- The names of the fields that the first rows have; of pairs, the values.
---@param path table? list of names and numbers: the fields of what is there in each row
function M.fields(found, path)
   local names, seen = {}, {}
   for i = 1, math.min(#found.rows, FIELDS_ROWS_MAX) do
      local row = records.json.decode(found.rows[i])
      if found.shape ~= "records" then row = row[2] end
      for _, step in ipairs(path or {}) do row = type(row) == "table" and row[step] end
      for name in next, type(row) == "table" and row or {} do
         if type(name) == "string" and not seen[name] then
            seen[name] = true
            names[#names + 1] = name
         end
      end
   end
   return names
end

--- Say how much of the input was read.
local function read_text(found)
   if not found.has_files then return " so far" end
   if found.is_whole then return ", from what the source's own limit lets a batch read" end
   local kib = found.shown * found.batch_bytes / 1024
   return kib < 1024 and (", from the first %d KiB of the input"):format(kib)
      or (", from the first %d MiB of the input"):format(kib / 1024)
end

local function count_text(found)
   local count = #found.rows
   local has_more = count > ROWS_MAX
   local text = has_more and ("the first %d rows"):format(ROWS_MAX)
      or count == 1 and "1 row" or ("%s rows"):format(count == 0 and "no" or count)
   local is_all = found.has_ended or has_more and (found.is_lazy or found.has_whole_windows)
   return is_all and text or text .. read_text(found)
end

local REASONS_MAX = 3

-- What a person can do about reasons that are common with files.
local REMEDIES = {
   ["needs numbers, not a string"] =
      'a column is read as numbers with the option types = { ["its name"] = "number" }',
   ["returned a key without a value"] =
      "these records have no such value: take `or 0` after it, or filter them out before",
}

--- A reason without the value that it shows.
local function kind_of(reason) return reason:match("^needs numbers, not a string") or reason end

--- Say why records failed: the count and the first record for each reason.
local function add_letters(lines, letters, describe)
   local reasons, counts = {}, {}
   for _, text in ipairs(letters) do
      local letter = records.json.decode(text)
      local kind = kind_of(letter.reason)
      local is_new = not counts[kind] and #reasons < REASONS_MAX
      reasons[#reasons + 1] = is_new and letter or nil
      counts[kind] = (counts[kind] or 0) + 1
   end
   for _, letter in ipairs(reasons) do
      local kind = kind_of(letter.reason)
      local count = counts[kind]
      lines[#lines + 1] = ("%d record%s failed: %s"):format(count, count == 1 and "" or "s",
         describe(letter.reason))
      if REMEDIES[kind] then lines[#lines + 1] = "   " .. REMEDIES[kind] end
      if letter.record ~= nil then
         lines[#lines + 1] = "the first one: " .. inspect.show(letter.record)
      end
   end
end

local OTHER_ENCODING =
   'strings with \\xe4 are not UTF-8: the option encoding reads files of such text'

--- Whether some of the first rows have bytes that are not UTF-8. Their JSON shows them as \\xe4.
local function has_other_encoding(rows, count)
   for i = 1, count do
      if rows[i]:find("\\\\x[89a-f]%x") then return true end
   end
   return false
end

--- @param found table of M.take
--- @param width integer of the terminal
--- @param describe function(message) -> text: an error with its place
--- @return table lines
function M.lines(found, width, describe)
   if found.received then
      return {
         ("(no rows: %s gets records only while the job runs)"):format(found.received),
         'Try the steps on a sample: mill.stream{...} or mill.file("sample.csv").',
         'In `tidemill attach NAME`, past(stream, "10m") has the rows of the running job.',
      }
   end
   local rows, lines, left_out = {}, {}, {}
   for i = 1, math.min(#found.rows, ROWS_MAX) do rows[i] = exact_rows.as_written(found.rows[i]) end
   if #rows > 0 then
      lines, left_out = grid.lines(rows, found.shape, width, function(i, object)
         return grid.fields_in_order(found.rows[i], object)
      end)
   end
   lines[#lines + 1] = "(" .. count_text(found) .. ")"
   if #left_out > 0 then
      lines[#lines + 1] = "no room for: " .. inspect.clean(table.concat(left_out, ", "))
   end
   if has_other_encoding(found.rows, #rows) then lines[#lines + 1] = OTHER_ENCODING end
   add_letters(lines, found.letters, describe)
   return lines
end

--- Like M.lines, for `describe`: lists the fields of the rows.
function M.summary_lines(found, width, describe)
   if found.received then return M.lines(found, width, describe) end
   local has_more = #found.rows > M.DESCRIBED_ROWS
   found.rows[M.DESCRIBED_ROWS + 1] = nil
   local count = #found.rows
   local lines = field_summary.lines(found.rows, found.shape, width)
   local is_all = found.has_ended and not has_more and not found.is_cut
   lines[#lines + 1] = count == 0 and "(" .. count_text(found) .. ")"
      or ("(of %s%d row%s)"):format(is_all and "" or "the first ", count, count == 1 and "" or "s")
   add_letters(lines, found.letters, describe)
   return lines
end

return M
