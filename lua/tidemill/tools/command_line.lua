--- Reads the words of a command line: for cli.lua, and for `run` at the prompt.
local engine = require "tidemill.engine"
local parser = require "tidemill.tools.parser"

local M = {}

--- Write messages as the options say, from now on.
---@param options table
local function begin_log(options)
   if not options.log_level then return end
   local level = options.quiet and "error" or options.log_level
   local name = options.supervised and options.script:match("[^/]*$"):gsub("%c", "?")
   engine.log_as(level, options.log_format, name)
   -- The status line is for people, and it is of level info.
   options.shows_status = options.log_format == "text" and (level == "info" or level == "debug")
      and not options.supervised
end

--- Write "--stored" without a number as "--stored=1", so that the next word is not taken for it;
--- likewise "--diff".
---@param args string[]
---@return string[]
local function with_numbers(args)
   local result = {}
   for i, word in ipairs(args) do
      local takes_number = word == "--stored" or word == "--diff"
      local is_bare = takes_number and not (args[i + 1] or ""):match("^%d+$")
      result[i] = is_bare and word .. "=1" or word
   end
   return result
end

--- Parse the words, and begin the log. If they name no command, answer them.
---@param args string[]
---@return table? options
---@return integer? code the exit code, if there are no options
function M.read(args)
   local made = parser.make(#engine.failpoints() > 0)
   local ok, options = made:pparse(with_numbers(args))
   if not ok then
      engine.log("error", options)
      io.stderr:write("Try `tidemill --help`.\n")
      return nil, 2
   end
   if options.version then
      print("tidemill " .. engine.version)
      return nil, 0
   end
   if not options.command then
      print(made:get_help())
      return nil, 2
   end
   options.words = args
   begin_log(options)
   return options
end

return M
