"""Writes DuckDB's answers into queries.txt, for TestAnalyticalSQL in tests/sql. Run it in this directory with the package duckdb.

A block of queries.txt is a statement, a line "----", its rows and an empty line. In a statement, {a|b} is a in Scree and b in DuckDB.
"""
import math
import re

import duckdb


def text(value):
    if value is None or isinstance(value, float) and math.isnan(value):  # Scree has NULL where DuckDB has NaN
        return r"\N"
    return str(int(value) if isinstance(value, bool) else value)


db = duckdb.connect()
db.execute("SET default_null_order = 'nulls_first_on_asc_last_on_desc'")
blocks = []
with open("queries.txt") as file:
    for block in file.read().strip().split("\n\n"):
        statement = block.split("\n----")[0]
        rows = db.execute(re.sub(r"\{[^{|}]*\|([^{|}]*)\}", r"\1", statement)).fetchall()
        if statement.startswith(("CREATE", "INSERT")):
            rows = []
        blocks.append("\n".join([statement, "----"] + ["\t".join(map(text, row)) for row in rows]))
with open("queries.txt", "w") as file:
    file.write("\n\n".join(blocks) + "\n")
