local PAGE = "numbers.md#decimals"
local ROUNDING = { "rounding?", '"half_up"|"half_even"|"half_down"|"up"|"down"|"ceiling"|"floor"',
   '`"half_up"` without it' }
local PLACES = "how many digits follow the point; -2 rounds to hundreds"

return {
   summary = "Decimals.",
   classes = {
      Decimal = { summary = "An exact number of up to 38 digits, from `mill.decimal` or `types`." },
   },
   methods = {
      mill = {
         decimal = {
            summary = "An exact decimal, for money. It is an error if the value is not a number.",
            parameters = {
               { "value", "string|number|tidemill.Decimal",
                  "a text, or a number of at most 15 digits" },
            },
            result = "tidemill.Decimal",
            example = 'local price = mill.decimal("19.99")',
            page = PAGE,
         },
         round = {
            summary = "Any number as a decimal with so many places.",
            parameters = {
               { "value", "string|number|tidemill.Decimal", "a Lua number is its shortest text" },
               { "places?", "integer", PLACES .. "; 0 without it" }, ROUNDING,
            },
            result = "tidemill.Decimal",
            example = "local kwh = mill.round(1000.3 - 1000.1, 3)",
            page = PAGE,
         },
      },
      Decimal = {
         round = {
            summary = "The decimal with so many places.",
            parameters = { { "places?", "integer", PLACES .. "; 0 without it" }, ROUNDING },
            result = "tidemill.Decimal",
            example = 'local tax = (mill.decimal("19.99") * 0.19):round(2, "half_even")',
            page = PAGE,
         },
         divide = {
            summary = "The quotient, rounded once to so many places.",
            parameters = {
               { "divisor", "string|number|tidemill.Decimal", "not zero" },
               { "places", "integer", PLACES }, ROUNDING,
            },
            result = "tidemill.Decimal",
            example = 'local share = mill.decimal("100.00"):divide(3, 2, "down")',
            page = PAGE,
         },
      },
   },
}
