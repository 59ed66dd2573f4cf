return {
   summary = "Options for operators whose state can be migrated to a new format.",
   groups = {
      migration = {
         summary = "Converts an operator's stored state to a new format.",
         page = "migration.md#options",
         options = {
            version = {
               type = "integer", min = 1, max = 65535, default = 1,
               help = "The version of the state format that the script's functions read and write.",
            },
            migrate = {
               type = "function",
               shape = "fun(old: tidemill.Value, key: tidemill.Value, version: integer): "
                  .. "tidemill.Value",
               help = "`migrate(old, key)` converts a value from the previous version. If it has "
                  .. "a third parameter, the stored version, it is used for any earlier version.",
            },
            migrate_back = {
               type = "function",
               shape = "fun(new: tidemill.Value, key: tidemill.Value, version: integer): "
                  .. "tidemill.Value",
               help = "`migrate_back(new, key)` reverses `migrate`, so that you can return to the "
                  .. "previous script. If it has a third parameter, it can skip versions.",
            },
         },
      },
   },
}
