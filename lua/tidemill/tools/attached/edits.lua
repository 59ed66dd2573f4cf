--- The functions of `tidemill attach` that edit state and retry dead letters. An edit is a line of
--- an import, whose JSON loses nothing of a Lua value (docs/reference/state-edits.md).
local engine = require "tidemill.engine"
local joined_tables = require "tidemill.tools.joined_tables"
local records = require "tidemill.values.records"

local M = {}

local function exact_json(called, what, value)
   local ok, packed = pcall(records.pack_request, value)
   if not ok then error(("%s: this %s cannot be stored: %s"):format(called, what, packed), 0) end
   return engine.exact_json(packed)
end

local function edit(data, called, operator, key, change)
   local text = ('{"key":%s,%s}'):format(exact_json(called, "key", key), change)
   local answer, err = engine.edit_state(data, { operator = operator, text = text })
   if not answer then error(("%s: %s"):format(called, (err:gsub("^line 1: ", ""))), 0) end
   joined_tables.remark(answer)
   for remark in answer.remarks:gmatch("[^\n]+") do engine.log("warn", remark) end
   if answer.summary == "" then
      engine.log("warn", ("%s: %q has no state of the key %s, so nothing was changed")
         :format(called, operator, exact_json(called, "key", key)))
   else
      engine.log("info", ("%s, in batch %.0f"):format(answer.summary, answer.batch))
   end
end

--- Add the functions that change a job's state, or move it, to those of the prompt.
---@param f table<string, function>
---@param data string the job's data directory
---@param run fun(command: string, options: table?, code_max: integer, ...: string?)
function M.add(f, data, run)
   function f.set_state(operator, key, value)
      if type(operator) ~= "string" or key == nil or value == nil then
         error('set_state: write set_state("total", "ann", 5); delete_state removes a key', 0)
      end
      edit(data, "set_state", operator, key, '"set":' .. exact_json("set_state", "value", value))
   end
   function f.delete_state(operator, key)
      if type(operator) ~= "string" or key == nil then
         error('delete_state: write delete_state("total", "ann")', 0)
      end
      edit(data, "delete_state", operator, key, '"delete":true')
   end
   for _, action in ipairs { "import", "export" } do
      local called = action .. "_state"
      f[called] = function(path, operator)
         if type(path) ~= "string" or operator ~= nil and type(operator) ~= "string" then
            error(('%s: write %s("state.jsonl"), or %s("state.jsonl", "total") for one operator')
               :format(called, called, called), 0)
         end
         run("state", { [action] = path }, 0, operator and "--", operator and "job", operator)
      end
   end
   function f.retry(given)
      if given ~= nil and type(given) ~= "table" then
         error("retry: write retry(), or retry { check = true }", 0)
      end
      run("retry", given, 0)
   end
end

--- @param f table<string, function> as M.add has left it
--- @param reader AttachedReader
function M.refuse_in_cluster(f, reader)
   for _, called in ipairs { "set_state", "delete_state", "import_state", "export_state" } do
      local way_on = called == "export_state" and "`tidemill backup` saves the whole state"
         or "send an input record that the script treats as a command"
      local allowed = f[called]
      f[called] = function(...)
         if not reader:in_cluster() then return allowed(...) end
         error(("%s: an instance of a cluster has only some of the keys; %s")
            :format(called, way_on), 0)
      end
   end
end

return M
