// The tab with the charts of to_dashboard. The job sends each chart's rows, [time, key, value],
// already chosen and sorted (engine/observe/web/chart.h).
"use strict";

const charts = new Map(); // by title: { rows, is_cut, fault }

const byName = (a, b) => a.localeCompare(b, "en", { numeric: true });

function isRecord(value) {
  return value != null && Object.getPrototypeOf(value) === Object.prototype;
}

/** A row's value, or each field of its record, as { time, name, value }. */
function fieldsOf([time, key, value]) {
  const fields = isRecord(value) ? Object.entries(value) : [[null, value]];
  return fields.map(([field, value]) =>
    ({ time, value, name: format.key([key, field].filter((part) => part !== null)) }));
}

function numbersOf(row) {
  const plain = (value) => (JSON.isRawJSON?.(value) ? Number(value.rawJSON) : value);
  return fieldsOf(row).map((field) => ({ ...field, value: plain(field.value) }))
    .filter(({ value }) => Number.isFinite(value));
}

function withUnit(unit) {
  return (n) => (unit ? `${format.number(n)} ${unit}` : format.number(n));
}

/** Lowest first. The highest is red, and the others are amber. */
function thresholdsOf({ threshold = "[]" }) {
  return JSON.parse(threshold).map(([name, value], i, all) =>
    ({ name, value, colour: i === all.length - 1 ? "c3" : "c2" }));
}

function lineChart(rows, settings) {
  const series = new Map();
  for (const { time, name, value } of rows.flatMap(numbersOf).reverse()) {
    if (!series.has(name)) series.set(name, { name, points: [], sum: 0 });
    series.get(name).points.push([time, value]);
    series.get(name).sum += Math.abs(value);
  }
  const largest = [...series.values()].sort((a, b) => b.sum - a.sum).slice(0, settings.rows);
  return [
    lines(settings.title, largest.sort((a, b) => byName(a.name, b.name)),
      { show: withUnit(settings.unit), tick: format.compact, thresholds: thresholdsOf(settings) }),
    largest.length < series.size && h("p.faint", {}, `${largest.length} of ${series.size} lines`),
  ];
}

/** A bar below 0 has another colour, but the same direction: it has the thresholds below 0. */
function barChart(rows, settings) {
  const [bars, thresholds] = [rows.flatMap(numbersOf), thresholdsOf(settings)];
  const show = withUnit(settings.unit);
  const longest = [...bars, ...thresholds]
    .reduce((most, { value }) => Math.max(most, Math.abs(value)), 0) || 1;
  const length = (value) => `--length: ${Math.abs(value) / longest * 100}%`;
  const marks = (bar) => thresholds.filter(({ value }) => (value < 0) === (bar < 0))
    .map(({ value, colour }) => h(`i.mark.${colour}`, { style: length(value) }));
  return [
    h("ol.bars", {}, bars.map(({ name, value }) =>
      h(value < 0 ? "li.c3" : "li.c0", { style: length(value) },
        h("span", { title: name }, name), h("b", {}, show(value)), marks(value)))),
    thresholds.length > 0 && h("ul.legend.marks", {}, thresholds.map(({ name, value, colour }) =>
      h(`li.${colour}`, {}, h("span", {}, name || "threshold"), h("b", {}, show(value))))),
  ];
}

function numberChart(rows, { unit }) {
  return h("div.figures", {},
    rows.flatMap(fieldsOf).map(({ name, value }) => figure(format.value(value), unit, name)));
}

function tableChart(rows, settings) {
  const records = rows.map(([, , value]) =>
    new Map(isRecord(value) ? Object.entries(value) : [[settings.value ?? "value", value]]));
  const fields = [...new Set(records.flatMap((record) => [...record.keys()]))];
  const columns = [
    (settings.time || settings.keep === "each")
      && [settings.time ?? "at", (i) => h("span.faint", {}, format.time(rows[i][0]))],
    rows[0][1] !== null && [settings.key ?? "key", (i) => format.key(rows[i][1])],
    ...fields.map((field) => [field, (i) => records[i].get(field)]),
  ].filter(Boolean);
  return table(columns.map(([head]) => head), rows.map((_, i) => columns.map(([, get]) => get(i))));
}

const CHART_KINDS = { line: lineChart, bar: barChart, number: numberChart, table: tableChart };

function chartCard(settings) {
  const { rows, is_cut: isCut, fault } = charts.get(settings.title) ?? { rows: [] };
  const newest = rows.reduce((most, [time]) => Math.max(most, time), -Infinity);
  const cut = settings.kind === "line" ? "largest series only · " : `${rows.length} shown · `;
  const remark = rows.length > 0 && (isCut ? cut : "") + format.time(newest);
  return card(settings.kind, settings.title, remark,
    rows.length > 0 ? CHART_KINDS[settings.kind](rows, settings) : empty("No rows yet."),
    fault && h("p.problem", {}, `Some rows are left out: ${fault}.`));
}

/** Forgets the rows of charts that a reload has removed or changed, and all after a restart. */
function pruneCharts(before, report) {
  if (before.process.begun !== report.process.begun) charts.clear();
  const identity = (settings) =>
    JSON.stringify(settings, Object.keys(settings).filter((name) => name !== "threshold").sort());
  const kept = new Set(report.charts.map(identity));
  for (const settings of before.charts) {
    if (!kept.has(identity(settings))) charts.delete(settings.title);
  }
}

function hasCharts(report) {
  return report.charts.length + report.alerts.length > 0;
}

function chartsView(report) {
  if (!hasCharts(report)) {
    return card("wide", "No charts", "", empty("To draw a stream here, end it with ",
      h("code", {}, ':to_dashboard("views", { kind = "line" })')));
  }
  return [
    report.alerts.length > 0 && h("div.cards", {}, report.alerts.map(alertCard)),
    report.charts.length > 0 && onlyHere(report, "The charts"),
    h("div.tiles", {}, report.charts.filter(({ kind }) => kind === "number").map(chartCard)),
    h("div.cards", {}, report.charts.filter(({ kind }) => kind !== "number").map(chartCard)),
  ];
}
