--- `tidemill new` makes a folder with a job that runs at once: an example of scripts/ with its
--- tests and its input. Rooms add templates of other things.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

-- The scripts that read files, and where below scripts/ these are.
local INPUTS = {
   ads = "data/ads/", alerts = "data/samples/", logins = "data/logins/",
   billing = "data/billing/", energy = "data/energy/", reconcile = "data/reconcile/",
   oee = "data/oee/",
   devices = "data/devices/", fraud = "data/fraud/", funnel = "data/funnel/", slo = "data/slo/",
   kmeans = "data/points/", logistic_regression = "data/examples/", machines = "data/machines/",
   patients = "data/vitals/", recommend = "data/views/", trades = "data/trades/",
   ssh_logins = "data/ssh/", stock = "data/stock/", webhook_alerts = "data/requests/",
   web_traffic = "data/access/", wordcount = "text/", wordcount_stateful = "text/",
}

--- The names of the examples, sorted.
function M.names() return collections.sorted_keys(INPUTS) end

--- Replace each `from`, which is plain text and not a pattern.
local function replace(text, from, to)
   return (text:gsub(from:gsub("%p", "%%%0"), (to:gsub("%%", "%%%%"))))
end

--- The files of a new job: {[path] = text}.
function M.files_of(name, example)
   local examples = require "tidemill.examples"
   local input = INPUTS[example]
   local script = replace(examples[example .. ".lua"], "scripts/" .. example .. ".lua",
      name .. "/job.lua")
   script = replace(script, 'mill.beside("' .. input, 'mill.beside("input/')
   script = replace(script, "(" .. input, "(input/") -- in the comment at its head
   script = replace(script, ("mill.job(%q"):format(example), ("mill.job(%q"):format(name))
   local files = { [name .. "/job.lua"] = script }
   for path, text in pairs(examples) do
      if path:sub(1, #input) == input then
         files[name .. "/input/" .. path:sub(#input + 1)] = text
      end
   end
   return files
end

--- Write files, and make the folders above them. @return string? err
local function write_all(files)
   local made = {}
   for path, text in pairs(files) do
      for at in path:gmatch("()/") do
         local folder = path:sub(1, at - 1)
         if not made[folder] then
            local ok, err = engine.make_folder(folder)
            if not ok then return "new: " .. err end
            made[folder] = true
         end
      end
      local err = require("tidemill.tools.launch").write_file(path, text)
      if err then return "new: " .. err end
   end
end

--- Make the folder of a job. An existing folder is left as it is.
---@param example string one of M.names()
---@return string? text what to do next, string? err
function M.make(name, example)
   if not options.is_name(name) then
      return nil, ("new: %s is not allowed; a name must be %s"):format(options.show(name),
         options.NAME_RULE)
   end
   local err = write_all(M.files_of(name, example))
   if err then return nil, err end
   return (([[
NAME/job.lua is the job, with its tests; NAME/input/ is a sample of its input.

   tidemill test NAME/job.lua
   tidemill run --once NAME/job.lua
   tidemill run --watch --test NAME/job.lua
]]):gsub("NAME", name))
end

--- What a room declares with `code = { template = MODULE }`.
---@class tidemill.Template
---@field flag string chooses it on the command line
---@field help string
---@field make fun(name: string): table?, string the files and what to do next; or nil, and why

---@return tidemill.Template[]
function M.templates() return rooms.code "template" end

--- The command `tidemill new`.
---@param given table its arguments
---@return string? text what to do next, string? err
function M.main(given)
   for _, template in ipairs(M.templates()) do
      if given[template.flag] then
         if given.from then
            return nil, ("new: give --from or --%s, not both"):format(template.flag)
         end
         local files, text = template.make(given.name)
         if not files then return nil, "new: " .. text end
         local err = write_all(files)
         return not err and text or nil, err
      end
   end
   return M.make(given.name, given.from or "wordcount")
end

return M
