--- Loads the script that is to take over in a running job, in a Lua state beside it.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local forked = require "tidemill.tools.forked"
local launch = require "tidemill.tools.launch"

local M = {}

local spec, planned

--- The labels of operators have the script's path, so a file keeps the name that it runs under.
local function path_of(request, known)
   local is_other = request.script and request.script ~= engine.real_path(known.path)
   return is_other and (request.link or request.script) or known.path
end

--- A stored text belongs to the release that it was read from, wherever links lead now.
local function release_of(request, known)
   if request.stored or request.steps then return not request.script and known.canonical or nil end
   return request.release
end

local function find_text(request, known)
   if request.steps then -- of the script that runs
      spec.text, spec.modules, spec.steps = known.text, known.modules, request.steps
   elseif request.stored then
      spec.text, spec.modules, spec.steps = known.text, known.modules, known.steps
   elseif request.texts then
      spec.text, spec.files = request.texts.text, request.texts.files
   else
      local err
      if not engine.is_regular_file(spec.path) then
         error(spec.path .. ": a running job reads its script from a regular file", 0)
      end
      spec.text, err = launch.read_file(spec.path)
      if not spec.text then error(err, 0) end
   end
end

---@param request table what the client asked for: see engine/change/reload/reload.h
---@param known table the script that runs, or a stored version, as tidemill.compile.script takes it
---@return userdata launch, table said {warnings = list of texts, choices = list of {option, name}}
function M.prepare(request, known)
   spec = {
      path = path_of(request, known),
      read_from = release_of(request, known),
      args = request.set or known.args,
      overrides = request.option or known.overrides,
      allow = request.allow and collections.set_of(request.allow) or known.allow,
      time_ms = os.time() * 1000, modules = {}, is_foreign = request.foreign,
      is_offline = request.offline,
   }
   find_text(request, known)
   if request.fork then forked.adapt(spec, request.fork, known) end
   local ok, made, plan = pcall(launch.prepare, spec)
   if spec.refusal then error(spec.refusal, 0) end
   if not ok then error(evaluation.point_into(tostring(made), M.texts()), 0) end
   if spec.missing_secret then error(spec.missing_secret, 0) end
   planned = plan
   if request.fork then
      return made, { doubt = forked.doubt(plan, spec), choices = request.choices }
   end
   local missing = launch.missing_files(plan, spec)
   if missing then error(missing, 0) end
   return made, { warnings = launch.warnings(plan, spec), choices = request.choices }
end

--- Add what `tidemill lint` finds to what prepare() has said.
function M.add_findings(said)
   said.findings = require("tidemill.tools.lint_command").lines(spec, planned)
end

--- Whether the script was refused because --run-unsafe was missing.
function M.is_refused() return spec ~= nil and spec.refusal ~= nil end

--- Return the texts of the script, and of the modules loaded so far, by their paths.
function M.texts()
   local texts = { [spec.path] = spec.text or "" }
   for _, module in pairs(spec.modules) do texts[module.path] = module.text end
   return texts
end

---@return table list of the paths of M.texts()
function M.files() return collections.sorted_keys(M.texts()) end

return M
