// Numbers, times and values as people read them. Times are those of the browser's zone.
"use strict";

const format = (() => {
  const numbers = (options) => {
    let made; // at the first use: loading the locale would delay the first paint
    return (n) => (made ??= new Intl.NumberFormat("en", options)).format(n);
  };
  const full = numbers({
    maximumFractionDigits: 2, maximumSignificantDigits: 5, roundingPriority: "morePrecision",
  });
  const rough = numbers({ maximumSignificantDigits: 3 });
  const compact = numbers({ notation: "compact", maximumSignificantDigits: 4 });
  const two = (...parts) => parts.map((n) => String(n).padStart(2, "0"));

  /** The result also has sizeOf(n): the size of the unit in which it shows n. */
  const inUnits = (units) => {
    const unitOf = (n) => units.findLast(([size]) => Math.abs(n) >= size) ?? units[0];
    return Object.assign((n) => `${rough(n / unitOf(n)[0])} ${unitOf(n)[1]}`,
      { sizeOf: (n) => unitOf(n)[0] });
  };

  return {
    compact,
    number: (n) => (Math.abs(n) < 1 ? rough(n) : full(n)),
    rate: (n) => (n < 100 ? rough(n) : full(Math.round(n))),
    duration: inUnits([[1, "ms"], [1e3, "s"], [6e4, "min"], [36e5, "h"], [864e5, "d"]]),
    bytes: inUnits([[1, "B"], [2 ** 10, "KiB"], [2 ** 20, "MiB"], [2 ** 30, "GiB"]]),

    clock(ms) {
      const date = new Date(ms);
      return two(date.getHours(), date.getMinutes(), date.getSeconds()).join(":");
    },
    day(ms) {
      const date = new Date(ms);
      return two(date.getFullYear(), date.getMonth() + 1, date.getDate()).join("-");
    },
    /** The offset at that time: "UTC", "UTC+1", "UTC-3:30". */
    zone(ms) {
      const minutes = Math.round(-new Date(ms).getTimezoneOffset());
      const [hours, rest] = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
      return minutes ? `UTC${minutes < 0 ? "-" : "+"}${hours}${rest ? `:${two(rest)}` : ""}` : "UTC";
    },
    time: (ms) => `${format.day(ms)} ${format.clock(ms)} ${format.zone(ms)}`,
    key: (key) => (Array.isArray(key) ? key.map(format.key).join(" · ") : format.text(key)),
    text: (v) => (typeof v === "string" ? v : v == null ? "" : JSON.stringify(v)),
    value: (v) => (typeof v === "number" ? format.number(v) : format.text(v)),
  };
})();
