--- Streams, as scripts use them. Each method adds a node to the job's graph and returns the stream
--- after it. Nothing is computed here.
local counterparts = require "tidemill.api.counterparts"
local ignored_arguments = require "tidemill.api.ignored_arguments"
local inputs = require "tidemill.api.inputs"
local needless = require "tidemill.api.needless"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local outputs = require "tidemill.api.outputs"
local rooms = require "tidemill.api.rooms"
local similar = require "tidemill.api.similar"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"

local M = {}

local Stream = {}
Stream.__index = Stream

--- Rooms that see each new node. Each has install(Stream, add), and inherit(node, stream), which
--- passes on to a new node what the room must know of the streams before it.
local EXTENSIONS = rooms.code "streams"

--- The stream of a node that was just added.
function M.new(node)
   return setmetatable({ node = node, job = node.job }, Stream)
end

--- Add a node that reads the stream, or the streams that it names. @return the node's stream
local function add(self, node)
   if not node.derived_name then node.title = stages.composed or node.title end
   if not node.inputs then
      inputs.check_open(step_names.of(node), self.node)
      local prompt = rawget(self.job, "prompt")
      node.input = (prompt and prompt.input_for(node, self) or self).node
   end
   timing.inherit(node, operators.of(node))
   for _, room in ipairs(EXTENSIONS) do room.inherit(node, self) end
   return M.new(self.job:add(node))
end

M.add, stages.add_node = add, add

local room_methods = {} ---@type table<tidemill.Room, table<string, function>>

--- The methods of a room's stages, and those that its `stream_methods` add with install(methods,
--- add). They are loaded when a script first calls one.
---@param room tidemill.Room
---@return table<string, function>
local function methods_of(room)
   if not room_methods[room] then
      local methods, more = {}, rooms.code_in(room, "stream_methods")
      stages.install(methods, room)
      if more then more.install(methods, add) end
      room_methods[room] = methods
   end
   return room_methods[room]
end

operators.install(Stream, add)
outputs.install(Stream, add)
for name, method in pairs(rooms.METHODS.Stream) do
   if method.room.path and not method.is then
      Stream[name] = function(...) return methods_of(method.room)[name](...) end
   end
end
for _, room in ipairs(EXTENSIONS) do room.install(Stream, add) end
needless.install(Stream, needless.OF_STREAM, function(stream) return stream.job end)

local NAMED_OPTIONS = rooms.options("Stream", "named")

--- Give the operator, source or output a name. The store finds its data by the name, or by the old
--- name in `was`. A step with further states names them in its function `name_parts`.
function Stream:named(name, given)
   if not options.is_name(name) then
      options.fail("named: %s is not allowed; a name must be %s", options.show(name),
         options.NAME_RULE)
   end
   local own = self.node.gives_for or self.node.stands_for or self.node.decodes or self.node
   for _, node in ipairs(self.job.nodes) do
      if node.name == name and node ~= own then
         options.fail("named: %q is already the name of the %s at %s", name, step_names.of(node),
            node.line)
      end
   end
   own.name = name
   own.was = options.check("named", NAMED_OPTIONS, given).was
   if own.name_parts then own.name_parts(name, own.was) end
   return self
end

ignored_arguments.watch(Stream, "Stream", ignored_arguments.note)

--- Only the prompt loads its methods. Its session reaches them as stream.__questions.
local function questions() return require "tidemill.api.questions" end

--- A method that streams have only at the prompt.
---@param name string
---@return function
local function of_prompt(name)
   return function(self, ...)
      if getmetatable(self) ~= Stream then
         options.fail("%s: call it with a colon: stream:%s(...)", name, name)
      elseif not rawget(self.job, "prompt") then
         options.fail("%s works only at the prompt, because a job's input has no end; write %s",
            name, counterparts.IN_A_JOB[name])
      end
      return questions().METHODS[name](self, ...)
   end
end

--- An unknown name raises an error that names it. For a misspelt operator, Lua would only say
--- "attempt to call a nil value".
setmetatable(Stream, {
   __index = function(_, name)
      if name == "__questions" then return questions() end
      if counterparts.IN_A_JOB[name] then return of_prompt(name) end
      if type(name) == "string" then
         local instead = counterparts.find(name, Stream)
         options.fail("a stream has no operator %q%s", name,
            instead and "; write " .. instead or similar.advice(name, rooms.METHODS.Stream))
      end
   end,
})

return M
