// What the page knows of SQL: tokens, names, and where an error is.

const keywords = new Set(
  ("ADD ALL ALTER ANALYZE AND AS ASC BEGIN BETWEEN BY CASE CAST CHECK COLUMN COMMIT CREATE CROSS CUBE DATABASE DEFAULT DELETE DESC DESCRIBE DISTINCT DROP ELSE " +
    "END ESCAPE EXCEPT EXISTS EXPLAIN FALSE FOR FOREIGN FROM FULL GROUP GROUPING HAVING IF IGNORE IN INDEX INNER INSERT INTERSECT INTERVAL INTO IS JOIN KEY LATERAL LEFT " +
    "LIKE LIMIT NATURAL NOT NULL OFFSET ON OR ORDER OUTER OVER PARTITION PRIMARY RECURSIVE REFERENCES REPLACE RIGHT ROLLBACK ROLLUP ROW ROWS SELECT SET SHOW START TABLE " +
    "THEN TRANSACTION TRIGGER TRUE TRUNCATE UNION UNIQUE UPDATE USE USING VALUES VIEW WHEN WHERE WINDOW WITH").split(" "),
);

export const functions =
  "ABS AVG CEIL COALESCE CONCAT CONCAT_WS COUNT CURDATE DATE DATEDIFF DATE_ADD DATE_FORMAT DATE_SUB DAY EXTRACT FLOOR GREATEST GROUP_CONCAT HOUR IFNULL JSON_EXTRACT LAG LEAD LEAST LENGTH LOWER MAX MIN MONTH NOW NULLIF RANK ROUND ROW_NUMBER SUBSTRING SUM TRIM UPPER YEAR".split(" ");

const token = /(--[ \t][^\n]*|#[^\n]*|\/\*[^]*?(?:\*\/|$))|('(?:[^'\\]|\\[^]|'')*'?|"(?:[^"\\]|\\[^]|"")*"?)|(`(?:[^`]|``)*`?)|(\b\d[\w.]*)|([A-Za-z_$\u0080-\uffff][\w$\u0080-\uffff]*)|([^])/g;

// tokens yields {text, from, kind}; kinds are comment, string, name, number, keyword, word and "".
export function* tokens(text) {
  for (const m of text.matchAll(token)) {
    const [all, comment, string, name, number, word] = m;
    const kind = comment ? "comment" : string ? "string" : name ? "name" : number ? "number" : word ? (keywords.has(word.toUpperCase()) ? "keyword" : "word") : "";
    yield { text: all, from: m.index, kind };
  }
}

export const words = [...keywords];

// quote writes a name, only with quotes if it needs them.
export const quote = (name) => (/^[a-z_][\w$]*$/i.test(name) && !keywords.has(name.toUpperCase()) ? name : `\`${name.replaceAll("`", "``")}\``);

// literal writes a text in a way that no mode changes.
export const literal = (text) => `CONVERT(x'${[...new TextEncoder().encode(text)].map((b) => b.toString(16).padStart(2, "0")).join("")}' USING utf8mb4)`;

// place finds the part of a statement that an error is about: [from, to], or null.
export function place(sql, message) {
  const at = / at column (\d+) .*near '[^]*' at line (\d+)$/.exec(message);
  if (at) {
    const lines = sql.split("\n");
    const from = lines.slice(0, at[2] - 1).reduce((sum, l) => sum + l.length + 1, 0) + Number(at[1]) - 1;
    return [from, from + /^([\w$]+|[^]?)/.exec(sql.slice(from))[0].length];
  }
  const name = /(?:Unknown column|Table|Unknown database|FUNCTION|Column) '?([^' ]+)'?/.exec(message)?.[1].split(".").pop();
  for (const t of name ? tokens(sql) : []) {
    if ((t.kind === "word" || t.kind === "name") && t.text.replaceAll("`", "").toLowerCase() === name.toLowerCase()) return [t.from, t.from + t.text.length];
  }
  return null;
}
