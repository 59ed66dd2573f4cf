--- The methods that streams have only at the prompt, where the input has an end
--- (docs/internals/prompt.md). A job has them if it has a `prompt`, which M.open makes in each Lua
--- state that runs the session.
local editions = require "tidemill.api.editions"
local endings = require "tidemill.api.questions.endings"
local field_order = require "tidemill.values.field_order"
local options = require "tidemill.api.options"
local steps = require "tidemill.api.questions.steps"
local tallies = require "tidemill.api.questions.tallies"
local totals = require "tidemill.api.questions.totals"

local M = { has_key_order = steps.has_key_order, tallies = tallies, unpack = endings.unpack,
   ALL_ROWS = totals.ALL }

--- The metatable of what describe() and plot() return: {kind =, stream =, options =}.
M.Picture = {}

--- The tables that collect() and first() have returned, as a set.
M.COLLECTED = setmetatable({}, { __mode = "k" })

--- Get the answer to a call that needs its rows at once.
---@param method string
---@param stream table
---@param ... any
---@return string? rows packed
local function ask(method, stream, ...)
   if stream.job.is_planned then
      options.fail("%s: cannot be called in a stream's function; call it before, and keep its "
         .. "result in a variable", method)
   end
   local answer = stream.job.prompt.ask(method, stream, ...)
   if answer.err then error(answer.err, 0) end
   return answer.rows
end

---@param method string
---@param stream table
---@param extra any
---@return any
local function fetch(method, stream, extra)
   if extra ~= nil then
      options.fail("%s: takes no argument; for n rows, write take(n):collect()", method)
   end
   local result = endings.unpack(ask(method, stream))
   if method == "first" then result = result[1] end
   if type(result) == "table" then M.COLLECTED[result] = true end
   return result
end

---@type table<string, function>
M.METHODS = {
   take = steps.take, sort_by = steps.sort_by, select = steps.select, summarize = steps.summarize,
   collect = function(stream, extra) return fetch("collect", stream, extra) end,
   first = function(stream, extra) return fetch("first", stream, extra) end,
   export = function(stream, path, given) ask("export", stream, path, given) end,
   plot = function(stream, given)
      return setmetatable({ kind = "plot", stream = stream, options = given }, M.Picture)
   end,
}

---@class QuestionPrompt
---@field job table
---@field script_nodes integer how many nodes the job had before the first entry
---@field ask fun(method: string, stream: table, ...): { rows: string?, err: string? }
---@field on_end fun()? is called when the session has run
local Prompt = {}
Prompt.__index = Prompt

--- Give a job's streams the methods.
---@param job table
---@param answers table[]|function the recorded answers, or the function that finds an answer
---@return QuestionPrompt
function M.open(job, answers)
   local self, count = setmetatable({ job = job, script_nodes = #job.nodes }, Prompt), 0
   self.ask = type(answers) == "function" and answers or function(_, stream)
      count = count + 1
      if answers[count] then return answers[count].value end
      self.unanswered = self.unanswered or stream
      return { err = "this call has no answer yet" }
   end
   job.prompt = self
   return self
end

--- A job refuses count, top and the like on changing rows. Here they get the current rows.
---@param node table a new one
---@param stream table that it is added to
---@return table stream
function Prompt.input_for(node, stream)
   local changes = (node.combines_batch or node.ranks_batch) and stream.node.changes
   local is_refused = changes and (not changes.is_released or changes.is_corrected
      or editions.is_strict(stream.job.edition))
   return is_refused and not node.reads_changes and stream:updates() or stream
end

--- mill.stream: a stream of a list, or of the arguments.
---@return table stream
function Prompt:stream_of(...)
   local rows = {}
   for i, row in pairs(select("#", ...) == 1 and type(...) == "table" and ... or { ... }) do
      rows[i] = field_order.to_view(row)
   end
   return self.job:queue_stream { rows }
end

--- Run an entry up to its first call that has no answer yet.
---@param entry function
---@return table stream that of the call
function Prompt:run_to_question(entry)
   local _, err = pcall(entry)
   return self.unanswered or error(type(err) == "string" and err or "the entry did something else "
      .. "when it ran again; put the stream into a variable first", 0)
end

--- End the script of a session.
---@param ending any[] a function of endings.lua by name, and its further arguments
---@param stream table
---@return table job
function Prompt:finish(ending, stream)
   if self.on_end then self.on_end() end
   local job = endings[ending[1]](stream, unpack(ending, 2))
   for i = self.script_nodes + 1, #job.nodes do -- their lines are not in the script's file
      job.nodes[i].line = job.nodes[i].line:gsub("^.*:", "prompt:")
   end
   return job
end

return M
