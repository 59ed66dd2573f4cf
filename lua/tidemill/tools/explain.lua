--- `tidemill explain job.lua` prints the graph, the generated code, and what LuaJIT compiled while
--- the job ran on a sample of its input.
local codegen = require "tidemill.compile.codegen"
local command_script = require "tidemill.tools.command_script"
local graph = require "tidemill.compile.graph"
local following = require "tidemill.compile.following"
local kept_fields = require "tidemill.compile.kept_fields"
local launch_module = require "tidemill.tools.launch"
local printing = require "tidemill.tools.printing"
local units = require "tidemill.api.units"

local M = {}

local SAMPLE = "8MiB"

local function print_line(format, ...)
   io.stdout:write(select("#", ...) > 0 and format:format(...) or format, "\n")
end

local function state_text(node)
   if node.combine == "summary" then return node.kind .. ", in C" end
   if not node.combine or node.combine == "lua" then
      return (node.version or 1) == 1 and node.kind
         or ("%s, its state in version %d"):format(node.kind, node.version)
   end
   return ("%s by %s, in C"):format(node.kind, node.combine)
end

local function stage_text(stage)
   local text, ttl = state_text(stage.node), stage.node.ttl
   return ttl and ("%s, keys kept %s"):format(text, units.format_duration(ttl)) or text
end

local function end_text(plan, segment)
   local t = segment.terminal
   if t.kind == "stage" then return ("stage %d: %s"):format(t.to, stage_text(plan.stages[t.to])) end
   if t.kind == "output" then
      local node = plan.outputs[t.to].node
      return node.explained and ("%s, %s"):format(node.kind, node.explained) or node.kind
   end
   if t.kind == "state" then return "its state" end
   return ("tee %d"):format(t.to)
end

local function start_text(plan, segment)
   local from = segment.input
   if from.kind == "groups" then return ("stage %d"):format(from.from) end
   if from.kind == "tee" then return ("tee %d"):format(from.from) end
   local node = plan.sources[from.from].node
   local text = node.target == "" and node.kind or ("%s %q"):format(node.kind, node.target)
   if from.kind ~= "words" then return text end
   return ("%s, %s in C"):format(text, tostring(from.node.splitter))
end

local function print_graph(plan)
   print_line("job %q", plan.name)
   print_line("")
   for _, segment in ipairs(plan.segments) do
      local chain = { start_text(plan, segment) }
      for _, operator in ipairs(segment.operators) do chain[#chain + 1] = operator.node.kind end
      if segment.ledger then chain[#chain + 1] = ("ledger %d"):format(segment.ledger) end
      chain[#chain + 1] = end_text(plan, segment)
      print_line("segment %d: %s", segment.id, table.concat(chain, " > "))
   end
end

--- What a stream has, and how long a row can change after the watermark has passed it.
---@param node table
---@return string
local function kind_text(node)
   local changes = node.changes
   if not changes then return "events" end
   if changes.for_ms == math.huge then return "changing rows, for ever" end
   if changes.for_ms == 0 then return "changing rows, until their window closes" end
   return ("changing rows, until %s after their window closes")
      :format(units.format_duration(changes.for_ms))
end

--- If some rows change, print the kind of each stream, and the ledgers.
---@param plan table
local function print_changes(plan)
   local lines, has_changes, needed = {}, false, graph.find_needed(plan.job)
   for _, node in ipairs(plan.job.nodes) do
      if needed[node] and not node.output then
         local line = ("%s gives %s"):format(graph.label(node), kind_text(node))
         if line ~= lines[#lines] then lines[#lines + 1] = line end -- a step may have several nodes
         has_changes = has_changes or node.changes ~= nil
      end
   end
   if not has_changes then return end
   print_line("\n%s", table.concat(lines, "\n"))
   if plan.ledgers[1] then print_line("") end
   for _, ledger in ipairs(plan.ledgers) do
      print_line("ledger %d: what the rows of stage %d (%s) gave to stage %d (%s)%s", ledger.id,
         ledger.producer, plan.stages[ledger.producer].node.kind, ledger.reader,
         plan.stages[ledger.reader].node.kind, following.show(ledger))
   end
   for i, stage in ipairs(plan.stages) do
      local kept = kept_fields.show(stage.node)
      if kept then print_line("stage %d (%s) keeps the fields: %s", i, stage.node.kind, kept) end
   end
end

--- Indent by the nesting of for, if, function and their ends.
local function print_code(lines)
   local depth = 1
   for _, line in ipairs(lines) do
      local opens, closes = 0, 0
      for word in line:gmatch("%f[%w_][%a_]+%f[^%w_]") do
         if word == "for" or word == "if" or word == "function" then opens = opens + 1 end
         if word == "end" then closes = closes + 1 end
      end
      local shown = depth
      if line:match("^else") then shown = depth - 1 end
      if closes > opens then shown = depth - (closes - opens) end
      print_line("%s%s", ("   "):rep(math.max(shown, 0)), line)
      depth = depth + opens - closes
   end
end

local function print_segments(plan)
   for _, segment in ipairs(plan.segments) do
      print_line("")
      if segment.native then
         print_line("-- segment %d runs in C", segment.id)
      else
         print_line("-- segment %d, loaded as one line", segment.id)
         print_code(codegen.generate(plan, segment, false).lines)
      end
   end
end

local function print_compiled(launch, sample, jit_off)
   print_line("")
   print_line("-- what was compiled, on the first %s of the input", sample)
   local ok, err = pcall(function()
      launch:open { mode = "sample", trace = true, jit_off = jit_off }
      local rows, step_err = launch:step()
      if not rows then error(step_err, 0) end
      io.stdout:write(launch:trace_report())
   end)
   launch:close()
   if not ok then print_line("not run: %s", err) end
end

local function refuse(text)
   io.stderr:write("tidemill: ", printing.visible(text), "\n")
   return 2
end

--- Explain a script. @return integer exit code
function M.show(spec, jit_off)
   spec.overrides.batch_bytes = spec.overrides.batch_bytes or SAMPLE
   spec.overrides.workers = "1"
   local ok, launch, plan = pcall(launch_module.prepare, spec)
   if not ok then return refuse(tostring(launch)) end
   print_graph(plan)
   print_changes(plan)
   print_segments(plan)
   print_compiled(launch, spec.overrides.batch_bytes, jit_off)
   return 0
end

--- The command.
function M.main(options)
   local spec, err = command_script.make_spec(options)
   if not spec then return refuse(err) end
   return M.show(spec, options.jit == "off")
end

return M
