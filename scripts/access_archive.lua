-- A web server's access logs as Parquet files by day, on S3 or in a folder.
--
--   export AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... AWS_REGION=eu-central-1
--   tidemill run --set input=/var/log/nginx/ --set output=s3://logs/web scripts/access_archive.lua
--
-- input    a folder of access logs, common or combined (data/access/)
-- pattern  which of its files (access*)
-- output   s3://BUCKET/PREFIX, or a folder (out/). For another server, set AWS_ENDPOINT_URL
--
-- New files appear every ten minutes, and when the job stops. In DuckDB:
--
--   CREATE SECRET (TYPE s3, PROVIDER credential_chain);
--   SELECT day, status, count(*) FROM 's3://logs/web/*/*.parquet' GROUP BY ALL ORDER BY ALL;
local mill = require "tidemill.v2"
local job = mill.job("access_archive")

local function day(request) return mill.format_time(request.time, "%F") end

job:file_stream(mill.arg("input", mill.beside("data/access/")),
      { format = "access_log", files = mill.arg("pattern", "access*") })
   :map(function(r)
      return { time = r.time, method = r.method, path = r.path, status = r.status, bytes = r.bytes }
   end)
   :to_files(mill.arg("output", "out/"), {
      format = "parquet", partition_by = { day = day }, roll = "10m",
      columns = { time = "time", method = "string", path = "string", status = "integer",
         bytes = "integer" },
   })

job:test("the visitor's address is not kept", function(t)
   t:input('192.0.2.1 - - [10/Oct/2026:13:55:00 +0000] "GET /a HTTP/1.1" 200 512')
   t:advance()
   t:expect { { time = 1791640500000, method = "GET", path = "/a", status = 200, bytes = 512 } }
end)

return job
