-- Goal: texts that are not of a coding give nil, and a query is found in what holds it.
-- tests/e2e/test_text_tools.py compares with Python.
local codings = require "tidemill.api.text.codings"

it("base64 is read with or without padding, and nothing else is", function()
   for _, text in ipairs { "+/8=", "-_8", "+/\r\n8=\n" } do
      assert.equal("\251\255", codings.base64.decode(text))
   end
   for _, text in ipairs { "Y", "YQ=", "YQ===", "YQ==YQ==", "Y Q", "====", "YWJj=", "Y*==" } do
      assert.is_nil(codings.base64url.decode(text), text)
   end
end)

it("hex is pairs of digits", function()
   assert.equal("\171\205", codings.hex.decode("aBCd"))
   for _, text in ipairs { "a", "ag", "0x61", "61 " } do assert.is_nil(codings.hex.decode(text)) end
end)

it("a query may stand alone", function()
   for text, wanted in pairs {
      ["a=1&b"] = { a = "1", b = "" }, ["?a=1#b=2"] = { a = "1" }, ["/a=1"] = {}, [""] = {},
      ["next=/x?y=1"] = { next = "/x?y=1" }, ["page?a=+"] = { a = " " }, ["http://h/a"] = {},
   } do
      assert.same(wanted, codings.url.query(text))
   end
end)

it("logfmt is read from a text", function()
   assert.same({ a = "1", b = 'x "y"', c = "", d = true, e = [[D\user]], f = "é🌊\255" },
      codings.logfmt.decode [[ a=1 b="x \"y\"" c= d a=2 e="D\user" f="\u00e9\ud83c\udf0a\xff"]])
   for _, text in ipairs { "", "two words", 'a="b', 'a="b"c', "=b" } do
      assert.is_nil(codings.logfmt.decode(text), text)
   end
end)
