// A chart of lines over time. Its coordinates are percentages, so it needs no measuring. The legend
// has the newest values, or those at the cursor, which the pointer and the arrow keys move.
"use strict";

const COLOURS = 8;
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 10800, 21600, 43200]
  .map((seconds) => seconds * 1000);
const DAY_MS = 864e5;
const LEAST_SHARE = 1 / 5; // of the axis, which thresholds leave to the lines

let cursor = null; // { title, time }

/** @return [low, high] */
function rangeOf(values) {
  return [Math.min, Math.max].map((pick) => values.reduce((a, b) => pick(a, b)));
}

/** Sums of decimal fractions differ in their last bits. That is not a movement. */
function isFlat([low, high]) {
  return high - low <= Math.abs(high) * 1e-12;
}

/** The range of the lines, and of the thresholds that are near enough not to flatten them. */
function fittingRange(values, thresholds) {
  const own = rangeOf(values);
  const span = isFlat(own) ? Math.abs(own[1]) || Infinity : own[1] - own[0];
  const distance = (value) => Math.max(own[0] - value, value - own[1]);
  return thresholds.map(({ value }) => value).sort((a, b) => distance(a) - distance(b))
    .reduce((range, value) => {
      const [low, high] = rangeOf([...range, value]);
      return (high - low) * LEAST_SHARE <= span ? [low, high] : range;
    }, own);
}

/** Round values around a range. They begin at 0 if that takes at most a third of the axis. */
function valueTicks([low, high], fromZero) {
  if (fromZero || isFlat([low, high]) || Math.max(low, -high) <= (high - low) / 2) {
    [low, high] = [Math.min(low, 0), Math.max(high, 0)];
  }
  const rough = (high / 4 - low / 4) || 1;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * [1, 2, 2.5, 5, 10].find((factor) => factor * power >= rough);
  const first = Math.floor(low / step);
  const length = Math.max(Math.ceil(high / step) - first, 1) + 1;
  return Array.from({ length }, (_, i) => (first + i) * step);
}

/** The shortest labels that differ. */
function valueLabels(ticks, tick) {
  const exact = (value) => String(Number(value.toPrecision(15)));
  return [tick, format.number].map((show) => ticks.map((value) => show(value)))
    .find((labels) => new Set(labels).size === ticks.length) ?? ticks.map(exact);
}

/** A few times that are round on the browser's clock, even if that clock changes between them. */
function roundTimes(first, last, step) {
  const offset = (time) => new Date(time).getTimezoneOffset() * 6e4;
  const firstStep = Math.ceil((first - offset(first)) / step);
  const times = [0, 1, 2, 3, 4, 5].map((i) => (firstStep + i) * step)
    .map((local) => local + offset(step >= 36e5 ? local + offset(first) : first))
    .filter((time) => time >= first && time <= last);
  return times.length > 0 ? [...new Set(times)] : [first];
}

/** The first time of each day has its date under it. */
function timeLabels(first, last, x) {
  const rough = (last - first) / 4;
  const step = TIME_STEPS.find((ms) => ms >= rough) ?? Math.ceil(rough / DAY_MS) * DAY_MS;
  return roundTimes(first, last, step).map((time, i, all) =>
    h("span.x", { style: `--x: ${x(time)}%` },
      step < DAY_MS && h("div", {}, format.clock(time).slice(0, step < 6e4 ? 8 : 5)),
      (i === 0 || format.day(all[i - 1]) !== format.day(time)) && h("div", {}, format.day(time))));
}

function cursorTime(title, times) {
  return cursor?.title === title && times.includes(cursor.time) ? cursor.time : undefined;
}

