--- Checks tables of options: each name must be known, each value must have the right type and
--- range. The error names the option, the value, what is allowed, and the script's line.
local caller = require "tidemill.api.caller"
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local old_names = require "tidemill.api.old_names"
local secrets = require "tidemill.api.secrets"
local units = require "tidemill.api.units"
local url = require "tidemill.api.url"

local M = {}

--- The line of the script that called the API, for messages: "job.lua:7: ".
function M.where()
   local line = caller.line()
   return line == "" and line or line .. ": "
end

--- Raise an error that is the script's fault. The message begins with the script's line.
function M.fail(format, ...)
   error(M.where() .. format:format(...), 0)
end

--- A value for a message. A URL is shown without its password.
---@param is_url boolean? the value is meant as a URL, even if it has no "://"
local function show(value, is_url)
   if type(value) ~= "string" then return tostring(value) end
   is_url = is_url == true or value:find("://", 1, true)
   return ("%q"):format(is_url and url.without_password(value) or value)
end
M.show = show

--- Like M.show, for a path, which often comes from the command line.
function M.show_path(value)
   return value == nil and "nil; mill.arg gives nil without --set and a default" or show(value)
end

--- Check a method's argument that must be a function. @return the function
function M.check_function(name, f)
   if type(f) ~= "function" then M.fail("%s: needs a function, not %s", name, show(f)) end
   return f
end

local COUNT_MAX = 1e6

--- Check a method's argument that is a number of rows or values.
---@param what string "how many", for the message
---@param most integer? the largest that is allowed; by default a million
---@return integer the number
function M.check_count(name, what, n, most)
   most = most or COUNT_MAX
   if type(n) ~= "number" or n < 1 or n > most or n ~= math.floor(n) then
      M.fail("%s: needs %s: a whole number from 1 to %d, not %s", name, what, most, show(n))
   end
   return n
end

--- Check a method's argument that is the length of a window.
---@param name string of the method
---@param what string of its parameter
---@param given any
---@param example string
---@param advice string? ends the message if it is no duration
---@return number ms
function M.check_length(name, what, given, example, advice)
   local ms = type(given) == "string" and units.duration(given)
   if not ms or ms < 1 then
      M.fail("%s: %s must be a duration such as %q, not %s%s%s", name, what, example, show(given),
         type(given) == "string" and not ms and "; " .. units.DURATION_FORM or "", advice or "")
   elseif ms > units.WINDOW_MAX then
      M.fail("%s: %s must be at most %s, not %s", name, what,
         units.format_duration(units.WINDOW_MAX), show(given))
   end
   return ms
end

M.NAME_RULE = "1 to 64 of A-Z a-z 0-9 _ - and '.', not beginning with '.'"

--- Whether a job, source, operator or output may have a name. It may become the name of a file.
function M.is_name(name)
   return type(name) == "string" and #name <= 64 and name:match("^[%w_%-][%w_%-.]*$") ~= nil
end

--- Check the option `id`, if it is given.
---@param what string
---@param id string?
function M.check_id(what, id)
   if id and not M.is_name(id) then
      M.fail("%s: id = %q is not allowed; it must be %s", what, id, M.NAME_RULE)
   end
end

local checks = {}

--- The ms of "forever". C can add it to any time without overflow.
M.FOREVER = 2 ^ 53 -- WATERMARK_NEVER

--- A checked duration, or nil if it is "forever".
---@param ms number?
---@return number?
function M.finite(ms) return ms ~= M.FOREVER and ms or nil end

---@param spec table
---@return number? ms
---@return string? allowed
local function check_forever(spec)
   if not spec.forever then return nil, 'a duration such as "5s"; this option needs a limit' end
   return units.duration(spec.forever) or M.FOREVER
end

function checks.duration(value, spec)
   if value == "forever" or value == "never" and spec.takes_never then
      return check_forever(spec)
   end
   local word = spec.forever and '"forever" or ' or ""
   if type(value) ~= "string" then return nil, word .. 'a duration such as "5s"' end
   local ms, err = units.duration(value)
   if not ms then return nil, word .. "a duration: " .. err end
   if ms < (spec.min or 1) then
      return nil, ("at least %s"):format(units.format_duration(spec.min or 1))
   end
   return ms
end

function checks.duration_or_false(value, spec)
   if value == false or value == "false" then return false end
   local ms, err = checks.duration(value, spec)
   return ms, err and "false, or " .. err
end

function checks.size(value, spec)
   if type(value) ~= "string" then return nil, 'a size such as "64MiB"' end
   local bytes, err = units.size(value)
   if not bytes then return nil, "a size: " .. err end
   if bytes < (spec.min or 1) then
      return nil, ("at least %s"):format(units.format_size(spec.min or 1))
   end
   return bytes
end

function checks.integer(value, spec)
   local number = tonumber(value)
   local min, max = spec.min or 0, spec.max or 2 ^ 53
   if not number or number ~= math.floor(number) or number < min or number > max then
      return nil, ("a whole number from %d to %d"):format(min, max)
   end
   return number
end

function checks.number(value, spec)
   local number = tonumber(value)
   local min, max = spec.min or -math.huge, spec.max or math.huge
   if not number or not (number >= min and number <= max) then
      return nil, ("a number from %s to %s"):format(min, max)
   end
   return number
end

function checks.boolean(value)
   if value == "true" then return true end
   if value == "false" then return false end
   if type(value) ~= "boolean" then return nil, "true or false" end
   return value
