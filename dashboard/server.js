// Talks to the job. Events are read with fetch, because EventSource cannot send the token.
"use strict";

const RETRY_MS = 1000;
const SILENCE_MS = 15000; // the job sends an event every second

const server = {
  connection: null, // its AbortController
  isLive: false,
  trouble: null, // the error that ended the last connection
};

/** Integers beyond 2^53 keep their digits, where the browser can do that. */
function parseJson(text) {
  if (!JSON.rawJSON || !/[[:,]\s*-?\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value, { source }) =>
    (/^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? JSON.rawJSON(source) : value));
}

/** Throws an error with the job's message and `status`, unless the answer is a success. */
async function request(path, options) {
  const token = sessionStorage.token?.replace(/[^!-~]/g, "?");
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const response = await fetch(path, { headers, ...options }).catch(() => {
    throw new Error("The job does not answer.");
  });
  if (response.ok) return response;
  const isJson = response.headers.get("Content-Type") === "application/json";
  const message = isJson ? (await response.json()).error : await response.text();
  throw Object.assign(new Error(message), { status: response.status });
}

async function ask(path, options) {
  return parseJson(await (await request(path, options)).text());
}

async function readEvents(connection, onEvent) {
  const response = await request("events", { signal: connection.signal });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const watch = setTimeout(() => connection.abort(), SILENCE_MS);
    const { value, done } = await reader.read().finally(() => clearTimeout(watch));
    if (done) return;
    const events = (rest + value).split("\n\n");
    rest = events.pop();
    Object.assign(server, { isLive: true, trouble: null });
    for (const event of events) {
      const [, name, data] = /^event: (\w+)\ndata: (.*)$/s.exec(event);
      onEvent(name, parseJson(data));
    }
  }
}

/** Connects, and again whenever the connection ends. A hidden page leaves the job alone. */
async function follow(onEvent) {
  server.connection?.abort();
  const connection = server.connection = new AbortController();
  if (document.hidden) return;
  const error = await readEvents(connection, onEvent).catch((thrown) => thrown);
  if (server.connection !== connection) return;
  Object.assign(server, { isLive: false, trouble: error ?? new Error() });
  redraw();
  setTimeout(() => server.connection === connection && follow(onEvent), RETRY_MS);
}
