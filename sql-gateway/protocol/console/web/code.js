// A text area for SQL with colours, completion and a mark where an error is.
import { el } from "./dom.js";
import { tokens } from "./sql.js";

// code makes the area. suggest(text, caret) gives {from, list} of what can stand at the caret; run is called on Ctrl+Enter.
export function code({ label, placeholder, suggest, run, changed }) {
  const text = el("textarea", { spellcheck: "false", autocapitalize: "off", "aria-label": label, placeholder, role: "combobox", "aria-expanded": "false", "aria-autocomplete": "list" });
  const paint = el("pre.paint", { "aria-hidden": "true" });
  const menu = el("ul.menu", { role: "listbox", hidden: true });
  const box = el("div.code", paint, text, menu);
  let bad = null; // [from, to] of an error
  let found = null; // {from, list, at}

  function draw() {
    const out = [];
    for (const t of tokens(text.value)) {
      const wrong = bad && t.from < bad[1] && t.from + t.text.length > bad[0];
      const last = out.at(-1);
      if (!t.kind && !wrong && typeof last === "string") out[out.length - 1] = last + t.text;
      else out.push(t.kind || wrong ? el(["span", t.kind && `sql-${t.kind}`, wrong && "wrong"].filter(Boolean).join("."), t.text) : t.text);
    }
    paint.replaceChildren(...out, "\n");
    paint.scrollTop = text.scrollTop;
  }

  function complete() {
    const caret = text.selectionStart;
    found = caret === text.selectionEnd ? suggest(text.value, caret) : null;
    if (!found?.list.length) return close();
    found.at = 0;
    const range = document.createRange();
    const [node, offset] = within(paint, found.from);
    range.setStart(node, offset);
    const [here, frame] = [range.getBoundingClientRect(), box.getBoundingClientRect()];
    menu.style.left = `${Math.min(here.left - frame.left, frame.width - 240)}px`;
    menu.style.top = `${here.bottom - frame.top + 3}px`;
    menu.hidden = false;
    text.setAttribute("aria-expanded", "true");
    choose(0);
  }

  function choose(at) {
    found.at = (at + found.list.length) % found.list.length;
    menu.replaceChildren(
      ...found.list.map((item, i) => el("li", { role: "option", "aria-selected": String(i === found.at), mousedown: (e) => (e.preventDefault(), accept(i)) }, item.text, el("span.soft", item.about))),
    );
    menu.children[found.at].scrollIntoView({ block: "nearest" });
  }

  function accept(i) {
    const { from, list } = found;
    close();
    text.setRangeText(list[i].text, from, text.selectionStart, "end");
    edited();
  }

  function close() {
    found = null;
    menu.hidden = true;
    text.setAttribute("aria-expanded", "false");
  }

  function edited() {
    bad = null;
    draw();
    changed?.();
  }

  text.addEventListener("input", () => {
    edited();
    complete();
  });
  text.addEventListener("scroll", () => {
    paint.scrollTop = text.scrollTop;
    close();
  });
  text.addEventListener("blur", close);
  text.addEventListener("click", close);
  text.addEventListener("keydown", (e) => {
    if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) {
      close();
      run();
    } else if (e.key === " " && e.ctrlKey) complete();
    else if (found && e.key === "ArrowDown") choose(found.at + 1);
    else if (found && e.key === "ArrowUp") choose(found.at - 1);
    else if (found && (e.key === "Tab" || e.key === "Enter")) accept(found.at);
    else if (found && e.key === "Escape") close();
    else return;
    e.preventDefault();
  });
  draw();
  return {
    node: box,
    get value() {
      return text.value;
    },
    set value(v) {
      text.value = v;
      edited();
    },
    // insert puts a text in the place of what is selected.
    insert(v) {
      text.setRangeText(v, text.selectionStart, text.selectionEnd, "end");
      edited();
      text.focus();
    },
    // chosen is what is selected, or else all, and where it begins.
    chosen() {
      const part = text.value.slice(text.selectionStart, text.selectionEnd);
      return part.trim() ? { sql: part, from: text.selectionStart } : { sql: text.value, from: 0 };
    },
    mark(from, to) {
      bad = [from, to];
      draw();
    },
    focus: () => text.focus(),
  };
}

// within finds the text node that has a position of a node's text.
function within(node, position) {
  const walker = document.createTreeWalker(node, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    if (position <= walker.currentNode.length) return [walker.currentNode, position];
    position -= walker.currentNode.length;
  }
  return [node, 0];
}
