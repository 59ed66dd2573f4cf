local PAGE = "numbers.md#decimals"
local ROUNDING = { "rounding?", '"half_up"|"half_even"|"half_down"|"up"|"down"|"ceiling"|"floor"',
   'default `"half_up"`' }
local PLACES = "how many digits follow the point; -2 rounds to hundreds"

return {
   summary = "Decimals.",
   classes = {
      Decimal = { summary = "An exact number of up to 38 digits, from `mill.decimal` or `types`." },
   },
   methods = {
      mill = {
         decimal = {
            summary = "Creates an exact decimal, for money. Raises an error if the value is not a "
               .. "number.",
            parameters = {
               { "value", "string|number|tidemill.Decimal",
                  "a text, or a number of at most 15 digits" },
            },
            result = "tidemill.Decimal",
            example = 'local price = mill.decimal("19.99")',
            page = PAGE,
         },
         round = {
            summary = "Rounds any number to `places` decimal places, and returns a decimal.",
            parameters = {
               { "value", "string|number|tidemill.Decimal", "the number to round" },
               { "places?", "integer", PLACES .. "; default 0" }, ROUNDING,
            },
            result = "tidemill.Decimal",
            example = "local kwh = mill.round(1000.3 - 1000.1, 3)",
            page = PAGE,
         },
      },
      Decimal = {
         round = {
            summary = "Rounds the decimal to `places` decimal places.",
            parameters = { { "places?", "integer", PLACES .. "; default 0" }, ROUNDING },
            result = "tidemill.Decimal",
            example = 'local tax = (mill.decimal("19.99") * 0.19):round(2, "half_even")',
            page = PAGE,
         },
         divide = {
            summary = "Divides, and rounds the exact quotient to `places` decimal places.",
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
