--- to_http: rows are posted to a web server (engine/connectors/http).
local alerts = require "tidemill.connectors.http.alertmanager"
local backlog = require "tidemill.api.outputs.backlog"
local http = require "tidemill.api.http"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.connectors.http.rows"
local target_keys = require "tidemill.api.outputs.target_keys"

local OPTIONS = rooms.options("Stream", "to_http")

local FORMAT_OF = {
   key = { "elastic" }, labels = { "loki", "alertmanager" }, time = { "loki" },
   annotations = { "alertmanager" }, resolve_after = { "alertmanager" },
}
local CONTENT_TYPES = {
   ndjson = "application/x-ndjson", elastic = "application/x-ndjson",
   text = "text/plain; charset=utf-8",
}
local BYTES_MAX = 64 * 2 ^ 20 -- LIMIT_POST_BYTES_MAX

local function check(given)
   given = given or {}
   local checked = options.check("to_http", OPTIONS, given)
   for name, formats in pairs(FORMAT_OF) do
      if checked[name] ~= nil and checked.format ~= formats[1] and checked.format ~= formats[2] then
         options.fail('to_http: %s is an option of format = "%s"', name,
            table.concat(formats, '" or "'))
      end
   end
   if checked.max_bytes > BYTES_MAX then
      options.fail("to_http: max_bytes must be at most 64MiB")
   elseif given.skip_after and not checked.skip_refused then
      options.fail("to_http: skip_after needs skip_refused = true")
   end
   options.check_id("to_http", checked.id)
   return checked
end

local function check_labels(labels)
   if labels == nil or type(labels) == "function" then return end
   local ok, why = pcall(rows.check_labels, labels)
   if not ok then options.fail("to_http: %s", why) end
end

local function make_settings(checked)
   local format = checked.format
   local settings = http.settings("to_http", checked,
      { ["Content-Type"] = CONTENT_TYPES[format] or "application/json" })
   settings.format, settings.is_bulk = format, format == "elastic"
   settings.rows_max = format == "single" and 1 or checked.max_rows
   settings.bytes_max = checked.max_bytes
   settings.timeout_ms, settings.skip_refused = checked.timeout, checked.skip_refused
   settings.skip_after_ms, settings.resolve_ms = checked.skip_after, checked.resolve_after
   return settings
end

local function send_alerts(node, checked)
   node.follow = function(input) node.sends_alerts = alerts.follow(checked, input) end
   node.make_writer = function(tools) return alerts.writer(checked, node.sends_alerts, tools) end
   return node
end

--- Only a document with an id can be deleted. Loki's labels and time are those of the last row.
---@param checked table
---@param input table
---@return table target
local function target_of(checked, input)
   if not checked.key then
      return target_keys.appending(type(checked.labels) == "function" or checked.time)
   end
   local read = target_keys.reader(input, checked.key)
   local target = target_keys.made_by(input, function(v, k, window)
      return rows.check_id(read(v, k, window))
   end, { checked.key })
   target.name, target.key_reads = "id", { checked.key }
   return target
end

return function(given)
   local checked = check(given)
   if checked.format == "loki" then check_labels(checked.labels) end
   -- The target omits the URL, which may be a secret. Waiting rows also follow a corrected URL.
   local target = checked.id and "http:" .. checked.id or "http"
   local node = {
      target = target, format = "json",
      settings = backlog.settings(make_settings(checked), checked),
      owns = target, if_shared = 'are called %s; give one of them an id, such as id = "alerts"',
      make_writer = function(tools) return rows.writer(checked, tools) end,
      target_of = function(input) return target_of(checked, input) end,
      way_to_key = checked.format == "elastic" and "give the documents an id with key" or nil,
   }
   return checked.format == "alertmanager" and send_alerts(node, checked) or node
end
