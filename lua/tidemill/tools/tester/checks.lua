--- Compares what a test expects with what has come, and says in which way they differ.
---
--- `came` has the rows since the last step that looked at them, by output. The two outputs after
--- the script's outputs are the dead letters and the late records. `came.skipped` has the failed
--- records of a job that keeps no dead letters. `came.tables` has the current rows of the outputs
--- whose table a step expects.
local abi = require "tidemill.abi"
local exact_rows = require "tidemill.tools.exact_rows"
local literal = require "tidemill.tools.literal"
local marks = require "tidemill.values.marks"
local matching = require "tidemill.tools.matching"
local output_table = require "tidemill.tools.tester.output_table"
local records = require "tidemill.values.records"
local rows_module = require "tidemill.tools.tester.rows"
local spelling = require "tidemill.values.spelling"
local step_names = require "tidemill.api.step_names"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local json = records.json

local M = {}

local SHOWN_MAX = 3 -- reasons of records that failed
local ROUNDING = { "1e-12", "1e-9", "1e-6" }

--- JSON of a value, as an output would write it; but equal numbers have one text.
local function to_json(launch, value)
   local b = ffi.cast("struct buffer *", launch:value())
   C.mill_buffer_clear(b)
   values.json(b, spelling.plain(value, marks.null), 1)
   C.mill_json_end(b)
   return launch:value_text()
end

--- How rows are read. All their digits count if a decimal is expected; else a Lua number's.
---@param expected any
---@return fun(row: string): any
local function decoder_for(expected)
   return exact_rows.has_decimal(expected) and exact_rows.reduced or json.decode
end

--- Rows written as to_json writes values: without blanks, with sorted names.
local function in_one_form(launch, rows, decode)
   local out = {}
   for i, row in ipairs(rows) do
      local ok, value = pcall(decode, row)
      out[i] = ok and to_json(launch, value) or row
   end
   return out
end

--- The texts of expected values, in which 19.90 is 19.9.
---@param launch userdata
---@param list any[]
---@return string[]
local function to_rows(launch, list)
   local texts = {}
   for i, value in ipairs(list) do texts[i] = to_json(launch, value) end
   return exact_rows.has_decimal(list) and in_one_form(launch, texts, exact_rows.reduced) or texts
end

