--- The option `cluster` of a job. engine/cluster reads the settings that are made here.
local kafka = require "tidemill.api.kafka"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

local OPTIONS = rooms.group "cluster"

function M.settings(job_name, given)
   local checked = options.check("cluster", OPTIONS, given)
   local settings = kafka.settings("cluster", "producer", checked)
   settings.id = checked.id or job_name
   options.check_id("cluster", settings.id)
   settings.standby = checked.standby
   settings.session_ms = checked.session_timeout
   settings.replicas = checked.replicas or 0
   return settings
end

return M
