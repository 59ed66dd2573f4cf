-- Goal: links lead where RFC 3986 and 8288 say, and never to another origin. Method: examples.
local links = require "tidemill.connectors.poll_http.links"

it("the next link is found among others", function()
   for header, wanted in pairs {
      ['<a>; rel="prev", <b,c>; REL="last Next"'] = "b,c", ["<a>;rel=next;x=1"] = "a",
      ['<a>; title="\\", <b>; rel=next"; rel=prev'] = false, ['<a>; rel="next-archive"'] = false,
   } do
      assert.equal(wanted, links.next(header) or false)
   end
end)

it("a link gives a path of the same server, or nothing", function()
   for link, wanted in pairs {
      g = "/b/g", ["?y#s"] = "/b/c?y", ["/g h\n"] = "/g%20h%0A", [""] = "/b/c?q=/",
      ["HTTPS://A:443?y"] = "/?y", ["//a/g"] = "/g", ["//b/g"] = false, ["http://a/"] = false,
      ["https://a:444/"] = false, ["https://a@b/"] = false, ["file:/g"] = false,
   } do
      assert.equal(wanted, links.follow("https://me:word@a/b/c?q=/", link) or false)
   end
end)

it("a cursor replaces the parameter of the url", function()
   assert.equal("/a?n=1&p%5B%5D=%26%2B", links.with_parameter("/a?p[]=0&n=1", "p[]", "&+"))
end)
