--- `tidemill state` with --set, --delete, --import or --export. The first three are edits: lines of
--- JSON that the engine applies in one batch (engine/command/state_command.h).
local engine = require "tidemill.engine"
local joined_tables = require "tidemill.tools.joined_tables"
local printing = require "tidemill.tools.printing"
local records = require "tidemill.values.records"
local states = require "tidemill.tools.states"

local json = records.json

local M = {}

local ACTIONS = { "set", "delete", "import", "export" }

--- @return string[] the options of ACTIONS that the command line has
function M.actions(options)
   local given = {}
   for _, name in ipairs(ACTIONS) do
      if options[name] then given[#given + 1] = name end
   end
   return given
end

local function is_json(text)
   return (pcall(json.decode, text))
end

local function on_one_line(text)
   return (text:gsub("[\r\n]", " "))
end

--- Return the key as JSON. As in states.lua, the typed text is the key if that text has a state.
--- @return string? key, string? err, integer? code
local function find_key(options)
   local as_text = json.encode(options.key)
   if not is_json(options.key) or options.key == "null" then return as_text end
   local found, err, code = engine.ask(options.data, "state",
      { operator = options.operator, key = options.key })
   if not found then return nil, err, code end
   if found[1] then return as_text end
   local exact = states.decimal_key(options, options.key)
   return exact and engine.exact_json(records.pack_request(exact)) or on_one_line(options.key)
end

local function report(answer, options, say)
   joined_tables.remark(answer)
   for remark in answer.remarks:gmatch("[^\n]+") do say(remark, "warn") end
   if options.json then
      printing.json { batch = answer.batch, set = answer.set, deleted = answer.deleted }
   elseif answer.summary == "" then
      say("no key was changed", "info")
   else
      say(("%s, in batch %.0f"):format(answer.summary, answer.batch), "info")
   end
   return 0
end

local function edit_key(options, say)
   if options.set and not is_json(options.set) then
      return 2, [[state: the value of --set must be JSON, such as 5, '"text"' or '{"count": 5}']]
   end
   local key, err, code = find_key(options)
   if not key then return code, err end
   local change = options.set and '"set":' .. on_one_line(options.set) or '"delete":true'
   local answer
   answer, err, code = engine.edit_state(options.data,
      { operator = options.operator, text = ('{"key":%s,%s}'):format(key, change) })
   if not answer then return code, (err:gsub("^line 1: ", "")) end
   if options.delete and answer.deleted == 0 then
      return 1, "there is no state of " .. options.key
   end
   return report(answer, options, say)
end

local function import(options, say)
   local answer, err, code = engine.edit_state(options.data,
      { operator = options.operator, file = options.import })
   if answer then return report(answer, options, say) end
   if not err:find("^line %d") then return code, err end
   local name = options.import == "-" and "standard input" or options.import
   for mistake in err:gmatch("[^\n]+") do
      say((mistake:gsub("^line (%d+):", function(number) return name .. ":" .. number .. ":" end)))
   end
   return code, "nothing was changed"
end

local function export(options, say)
   local keys, batch, code = engine.export_state(options.data, options.export, options.operator)
   if not keys then return code, batch end
   if options.export ~= "-" then
      say(("%s has %s %s, as after batch %.0f"):format(options.export, printing.count(keys),
         keys == 1 and "key" or "keys", batch), "info")
   end
   return 0
end

--- @param say function(text, level) for messages
--- @return integer exit code, string? why it failed
function M.main(options, say)
   local given = M.actions(options)
   if #given > 1 then return 2, ("state: give --%s or --%s"):format(given[1], given[2]) end
   if options.set or options.delete then
      if options.key then return edit_key(options, say) end
      return 2, ("state: --%s needs a key: tidemill state JOB OPERATOR KEY"):format(given[1])
   end
   if options.key then
      return 2, ("state: --%s is for all keys of an operator; leave the key out"):format(given[1])
   end
   return (options.import and import or export)(options, say)
end

return M
