--- Checks the patterns and networks that a script's functions spell out, as in
--- `mill.regex("(a"):test(s)`. Otherwise a mistake in a pattern would show only when a record
--- reaches it.
local bytecode = require "tidemill.analysis.bytecode"
local jutil = require "jit.util"
local tools = require "tidemill.api.text"

local M = {}

local MAKERS = { regex = tools.regex, network = tools.network }
local CALLS = { CALL = true, CALLT = true }

--- Whether the instructions from i on call mill.NAME with one constant string.
local function is_literal_call(f, list, i)
   local object, field, argument, call = unpack(list, i, i + 3)
   return call and object.op == "UGET" and jutil.funcuvname(f, object.d) == "mill"
      and field.op == "TGETS" and field.b == object.a and MAKERS[field.constant]
      and argument.op == "KSTR" and CALLS[call.op] and call.a == field.a
end

local function check_function(list, f)
   for i, ins in ipairs(list) do
      if is_literal_call(f, list, i) then
         local ok, err = pcall(MAKERS[list[i + 1].constant], list[i + 2].constant)
         if not ok then
            error(("%s:%d: %s"):format(ins.path, ins.line, err:match("mill%.%l+: .*")), 0)
         end
      end
   end
end

--- Raise an error for the first wrong pattern or network. The text must compile.
function M.check(text, path)
   if text:find("mill.regex", 1, true) or text:find("mill.network", 1, true) then
      bytecode.each_function(assert(loadstring(text, "@" .. path)), check_function)
   end
end

return M
