--- The name by which plan.lua knows columns.lua.
return require "tidemill.compile.columns"
