// The tab with the job's graph: operators from top to bottom, and records per second on the edges.
"use strict";

const BOX = { width: 158, height: 48, stepX: 172, stepY: 96, letters: 21 };
const RATE_SPAN_MS = 10000;

let counts = []; // after the last batches: { at, began, batches, out: [by operator] }

function noteCounts({ sums, stats }) {
  const last = counts.at(-1);
  if (last?.at === sums.until) return;
  const began = sums.batches - stats.batches; // changes with each reload
  if (last?.began !== began || last.batches > stats.batches) counts = [];
  const out = stats.operators.map((operator) => operator.out);
  counts.push({ at: sums.until, began, batches: stats.batches, out });
  while (counts.length > 2 && sums.until - counts[1].at >= RATE_SPAN_MS) counts.shift();
}

/** Until the page has seen two batches, this is the mean since the script began. */
function rateOf({ job, samples }, i) {
  const [first, last] = [counts[0], counts.at(-1)];
  if (last.out[i] === undefined || (job.hindrance && samples.records.at(-1) === 0)) return 0;
  if (first === last) return last.out[i] / (last.batches * job.interval) * 1000;
  return (last.out[i] - (first.out[i] ?? 0)) / (last.at - first.at) * 1000;
}

/** Each operator hangs below its deepest input, and each end of that tree gets its own column. */
function layOut(graph) {
  const nodes = new Map();
  for (const [i, { id, label, inputs: ids }] of graph.entries()) {
    const inputs = ids.map((input) => nodes.get(input));
    const parent = [...inputs].sort((a, b) => b.y - a.y)[0];
    nodes.set(id, { i, label, inputs, children: [], y: parent ? parent.y + BOX.stepY : 1 });
    parent?.children.push(nodes.get(id));
  }
  const last = innerWidth < 860 ? 0 : -1; // on a phone the sources stay at the left, in view
  let columns = 0;
  const place = (node) => {
    node.children.forEach(place);
    node.x = node.children.length === 0 ? (columns++ + 0.5) * BOX.stepX
      : (node.children[0].x + node.children.at(last).x) / 2;
  };
  const all = [...nodes.values()];
  all.filter(({ inputs }) => inputs.length === 0).forEach(place);
  const height = Math.max(...all.map(({ y }) => y)) + BOX.height + 1;
  return { nodes: all, width: columns * BOX.stepX, height };
}

function edge(from, to, rate) {
  const joins = to.inputs.length > 1; // then the label is near the edge's beginning
  const [top, turn] = [from.y + BOX.height, to.y - (joins ? 14 : 34)];
  const side = Math.sign(to.x - from.x) * 8;
  const bend = side === 0 ? "" : `V${turn - 8}q0 8 ${side} 8H${to.x - side}q${side} 0 ${side} 8`;
  return h(rate > 0 ? "g.edge.flows" : "g.edge", {},
    h("path", { d: `M${from.x} ${top}${bend}V${to.y - 1}m-4-5l4 5l4-5` }),
    h("text", { x: (joins ? from.x : to.x) + 8, y: joins ? top + 20 : to.y - 13 },
      `${format.rate(rate)}/s`));
}

function box({ x, y, label }, stats, errors) {
  const [, kind, name, place] = /^(.*?)(?: "(.*?)")? at (?:.*\/)?(.*)$/s.exec(label) ?? [0, label];
  const fit = (text = "") =>
    (text.length > BOX.letters ? `${text.slice(0, BOX.letters - 1)}…` : text);
  const fails = errors.some(({ operator, kind }) => operator === label && kind !== "late");
  const mood = fails ? ".fails" : stats?.state ? ".keeps" : "";
  return h(`g.box${mood}`, { transform: `translate(${x} ${y})` }, h("title", {}, label),
    h("rect", { x: -BOX.width / 2, width: BOX.width, height: BOX.height, rx: 9 }),
    h("text", { y: 21 }, fit(kind)), h("text.faint", { y: 37 }, fit(name ?? place)));
}

function changesCard(report) {
  const readers = report.stats.operators.filter((o) => o.changes);
  const note = `stored to retract changed rows${isInstance(report) ? ", on this instance" : ""}`;
  return readers.length > 0 && card("wide", "Changing rows", note,
    table(["operator", "rows", "size", "largest fan-out"], readers.map(({ operator, changes }) =>
      [operator, changes.ledger_rows, format.bytes(changes.ledger_bytes), changes.fan_out])));
}

function graphView(report) {
  const { nodes, width, height } = layOut(report.graph);
  const { operators } = report.stats;
  const totals = report.cluster ? clusterOperators(report.cluster) : operators;
  const rate = `records per second${isInstance(report) ? ", on this instance" : ""}`;
  const size = `min-width: ${width * 0.75}px; max-width: ${width}px`;
  return [
    card("wide", "Graph", rate, h("div.scroll", { tabindex: 0 },
      h("svg.graph", { viewBox: `0 0 ${width} ${height}`, style: size },
        nodes.map((to) => to.inputs.map((from) => edge(from, to, rateOf(report, from.i)))),
        nodes.map((node) => box(node, operators[node.i], report.errors)))),
      h("ul.legend", {}, h("li.c1", {}, "has state"), h("li.c3", {}, "has failed records"))),
    card("wide", "Operators", `${report.cluster ? "all instances, " : ""}since the script started`,
      table(["operator", "in", "out", "failed", "late", "keys", "state"], totals.map((o) =>
        [o.operator, o.in, o.out, o.dead + o.skipped, o.late, o.state?.keys,
          o.state && format.bytes(o.state.bytes)]))),
    changesCard(report),
  ];
}
