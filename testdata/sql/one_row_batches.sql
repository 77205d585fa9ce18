# Computed strings that reach a join one row at a time stay apart in groups and in conditions.
sql
SELECT u, COUNT(DISTINCT v), COUNT(*)
FROM (SELECT UPPER(s) u FROM (SELECT 'a' s UNION ALL SELECT 'b' UNION ALL SELECT 'c') y) x
CROSS JOIN (SELECT 1 v UNION ALL SELECT 2) z GROUP BY u ORDER BY u;
SELECT SUM(u = 'B'), SUM(u LIKE 'C%'), COUNT(*)
FROM (SELECT UPPER(s) u FROM (SELECT 'a' s UNION ALL SELECT 'b' UNION ALL SELECT 'c') y) x
CROSS JOIN (SELECT 1 v UNION ALL SELECT 2) z;
----
A	2	2
B	2	2
C	2	2
2	2	6
