-- Goal: a request brings along the script and the modules that it names, if they fit.
-- Method: files on the disk.
require "fake_engine"
local named_script = require "tidemill.tools.named_script"

local path, module

local function write(to, text)
   local file = assert(io.open(to, "wb"))
   file:write(text)
   file:close()
end

before_each(function()
   path = os.tmpname()
   module = path:match("[^/]*$")
end)

after_each(function()
   os.remove(path)
   os.remove(path .. ".lua")
   os.remove(path .. ".desc")
end)

describe("a request", function()
   it("gets the texts, also of a module that requires itself", function()
      local text = ('require "tidemill" require("%s")'):format(module)
      write(path, text)
      write(path .. ".lua", text)
      local request = { script = path, choices = { { "--adopt", path }, { "--adopt", "out" } } }
      assert.is_nil(named_script.put_into(request))
      assert.same({ script = "/real/" .. path,
         choices = { { "--adopt", "/real/" .. path }, { "--adopt", "out" } },
         texts = { text = text, files = { [module .. ".lua"] = text } } }, request)
   end)

   it("gets the bytes of a schema, for a job that cannot read it", function()
      write(path, ('schema("%s.desc")'):format(module))
      write(path .. ".desc", "\r\0")
      local spec = { path = path, modules = {}, beside = {}, read_file = function() end,
         files = named_script.read(path).files }
      assert.equal("\r\0", require("tidemill.api.attachments").read(spec, module .. ".desc"))
   end)

   it("leaves a large script to the job", function()
      write(path, ("-"):rep(2 ^ 20))
      local request = { script = path }
      named_script.put_into(request)
      assert.same({ script = "/real/" .. path }, request)
   end)
end)
