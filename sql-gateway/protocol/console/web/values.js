// What the types of a result's columns mean for their values, which all arrive as text.

export const isNumeric = (column) => /INT$|DECIMAL|FLOAT|DOUBLE|YEAR/.test(column.type);

export function typeName({ type, precision, scale }) {
  return (precision ? `${type}(${precision},${scale || 0})` : type.replace(/^UNSIGNED (.*)/, "$1 UNSIGNED")).toLowerCase();
}

// position returns a function that places the values of a column on an axis: numbers as they are, dates as milliseconds. It
// returns null for other columns.
export function position(column) {
  if (isNumeric(column)) return Number;
  if (!/^DATE|TIMESTAMP/.test(column.type)) return null;
  return (v) => Date.parse(v.length > 10 ? `${v.replace(" ", "T")}Z` : v);
}

// compare puts NULL first.
export function compare(a, b) {
  if (a == null || b == null) return (b == null) - (a == null);
  return typeof a === "number" ? a - b : a.localeCompare(b);
}