end

function checks.string(value)
   if type(value) ~= "string" then return nil, "a string" end
   return value
end

--- A string or a mill.secret. The C half must pass it through secret_resolve.
function checks.secret(value)
   value = secrets.text(value) or value
   if type(value) ~= "string" then return nil, "a string or a mill.secret" end
   return value
end

--- A URL for engine/pipeline/client/http.h. Messages show it, so a password in it must be a secret.
function checks.url(value)
   value = checks.secret(value) or ""
   local fields = url.split(value)
   local is_http = (fields.scheme == "http" or fields.scheme == "https")
      and fields.rest:find("^[^/]")
   if value:find("[%c ]") or not (is_http or value:find("^%${secret:")) then
      return nil, 'a URL that begins with "http://" or "https://"'
   end
   local login = fields.password and fields.user .. ":" .. fields.password or fields.user
   if is_http and login and (login .. "@"):find("[^}]@") then -- a secret ends with }
      return nil, "a URL whose password is a mill.secret"
   end
   return value
end

function checks.choice(value, spec)
   for _, choice in ipairs(spec) do
      if value == choice then return value end
   end
   local quoted = {}
   for i, choice in ipairs(spec) do quoted[i] = show(choice) end
   return nil, "one of " .. table.concat(quoted, ", ")
end

--- A set of names. They are given as a list, or on the command line as one string with commas.
function checks.set(value, spec)
   if type(value) == "string" then value = collections.matches(value, "[^,]+") end
   local allowed = "a list of " .. table.concat(spec, ", ")
   if type(value) ~= "table" then return nil, allowed end
   local set = {}
   for key, name in pairs(value) do
      if type(key) ~= "number" or not checks.choice(name, spec) then return nil, allowed end
      set[name] = true
   end
   return set
end

--- Either a duration or a size: {duration = ms} or {size = bytes}.
function checks.roll(value)
   if type(value) ~= "string" then return nil, 'a duration or a size: "10m", "64MiB"' end
   local ms = units.duration(value)
   local bytes = units.size(value)
   if not ms and not bytes or ms == 0 or bytes == 0 then
      return nil, 'a duration or a size: "10m", "64MiB"'
   end
   return { duration = ms, size = bytes }
end

--- Accepts any value, which the caller must check.
function checks.any(value) return value end

function checks.table(value)
   if type(value) ~= "table" then return nil, "a table" end
   return value
end

checks["function"] = function(value)
   if type(value) ~= "function" then return nil, "a function" end
   return value
end

--- A function, or the name of a field that stands for one (field_names.lua).
function checks.reader(value)
   if type(value) == "function" or type(value) == "string" and value ~= "" then return value end
   return nil, "a function, or the name of a field"
end

local function known_names(schema)
   return table.concat(collections.sorted_keys(schema), ", ")
end

--- Check one value.
---@return any? value converted (durations to ms, sizes to bytes)
---@return string? err what is allowed
function M.check_value(spec, value)
   return checks[spec.type](value, spec)
end

local choosers = setmetatable({}, { __mode = "k" })

--- Let an object, such as a mill.format, stand for a choice in options that declare `objects`. The
--- checked options then have the choice as NAME, and the object's code as NAME_object.
---@param object table
---@param choose fun(object: table, what: string, purpose: string): string, table
function M.allow_object(object, choose) choosers[object] = choose end

---@param schema table
---@param result table
local function add_defaults(schema, result)
   for name, spec in pairs(schema) do
      if result[name] == nil then
         local default = editions.default_of(name, spec)
         if default ~= nil then result[name] = M.check_value(spec, default) end
      end
      if spec.forever and spec.default == "forever" then result[name] = M.finite(result[name]) end
   end
end

---@param what string
---@param schema table
---@param given any the table of options
---@param written any one of its keys
---@return string name in the schema
local function check_name(what, schema, given, written)
   local name = old_names.resolve(schema, written)
   if not schema[name] then
      M.fail("%s: unknown option %s; %s", what, show(name),
         next(schema) and "known are: " .. known_names(schema) or "it has none")
   end
   if name == written then return name end
   if given[name] ~= nil then
      M.fail("%s: %s is the old name of %s; give only %s", what, written, name, name)
   end
   old_names.refuse(what, name, schema[name])
   return name
end

--- Check a table of options against a schema.
---@param what string whose options they are, for messages, e.g. "mill.job"
---@param schema table name -> {type=, default=, min=, max=, or the choices as a list}
---@param given table? what the user wrote
---@return table options with defaults, converted
function M.check(what, schema, given)
   if given ~= nil and type(given) ~= "table" then
      M.fail("%s: the options must be a table, not a %s", what, type(given))
   end
   local result = {}
   for written, value in pairs(given or {}) do
      local name = check_name(what, schema, given, written)
      local spec = schema[name]
      local converted, allowed = M.check_value(spec, value)
      if spec.objects and choosers[value] then
         converted, result[name .. "_object"] = choosers[value](value, what, spec.objects)
      elseif value == false and spec.takes_false then
         editions.refuse("mistakes", ("%s: %s = false has no effect; leave it out, or write %s")
            :format(what, written, allowed))
      elseif converted == nil then
         M.fail("%s: %s = %s is not allowed; it must be %s", what, written,
            show(value, spec.type == "url"), allowed)
      end
      result[name] = converted
   end
   add_defaults(schema, result)
   return result
end

return M
