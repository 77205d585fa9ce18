// The rows of EXPLAIN as trees of operators, with the time that each one took by itself.

const scale = { ns: 1e-6, "µs": 1e-3, us: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 3.6e6 };

// milliseconds reads the duration after a label of the execution info, such as time:1m2.5s.
function milliseconds(info, label) {
  const found = new RegExp(`\\b(?:${label}):\\s?([\\d.a-zµ]+)`).exec(info);
  let sum = 0;
  for (const [, n, unit] of found?.[1].matchAll(/([\d.]+)(ns|µs|us|ms|s|m|h)/g) || []) sum += n * scale[unit];
  return sum;
}

// operators returns all operators in the order of the rows. Those without a parent are the statement, its subqueries and its CTEs.
export function operators({ columns, rows }) {
  const path = [];
  const all = rows.map((row) => {
    const cell = (name) => row[columns.findIndex((c) => c.name === name)] ?? "";
    const [line, indent, id, role] = /^([ │├└─]*)([^(]*)(?:\((.*)\))?/.exec(cell("id"));
    path.length = Math.min(indent.length >> 1, path.length);
    const op = {
      line, id, role: role?.toLowerCase(), kind: id.replace(/_\d+$/, ""), parent: path.at(-1), inputs: [],
      inStore: cell("task").startsWith("cop"), access: cell("access object"), info: cell("operator info"),
      estimated: parseFloat(cell("estRows")), rows: parseFloat(cell("actRows")),
      execution: cell("execution info"), memory: cell("memory").replace("N/A", ""), disk: cell("disk").replace("N/A", ""),
    };
    op.parent?.inputs.push(op);
    path.push(op);
    return op;
  });
  all.toReversed().forEach(measure);
  const total = all.reduce((sum, op) => sum + op.own, 0);
  for (const op of all) op.share = total && op.own / total;
  return all;
}

// measure sets time, which includes the inputs, and own, which does not. The inputs must have been measured.
function measure(op) {
  op.time = milliseconds(op.execution, "time|proc");
  op.cpu = milliseconds(op.execution, "cpu");
  op.cores = /\bcores:([\d.]+)/.exec(op.execution)?.[1];
  const sum = (inputs, get) => inputs.reduce((total, input) => total + get(input), 0);
  if (op.inStore) {
    // Stores report the sum over all regions. Their input from the gateway was complete before they began.
    op.own = Math.max(0, op.time - sum(op.inputs.filter((i) => i.inStore), (i) => i.time));
    op.waited = sum(op.inputs, (i) => i.waited);
    return;
  }
  // The gateway waits for the slowest region. A reader that was started early reports less than that.
  const slowest = milliseconds(op.execution, "max") || sum(op.inputs.filter((i) => i.inStore), (i) => i.time);
  const below = slowest + sum(op.inputs, (i) => i.waited);
  op.own = Math.max(0, op.time - below);
  op.waited = Math.max(op.time, below);
}
