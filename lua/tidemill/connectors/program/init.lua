return {
   summary = "Runs a program and reads its output.",
   kinds = { receiver = { "program" } },
   methods = {
      Job = {
         program = {
            is = "source", code = "source",
            summary = "Starts a program, and reads the lines or records that it prints. The table "
               .. "lists the program and its arguments, and then the options. The job needs `allow "
               .. '= {"os"}`.',
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "format", "batch_size", "encoding" },
            example = 'job:program { "journalctl", "-f", "-o", "json", format = "json" }',
            page = "connectors/program.md",
            can = {
               delivery = "at most once",
               delivery_note = "Exactly once after a line has reached the source's log.",
               allow = "os", reads_command = true,
            },
         },
      },
   },
}
