local SINGLE = "cluster-moving.md#through-a-single-job"

return {
   summary = "The commands and options of the core that a cluster refuses.",
   cluster_limits = {
      {
         of = '`when_full = "drop_oldest"` or `backlog` of an output',
         way = "Remove it. Rows for [databases, files and outputs in Lua](cluster-outputs.md) wait "
            .. "in a topic. For other outputs, write a topic that a single job sends on.",
      },
      {
         of = "`--once`, or a manual `--clock`",
         way = "Run the script without `cluster`, with its own `--data` and its own targets.",
      },
      {
         of = "`diff`, `replay`, `reload --since` and all else that needs [the past](past.md)",
         way = "Use them on a single job that reads the same topics, and has its own targets.",
      },
      {
         of = "`--rebuild`",
         way = "[Build the state in a single job](cluster-moving.md#rebuilding-a-state).",
      },
      {
         of = "`--reset-time`; `retry`; `state` with `--set`, `--delete`, `--export` or `--import`",
         way = ("Go [through a single job](%s)."):format(SINGLE),
      },
      {
         of = "`sync`",
         way = "Reload with a new, empty target for the output, which gets all current rows. Or go "
            .. ("[through a single job](%s)."):format(SINGLE),
      },
      {
         of = "`--assume-published`",
         way = "Use [`--publish-again`](cluster-outputs.md#what-to-do-when).",
      },
   },
}
