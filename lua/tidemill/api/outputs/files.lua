--- Outputs that write files: to_files, and save_as_text_files.
local backlog = require "tidemill.api.outputs.backlog"
local options = require "tidemill.api.options"

local M = {}

local function check_folder(name, dir)
   if type(dir) ~= "string" or dir == "" then
      options.fail("%s: the folder is a string, not %s", name, options.show_path(dir))
   end
end

--- A folder's path, written one way: "./out//a/" is "out/a".
local function clean_path(path)
   local parts = {}
   for part in path:gmatch("[^/]+") do
      if part ~= "." then parts[#parts + 1] = part end
   end
   return path:match("^/?") .. table.concat(parts, "/")
end

--- The mark of a remote folder goes by the target, so that is written one way.
local function target_of(dir, is_remote)
   local path = is_remote and clean_path(dir) or dir
   return path == "" and "." or path
end

local OPTIONS = backlog.schema {
   format = { type = "choice", default = "json", "json", "text" },
   roll = { type = "roll" },
   remote = { type = "boolean", default = false },
}

--- A file in the folder for each batch with rows. With `roll`, a file holds the rows of many
--- batches, until it is that old or that large. With `remote`, rows wait in the data directory.
function M.to_files(dir, given)
   check_folder("to_files", dir)
   local checked = options.check("to_files", OPTIONS, given)
   if checked.roll and checked.remote then
      options.fail("to_files: roll and remote exclude each other, because a file that rolls stays "
         .. "open in its folder; for fewer files, make the job's batch longer")
   end
   if (checked.backlog or checked.when_full) and not checked.remote then
      options.fail("to_files: backlog and when_full need remote = true; without it, rows are in "
         .. "the folder before their batch is committed")
   end
   local roll = checked.roll or {}
   return {
      target = target_of(dir, checked.remote), format = checked.format, owns = clean_path(dir),
      settings = backlog.settings({
         roll_ms = roll.duration or 0, roll_bytes = roll.size or 0, bytes_max = 0,
         remote = checked.remote or nil,
      }, checked),
   }
end

--- A new folder, PREFIX-TIME or PREFIX-TIME.SUFFIX, for each batch.
function M.save_as_text_files(prefix, suffix)
   check_folder("save_as_text_files", prefix)
   if suffix ~= nil and (type(suffix) ~= "string" or not suffix:match("^[%w_%-]+$")) then
      options.fail("save_as_text_files: the suffix is letters and digits, not %s",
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
