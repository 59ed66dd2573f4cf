return {
   summary = "What each edition does with the mistakes that a script shows.",
   differences = {
      mistakes = {
         of = "an argument or option without effect, a rounded literal, or a mistake of "
            .. "[T116 to T118](lint.md#refusals)",
         v1 = "it warns.", v2 = "it is refused.", write = "Follow the message.",
      },
      wrong_functions = {
         of = "[a finding of lint that means wrong rows](lint.md#refusals)",
         v1 = "the job runs.", v2 = "it is refused.",
         write = "Follow the message, or add `-- lint: ignore CODE`.",
      },
      cluster_mistakes = {
         of = "in a cluster: `backlog`, two outputs to one table, or a per-batch step after "
            .. "windows",
         v1 = "it warns.", v2 = "it is refused.", write = "Follow the message.",
      },
      uncompared_rows = {
         of = "a golden case with rows that no `-- expect` compares",
         v1 = "the case passes.", v2 = "the case fails.",
         write = "End it with `-- expect` for each output.",
      },
   },
}
