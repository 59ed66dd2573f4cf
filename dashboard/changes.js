// What a reload of the script's file would do: the changes of its text, and of the results.
"use strict";

const CHANGE_COLOURS = { "+": "c0", "-": "c3", "@": "c1", "<": "c3", ">": "c0" };
const SHOWN_MAX = 300; // characters of a row

// `text` and `results` are null while they are asked for, or an Error.
const changes = { loads: 0, text: null, results: null, asked: null };

/** Results take long, so they are only asked for again if the text has changed, or on request. */
async function loadChanges(isRequested = false) {
  const turn = ++changes.loads; // an earlier answer may come later
  const before = changes.text;
  if (isRequested) Object.assign(changes, { text: null, results: null });
  redraw();
  const text = await ask("changes").then(({ diff }) => diff, (error) => error);
  if (turn !== changes.loads) return;
  changes.text = text;
  const isNew = isRequested || text !== before;
  if (isNew) changes.results = null;
  redraw();
  if (!isNew || typeof text !== "string" || text === "") return;
  const asked = changes.asked = ask("diff", { method: "POST" }).catch((error) => error);
  const results = await asked;
  if (asked === changes.asked && changes.text === text) changes.results = results;
  redraw();
}

function markedLines(kind, lines) {
  const line = (text) =>
    h(/^(---|\+\+\+) /.test(text) ? "span" : `span.${CHANGE_COLOURS[text[0]] ?? "same"}`, {},
      `${text}\n`);
  return h(`pre.marked.${kind}`, {}, lines.map(line));
}

function shownJson(value) {
  const text = JSON.stringify(value) ?? "";
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}

/** The lines of a row, a key or a failed record, with the marks of `tidemill diff`. */
function exampleLines({ change, key, before, after, count }) {
  const line = (mark, value) => [mark, key !== undefined && shownJson(key), shownJson(value),
    count > 1 && `(${format.number(count)} times)`].filter(Boolean).join(" ");
  if (change === "changed") return [line("<", before), line(">", after)];
  return [change === "new" ? line("+", after) : line("-", before)];
}

function resultsView(results) {
  const remark = (one) => [one.presence !== "both" && one.presence,
    one.settings_differ && "settings differ", one.starts_empty && "starts empty"].filter(Boolean);
  const named = (one) => [one.name, ...remark(one)].join(", ");
  const rejects = Object.entries({ "failed records": results.failed, "late records": results.late })
    .filter(([, one]) => one.before + one.after > 0)
    .map(([name, one]) => ({ ...one, name, presence: "both", same: one.after - one.new }));
  const states = results.states.map((one) => ({ ...one, name: `state "${one.name}"` }));
  const all = [...results.outputs, ...states, ...rejects];
  const examples = all.map((one) => [one.name, one.rows ?? one.keys ?? one.records ?? []])
    .filter(([, list]) => list.length > 0)
    .flatMap(([name, list]) => [` ${name}`, ...list.flatMap(exampleLines)]);
  return [
    h("p.verdict", {},
      h("b", {}, results.differs ? "The results differ" : "The results are the same"),
      ` for the ${format.number(results.records)} records since `,
      `${format.time(results.first.time)}.`),
    table(["result", "same", "new", "gone", "changed"],
      all.map((one) => [named(one), one.same, one.new, one.gone, one.changed ?? 0])),
    examples.length > 0 && markedLines("examples", examples),
    results.notes.map((note) => h("p.faint", {}, note)),
  ];
}

function isComparing() {
  const { text, results } = changes;
  return text === null || (typeof text === "string" && text !== "" && results === null);
}

function changesView() {
  const { text, results } = changes;
  if (text === null) return h("p.faint", {}, "Reading the file…");
  if (text instanceof Error) return h("pre.problem", {}, text.message);
  if (text === "") return h("p.faint", {}, "The file matches the running script.");
  return [
    markedLines("text", text.trimEnd().split("\n")),
    results === null && h("p.faint", {}, "Replaying past input with this script…"),
    results instanceof Error ? h("pre.problem", {}, `No results to compare: ${results.message}`)
      : results && resultsView(results),
  ];
}
