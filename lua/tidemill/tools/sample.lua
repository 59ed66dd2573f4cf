--- Runs a job on as much of its input as the first rows of its first output need, and shows them.
local display = require "tidemill.tools.display"
local engine = require "tidemill.engine"
local inspect = require "tidemill.tools.inspect"
local questions = require "tidemill.api.questions"
local records = require "tidemill.values.records"
local steps = require "tidemill.compile.steps"

local M = {}

local ROWS_MAX = 10
local LOOK_S = 0.5 -- how long to look for rows, if few records give any
local FIELDS_ROWS_MAX = 200 -- rows in which Tab looks: few records may have an inner field
local SORT_MAX = 10000
local ROWS_BYTES_MAX = 4 * 2 ^ 20 -- of a batch; a function may emit without end

--- How much a batch reads: a stream's first rows come from little. Operators that collect a batch
--- get more, and all of a file if their results are shown.
M.BATCH, M.COLLECTED_BATCH, M.WHOLE_BATCH = "64KiB", "1MiB", "1048576GiB"

--- How many rows are shown by default, and how large the rows may be if more are wanted.
M.ROWS_SHOWN, M.BYTES_MAX = ROWS_MAX, 64 * 2 ^ 20

---@class SampleWish
---@field rows integer? how many are wanted, if not the first few
---@field is_exact boolean? aggregates must be of all files
---@field is_one_batch boolean? the rows are only right if one batch reads all input
---@field is_whole boolean? a batch may read all input
---@field open_sink (fun(): fun(text: string))? gets the text of the rows; only the first are kept

--- Find an output by its purpose (api/questions/endings.lua).
---@param plan table
---@param purpose string
---@return table? node
function M.output_for(plan, purpose)
   for _, output in ipairs(plan.outputs) do
      if (output.node.purpose or "rows") == purpose then return output.node end
   end
end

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

