--- format = "alertmanager" of to_http: the labels and annotations of a row of `alert`. The times
--- are added by engine/connectors/http/body.c.
---
--- Alertmanager knows an alert by its labels. They are made of the key alone, so the row that
--- resolves an alert has those of the row that began it.
---
--- startsAt is the row's `since`, but never in the future. The endsAt of a resolved row is its
--- `time`, but at least 30 s in the past, in case Alertmanager's clock is behind. A resolved row is
--- sent even if the function `annotations` fails; its annotation `error` has the reason.
---
--- Rows that wait when an output changes to this format get only the labels `job` and `key`, and
--- expire after Alertmanager's resolve_timeout.
local abi = require "tidemill.abi"
local characters = require "tidemill.values.characters"
local collections = require "tidemill.values.collections"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local views = require "tidemill.values.views"

local C = abi.C

local M = {}

local STATUSES = { firing = true, silent = true, resolved = true }
local VALUE_BYTES_MAX = 1000

local function put(b, text) C.mill_json_raw(b, text, #text) end

local function text_of(v) return type(v) == "string" and v or records.json.encode(v) end

--- Add labels or annotations to others, as texts. Raise an error if Alertmanager would refuse them.
local function merge(what, into, given)
   if views.is_view(given) then given = records.copy(given) end
   if type(given) ~= "table" then
      error(('%s must be a table such as { team = "shop" }, not %s')
         :format(what, options.show(given)), 0)
   end
   for name, value in pairs(given) do
      if type(name) ~= "string" or not name:find("^[A-Za-z_][A-Za-z0-9_]*$") then
         error(("%s: %s is not allowed; a name must consist of A-Z a-z 0-9 _, "
            .. "not beginning with a digit"):format(what, options.show(name)), 0)
      end
      into[name] = text_of(value)
   end
   return into
end

local function is_alert(node) return node.kind == "alert" end

local function name_of(output) return output.alert and output.alert.name or output.job.name end

--- Two alerts with the same labels would resolve each other.
local function check_apart(output, form)
   if form.labels then return end
   for _, other in ipairs(output.job.nodes) do
      if other.sends_alerts and other.sends_alerts.alert ~= output.alert
         and name_of(other.sends_alerts) == name_of(output) and not other.sends_alerts.has_labels
      then
         options.fail("to_http: the to_http at %s sends alerts with the same labels, so one would "
            .. 'resolve the other; name the alert, as in :alert{...}:named("TooHot")', other.line)
      end
   end
end

--- Check the options against the stream. @return table what the writer must know of it
function M.follow(form, input)
   for _, what in ipairs { "labels", "annotations" } do
      if form[what] ~= nil and type(form[what]) ~= "function" then
         local ok, why = pcall(merge, what, {}, form[what])
         if not ok then options.fail("to_http: %s", why) end
      end
   end
   if input.keyed then
      options.fail('to_http: format = "alertmanager" sends the rows of alert, not pairs; put '
         .. ":alert{ when = ... } before it")
   end
   local alerts = collections.having(inputs.up_to(input, is_alert), "alert")
   if #alerts > 1 then
      options.fail("to_http: the alerts at %s and %s would resolve each other, since their rows "
         .. "do not say whose they are; give each a to_http of its own, with an id",
         alerts[1].line, alerts[2].line)
   end
   local output = { job = input.job, alert = alerts[1], has_labels = form.labels ~= nil }
   check_apart(output, form)
   return output
end

local function check_row(row)
   local is_record = type(row) == "table" or views.is_view(row)
   if not (is_record and STATUSES[row.status] and row.key ~= nil and type(row.since) == "number")
   then
      error('format = "alertmanager" needs the rows of alert, with key, status and since; put '
         .. ":alert{ when = ... } before it", 0)
   end
end

local function labels_of(output, key)
   local labels = { alertname = name_of(output), job = output.job.name }
   if type(key) ~= "table" then
      labels.key = text_of(key)
   else
      for i, element in ipairs(key) do labels["key_" .. i] = text_of(element) end
   end
   return labels
end

local function annotations_of(row)
   local value = row.value ~= nil and characters.shorten(text_of(row.value), VALUE_BYTES_MAX) or nil
   return { status = row.status, value = value, reason = row.reason }
end

local function with_own(what, defaults, own, argument)
   if type(own) == "function" then return merge(what, defaults, own(argument)) end
   return own and merge(what, defaults, own) or defaults
end

--- As a dead letter, a resolved row would leave its alert firing for ever.
local function annotate(own, row)
   local annotations = annotations_of(row)
   if row.status ~= "resolved" then return with_own("annotations", annotations, own, row) end
   local ok, why = pcall(with_own, "annotations", annotations, own, row)
   if not ok then annotations.error = tostring(why) end
   return annotations
end

---@param output table from M.follow
---@param tools table see compile/row_writers.lua
---@return function write(buffer, row)
function M.writer(form, output, tools)
   local json = tools.json
   return function(b, row)
      check_row(row)
      local key = records.plain(row.key)
      json(b, annotate(form.annotations, row))
      put(b, "\n")
      json(b, with_own("labels", labels_of(output, key), form.labels, key))
      put(b, "\n\n")
      json(b, row)
   end
end

return M
