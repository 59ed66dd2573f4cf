--- The option `cluster` of a job. engine/cluster reads the settings that are made here.
local kafka = require "tidemill.api.kafka"
local options = require "tidemill.api.options"

local M = {}

local OPTIONS = kafka.schema {
   id = { type = "any" },
   standby = { type = "boolean", default = false },
   session_timeout = { type = "duration", default = "10s", min = 1000 },
   replicas = { type = "integer", min = 1, max = 100 },
}

function M.settings(job_name, given)
   local checked = options.check("cluster", OPTIONS, given)
   local settings = kafka.settings("cluster", "producer", checked)
   settings.id = kafka.check_topic("cluster: id", checked.id or job_name)
   settings.standby = checked.standby
   settings.session_ms = checked.session_timeout
   settings.replicas = checked.replicas or 0
   return settings
end

return M
