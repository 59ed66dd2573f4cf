--- Outputs that write files: to_files, and save_as_text_files.
local backlog = require "tidemill.api.outputs.backlog"
local encoders = require "tidemill.api.outputs.encoders"
local folders = require "tidemill.connectors.files.folders"
local forms = require "tidemill.api.outputs.forms"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

--- The normal form of a folder's path: "./out//a/" is "out/a".
local function clean_path(path)
   local names = {}
   for name in path:gmatch("[^/]+") do
      if name ~= "." then names[#names + 1] = name end
   end
   return path:match("^/?") .. table.concat(names, "/")
end

--- The mark of a remote folder is named after the target, so that target is in normal form.
local function target_of(dir, is_remote)
   local path = is_remote and clean_path(dir) or dir
   return path == "" and "." or path
end

local OPTIONS, S3_OPTIONS = rooms.options("Stream", "to_files"), rooms.group "s3_output"

---@param checked table the options of to_files for a folder that is not on S3
local function refuse_s3_options(checked)
   for name in pairs(S3_OPTIONS) do
      if checked[name] ~= nil then
         options.fail('to_files: %s is only for a path that begins with "s3://"', name)
      end
   end
end

---@return string
local function refuse_keep()
   return "instances share the folder, so none deletes its files; remove keep and keep_max, and "
      .. "delete old files with a timer, as in: find FOLDER -name 'part-*' -mtime +7 -delete"
end

--- The settings of engine/connectors/files/output/old_parts.h.
---@param node table
---@param checked table the options of to_files
---@param is_s3 boolean
local function set_limits(node, checked, is_s3)
   if not (checked.keep or checked.keep_max) then return end
   if is_s3 then
      options.fail("to_files: keep and keep_max do not delete objects on S3; remove them, and give "
         .. "the bucket a lifecycle rule that expires the prefix PREFIX/part-, or PREFIX/FIELD= "
         .. "with partition_by. It must not cover PREFIX/.tidemill-mark/")
   end
   node.refuse_cluster = refuse_keep
   node.settings.keep_ms, node.settings.bytes_max = checked.keep, checked.keep_max or 0
   node.settings.counts_blocks = true
end

--- The reader of an envelope has taken the files, so a restore must not write them again unasked.
---@param checked table
---@param is_s3 boolean
---@return boolean?
local function is_remote(checked, is_s3) return checked.remote or checked.envelope and not is_s3 end

--- A file in the folder for each batch with rows. With `roll`, a file holds the rows of many
--- batches, until it is that old or that large. With `remote`, and for S3, rows wait in the data
--- directory.
function M.to_files(dir, given)
   local is_s3 = folders.check("to_files", dir)
   local checked, encoder = encoders.check("to_files", OPTIONS, given)
   checked.remote = is_remote(checked, is_s3)
   if (checked.backlog or checked.when_full) and not (checked.remote or is_s3) then
      options.fail("to_files: backlog and when_full need remote = true; without it, rows are in "
         .. "the folder before their batch is committed")
   end
   local roll = checked.roll or {}
   local node = {
      target = target_of(dir, checked.remote), format = checked.format, owns = clean_path(dir),
      encoder = encoder,
      settings = backlog.settings({
         roll_ms = roll.duration or 0, roll_bytes = roll.size or 0, bytes_max = 0,
         remote = checked.remote or nil,
      }, checked),
   }
   set_limits(node, checked, is_s3)
   if is_s3 then
      folders.bucket.write("to_files", node, dir, checked)
   else
      refuse_s3_options(checked)
   end
   forms.apply("to_files", node, checked, is_s3 or checked.remote and checked.roll ~= nil)
   return encoders.use_envelope(node, checked.envelope, function(writers) return writers.line end)
end

--- A new folder, PREFIX-TIME or PREFIX-TIME.SUFFIX, for each batch.
function M.save_as_text_files(prefix, suffix)
   if folders.check("save_as_text_files", prefix) then
      options.fail('save_as_text_files: it cannot write to S3; use to_files with format = "text"')
   end
   if suffix ~= nil and (type(suffix) ~= "string" or not suffix:match("^[%w_%-]+$")) then
      options.fail("save_as_text_files: the suffix must be letters and digits, not %s",
         options.show(suffix))
   end
   local folder, name = prefix:match("^(.*/)([^/]*)$")
   return {
      target = prefix, format = "text", detail = suffix and "text suffix=" .. suffix,
      owns = clean_path(folder or "") .. "/" .. (name or prefix) .. "-TIME"
         .. (suffix and "." .. suffix or ""),
      settings = { suffix = suffix },
   }
end

return M
