// What fires now: a card for each alert of the script (engine/operators/alerts/alert_question.h).
"use strict";

const STATUS_COLOURS = { firing: "c3", silent: "c2" };

function countAlerts(report) {
  return report.alerts.reduce((sum, { firing, silent }) => sum + firing + silent, 0);
}

/** A text that was cut is no JSON any more. */
function showJson(text, show) {
  try {
    return show(parseJson(text));
  } catch {
    return `${text}…`;
  }
}

function alertCard({ operator, label, firing, silent, pending, keys }) {
  const counts = Object.entries({ firing, silent, pending }).filter(([, count]) => count > 0)
    .map(([status, count]) => `${format.number(count)} ${status}`);
  const more = firing + silent - keys.length;
  const row = ({ key, status, since, value }) => [showJson(key, format.key),
    h(`span.pill.${STATUS_COLOURS[status]}`, {}, status), h("span.faint", {}, format.time(since)),
    showJson(value, format.value)];
  return card("half", /^alert(#\d+)?$/.test(operator) ? label : operator,
    counts.join(" · "),
    keys.length > 0 ? table(["key", "status", "since", "value"], keys.map(row))
      : empty("No alerts are firing."),
    more > 0 && h("p.faint", {}, `And ${format.number(more)} more, which began later.`));
}
