--- Checks the options of patterns, access logs, logfmt and syslog, for api/formats.lua.
local abi = require "tidemill.abi"
local collections = require "tidemill.values.collections"
local options = require "tidemill.api.options"
local repeats = require "tidemill.formats.logs.repeats"
local typed_fields = require "tidemill.api.typed_fields"
local ffi, C = abi.ffi, abi.C

local ACCESS_LOG_FIELDS =
   " ip ident user time request method path protocol status bytes referer agent host port "
local BALANCER_FIELDS = [[
   type version elb listener client_port target_ip target_port destination_ip
   destination_port request_processing_time target_processing_time response_processing_time
   connection_time tls_handshake_time elb_status_code target_status_code received_bytes
   sent_bytes ssl_cipher ssl_protocol target_group_arn trace_id domain_name chosen_cert_arn
   matched_rule_priority request_creation_time actions_executed redirect_url error_reason
   target_port_list target_status_code_list classification classification_reason
   conn_trace_id transformed_host transformed_uri request_transform_status
   incoming_tls_alert chosen_cert_serial tls_cipher tls_protocol_version tls_named_group
   alpn_fe_protocol alpn_be_protocol alpn_client_preference_list
   tls_connection_creation_time
]]
local EXTRA_DEFAULT = { "rest" }
local EXTRA_MAX = 50 -- with these, LIMIT_PATTERN_FIELDS_MAX

---@param what string
---@param given table
local function check_pattern(what, given)
   local pattern = given.pattern
   if not pattern then
      options.fail("%s: format = \"pattern\" needs a pattern: pattern = '<ip> [<time>] <_>'", what)
   elseif pattern:find("%z") then
      options.fail("%s: pattern contains a NUL byte", what)
   end
   local message = ffi.new("char[256]")
   if not C.mill_pattern_check(pattern, #pattern, message, 256) then
      options.fail("%s: %s", what, ffi.string(message))
   end
   given.layout, given.pattern = pattern, nil
end

---@param what string
---@param given table
local function check_logfmt(what, given) typed_fields.check(what, given.types or {}) end

--- `extra` names the fields that a server adds to an access log.
---@param what string
---@param given table
local function check_access_log(what, given)
   local names, count = {}, 0
   for i, name in pairs(given.extra or {}) do
      count = count + 1
      if type(i) ~= "number" or i > #given.extra or type(name) ~= "string" or name == "" then
         options.fail('%s: extra must be a list of names: extra = {"request_time"}', what)
      elseif names[name] or ACCESS_LOG_FIELDS:find(" " .. name .. " ", 1, true) then
         options.fail("%s: extra: there is a field %s already", what, options.show(name))
      end
      names[name] = true
   end
   if count > EXTRA_MAX then
      options.fail("%s: extra can have at most %d names", what, EXTRA_MAX)
   end
   typed_fields.check(what, given.types or {}, names)
end

--- The names that the records of an access log can have, as a set. Most lines lack some.
---@param given table
---@return table<string, boolean>
local function access_log_names(given)
   local names = collections.set_of(ACCESS_LOG_FIELDS)
   for name in BALANCER_FIELDS:gmatch("%S+") do
      names[name] = names[name] or given.load_balancer ~= false or nil
   end
   for _, name in ipairs(given.extra or EXTRA_DEFAULT) do names[name] = true end
   return names
end

--- Whether the script reads a field that only load balancers have, and that `extra` does not name.
--- Names of one word, such as `type`, may belong to other tables, unless they are surely read.
---@param given table
---@param names table? as for formats.describe
---@return boolean
local function reads_balancer(given, names)
   local is_read = {}
   for _, list in ipairs { "spelled", "aggregated", "reads" } do
      for _, name in ipairs(names and names[list] or {}) do
         is_read[name] = list == "reads" or name:find("_")
      end
   end
   for _, name in ipairs(given.extra or {}) do is_read[name] = nil end
   for name in BALANCER_FIELDS:gmatch("%S+") do
      if is_read[name] then return true end
   end
   return false
end

--- Without `extra`, whole records have `rest` only if the script is seen to read it: an output's
--- table may have no column for it.
---@param given table
---@param names table?
---@return table
local function describe_access_log(given, names)
   local extra = given.extra
   for _, name in ipairs(names and names.reads or {}) do
      if name == "rest" then extra = extra or EXTRA_DEFAULT end
   end
   local described = typed_fields.describe({ types = given.types, columns = extra },
      { reads = extra and {} or EXTRA_DEFAULT, spelled = {} })
   described.load_balancer = given.load_balancer
      or given.load_balancer == nil and reads_balancer(given, names) or nil
   return described
end

---@param given table
---@return table
local function describe_logfmt(given) return typed_fields.describe { types = given.types } end

---@return string[]
local function only_time() return { "time" } end

---@param given table
---@return string[]
local function times_of_pattern(given)
   return collections.matches(given.layout, "<([^<>:]+):time>")
end

---@param given table
---@return table<string, boolean>
local function names_of_pattern(given)
   local names = {}
   for name in given.layout:gsub("<<", ""):gmatch("<([^<>:]+)") do names[name] = true end
   names._ = nil
   return names
end

return {
   access_log = {
      check = check_access_log, describe = describe_access_log, field_names = access_log_names,
      time_fields = only_time,
   },
   cri = { time_fields = only_time },
   docker = { time_fields = only_time },
   logfmt = { check = check_logfmt, describe = describe_logfmt },
   pattern = { check = check_pattern, field_names = names_of_pattern,
      time_fields = times_of_pattern },
   syslog = { follow = repeats.follow, time_fields = only_time },
}
