--- What `tidemill lint` finds in a job whose streams are `lines` and `values`: codes with their
--- lines, "T101:1 T103:2". What luacheck finds is left out.
local half = require "half"
require "fake_engine"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'local lines, values = job:text_file_stream("in"), job:queue_stream({}) '

return function(text)
   local lint, list = require "tidemill.tools.lint_command", {}
   text = HEAD .. text .. " return job"
   local spec = { path = "job.lua", text = text, args = {}, overrides = {} }
   for _, one in ipairs(half.with_own_strings(lint.check, spec)) do
      if one.code:find("^T") then list[#list + 1] = one.code .. ":" .. one.line end
   end
   return table.concat(list, " ")
end
