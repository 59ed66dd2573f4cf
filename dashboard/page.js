// The frame of the page: header, tabs, theme and token. redraw() draws the open tab from the last
// report (engine/observe/web/report.h), or the list of a folder's jobs.
"use strict";

const TABS = [
  { id: "charts", title: "Charts", view: chartsView, count: countAlerts },
  { id: "job", title: "Job", view: jobView },
  { id: "graph", title: "Graph", view: graphView },
  { id: "errors", title: "Errors", view: errorsView, count: countErrors },
  { id: "state", title: "State", view: stateView, load: loadState },
  { id: "script", title: "Script", view: scriptView, load: loadScriptTab },
];

// "job" runs alone, "folder" is the list of jobs, and "member" is a job of a folder.
const PLACE = document.body.dataset.place;
const IS_LIST = PLACE === "folder";

const page = { report: null, jobs: null, error: null, isDrawDue: false };

function connect() {
  return IS_LIST ? followJobs() : follow(onEvent);
}

/** Before a job of a folder has answered, only the address has its name. */
function pageName() {
  if (IS_LIST) return "Jobs";
  if (page.report || PLACE !== "member") return page.report?.job.name;
  const name = location.pathname.split("/").at(-2);
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

function openTab() {
  return TABS.find(({ id }) => location.hash === `#${id}`)
    ?? TABS[page.report && !hasCharts(page.report) ? 1 : 0];
}

/** Runs a tab's requests, and shows their error if they fail. */
async function attempt(action) {
  const tab = openTab();
  const error = await action().then(() => null, (thrown) => thrown);
  if (tab === openTab()) page.error = error;
  redraw();
}

function switchTheme() {
  const root = document.documentElement;
  const isDark = root.dataset.theme === "dark";
  localStorage.theme = root.dataset.theme = isDark ? "light" : "dark";
}

function statusOf(report) {
  if (server.trouble) return server.trouble.status === 401 ? ["c2", "locked"] : ["c3", "offline"];
  if (page.jobs) return folderStatus(page.jobs);
  if (!server.isLive || !report) return ["c2", "connecting"];
  if (report.job.hindrance) return ["c2", "waiting"];
  return report.job.unready ? ["c3", "not ready"] : ["c0", "live"];
}

function headView(report) {
  const [colour, status] = statusOf(report);
  const link = (tab, i) => h("a", { href: `#${tab.id}`, title: `Key ${i + 1}`,
    "aria-current": tab === openTab() && "page" }, tab.title,
    report && tab.count?.(report) > 0 && h("span.pill.c3", {}, format.compact(tab.count(report))));
  return [
    h("h1", {}, PLACE === "member" && [h("a", { href: "../../" }, "Jobs"), " / "],
      IS_LIST ? "tidemill" : pageName() ?? "tidemill"),
    h(`span.pill.${colour}`, { id: "status", role: "status" }, status),
    !IS_LIST && h("nav", {}, TABS.map(link)),
    h("span.faint", { id: "speed" }, report && server.isLive
      && [format.rate(report.samples.records.at(-1) ?? 0), " records/s",
        isInstance(report) && " here"]),
    h("button", { id: "theme", onclick: switchTheme, "aria-label": "Dark or light",
      title: "Dark or light (key T)" }),
  ];
}

function tokenView() {
  const unlock = ({ token }) => {
    sessionStorage.token = token.trim();
    connect();
    enterTab();
  };
  const owner = PLACE === "job" ? "job" : "folder";
  return card("narrow", `This needs the ${owner}'s token`, "",
    h("p.faint", {}, `Find it in the ${owner}'s `, h("code", {}, "TIDEMILL_HTTP_TOKEN"),
      ", or else in the file ", PLACE === "job"
        ? [h("code", {}, "http.token"), " of its data directory."]
        : [h("code", {}, ".tidemill/http.token"), "."]),
    form("unlock", unlock, h("input", { name: "token", type: "password", "aria-label": "Token" }),
      h("button.primary", {}, "Unlock")),
    sessionStorage.token && h("p.problem", { role: "alert" }, `The ${owner} refused this token.`));
}

function notice(report) {
  if (server.trouble?.status) return server.trouble.message;
  if (server.trouble) {
    return `${IS_LIST ? "tidemill" : "The job"} has ended or cannot be reached. This page keeps trying.`;
  }
  const verdict = report?.job.hindrance ? "takes no input" : "is not ready";
  return page.error?.message ?? (report?.job.unready && `The job ${verdict}: ${report.job.unready}.`);
}

function draw() {
  const { report } = page;
  const tab = openTab();
  const isLocked = page.error?.status === 401 || server.trouble?.status === 401;
  const view = () => (page.jobs ? jobsView(page.jobs) : report && tab.view(report));
  page.isDrawDue = false;
  document.title = pageName() ? `${pageName()} · tidemill` : "tidemill";
  patch(document.getElementById("head"), headView(report));
  patch(document.querySelector("main"), [
    h("p.notice", { role: "alert" }, !isLocked && (notice(report) || clusterNotice(report))),
    h("div.stack", { id: `tab-${tab.id}` }, isLocked ? tokenView() : view()),
  ]);
}

function redraw() {
  if (!page.isDrawDue) requestAnimationFrame(draw);
  page.isDrawDue = true;
}

function onEvent(name, data) {
  if (name === "charts") {
    for (const chart of data) charts.set(chart.title, chart);
  } else {
    const before = page.report ?? data;
    widenReport(data);
    data.alerts ??= []; // a program without the room operators/alerts reports none
    page.report = data;
    pruneCharts(before, data);
    noteCounts(data);
    const scriptOf = ({ sums, stats }) => (stats.batches > 0 ? sums.batches - stats.batches : -1);
    if (scriptOf(before) !== scriptOf(data)) enterTab();
  }
  redraw();
}

/** A token in the link is taken out of the address bar at once. */
function enterTab() {
  if (location.hash.startsWith("#token=")) {
    sessionStorage.token = location.hash.slice("#token=".length);
    history.replaceState(null, "", location.pathname);
  }
  if (!IS_LIST) attempt(async () => openTab().load?.());
}

function onKey(event) {
  if (event.ctrlKey || event.altKey || event.metaKey) return;
  if (event.target.matches("input, select")) return;
  if (event.key === "t") switchTheme();
  if (!IS_LIST && TABS[event.key - 1]) location.hash = TABS[event.key - 1].id;
}

function followTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)");
  system.onchange = () => {
    const preferred = system.matches ? "dark" : "light";
    document.documentElement.dataset.theme = localStorage.theme ?? preferred;
  };
  system.onchange();
}

addEventListener("hashchange", enterTab);
addEventListener("focus", () => openTab().id === "script" && loadChanges()); // back from an editor
addEventListener("keydown", onKey);
document.addEventListener("visibilitychange", connect);
followTheme();
draw();
requestAnimationFrame(() => setTimeout(() => { // after the first paint
  enterTab();
  connect();
}));
