-- Goal: each shell gets all commands and the names of jobs, and no hidden option.
-- Method: the texts; tests/e2e/test_command.py lets the shells complete.
require "fake_engine"
local shells = require "tidemill.tools.shells"

for _, shell in ipairs { "bash", "zsh", "fish" } do
   it(shell .. " has commands, options and jobs", function()
      local text = shells.completion(shell)
      for _, wanted in ipairs { "backup", "keep-open", "tidemill jobs --names", "web_traffic" } do
         assert.truthy(text:find(wanted, 1, true), wanted)
      end
      assert.is_nil(text:find("supervised", 1, true))
      assert.equal(text, shells.completion(shell))
   end)
end
