--- `tidemill state` prints the states of keys. state_edits.lua changes and exports them.
local engine = require "tidemill.engine"
local json = require("tidemill.values.records").json
local decimals = require "tidemill.values.decimals"
local exact_rows = require "tidemill.tools.exact_rows"
local printing = require "tidemill.tools.printing"
local rooms = require "tidemill.api.rooms"

local M = {}

local LIMIT_MAX = 10000 -- as in engine/observe/inspect/state.c

--- Replace {"$decimal": "1.5"} by its decimal, and with `are_all` also each number.
---@param key any
---@param are_all boolean?
---@return any
local function with_decimals(key, are_all)
   if type(key) == "number" and are_all then return decimals.make(key) end
   if type(key) ~= "table" then return key end
   if key["$decimal"] then return decimals.make(key["$decimal"]) end
   for i, part in ipairs(key) do key[i] = with_decimals(part, are_all) end
   return key
end

--- Read a key as `tidemill state` prints keys: "ann", 5, true, ["a",1]. Other text stays a string.
---@param text string
---@param are_decimals boolean? its numbers are decimals
---@return any
local function printed_key(text, are_decimals)
   local ok, value = pcall(are_decimals and exact_rows.as_written or json.decode, text)
   if ok then ok, value = pcall(with_decimals, value, are_decimals) end
   if ok and value ~= nil then return value end
   return text
end

--- @param with_held boolean? a key that has only held records counts too
local function has_state(options, key, with_held)
   local answer = engine.ask(options.data, "state",
      { operator = options.operator, key = key, held = with_held })
   return answer and answer[1]
end

--- The key of a text whose numbers are decimals, if that has a state and the numbers have none.
---@param options table
---@param text string
---@return any
function M.decimal_key(options, text)
   local key = printed_key(text, true)
   return exact_rows.has_decimal(key) and not has_state(options, printed_key(text), true)
      and has_state(options, key, true) and key or nil
end

--- Ask the job. An instance of a cluster warns if the list lacks the keys of other instances.
local function ask_all(options, method, request)
   return engine.ask(options.data, method, request, function(warning)
      if not options.is_partial then engine.log("warn", warning) end
      options.is_partial = true
   end)
end

--- The key of --after. `42` is the number, unless only the text "42" has a state.
local function key_after(options)
   local text = options.after
   local key = M.decimal_key(options, text) or printed_key(text)
   local is_text = type(key) ~= "string" and not has_state(options, key)
      and has_state(options, text)
   return is_text and text or key
end

--- Ask for the state of the key as typed. If that has no state, read the key as JSON and ask again.
--- @param with_held boolean? keys that have only held records count too
local function ask_state(options, with_held)
   local request = { operator = options.operator, limit = options.limit, key = options.key,
      held = with_held, after = options.after and key_after(options),
      readable = options.is_readable }
   local answer, err, code = ask_all(options, "state", request)
   request.key = options.key and printed_key(options.key)
   if answer and answer[1] or request.key == options.key then return answer, err, code end
   request.key = M.decimal_key(options, options.key) or request.key
   -- Also after an error: in a cluster, another instance may have the key in this form.
   local other, its_err, its_code = engine.ask(options.data, "state", request)
   if other and not other[1] then return answer, err, code end
   return other, its_err, its_code
end

--- A room may show its operators in its own way. Its code for "inspecting" has:
---
---     question     the name of its question (engine/observe/inspect/question.h)
---     print_state  function(printing, answer, options), for an answer whose list has an item
---     state_help   a sentence for the help of `tidemill state`
---     print_stats  function(printing, operators), which adds lines to `tidemill stats`
---
--- @return boolean whether a room has printed. A job of an older program may not know the question
local function print_by_room(options)
   if options.key or options.after then return false end
   local request = { operator = options.operator, limit = options.limit }
   for _, room in ipairs(rooms.code "inspecting") do
      local answer = ask_all(options, room.question, request)
      if answer and answer[room.question] and answer[room.question][1] then
         room.print_state(printing, answer, options)
         return true
      end
   end
   return false
end

local NON_FINITE = { [math.huge] = "Infinity", [-math.huge] = "-Infinity" }

--- Replace the numbers that JSON does not have by their names, at any depth.
---@param t table
local function name_non_finite(t)
   for key, v in next, t do
      if type(v) == "table" then name_non_finite(v) end
      if type(v) == "number" then t[key] = v ~= v and "NaN" or NON_FINITE[v] or v end
   end
end

--- What a key has beside its value, such as timers, is a third column.
local function show_states(states, as_json)
   local rows = {}
   name_non_finite(states)
   for i, s in ipairs(states) do
      rows[i] = { s.key, s.value == nil and "-" or json.encode(s.value),
         s.more and json.encode(s.more) }
      if as_json then
         local all = s.more or {}
         all.key, all.value = exact_rows.reduced(s.key), s.value
         printing.json(all)
      end
   end
   if not as_json then printing.columns(rows) end
end

--- If the command names no operator, the job chooses among those with state.
--- @return string? the chosen operator, string? a text that lists the other operators
local function find_others(options)
   local list = not options.operator and engine.ask(options.data, "state", { operators = true })
   local chosen, others = nil, {}
   for _, o in ipairs(list or {}) do
      local name = o.operator and json.encode(o.operator)
      if o.is_default then chosen = name else others[#others + 1] = name end
   end
   if not (chosen and others[1]) then return nil end
   return chosen, "name another operator to see its state: " .. table.concat(others, ", ")
end

--- If no key has a state, show the keys that have only held records.
local function find_states(options)
   local answer, err, code = ask_state(options)
   if answer and #answer == 0 and not options.after then return ask_state(options, true) end
   return answer, err, code
end

--- The same, for a person. A job of an earlier release does not know `readable`, so ask for that
--- only if the first answer is in the form for programs, or too long.
---@param options table
local function find_readable_states(options)
   local answer, err, code = find_states(options)
   options.is_readable = answer and answer[1] and answer[1].is_raw
      or err and (err:find("too large to be shown") or err:find("answer has more than")) and true
   if not options.is_readable then return answer, err, code end
   return find_states(options)
end

local function describe_nothing(options)
   if options.is_partial then return "the other shards have no state to show" end
   return options.key and "there is no state of " .. options.key
      or options.after and "there are no more" or "there is no state yet"
end

local function print_states(options)
   local chosen, others = find_others(options)
   local answer, err, code = (options.json and find_states or find_readable_states)(options)
   if not answer then return code, err end
   if #answer > 0 then
      if chosen then engine.log("info", ("this is the state of %s; %s"):format(chosen, others)) end
      show_states(answer, options.json)
      return 0
   end
   local text = describe_nothing(options)
   return options.key and 1 or 0, chosen and ("%s in %s; %s"):format(text, chosen, others) or text
end

--- `tidemill state JOB [OPERATOR [KEY]]`
function M.state(options)
   if options.limit and options.limit > LIMIT_MAX then
      engine.log("info", "--limit gives at most 10,000 states; go on with --after, or use --export")
   end
   if print_by_room(options) then return 0 end
   return print_states(options)
end

return M
