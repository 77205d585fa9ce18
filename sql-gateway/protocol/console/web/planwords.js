// What operators do, in SQL's notation instead of that of EXPLAIN: a = b for eq(t.a, t.b).

// Functions that are operators in SQL, with their precedence.
const infix = new Map(Object.entries({
  or: ["OR", 1], xor: ["XOR", 1], and: ["AND", 2], eq: ["=", 3], ne: ["<>", 3], lt: ["<", 3], le: ["<=", 3], gt: [">", 3],
  ge: [">=", 3], nulleq: ["<=>", 3], like: ["LIKE", 3], plus: ["+", 4], minus: ["-", 4], mul: ["*", 5], div: ["/", 5],
}));

const token = /"[^]*?"(?=[,)\] ]|->|$)|`(?:[^`]|``)*`|\w*\(|, |[\w#$.]+|[^]/g;

// parse returns the comma-separated items of a text. An item is a list of tokens and calls, which are {name, args}.
function parse(text) {
  const open = [{ args: [[]] }];
  for (const [t] of text.matchAll(token)) {
    const { args } = open.at(-1);
    if (t === ", ") args.push([]);
    else if (t === ")" && open.length > 1) open.pop();
    else if (t.endsWith("(")) {
      open.push({ name: t.slice(0, -1), args: [[]] });
      args.at(-1).push(open.at(-1));
    } else args.at(-1).push(t);
  }
  return open[0].args;
}

// printer returns a function that prints an item. rename is applied to each token, with the precedence around it.
function printer(rename) {
  const print = (item, outer = 0) =>
    item.map((part) => (typeof part === "string" ? rename : call)(part, item.length > 1 ? 0 : outer)).join("");
  function call({ name, args }, outer) {
    const group = (text, level) => (level < outer ? `(${text})` : text);
    const list = (items) => items.map((item) => print(item)).join(", ");
    const [sign, level] = infix.get(name) || [];
    if (sign && (args.length === 2 || (name === "like" && args.length === 3))) {
      return group(`${print(args[0], level)} ${sign} ${print(args[1], level > 2 ? level + 1 : level)}`, level);
    }
    if (name === "in" && args.length > 1) {
      const keys = /^(.*) of \w+$/.exec(list(args.slice(1))); // a filter by the keys of a join's other side
      return group(`${print(args[0], 4)} IN ${keys ? `keys of ${keys[1]}` : `(${list(args.slice(1))})`}`, 3);
    }
    if (name === "isnull") return group(`${print(args[0], 4)} IS NULL`, 3);
    if (name === "not") return group(`NOT ${print(args[0], 3)}`, 2);
    return `${name}(${list(args)})`;
  }
  return print;
}

// describe gives each operator a title and phrases: long ones with the tables of columns, and short ones without those that are
// unambiguous.
export function describe(all) {
  const tables = new Map(); // by column name
  const definitions = new Map(); // of numbered columns, which the plans in the statement summary and the slow log have
  const qualified = /^([a-z_$][\w$]*)\.([\w$]+)$/i;
  for (const op of all) {
    for (const [t] of op.info.matchAll(token)) {
      const [, table, column] = qualified.exec(t) || [];
      if (table) tables.set(column, (tables.get(column) || new Set()).add(table));
    }
    for (const item of parse(op.info.replaceAll("funcs:", "").replace(" over(", ", over("))) {
      const [value, target] = assignment(item);
      if (target && /^Column#\d+$/.test(target[0]) && !definitions.has(target[0])) definitions.set(target[0], value);
    }
  }
  const resolving = (shorten, depth) => printer((t, outer) => {
    if (definitions.has(t) && depth < 3) {
      const text = resolving(shorten, depth + 1)(definitions.get(t), outer);
      if (text.length < 300) return text;
    }
    const column = qualified.exec(t)?.[2];
    return shorten && tables.get(column)?.size === 1 ? column : t;
  });
  for (const op of all) {
    op.title = title(op);
    op.phrases = phrases(op, resolving(false, 0));
    op.summary = [...(op.disk ? [`spilled ${op.disk}`] : []), ...phrases(op, resolving(true, 0))];
  }
}

// assignment splits an item at the arrow of value->target.
function assignment(item) {
  const at = item.findIndex((part, i) => part === "-" && item[i + 1] === ">");
  return at < 0 ? [item] : [item.slice(0, at), item.slice(at + 2)];
}

const titles = new Map(Object.entries({
  TableFullScan: "Scan", TableRangeScan: "Range scan", TableRowIDScan: "Fetch from", IndexFullScan: "Index scan",
  IndexRangeScan: "Index range", IndexLookUp: "Index look-up", IndexMerge: "Index merge", Point_Get: "Get",
  Batch_Point_Get: "Get", MemTableScan: "Scan", CTEFullScan: "Scan", Selection: "Filter", Projection: "Project",
  HashAgg: "Aggregate", StreamAgg: "Aggregate", HashJoin: "Hash join", IndexHashJoin: "Index join", TableDual: "Values",
  TableReader: "Read from stores", IndexReader: "Read from stores", ScalarSubQuery: "Subquery",
}));

// isPartial reports whether an operator aggregates the rows of each region, for an aggregation in the gateway to merge.
const isPartial = (op) =>
  op?.inStore && op.kind.endsWith("Agg") && op.info.includes("funcs:") && op.parent?.kind.endsWith("Reader") &&
  op.parent.parent?.kind.endsWith("Agg") && !hasExchange(op);

const hasExchange = (op) => op.inStore && (op.kind.startsWith("Exchange") || op.inputs.some(hasExchange));

function title(op) {
  if (isPartial(op)) return "Partial aggregate";
  if (op.kind === "TopN") return `Top ${/count:(\d+)/.exec(op.info)?.[1] ?? "N"}`;
  if (op.kind === "CTE" && !op.parent) return op.id;
  const name = titles.get(op.kind) || op.kind;
  const join = /^[^,]*?(anti|semi|left|right|full)[^,]* join/.exec(op.info)?.[1];
  const table = /^(?:table|CTE):([^,]*)/.exec(op.access)?.[1];
  return join ? `${name}, ${join}` : table ? `${name} ${table}` : name;
}

// noise are the items of the operator info that say nothing beyond the title.
const noise = /^(keep order:false|offset:0|inner join|(anti )?semi join|\w+ outer join|(data|index):(?!CTE_)\w+_\d+|N\/A|)$/;

function phrases(op, print) {
  const index = /(?:index|partition):.*/.exec(op.access)?.[0].replace(/(index|partition):/g, "$1 ") || [];
  if (/^range:[[(]/.test(op.info)) return [index, op.info.replace(":", " ").replace(/, (keep order:false|stats:pseudo)/g, "")].flat();
  const info = op.info
    .replace(/(?:equal:|range: decided by )\[(.*?\))\](?=, |$)/, (_, list) => list.replace(/\) (?=\w+\()/g, "), "))
    .replace("other cond:", "")
    .replace(" over(", ", over(");
  const out = [index].flat();
  let listing = /^(Projection|Sort|TopN)$/.test(op.kind); // columns that follow each other share a phrase
  let list = -1;
  for (const item of parse(info)) {
    const [value, target] = assignment(item).map((part) => print(part));
    if (noise.test(value) || value.startsWith("funcs:firstrow(") || (op.kind === "TopN" && value.startsWith("count:"))) continue;
    listing = value.startsWith("group by:") || (listing && !value.startsWith("funcs:"));
    let text = value.replace(/^funcs:/, "").replace(/^group by:/, "by ").replace(/^data:/, "from ").replace(/:desc$/, " DESC");
    if (value.startsWith("funcs:") && isPartial(op.inputs[0]?.inputs[0])) text = text.replace(/\(.*/s, "(partial results)");
    if (target && target !== text && /^(\w+|`.*`)$/.test(target)) text = `${target} = ${text}`;
    else if (target && op.kind.endsWith("Agg") && !target.includes("Column#")) text = target;
    if (listing && list >= 0) out[list] += `, ${text}`;
    else list = out.push(text) - 1;
  }
  return out;
}
