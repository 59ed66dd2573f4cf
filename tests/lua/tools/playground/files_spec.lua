-- Goal: a path becomes the arguments of file_stream. Method: an engine that lists a folder.
require "half"
local engine = require "fake_engine"
local files = require "tidemill.tools.playground.files"

it("a folder without files is read as text", function()
   engine.answers = { is_folder = true }
   assert.same({ folder = "logs", options = { format = "text" } }, files.look_at("logs"))
   engine.answers = {}
end)
