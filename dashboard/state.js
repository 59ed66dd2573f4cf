// The tab that looks up states by key. It asks only when the user does.
"use strict";

const STATES_PER_PAGE = 50;

const lookup = { operators: null, operator: "", key: "", states: [], next: null, time: 0 };

/** The state of exactly this key, if it is not a string. Strings are found by their beginning. */
async function findOtherKey(path, key) {
  if (!/^[-\d["]|^(true|false)$/.test(key)) return [];
  try {
    return [await ask(`${path}/${encodeURIComponent(key)}`)].filter((state) => state.key !== key);
  } catch (error) {
    if (error.status === 404) return [];
    throw error;
  }
}

async function findStates({ operator, key }, next = "") {
  const path = `state/${encodeURIComponent(operator)}`;
  const query = new URLSearchParams({ prefix: key, next, limit: STATES_PER_PAGE });
  const found = await ask(`${path}?${query}`);
  const states = [...(next ? [] : await findOtherKey(path, key)), ...found.states];
  Object.assign(lookup, { operator, key, states, next: found.next, warning: found.warning,
    time: Date.now() });
}

async function loadState() {
  const { operators } = await ask("state");
  const operator = operators.includes(lookup.operator) ? lookup.operator : operators[0];
  if (operator) await findStates({ operator, key: lookup.key });
  lookup.operators = operators;
}

function stateView() {
  const { operators, states, next } = lookup;
  if (!operators?.length) {
    return card("wide", "State", "", operators && empty(
      "No operator has one state for each key, as map_with_state and update_state_by_key do."));
  }
  const option = (name) => h("option", { value: name, selected: name === lookup.operator }, name);
  const code = (value) => h("code", {}, JSON.stringify(value));
  return card("wide", "State", format.time(lookup.time),
    form("lookup", (fields) => attempt(() => findStates(fields)),
      h("select", { name: "operator", "aria-label": "Operator",
        onchange: (event) => event.target.form.requestSubmit() }, operators.map(option)),
      h("input", { name: "key", value: lookup.key, "aria-label": "Key", autocomplete: "off",
        placeholder: "a key or its prefix" }),
      h("button.primary", {}, "Look up")),
    lookup.warning && h("p.problem", { role: "alert" }, lookup.warning),
    states.length === 0 ? empty("No state was found.")
      : table(["key", "state"], states.map(({ key, value }) => [code(key), code(value)])),
    next && h("button", { onclick: () => attempt(() => findStates(lookup, next)) }, "Next page"));
}
