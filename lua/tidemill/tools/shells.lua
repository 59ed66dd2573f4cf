--- `tidemill completion SHELL` prints what a shell needs to complete a command line: argparse makes
--- it from the parser, and this adds the names of jobs.
local parser = require "tidemill.tools.parser"

local M = {}

local NAMES = "command ls .tidemill 2>/dev/null; env tidemill jobs --names 2>/dev/null"

--- The commands whose argument is a job.
local function commands_on_jobs(made)
   local list = {}
   for _, command in ipairs(made._commands) do
      for _, argument in ipairs(command._arguments) do
         if argument._name == "job" then list[#list + 1] = command._name end
      end
   end
   return list
end

--- Remove the hidden options, so that shells do not complete them.
local function drop_hidden(made)
   for _, command in ipairs(made._commands) do
      for i = #command._options, 1, -1 do
         if command._options[i]._hidden then table.remove(command._options, i) end
      end
   end
end

local makers = {}

function makers.bash(made, commands)
   local names = ([==[
    case "$cmd" in
        %s)
            [[ "$cur" = -* ]] || COMPREPLY+=($(compgen -W "$(%s)" -- "$cur"))
            ;;
    esac

]==]):format(table.concat(commands, "|"), NAMES)
   return (made:get_bash_complete():gsub('\n    if %[%[ "$cur" = %-%* %]%]; then\n', function(last)
      return "\n" .. names .. last:sub(2)
   end))
end

function makers.zsh(made)
   for _, command in ipairs(made._commands) do
      for _, argument in ipairs(command._arguments) do
         -- argparse allows no blanks here
         if argument._name == "job" then argument._choices = { "JOBS" } end
      end
   end
   return (made:get_zsh_complete():gsub("%(JOBS%)", ("($(%s))"):format(NAMES)))
end

function makers.fish(made, commands)
   local lines = {}
   for i, name in ipairs(commands) do
      lines[i] = ("complete -c tidemill -n '__fish_tidemill_seen_command %s' -a '(%s)' -d Job\n")
         :format(name, NAMES)
   end
   return made:get_fish_complete() .. table.concat(lines)
end

--- @param shell string bash, zsh or fish
function M.completion(shell)
   local made = parser.make(false)
   drop_hidden(made)
   return makers[shell](made, commands_on_jobs(made))
end

return M
