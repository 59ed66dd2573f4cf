// Views describe elements with h(), and patch() changes the document to match. Elements stay in
// place, so an update keeps the focus and the selection. Whatever h() did not make becomes text.
"use strict";

const SVG_TAGS = new Set(["svg", "g", "path", "rect", "text", "title"]);

class Tag {
  constructor(name, properties, children) {
    Object.assign(this, { name, properties, children });
  }
}

/** h("a.wide", { href: "#job" }, "Job"). A child that is false, null or "" is left out. */
function h(selector, properties, ...children) {
  const [name, ...classes] = selector.split(".");
  return new Tag(name, { class: classes.join(" ") || null, ...properties }, children);
}

function setProperty(element, name, value) {
  if (name.startsWith("on")) element[name] = value;
  else if (name === "style") element.style.cssText = value ?? "";
  else if (value == null || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value);
}

// Unicode's controls of direction would turn the text after them around, and its separators end a
// line. So they are shown as in JSON.
function visible(text) {
  return text.replace(/[\p{Bidi_Control}\u2028\u2029]/gu,
    (c) => `\\u${c.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`);
}

function patchText(old, text) {
  if (!(old instanceof Text)) return new Text(text);
  if (old.data !== text) old.data = text;
  return old;
}

function patchElement(old, { name, properties, children }) {
  let element = old;
  if (old?.localName !== name || old.id !== (properties.id ?? "")) {
    element = SVG_TAGS.has(name) ? document.createElementNS("http://www.w3.org/2000/svg", name)
      : document.createElement(name);
  }
  const before = element.properties ?? {};
  for (const key of Object.keys({ ...before, ...properties })) {
    if (before[key] !== properties[key]) setProperty(element, key, properties[key]);
  }
  element.properties = properties;
  patch(element, children);
  return element;
}

function patch(parent, children) {
  const wanted = [children].flat(Infinity).filter((child) => child || child === 0);
  wanted.forEach((child, i) => {
    const old = parent.childNodes[i];
    const node = child instanceof Tag ? patchElement(old, child)
      : patchText(old, visible(String(child)));
    if (!old) parent.append(node);
    else if (node !== old) old.replaceWith(node);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function card(kind, title, remark, ...body) {
  return h(`section.card.is-${kind}`, { "aria-label": title },
    h("div.title", {}, h("h2", {}, title), h("span.faint", {}, remark)), body);
}

function empty(...text) {
  return h("p.empty", {}, text);
}

function figure(text, unit, name) {
  return h("div.figure", {}, h("b", {}, text), unit && h("span", {}, unit),
    name && h("div.faint", {}, name));
}

/** Columns of numbers are aligned to the right. */
function table(heads, rows) {
  const aligned = heads.map((_, i) => rows.some((row) => typeof row[i] === "number"));
  const cells = (tag, row) => h("tr", {}, row.map((value, i) =>
    h(aligned[i] ? `${tag}.right` : tag, {}, value instanceof Tag ? value : format.value(value))));
  return h("div.scroll", { tabindex: 0 }, h("table", {},
    h("thead", {}, cells("th", heads)), h("tbody", {}, rows.map((row) => cells("td", row)))));
}

/** Calls `submit` with the fields by their names. */
function form(id, submit, ...children) {
  const onsubmit = (event) => {
    event.preventDefault();
    submit(Object.fromEntries(new FormData(event.target)));
  };
  return h("form", { id, onsubmit }, children);
}
