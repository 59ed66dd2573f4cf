return {
   summary = "Reads and writes files in an S3 bucket.",
   needs = { "connectors/files" },
   kinds = { source = { "s3" }, output = { "to_s3_files" } },
   code = { bucket = "bucket" },
   groups = {
      s3_source = {
         summary = "For reading a folder that begins with `s3://`.",
         page = "connectors/s3.md#reading",
         groups = { "s3" },
         options = {
            every = {
               type = "duration", default = "5s", was = "poll",
               help = "The time between two [listings](connectors/s3.md#what-listing-costs).",
            },
         },
      },
      s3_output = {
         summary = "For writing to a folder that begins with `s3://`.",
         page = "connectors/s3.md#writing",
         groups = { "s3" },
         options = {
            part_size = {
               type = "size", min = 5 * 2 ^ 20, otherwise = '`"8MiB"`',
               help = "Larger files are uploaded in parts of this size, from 5 MiB to 1 GiB. One "
                  .. "part is held in memory. The size is raised if a file would need more than "
                  .. "10,000 parts.",
            },
         },
      },
   },
}