local function split_lines(text, list, max)
   for line in text:gmatch("([^\n]*)\n") do
      if #list > max then break end -- nobody will see more
      list[#list + 1] = line
   end
   return list
end

---@param text string
---@return integer
function M.count_lines(text)
   local count, at = 0, text:find("\n", 1, true)
   while at do count, at = count + 1, text:find("\n", at + 1, true) end
   return count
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

--- Make the reader of a step. It counts all lines of each output, and keeps their beginning.
---@param plan table
---@param found table
---@return fun(output: integer, text: string) reader
---@return fun(purpose: string): string, integer, boolean lines_of their text, number, and is_cut
local function make_reader(plan, found)
   local parts = {}
   return function(output, text)
      local purpose = output > #plan.outputs and ({ "letters", "late" })[output - #plan.outputs]
         or plan.outputs[output].node.purpose or "rows"
      if purpose == "rows" and found.sink then
         if not found.rows[1] then split_lines(text, found.rows, SORT_MAX) end
         return found.batches == 0 and found.sink(text)
      end
      local part = parts[purpose] or { size = 0, count = 0 }
      parts[purpose], part.count = part, part.count + M.count_lines(text)
      part.is_cut = part.size > (purpose == "rows" and found.bytes_max or ROWS_BYTES_MAX)
      if not part.is_cut then part[#part + 1], part.size = text, part.size + #text end
   end, function(purpose)
      local part = parts[purpose] or { count = 0 }
      return table.concat(part):match("^.*\n") or "", part.count, part.is_cut
   end
end

--- A `take` that has its rows counts as the end of the input.
local function read_other_outputs(plan, found, lines_of)
   local letters, failed = lines_of("letters")
   split_lines(letters, found.letters, SORT_MAX)
   found.failed, found.late = found.failed + failed, found.late + select(2, lines_of("late"))
   for _, purpose in ipairs { "head", "count", "columns" } do
      found.others[purpose] = split_lines(lines_of(purpose), {}, 1)
   end
   local head = M.output_for(plan, "head")
   if head and tonumber(found.others.head[1]) == head.head_count then found.has_ended = true end
end

--- Run a batch. @return boolean whether it was the last batch
local function run_batch(launch, plan, found, batches_max)
   local reader, lines_of = make_reader(plan, found)
   local ok, err, ended = launch:step(reader)
   if not ok or ended == "stopped" then error(ok and "stopped" or err, 0) end
   found.batches, found.has_ended = found.batches + 1, ended ~= nil
   local text, _, is_cut = lines_of("rows")
   if found.batches == batches_max then return true end
   found.is_cut = found.is_cut or is_cut
   if found.is_cut and found.seen[1] then -- withdrawals of earlier rows may be cut off
      found.has_ended = false
      return true
   end
   if found.changes then count_rows(found, text) else split_lines(text, found.rows, found.max) end
   read_other_outputs(plan, found, lines_of)
   found.shown = found.batches
   return found.has_ended or is_cut and found.is_lazy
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
local function run_batches(launch, plan, found, how)
   local until_s = engine.clock() + LOOK_S
   local batches_max = (how.is_one_batch or has_results_by_batch(plan, found)) and 2 or math.huge
   local may_be_all = how.is_one_batch or how.is_whole and batches_max == 2 -- the second tells
   while not run_batch(launch, plan, found, batches_max) do
      local is_late = found.batches > 1 and engine.clock() > until_s
      if not may_be_all and (#found.rows > (how.rows or ROWS_MAX) or is_late) then break end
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

--- @return table? the node of a source whose records others send
local function find_received(plan)
   for _, source in ipairs(plan.sources) do
      if source.node.is_received then return source.node end
   end
end

--- The clock of a sample begins at 0, unless its script compares times with it.
---@param plan table
---@return number? ms
local function clock_start_of(plan)
   for _, text in ipairs(plan.texts) do
      if text:find "mill%.passed" or text:find "mill%.today" or text:find ":stamp%f[%W]" then
         return os.time() * 1000
      end
   end
end

local function run(launch, plan, found, how, jit_off)
   -- Called by pcall itself, so that a message does not begin with a line of this file.
   local ok, err = pcall(launch.open, launch, {
      mode = "sample", hear_signals = true, jit_off = jit_off, show_status = how.is_whole,
      clock_start = clock_start_of(plan),
   })
   if ok then ok, err = pcall(run_batches, launch, plan, found, how) end
   launch:close()
   -- The user does not know that sort_by runs in a transform.
   if not ok then error(tostring(err):match("sort_by: no row [^\n]*fields") or err, 0) end
end

--- Run a job that was prepared (tools/launch.lua).
---@param how SampleWish?
---@return table {rows = list of JSON, letters = the same, of records that failed,
--- shape = as in grid.lua, has_ended = whether this was all input, batches =, is_lazy =,
--- failed, late = counts of records, others = the lines of further outputs by purpose,
--- is_cut = rows are missing because of their size,
--- received = a source for which there are no rows, because only a running job gets its records}
function M.take(launch, plan, jit_off, how)
   how = how or {}
   local received = find_received(plan)
   if received then return { rows = {}, letters = {}, received = received } end
   local output = M.output_for(plan, "rows")
   local node = output.counts_rows_of or output.input
   local found = {
      rows = {}, letters = {}, batches = 0, shown = 0, is_lazy = #plan.stages == 0,
      shape = steps.shape_of(node),
      batch_bytes = plan.options.batch_bytes, has_files = plan.sources[1].node.has_files,
      is_whole = how.is_whole, has_whole_windows = how.is_whole and has_windows(plan),
      changes = output.counts_rows_of ~= nil, counts = {}, seen = {}, others = {}, failed = 0,
      late = 0, max = math.max(how.rows or 0, SORT_MAX), has_window = output.has_window,
      bytes_max = how.rows and M.BYTES_MAX or ROWS_BYTES_MAX,
      sink = how.open_sink and how.open_sink(),
   }
   run(launch, plan, found, how, jit_off)
   list_current(found)
   if questions.has_key_order(node) then sort_by_key(found.rows) end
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
function M.read_text(found)
   if not found.has_files then return " so far" end
   if found.is_whole then return ", from what the source's own limit lets a batch read" end
   local kib = found.shown * found.batch_bytes / 1024
   return kib < 1024 and (", from the first %d KiB of the input"):format(kib)
      or (", from the first %d MiB of the input"):format(kib / 1024)
end

local function count_text(found, shown)
   local count = math.min(#found.rows, shown)
   local has_more = #found.rows > shown or found.is_cut
   local text = has_more and ("the first %d rows"):format(count)
      or ({ [0] = "no rows", "1 row" })[count] or count .. " rows"
   local is_all = found.has_ended or has_more and (found.is_lazy or found.has_whole_windows)
   return is_all and text or text .. M.read_text(found)
end

local REASONS_MAX = 3

-- What a person can do about reasons that are common with files.
local REMEDIES = {
   ["needs numbers, not a string"] =
      'a column is read as numbers with the option types = { ["its name"] = "decimal" }',
   ["returned a key without a value"] =
      "these records have no such value: take `or 0` after it, or filter them out before",
}

--- A reason without the value that it shows.
local function kind_of(reason) return reason:match("^needs numbers, not a string") or reason end

---@param letters string[]
---@return table[] reasons the first letter of each of the first few kinds
---@return table<string, integer> counts by kind
local function count_reasons(letters)
   local reasons, counts = {}, {}
   for _, text in ipairs(letters) do
      local letter = records.json.decode(text)
      local kind = kind_of(letter.reason)
      local is_new = not counts[kind] and #reasons < REASONS_MAX
      reasons[#reasons + 1] = is_new and letter or nil
      counts[kind] = (counts[kind] or 0) + 1
   end
   return reasons, counts
end

--- Say why records failed: the count and the first record for each reason.
---@param found table
---@param describe fun(message: string): string
---@return string[] lines
function M.failures(found, describe)
   local lines, listed = {}, 0
   local reasons, counts = count_reasons(found.letters)
   for _, letter in ipairs(reasons) do
      local kind = kind_of(letter.reason)
      local count = counts[kind]
      listed = listed + count
      lines[#lines + 1] = ("%s%d record%s failed: %s"):format(
         found.failed > #found.letters and "at least " or "", count, count == 1 and "" or "s",
         describe(letter.reason))
      if REMEDIES[kind] then lines[#lines + 1] = "   " .. REMEDIES[kind] end
      if letter.record ~= nil then
         lines[#lines + 1] = "the first one: " .. inspect.show(letter.record)
      end
   end
   lines[#lines + 1] = found.failed > listed and ("%d records failed in all"):format(found.failed)
      or nil
   lines[#lines + 1] = found.late > 0 and ("late records: %d; a larger max_delay of event_time "
      .. "includes them"):format(found.late) or nil
   return lines
end

---@param lines string[]
---@param found table
---@param describe fun(message: string): string
function M.add_failures(lines, found, describe)
   for _, line in ipairs(M.failures(found, describe)) do display.note(lines, line) end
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

--- Explain why a source that receives its input has no rows here.
---@param found table
---@return string[] lines
function M.why_no_rows(found)
   local source = found.received
   if (source.settings or {}).has_transactions then
      return {
         ("(no rows: the prompt does not follow %s, as that needs the job's replication slot)")
            :format(source.kind),
         'In `tidemill attach NAME`, past(stream) has the current rows of the running job.',
         'Or try the steps on a copy of the table: mill.file("t.csv"):key_by("id"):latest().',
      }
   end
   return {
      ("(no rows: %s gets records only while the job runs)"):format(source.kind),
      'Try the steps on a sample: mill.stream{...} or mill.file("sample.csv").',
      'In `tidemill attach NAME`, past(stream, "10m") has the rows of the running job.',
   }
end

--- @param found table of M.take
--- @param width integer of the terminal
--- @param describe function(message) -> text: an error with its place
--- @param shown integer? how many rows at most
--- @return table lines
function M.lines(found, width, describe, shown)
   local rows = {}
   shown = shown or ROWS_MAX
   for i = 1, math.min(#found.rows, shown) do rows[i] = found.rows[i] end
   local lines = display.lines(rows, found.shape, width)
   if found.received then
      for _, line in ipairs(M.why_no_rows(found)) do display.note(lines, line) end
      return lines
   end
   display.note(lines, "(" .. count_text(found, shown) .. ")")
   if found.is_lazy and found.has_files and not found.has_ended and #found.rows <= shown then
      display.note(lines, "add :take(10) to search all of the input")
   end
   if has_other_encoding(rows, #rows) then display.note(lines, OTHER_ENCODING) end
   M.add_failures(lines, found, describe)
   return lines
end

return M
