--- Turns a source or an output of files into one on S3. connectors/files/folders.lua finds this
--- module by the declaration's `code`.
local options = require "tidemill.api.options"
local s3 = require "tidemill.api.s3"

local M = {}

local PART_BYTES_MAX = 2 ^ 30

---@param what string the method, for messages
---@param node table of a source of files, whose target is the URL
function M.read(what, node)
   node.source, node.reads_folder, node.reads_bucket = "s3", nil, true
   node.written, node.target = node.target, s3.check_url(what, node.target)
   if node.target:find("*", 1, true) then
      options.fail('%s: the URL names a folder; choose its objects with files = "*.json"', what)
   end
   s3.settings(what, node.options, node.settings).poll_ms = node.options.every
end

---@param what string the method, for messages
---@param node table of an output of files
---@param url string
---@param checked table the output's options
function M.write(what, node, url, checked)
   node.target = s3.check_url(what, url)
   s3.settings(what, checked, node.settings)["s3.part_size"] = checked.part_size
   if checked.part_size and checked.part_size > PART_BYTES_MAX then
      options.fail("%s: part_size must be at most 1GiB, since a part is in memory", what)
   end
end

return M
