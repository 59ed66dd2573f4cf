--- `tidemill repl [job.lua]`: a playground for streams.
local collections = require "tidemill.values.collections"
local command_script = require "tidemill.tools.command_script"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local found_format = require "tidemill.tools.found_format"
local playground = require "tidemill.tools.playground"
local prompt = require "tidemill.tools.prompt"

local M = {}

local TEXT_MAX = 16 * 2 ^ 20

local function make_screen(options)
   local is_live = engine.is_terminal()
   local is_plain = options.plain or not is_live or (os.getenv("NO_COLOR") or "") ~= ""
      or os.getenv("TERM") == "dumb"
   return { is_live = is_live, width = engine.terminal_width, has_colours = not is_plain,
      has_pages = not (options.plain or options.execute) and engine.is_interactive() }
end

--- Reads lines as the terminal gives them.
local PLAIN_EDITOR = {
   read = function(_, text)
      io.stdout:write(text)
      io.stdout:flush()
      return io.stdin:read("*l")
   end,
   remember = function() end,
}

local function refuse(why)
   engine.log("error", why)
   return 2
end

--- Read entries and run them, from where the options say. @return integer exit code
function M.converse(world, options)
   local session = prompt.new(world, make_screen(options))
   local is_live = not options.execute and engine.is_interactive()
   if options.rows then
      local entry = ("rows = mill.file(%q)"):format(options.rows)
      if not (is_live and session.run or session.run_entry)(session, entry) then return 1 end
   end
   if not is_live then
      local text = options.execute or io.stdin:read(TEXT_MAX + 1) or ""
      if #text > TEXT_MAX then return refuse("standard input has more than 16 MiB") end
      return session:run_text(text)
   end
   return session:interact(not options.plain and session:open_editor() or PLAIN_EDITOR)
end

--- A person gets v2. Code from -e or a pipe may be in a shell script, which keeps its answers.
---@param options table
---@param spec table? of the script, which has its own edition
---@param is_live boolean
---@return table world
local function open_world(options, spec, is_live)
   local allow, asked = collections.set_of(options.allow), tonumber(options.edition)
   local world = playground.new(spec, options.jit == "off", allow, nil, asked or is_live and 2 or 1)
   if asked and editions.MODULES[asked] ~= world.module then
      error(("--edition %d: %s requires %q, and the prompt follows its script; remove the option")
         :format(asked, world.name, world.module), 0)
   end
   return world
end

--- The command. @return integer exit code
function M.main(options)
   local spec, err
   if options.script and (found_format.is_data(options.script) or engine.is_folder(options.script))
   then
      options.script, options.rows = nil, options.script
   end
   if options.script then
      spec, err = command_script.make_spec(options)
      if not spec then return refuse(err) end
   end
   local is_live = not options.execute and engine.is_interactive()
   local ok, world = pcall(open_world, options, spec, is_live)
   if not ok then return refuse(tostring(world)) end
   if is_live then io.stdout:write("? helps, Ctrl-D leaves\n") end
   return M.converse(world, options)
end

return M