--- The reasons for which records were left out, each once.
local function add_reasons(out, letters, what)
   local counts, reasons = {}, {}
   for _, text in ipairs(letters or {}) do
      local letter = json.decode(text)
      local reason = ("%s: %s"):format(letter.operator, letter.reason)
      if not counts[reason] then reasons[#reasons + 1] = reason end
      counts[reason] = (counts[reason] or 0) + 1
   end
   for i = 1, math.min(#reasons, SHOWN_MAX) do
      local n = counts[reasons[i]]
      out[#out + 1] = ("  %d %s %s: %s"):format(n, n == 1 and "record" or "records", what,
         reasons[i])
   end
end

--- Return hints on the cause of a difference.
local function explain(step, wanted, rows, came, output_count)
   local out, in_order = {}, step.expect == "expect_in_order"
   if step.unread_line then
      out[1] = ("  no batch has read the input of %s yet; t:advance() runs one")
         :format(step.unread_line)
   end
   if step.lacks_clock then
      out[#out + 1] = "  in a test, only records move event time; begin it with t:live() to let "
         .. "the clock do so while there is no input"
   end
   add_reasons(out, came.skipped or came[output_count + 1], "failed")
   add_reasons(out, came[output_count + 2], "came late")
   local as_one = "[" .. table.concat(wanted, ",") .. "]"
   for _, row in ipairs(rows) do
      if row == as_one then
         out[#out + 1] = "  this is one row, and rows are a list: " .. literal.write({ step.rows })
         break
      end
   end
   for _, tolerance in ipairs(step.tolerance and {} or ROUNDING) do
      if not rows_module.difference(wanted, rows, in_order, tonumber(tolerance)) then
         out[#out + 1] = ("  the numbers are almost the same: { tolerance = %s } accepts the "
            .. "difference"):format(tolerance)
         break
      end
   end
   return #out > 0 and "\n" .. table.concat(out, "\n") or ""
end

--- Compare with the rows of an output. @return string? how they differ
function M.rows(launch, step, came, output_count)
   local wanted, rows = step.rows, came[step.output] or {}
   if not step.is_json then
      wanted, rows = to_rows(launch, wanted), in_one_form(launch, rows, decoder_for(wanted))
   end
   came[step.output] = {}
   local diff = rows_module.difference(wanted, rows, step.expect == "expect_in_order",
      step.tolerance)
   return diff and ("%s: rows differ (- expected, + actual):\n%s%s"):format(step.line, diff,
      step.is_json and "" or explain(step, wanted, rows, came, output_count))
end

--- Make `came.tables` for the steps of a test.
---@param launch userdata
---@param plan table
---@param steps table[]
---@return table tables by output
function M.new_tables(launch, plan, steps)
   local tables = {}
   local function encode(value) return to_json(launch, value) end
   local expected = {}
   for _, step in ipairs(steps) do
      if step.expect == "expect_table" then
         expected[#expected + 1] = step.rows
         tables[step.output] = output_table.new(plan.outputs[step.output].node, encode,
            decoder_for(expected))
      end
   end
   return tables
end

--- Compare with the current rows of an output.
---@param launch userdata
---@param step table
---@param came table
---@param output_count integer
---@return string? how they differ
function M.table(launch, step, came, output_count)
   local wanted, current = to_rows(launch, step.rows), came.tables[step.output]
   local diff = current:difference(wanted, step.tolerance)
   if not diff then return nil end
   if current:misses_withdrawals() then
      diff = diff .. "\n  this output is not told when a row is withdrawn, so each key keeps its "
         .. "last row; put latest() before it"
   end
   return ("%s: the table differs:\n%s%s"):format(step.line, diff,
      explain(step, wanted, current:rows(), came, output_count))
end

--- @return table? {key =, value =}, string? err
local function ask_state(launch, request)
   local b = ffi.cast("struct buffer *", launch:value())
   C.mill_buffer_clear(b)
   values.pack(b, request)
   local answer, err = launch:state()
   return answer and records.msgpack.decode(answer), err
end

--- Compare with the state of a key. @return string? how it differs
function M.state(launch, step)
   local found, err = ask_state(launch, { operator = step.state, key = step.key, limit = 1 })
   if not found then return ("%s: t:expect_state: %s"):format(step.line, err) end
   local wanted = step.value ~= nil and to_rows(launch, { step.value }) or {}
   local came = found[1] and in_one_form(launch, { to_json(launch, found[1].value) },
      decoder_for(step.value)) or {}
   local diff = rows_module.difference(wanted, came, false, step.tolerance)
   if not diff then return nil end
   if #came == 0 then
      local others = {}
      for i, state in ipairs(ask_state(launch, { operator = step.state, limit = 5 })) do
         others[i] = state.key
      end
      diff = ("%s\n  %s"):format(diff, #others == 0 and "no key has a state"
         or "the key has no state; there are " .. table.concat(others, ", "))
   end
   return ("%s: the state of %s differs (- expected, + actual):\n%s"):format(step.line,
      to_json(launch, step.key), diff)
end

local OF_LETTER = { record = true, key = true, operator = true, reason = true }

--- Turn an expected record into a table with some of record, key, operator and reason.
local function read_wanted(wanted)
   if type(wanted) ~= "table" or wanted == marks.null or next(wanted) == nil then
      return { record = wanted }
   end
   for name in pairs(wanted) do
      if not OF_LETTER[name] then return { record = wanted } end
   end
   return wanted
end

--- Whether a record equals the wanted record. A record from a JSON source is the text of its line.
local function is_record(launch, wanted, record)
   if type(wanted) == "table" and type(record) == "string" then
      local ok, value = pcall(json.decode, record)
      record = ok and value or record
   end
   return to_json(launch, wanted) == to_json(launch, record)
end

--- A test names an operator by its name, its kind, or the whole label: 'map "clean" at job.lua:7'.
local function is_operator(wanted, label)
   local kind, rest = label:match("^(%S+)(.*)$")
   return wanted == label or wanted == kind or wanted == rest:match('^ "(.-)" at ')
end

--- In both editions, a test may name the step, or the part of it that 0.4.0 named.
local function is_step(wanted, label, operators)
   for _, operator in ipairs(operators) do
      local old = step_names.released_label(operator.node)
      if old and (label == old or label == operator.label)
         and (is_operator(wanted, old) or is_operator(wanted, operator.label)) then
         return true
      end
   end
   return is_operator(wanted, label)
end

local function fits(launch, wanted, letter, operators)
   return (wanted.record == nil or letter.record ~= nil
         and is_record(launch, wanted.record, letter.record))
      and (wanted.key == nil or letter.key ~= nil
         and to_json(launch, wanted.key) == to_json(launch, letter.key))
      and (wanted.operator == nil or is_step(tostring(wanted.operator), letter.operator, operators))
      and (wanted.reason == nil or letter.reason:find(tostring(wanted.reason), 1, true) ~= nil)
end

local function describe(launch, letter)
   local what = letter.record == nil and "the key " .. to_json(launch, letter.key)
      or to_json(launch, letter.record)
   return ("%s (%s: %s)"):format(what, letter.operator, letter.reason)
end

local OF_LETTERS = { dead = { 1, "dead letters" }, late = { 2, "late records" } }

--- Compare with the records that were left out. @return string? how they differ
function M.letters(launch, step, came, output_count)
   local output, what = output_count + OF_LETTERS[step.letters][1], OF_LETTERS[step.letters][2]
   local wanted, letters, out = {}, {}, {}
   for i, given in ipairs(step.list) do wanted[i] = read_wanted(given) end
   for i, text in ipairs(came[output] or {}) do letters[i] = json.decode(text) end
   came[output] = {}
   local partner_of, taken_by = matching.match(#wanted, #letters, function(i, j)
      return fits(launch, wanted[i], letters[j], came.operators or {})
   end)
   for i = 1, #wanted do
      if not partner_of[i] then out[#out + 1] = "  - " .. to_json(launch, step.list[i]) end
   end
   for j, letter in ipairs(letters) do
      if not taken_by[j] then out[#out + 1] = "  + " .. describe(launch, letter) end
   end
   return #out > 0 and ("%s: %s differ (- expected, + actual):\n%s"):format(step.line, what,
      table.concat(out, "\n")) or nil
end

return M
