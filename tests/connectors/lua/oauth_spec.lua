local oauth = require "tidemill.connectors.lua.oauth"

local LOGIN = { ["token.endpoint.url"] = "https://id/token", ["client.id"] = "me",
   ["client.secret"] = "word" }

local function session_that_gets(token)
   return { tokens = {}, o = { oauth = LOGIN }, must = function() return token end }
end

local function tokens_of(session)
   local list = {}
   for reference, token in pairs(session.tokens) do
      assert.is_true(oauth.is_token(reference))
      list[#list + 1] = token
   end
   table.sort(list)
   return list
end

describe("the tokens of a session", function()
   it("are the last two that are long enough to hide", function()
      local session = session_that_gets()
      for _, token in ipairs { "token-01", "token-02", "token-03", "token-03", "t4" } do
         oauth.note(session, oauth.client_of(session.o), token)
      end
      assert.same({ "token-02", "token-03" }, tokens_of(session))
   end)

   it("include one that was renewed for a position", function()
      local session = session_that_gets("token-01")
      assert.equal("token-01", oauth.renew(session))
      assert.same({ "token-01" }, tokens_of(session))
   end)
end)
