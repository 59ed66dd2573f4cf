--- A file that has only tests, of a script in another file. Its first lines say which:
---
---     -- tests of ../job.lua
---     -- with --set limit=500
---     job:test("...", function(t) ... end)
local engine = require "tidemill.engine"
local decimals = require "tidemill.values.decimals"
local marks = require "tidemill.values.marks"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local strings = require "tidemill.api.strings"

local M = {}

local FIELDS = { set = "args", option = "overrides" }

--- A value that would not stay in its line is written as a Lua string, in quotes.
local function write_value(value)
   if not (value:find("%c") or value:find('^"')) then return value end
   return '"' .. value:gsub('[%c"\\]', function(c) return ("\\%03d"):format(c:byte()) end) .. '"'
end

local function read_value(text)
   local quoted = text:match('^"(.*)"$')
   if not quoted then return text end
   return (quoted:gsub("\\([01]%d%d)", function(code) return string.char(tonumber(code)) end))
end

---@return table? {script = its path, args =, overrides =}; nil if the file is not a file of tests
function M.read_head(path, text)
   local script, rest = text:match("^%-%- tests of ([^\r\n]-%.lua)\r?\n(.*)$")
   if not script then return nil end
   local head = { args = {}, overrides = {},
      script = script:find("^/") and script or (path:match("^(.*/)") or "") .. script }
   for line in rest:gmatch("([^\r\n]*)\r?\n") do
      local option, name, value = line:match("^%-%- with %-%-(%l+) ([^=]+)=(.*)$")
      if not FIELDS[option] then break end
      head[FIELDS[option]][name] = read_value(value)
   end
   return head
end

--- Return the first lines of a file of tests. @param script string its path, from the file's folder
function M.write_head(script, args, overrides)
   local lines = {}
   for option, given in pairs { set = args, option = overrides } do
      for name, value in pairs(given) do
         lines[#lines + 1] = ("-- with --%s %s=%s\n"):format(option, name,
            write_value(tostring(value)))
      end
   end
   table.sort(lines)
   return ("-- tests of %s\n%s"):format(script, table.concat(lines))
end

--- Run the file's text. Like a script, it reaches nothing outside.
---@return table list of {name =, run =}
function M.load(path, text)
   local tests, job = {}, {}
   function job.test(_, name, f)
      if type(name) ~= "string" or type(f) ~= "function" then
         options.fail("job:test: needs a name and a function")
      end
      tests[#tests + 1] = { name = name, run = f }
   end
   local env = { job = job, mill = { null = marks.null, object = records.object } }
   env.mill.decimal, env.mill.number = decimals.make, strings.number
   for name in ("assert error ipairs pairs select tonumber tostring type unpack"):gmatch("%a+") do
      env[name] = _G[name]
   end
   for _, name in ipairs { "math", "string", "table" } do
      env[name] = setmetatable({}, { __index = _G[name] })
   end
   local chunk, err = load(text, "@" .. path, "t", env)
   local ok = chunk ~= nil
   if ok then ok, err = engine.call_loader(chunk, tostring) end
   if not ok then error(err, 0) end
   return tests
end

return M
