// The list of a folder's jobs (engine/command/folder_web.h). Each name leads to that job's page.
"use strict";

const LIST_EVERY_MS = 1000;
const TROUBLES_SHOWN = 3;
const JOB_COLOURS = { live: "c0", starting: "c2", ended: "c7" };

/** Asks for the list again and again. A hidden page leaves the jobs alone. */
async function followJobs() {
  server.connection?.abort();
  const connection = server.connection = new AbortController();
  if (document.hidden) return;
  const watch = setTimeout(() => connection.abort(), SILENCE_MS);
  const answer = await ask("jobs", { signal: connection.signal }).catch((thrown) => thrown);
  clearTimeout(watch);
  if (server.connection !== connection) return;
  const isLive = Array.isArray(answer);
  Object.assign(server, { isLive, trouble: isLive ? null : answer });
  if (isLive) page.jobs = answer.sort((a, b) => byName(a.name, b.name));
  redraw();
  setTimeout(() => server.connection === connection && followJobs(), LIST_EVERY_MS);
}

function needsCare({ state }) {
  return !(state in JOB_COLOURS);
}

function folderStatus(jobs) {
  const count = jobs.filter(needsCare).length;
  return count > 0 ? ["c3", `${count} of ${jobs.length} not ready`] : ["c0", "live"];
}

function jobTroubles({ path, figures }) {
  const kinds = [...new Set((figures?.troubles ?? []).map(({ kind }) => kind))];
  const pill = (text) => h("a.pill.c2", { href: `${path}#errors` }, text);
  return kinds.length > 0 && h("div.pills", {},
    kinds.slice(0, TROUBLES_SHOWN).map((kind) => pill(kind.replaceAll("_", " "))),
    kinds.length > TROUBLES_SHOWN && pill(`${kinds.length - TROUBLES_SHOWN} more`));
}

function jobFigures({ rate, sums, process }) {
  const one = (text, name) => h("div", {}, h("b", {}, text), h("div.faint", {}, name));
  return [one(format.rate(rate ?? 0), "records/s"), one(format.compact(sums.errors), "failed"),
    one(format.bytes(process.resident), "memory"), one(format.duration(process.uptime), "running")];
}

function jobRow(job) {
  return h("li", {},
    h("div", {}, h("a.name", { href: job.path }, job.name), h("div.faint", {}, job.script)),
    h("div.health", {}, h(`span.pill.${JOB_COLOURS[job.state] ?? "c3"}`, {}, job.state),
      job.why && h("span.faint", {}, job.why), jobTroubles(job)),
    h("div.numbers", {}, job.figures && jobFigures(job.figures)));
}

function jobsView(jobs) {
  return card("wide", "Jobs", `${jobs.length} ${jobs.length === 1 ? "script" : "scripts"}`,
    jobs.length > 0 ? h("ul.jobs", {}, jobs.map(jobRow))
      : empty("The folder has no scripts yet. A job starts when you add a ",
        h("code", {}, ".lua"), " file."));
}
