// The whole cluster, on the page of any instance (engine/observe/inspect/overview.h). A report's `cluster`
// is undefined for a job that runs alone, and null until the instances have answered.
"use strict";

const isInstance = (report) => report.cluster !== undefined;

/** Gives a report the alerts, errors and troubles of all instances that have answered. */
function widenReport(report) {
  if (!report.cluster) return;
  const { instances, totals } = report.cluster;
  const ofAll = (listOf) => instances.filter(({ why }) => why)
    .flatMap((one) => listOf(one).map((item) => ({ ...item, instance: one.instance })));
  report.alerts = totals.alerts;
  report.errors = ofAll((one) => one.errors);
  report.stats.troubles = ofAll((one) => one.why.troubles);
}

function placeOf({ operator, instance }) {
  return instance ? `${operator} (${instance})` : operator;
}

function clusterNotice(report) {
  const { missing = [], why_missing: why } = report?.cluster ?? {};
  return missing.length > 0 && `${missing.length} of 16 shards are missing here: ${why}.`;
}

function clusterOperators({ totals }) {
  return totals.operators.map((o) => ({ ...o, state: totals.states.find(({ id }) => id === o.id) }));
}

function instanceState({ state, why }) {
  if (!why) return [state === "silent" ? "c3" : "c2", state, ""];
  const [trouble] = why.troubles;
  if (trouble) return ["c3", "in trouble", `${trouble.operator}: ${trouble.reason}`];
  return why.paused ? ["c2", "waits", why.paused] : ["c0", "runs", ""];
}

function clusterCard({ cluster }) {
  if (!cluster) return card("wide", "Cluster", "", empty("Asking the other instances…"));
  const time = (ms) => (ms === undefined ? "" : format.duration(ms));
  const row = (one) => {
    const [colour, state, reason] = instanceState(one);
    return [one.instance + (one.instance === cluster.instance ? " (here)" : ""),
      h(`span.pill.${colour}`, {}, state), one.shards.length, one.records, one.lag,
      time(one.why?.processing_delay), time(one.age), reason];
  };
  const { records, lag } = cluster.totals;
  return card("wide", "Cluster", cluster.cluster, table(
    ["instance", "state", "shards", "records", "lag", "last batch", "report age", "remark"],
    [...cluster.instances.map(row),
      [h("b", {}, "total"), "", 16 - cluster.missing.length, records, lag, "", "", ""]]));
}

/** Says that what follows is not the whole cluster's. */
function onlyHere(report, what) {
  return isInstance(report) && h("p.faint", {}, `${what} below cover only this instance.`);
}