function cursorEvents(title, times, x) {
  const move = (time) => {
    cursor = time === undefined ? null : { title, time };
    redraw();
  };
  const point = (event) => {
    const box = event.currentTarget.getBoundingClientRect();
    const distance = (time) => Math.abs(x(time) - (event.clientX - box.left) / box.width * 100);
    move(times.reduce((a, b) => (distance(b) < distance(a) ? b : a)));
  };
  const onkeydown = (event) => {
    const i = times.indexOf(cursorTime(title, times) ?? times.at(-1));
    const next = { ArrowLeft: Math.max(i - 1, 0), ArrowRight: i + 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    move(times[next]);
  };
  const leave = () => move(undefined);
  return { onpointermove: point, onpointerleave: leave, onblur: leave, onkeydown };
}

function curve({ points }, i, x, y, at) {
  const place = ([time, value]) => `${x(time).toFixed(2)} ${y(value).toFixed(2)}`;
  const path = `M${points.map(place).join("L")}`;
  const marked = at === undefined ? points.at(-1) : points.find(([time]) => time === at);
  return h(`g.c${i % COLOURS}`, {},
    h("path.area", { d: `${path}V100H${x(points[0][0])}z` }), h("path.curve", { d: path }),
    marked && h("path.dot", { d: `M${place(marked)}h0.001` }));
}

function legend(series, at, show) {
  const item = ({ name, points }, i) => {
    const point = at === undefined ? points.at(-1) : points.find(([time]) => time === at);
    return h(`li.c${i % COLOURS}`, {},
      h("span", {}, name), h("b", {}, point ? show(point[1]) : "–"));
  };
  return h("ul.legend", { "aria-live": at !== undefined && "polite" }, series.map(item));
}

/** Labels are staggered, so that close ones do not overlap. They leave the newest values free. */
function thresholdLines(thresholds, y, show) {
  return thresholds.map(({ name, value, colour }, i) =>
    h(`div.threshold.${colour}`, { style: `top: ${y(value)}%` },
      h("span", { style: `left: ${(thresholds.length - 1 - i) % 3 * 30}%` },
        `${name} ${show(value)}`.trim())));
}

/** Thresholds beyond the axis are named under the chart. */
function farThresholds(thresholds, y, show) {
  return thresholds.map(({ name, value, colour }) => h(`span.far.${colour}`, {},
    `${y(value) < 0 ? "↑" : "↓"} ${name || "threshold"} ${show(value)}`));
}

/** Only the newest has a label, so that close ones do not overlap. */
function reloadMarks(times, x) {
  const shown = (page.report?.reloads ?? [])
    .filter(({ time }) => times.length > 1 && time >= times[0] && time <= times.at(-1));
  return shown.map(({ batch, time }, i) =>
    h("div.reload", { style: `--x: ${x(time)}%`,
      title: `Reloaded in batch ${batch}, at ${format.time(time)}` },
    i === shown.length - 1 && h("span", {}, "reload")));
}

/** @param all  [{ name, points: [[time, value], ...] }], oldest points first */
function lines(title, all, { show, tick = show, fromZero = false, thresholds = [] }) {
  const series = all.filter(({ points }) => points.length > 0);
  const points = series.flatMap((one) => one.points);
  if (points.length === 0) return empty("Nothing yet.");
  const times = [...new Set(points.map(([time]) => time))].sort((a, b) => a - b);
  const range = fittingRange(points.map(([, value]) => value), thresholds);
  const unit = tick.sizeOf?.(Math.max(-range[0], range[1])) ?? 1; // 2 min is round, 100 s is not
  const ticks = valueTicks(range.map((value) => value / unit), fromZero).map((n) => n * unit);
  const x = (time) => (times.length > 1 ? (time - times[0]) / (times.at(-1) - times[0]) * 100 : 50);
  const y = (value) => 100 - (value - ticks[0]) / (ticks.at(-1) - ticks[0]) * 100;
  const at = cursorTime(title, times);
  const labels = valueLabels(ticks, tick);
  const isNear = ({ value }) => Math.abs(y(value) - 50) <= 50.001;
  const zones = new Set([times[0], times.at(-1)].map(format.zone));
  const label = `${title}; the arrow keys move through time`;
  return [
    h("div.plot", { tabindex: 0, role: "img", "aria-label": label,
      style: `--digits: ${Math.max(...labels.map(({ length }) => length))}`,
      ...cursorEvents(title, times, x) },
      h("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" },
        h("path.rule", { d: ticks.map((value) => `M0 ${y(value)}H100`).join("") }),
        series.map((one, i) => curve(one, i, x, y, at))),
      ticks.map((value, i) => h("span.y", { style: `top: ${y(value)}%` }, labels[i])),
      thresholdLines(thresholds.filter(isNear), y, show), reloadMarks(times, x),
      timeLabels(times[0], times.at(-1), x),
      at !== undefined
        && h("div.cursor", { style: `--x: ${x(at)}%` }, h("time", {}, format.time(at)))),
    h("div.under", {}, legend(series, at, show),
      farThresholds(thresholds.filter((one) => !isNear(one)), y, show),
      h("span.zone.faint", {}, [...zones].join(", then "))),
  ];
}
