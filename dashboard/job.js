// The tabs about the job itself: its speed, delays, event time and lag, and why records failed.
"use strict";

const ERROR_KINDS = {
  dead_letter: "dead letter", skipped: "skipped", late: "late", bytes: "not UTF-8",
  file: "unread file", source: "source",
};

/** @param series  { name: a value or null for each sample } */
function samplesCard(title, remark, times, series, show, tick) {
  const all = Object.entries(series).map(([name, values]) => ({
    name, points: values.map((value, i) => [times[i], value]).filter(([, v]) => v !== null),
  }));
  return card("half", title, remark, lines(title, all, { show, tick, fromZero: true }));
}

function jobTiles({ job, sums, process, stats }) {
  const tile = (title, text, name) => card("number", title, "", figure(text, "", name));
  return h("div.tiles", {},
    tile("Records", format.number(sums.records), `in ${format.duration(process.uptime)}`),
    tile("Rows", format.number(sums.rows), `unpublished batches: ${job.unpublished}`),
    tile("Last batch", format.duration(stats.batch.processing_delay),
      `batch ${job.epoch}, one every ${format.duration(job.interval)}`),
    tile("Memory", format.bytes(process.resident),
      `${format.duration(process.cpu_s * 1000)} of CPU time`));
}

function watermarkCard({ stats, samples }) {
  if (stats.event_times.length === 0) {
    return card("half", "Watermark", "", empty("This job has no event time."));
  }
  const newest = samples.watermark.at(-1);
  const age = samples.watermark.map((ms, i) => (ms === null ? null : samples.time[i] - ms));
  return samplesCard("Watermark", newest && format.time(newest), samples.time, { age },
    format.duration);
}

function inputCard({ stats }) {
  const unread = (s) => (s.lag === undefined ? format.bytes(s.bytes + s.received_bytes)
    : `${format.number(s.lag)} messages`);
  const reached = (e) => (e.watermark ? `at ${format.time(e.watermark)}` : "no watermark yet");
  return card("wide", "Input", "", table(["operator", "progress", "slowest partition"], [
    ...stats.sources.map((s) => [s.source, s.up ? `${unread(s)} to read` : "cannot be reached",
      s.unread[0]?.partition]),
    ...stats.event_times.map((e) => [e.event_time, reached(e), e.slowest[0]?.partition]),
  ]));
}

function outputsCard({ stats }) {
  const row = (o) => [o.output, h(`span.pill.${o.up ? "c0" : "c3"}`, {}, o.up ? "up" : "down"),
    o.sent, o.refused, o.dropped, o.rows,
    format.bytes(o.bytes) + (o.bytes_max ? ` of ${format.bytes(o.bytes_max)}` : ""),
    o.batches > 0 ? format.duration(o.age) : ""];
  return card("wide", "Outputs", "", table(
    ["operator", "target", "sent", "refused", "dropped", "backlog", "size", "oldest"],
    stats.outputs.map(row)));
}

function growthCards({ stats }) {
  const days = (ms) => (ms === undefined ? "not filling" : `${format.number(Math.round(ms / 864e5))} days`);
  const daily = (n, show) => `${n < 0 ? "−" : "+"}${show(Math.abs(n))}`;
  const state = (s) => [placeOf(s),
    h(`span.pill.${s.only_grows ? "c2" : "c0"}`, {}, s.only_grows ? "only grows" : "ok"),
    s.entries, format.bytes(s.bytes),
    `${daily(s.entries_per_day, format.number)}, ${daily(s.bytes_per_day, format.bytes)}`,
    s.only_grows ? s.advice : s.option];
  const disk = (d) => [d.path, format.bytes(d.free_bytes), days(d.full_in), d.free_inodes,
    d.free_inodes === undefined ? "" : days(d.inodes_full_in)];
  return [
    stats.growth.length > 0 && card("wide", "Growth of states", "measured every six hours",
      table(["operator", "trend", "entries", "size", "a day", "bounded by"], stats.growth.map(state))),
    stats.disks.length > 0 && card("wide", "Disks", "at the pace of the last six days",
      table(["disk of", "free", "full in", "free inodes", "none left in"], stats.disks.map(disk)))];
}

function jobView(report) {
  const { time, records, errors, late, processing, scheduling, ...lag } = report.samples;
  const hasTopics = report.stats.sources.map((source) => source.lag !== undefined);
  const cluster = isInstance(report) && [clusterCard(report), onlyHere(report, "The figures")];
  return [cluster, jobTiles(report), h("div.cards", {},
    samplesCard("Records per second", "", time, { read: records, late, failed: errors },
      format.rate, format.compact),
    samplesCard("Delays", "", time, { processing, scheduling }, format.duration),
    watermarkCard(report),
    hasTopics.includes(false)
      && samplesCard("Lag", "", time, { unread: lag.lag_bytes }, format.bytes),
    hasTopics.includes(true) && samplesCard("Lag of topics", "", time,
      { messages: lag.lag_messages }, format.number, format.compact),
    inputCard(report), outputsCard(report), ...growthCards(report))];
}

function firstPlace({ key, partition, line, offset }) {
  if (key !== undefined) return `key ${key}`;
  if (line) return `${partition}:${line}`;
  return [partition, offset !== undefined && `offset ${offset}`].filter(Boolean).join(", ");
}

function errorCard(error) {
  return card("wide", placeOf(error), "",
    h("div.failure", {}, figure(format.number(error.count), "", ERROR_KINDS[error.kind]),
      h("div", {}, h("pre", {}, error.reason),
        firstPlace(error) && h("p.faint", {}, `First occurrence: ${firstPlace(error)}`),
        error.kept_in && h("p.faint", {}, `Kept in ${error.kept_in}`))));
}

function troublesCard({ troubles }) {
  const row = (t) => [h(`span.pill.${t.hinders ? "c3" : "c2"}`, {}, t.kind.replaceAll("_", " ")),
    placeOf(t), t.age === undefined ? "" : format.time(Date.now() - t.age), h("pre", {}, t.reason)];
  return troubles.length > 0
    && card("wide", "Troubles", "", table(["kind", "of", "since", "what"], troubles.map(row)));
}

/** The records and rows that were left out, each once, and one for each other trouble. */
function countErrors({ errors, stats }) {
  const all = [...errors, ...stats.troubles];
  const sum = (list) => list.reduce((total, { count }) => total + count, 0);
  const worth = (one) => {
    if (!one.kind.endsWith("_kept")) return one.kind.startsWith("rows_") ? one.count : 1;
    const told = sum(all.filter((other) => other !== one && other.kept_in === one.kept_in
      && other.instance === one.instance));
    return Math.max(one.count - told, 0);
  };
  return stats.troubles.reduce((total, one) => total + worth(one), sum(errors));
}

function errorsView({ errors, stats }) {
  return [troublesCard(stats), errors.length > 0 ? errors.map(errorCard)
    : card("wide", "Errors", "", empty("No failed or late records since the script started."))];
}
