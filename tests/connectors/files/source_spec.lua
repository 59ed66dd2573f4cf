-- Goal: folders and their options are what they must be, or the error says what is wrong.
-- Method: the nodes that the methods make, and refused calls.
local half = require "half"
local node_of, refusal = half.source, half.job_refusal

describe("text_file_stream", function()
   it("reads a folder's files", function()
      local node = node_of('\njob:text_file_stream("in/")')
      assert.same({ "text_file_stream", "files", "in/", "job.lua:2", 1 },
         { node.kind, node.source, node.target, node.line, node.id })
      assert.same({ pattern = "*", new_files_only = false, order = "time" }, node.options)
      node = node_of('job:text_file_stream("in", { pattern = "*.log", new_files_only = true, '
         .. 'order = "name" })')
      assert.same({ pattern = "*.log", new_files_only = true, order = "name" }, node.options)
   end)

   it("says what it cannot", function()
      assert.equal("text_file_stream: the folder must be a string, not nil; mill.arg "
         .. "gives nil without --set and a default",
         refusal("job:text_file_stream()"))
      assert.equal('text_file_stream: the folder must be a string, not ""',
         refusal("job:text_file_stream('')"))
      assert.equal('text_file_stream: unknown option "patern"; known are: '
         .. 'encoding, files, max_bytes_per_batch, max_records_per_batch, new_files_only, order, '
         .. 'record_begins, record_wait, recursive',
         refusal('job:text_file_stream("in", { patern = "*" })'))
   end)
end)

describe("subfolders", function()
   local function read(arguments)
      local node = node_of("job:file_stream(" .. arguments .. ")")
      return { node.target, node.settings.pattern, node.settings.recursive or false }
   end

   it("are read with recursive, two stars or a slash", function()
      assert.same({ "in", "*", false }, read '"in"')
      assert.same({ "in", "*.a//*.b", false }, read '"in", { files = { "*.a", "*.b" } }')
      assert.same({ "in", "*", true }, read '"in", { recursive = true }')
      assert.same({ "/in", "*.a", true }, read '"/in/**/", { files = "*.a" }')
      assert.same({ ".", "*.a", true }, read '"**/*.a"')
      assert.same({ "in", "dt=*/**/*.a", true }, read '"in/dt=*/**/*.a"')
      assert.same({ "in", "*.a//b/*", true }, read '"in", { files = { "*.a", "b/*" } }')
   end)

   it("are not chosen by a pattern that no file can match", function()
      for _, pattern in ipairs { "./a/*", "/a/*", "a/", "../a/*", "a/_b/*", "**/.git/*" } do
         assert.matches("matches no file",
            refusal(('job:file_stream("in", { files = %q })'):format(pattern)))
      end
      assert.matches("matches no file", refusal('job:file_stream("in/**/_a/*")'))
      assert.same({ "in", "_day=1/*//_*/*", true }, read '"in", { files = { "_day=1/*", "_*/*" } }')
   end)

   it("are not chosen in two ways that differ", function()
      assert.equal('file_stream: both the folder and the option files choose files; write the '
         .. 'folder as "in/**"', refusal('job:file_stream("in/**/*.a", { files = "*.b" })'))
      assert.equal('file_stream: recursive = false, but "**" reads subfolders',
         refusal('job:file_stream("in/**", { recursive = false })'))
   end)
end)

describe("file_stream", function()
   it("gives records of a format", function()
      local node = node_of('\njob:file_stream("in", { format = "json", strict = true })')
      assert.same({ "file_stream", "files", "in", "job.lua:2" },
         { node.kind, node.source, node.target, node.line })
      assert.same({ "json", true, "*" },
         { node.options.format, node.options.strict, node.options.pattern })
      assert.equal("text", node_of('job:file_stream("in")').options.format)
      assert.equal("time", node_of('job:file_stream("in")').options.order)
      assert.equal("name", node_of('job:file_stream("in", { order = "name" })').options.order)
   end)

   it("says what it cannot", function()
      assert.equal('file_stream: the folder must be a string, not ""',
         refusal('job:file_stream("")'))
      assert.equal('file_stream: strict is an option of format = "json"',
         refusal('job:file_stream("in", { strict = false })'))
      assert.equal("file_stream: encoding is an option of text formats, not of msgpack",
         refusal('job:file_stream("in", { format = "msgpack", encoding = "latin1" })'))
      assert.truthy(refusal('job:file_stream("in", { encoding = "ansi" })'):find(
         'there is no encoding "ansi"; many older files are in "windows-1252"', 1, true))
   end)
end)
