// The tab with the script: its versions, what has changed in its file, and the buttons that reload
// it or go back to a version.
"use strict";

const LUA_TOKENS = Object.entries({
  faint: /--\[\[[^]*?\]\]|--.*/,
  c0: /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\[\[[^]*?\]\]/,
  c1: /\b(?:and|break|do|else|elseif|end|for|function|if|in|local|not|or|return|then|while)\b/,
  c2: /\b(?:\d[\w.]*|true|false|nil)\b/,
  c4: /:\w+/,
  plain: /\w+|\s+|[^]/,
});

const script = {
  versions: null, number: 1, files: [], loads: 0, outcome: null, isReloading: false,
};

function listing(text) {
  const pattern = new RegExp(LUA_TOKENS.map(([, { source }]) => `(${source})`).join("|"), "g");
  const tokens = [...text.matchAll(pattern)].map(([token, ...groups]) => {
    const [kind] = LUA_TOKENS[groups.findIndex(Boolean)];
    return kind === "plain" ? token : h(`span.${kind}`, {}, token);
  });
  const numbers = text.trimEnd().split("\n").map((_, i) => i + 1).join("\n");
  return h("div.listing.scroll", { tabindex: 0 },
    h("pre.faint", { "aria-hidden": true }, numbers), h("pre", {}, tokens));
}

async function loadScript(number = script.number) {
  script.number = number;
  const turn = ++script.loads; // an earlier answer may come later
  const versions = await ask("script");
  if (number > Math.max(versions.length, 1)) return loadScript(1); // the job began afresh
  const version = versions.length > 0 && await ask(`script?version=${number}`);
  const files = (version ? [version, ...Object.values(version.modules)] : [])
    .map(({ path, text }) => card("wide", path, "", listing(text)));
  if (turn === script.loads) Object.assign(script, { versions, files });
}

function loadScriptTab() {
  loadChanges();
  return loadScript();
}

async function reloadScript(query) {
  if (script.isReloading) return;
  Object.assign(script, { isReloading: true, outcome: h("pre.faint", {}, "Reloading…") });
  redraw();
  try {
    const { epoch, notes } = await ask(`reload${query}`, { method: "POST" });
    script.outcome = h("pre.success", {}, [`Reloaded in batch ${epoch}.`, ...notes].join("\n"));
  } catch (error) {
    script.outcome = h("pre.problem", {}, error.message);
  }
  script.isReloading = false;
  loadChanges();
  await loadScript(1);
}

function versionButton({ time, epoch }, i) {
  const onclick = () => attempt(() => loadScript(i + 1));
  return h("button.version", { onclick, "aria-current": script.number === i + 1 },
    h("b", {}, i === 0 ? "1 · running" : i + 1),
    h("span.faint", {}, time ? format.time(time) : "", epoch ? ` · batch ${epoch}` : ""));
}

function scriptView() {
  const { versions, number, outcome, files } = script;
  const button = (kind, text, query) =>
    h(kind, { onclick: () => attempt(() => reloadScript(query)) }, text);
  return versions && h("div.beside", {},
    card("wide", "Versions", "", h("div.stack", {}, versions.map(versionButton)),
      h("div.stack", {},
        number > 1 && button("button", `Go back to ${number}`, `?version=${number}`))),
    h("div.stack", {},
      card("wide", "Changes", "",
        h("div.stack", { id: "changes", "aria-busy": String(isComparing()) }, changesView()),
        h("div.buttons", {}, button("button.primary", "Reload from the file", ""),
          h("button", { onclick: () => loadChanges(true) }, "Compare again")),
        h("div", { role: "status" }, outcome)),
      files.length > 0 ? files : empty("The first batch will store the script.")));
}
