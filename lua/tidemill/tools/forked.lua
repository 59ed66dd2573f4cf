--- What is different when a fork loads a script (engine/change/fork/forked_script.h).
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local M = {}

-- The libraries that reach outside the engine. `require` gives a script the other three.
local OUTSIDE = { "io", "os", "ffi", "require" }

local function find_outside(allowed)
   for _, name in ipairs(OUTSIDE) do
      if allowed[name] then return name end
   end
end

local function refuse(spec, name)
   spec.refusal = ("%s allows %s, so running its batches again may act outside the job a second "
      .. "time. If that does no harm, add --run-unsafe"):format(spec.path, name)
   error(spec.refusal, 0)
end

--- Return the path by which the job would name a script. Error messages contain the path, and may
--- end up in rows.
local function path_in_job(path, job_path)
   return path == engine.real_path(job_path) and job_path or printing.short_path(path)
end

--- Change a spec of tidemill.compile.script before it is loaded. It gets the field `refusal` if
--- the script needs consent.
---@param fork table {is_again=, has_consent=, job_path=}
---@param known table the script as it ran
function M.adapt(spec, fork, known)
   if fork.is_again then
      spec.time_ms = known.time_ms
   else
      spec.path = path_in_job(spec.path, fork.job_path)
   end
   if fork.has_consent then return end
   local given = find_outside(spec.allow or {})
   if given then refuse(spec, given) end
   function spec.on_allow(name)
      if find_outside { [name] = true } then refuse(spec, name) end
   end
end

--- Why a script's batches may give other rows when they run again. @return string?
function M.doubt(plan, spec)
   local changed = require("tidemill.tools.lint").captured_warnings(plan)[1]
   if changed then return changed end
   local name = find_outside(spec.allowed)
   if name then
      return ("%s allows %s, and what it gets from there is not recorded"):format(spec.path, name)
   end
   return spec.signing_secret and ("the secret %s of mill.hmac has another value here than the "
      .. "job had"):format(spec.signing_secret)
end

return M
