# Functions and operators with arguments from parameters, variables and literals. The answers are MySQL 8.4's.

sql
CREATE TABLE t (
  id INT PRIMARY KEY, mask VARBINARY(4), due DATE, at DATETIME, opens TIME, price DECIMAL(10,2), level ENUM('low','high'),
  name VARCHAR(20) COLLATE utf8mb4_general_ci, layout VARCHAR(20) COLLATE utf8mb4_unicode_ci, mode INT, ratio DOUBLE);
INSERT INTO t VALUES (1, 'ab', '2020-02-28', '2020-02-28 09:30:00', '10:30:00', 0.30, 'high', 'Anna', '%M', NULL, 1.645);
SET @two = '2', @letters = 'AB', @bytes = _binary'Äb', @day = '2020-3-1', @noon = '2020-02-28 12:00:00', @nine = '9:00:00';
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected

# A bit operation takes a parameter as bytes beside bytes, and as an integer beside other types.
sql
PREPARE p FROM 'SELECT HEX(mask & ?), HEX(? ^ mask), due << ?, due | ?, COERCIBILITY(mask << 1) FROM t';
EXECUTE p USING @letters, @letters, @two, @two;
----
OK, 0 rows affected
4142	2020	80800912	20200230	4

# In arithmetic beside a time, a parameter is the time or the number that it spells.
sql
PREPARE p FROM 'SELECT CAST(at - ? AS SIGNED), CAST(opens - ? AS SIGNED) FROM t';
EXECUTE p USING @noon, @nine;
EXECUTE p USING @two, @two;
----
OK, 0 rows affected
-27000	13000
20200228092998	102998

# A number that is compared with a date is a date. A count of seconds finds no rows.
sql
PREPARE p FROM 'SELECT due > ?, at > ?, (?, id) < (due, 1) FROM t';
SET @n = 20200101;
EXECUTE p USING @n, @n, @n;
SET @n = 0;
EXECUTE p USING @n, @n, @n;
SET @n = 1600000000;
EXECUTE p USING @n, @n, @n;
SET @n = 20200301;
EXECUTE p USING @n, @n, @day;
----
OK, 0 rows affected
OK, 0 rows affected
1	1	1
OK, 0 rows affected
1	1	1
OK, 0 rows affected
\N	\N	\N
OK, 0 rows affected
0	0	0

# A parameter that spells a date is not read as a time of day.
sql
PREPARE p FROM 'SELECT MINUTE(?), SECOND(TIME(?)), CAST(? AS TIME), HOUR(ADDTIME(?, opens)) FROM t';
EXECUTE p USING @day, @day, @day, @nine;
EXECUTE p USING @noon, @noon, @noon, @nine;
----
OK, 0 rows affected
0	0	00:00:00	19
0	0	12:00:00	19

# Among values of several types, a parameter has the type of the first if that holds it.
sql
PREPARE p FROM 'SELECT ? IN (id, level), DATE(COALESCE(?, due, name)), COALESCE(?, id, name) FROM t';
EXECUTE p USING @two, @day, @letters;
PREPARE p FROM 'SELECT NULLIF(?, due), NULLIF(?, due) FROM t';
SET @due = '2020-2-28';
EXECUTE p USING @letters, @due;
----
OK, 0 rows affected
1	2020-03-01	AB
OK, 0 rows affected
OK, 0 rows affected
AB	\N

# A function of text takes a binary parameter as text, but counts its bytes.
sql
PREPARE p FROM 'SELECT LOWER(?), CHAR_LENGTH(?), TRIM(?) COLLATE utf8mb4_general_ci = ''AB'', CHARSET(?)';
EXECUTE p USING @bytes, @bytes, @bytes, @bytes;
----
OK, 0 rows affected
äb	3	1	utf8mb4

# A quotient of a decimal parameter or variable shows all computed digits.
sql
SET @amount = 10.00;
SELECT LEFT(@amount / 3, 11), LEFT(10.00 / 3, 11), LEFT(price / @amount, 11) FROM t;
PREPARE p FROM 'SELECT LEFT(? / price, 11), LEFT(price * ? / 7, 11), LEFT(? / 7, 11) FROM t';
EXECUTE p USING @two, @two, @two;
----
OK, 0 rows affected
3.333333333	3.333333	0.030000
OK, 0 rows affected
6.666666666	0.085714285	0.2857

# The first argument of a function that edits a string decides between text and bytes.
sql
SELECT CHARSET(INSERT(_binary'abc', 2, 1, name)), CHARSET(REPLACE('a', CHAR(13), '')), LPAD('ä', 3, mask),
  HEX(RPAD(_binary'ä', 3, name)) FROM t;
----
binary	utf8mb4	abä	C3A441

# Neither a condition nor a format gives a result its collation. The text among dates does.
sql
SELECT COERCIBILITY(IF(level, 'a', 'b')), COERCIBILITY(CASE WHEN level THEN 'a' END),
  COLLATION(DATE_FORMAT(due, layout)) = COLLATION('a'), COLLATION(LEAST(due, DATE_FORMAT(at, '%Y-%m-%d') COLLATE utf8mb4_unicode_ci)),
  COLLATION(JSON_ARRAY(id)) FROM t;
----
4	4	1	utf8mb4_unicode_ci	utf8mb4_bin

# The collation of the text that is searched decides.
sql
SELECT INSTR('ANNA' COLLATE utf8mb4_bin, name), LOCATE(name, CONVERT('xANNA' USING utf8mb4) COLLATE utf8mb4_bin),
  INSTR(JSON_UNQUOTE('"ANNA"'), name), INSTR(JSON_UNQUOTE('"Anna"'), name) FROM t;
----
0	0	0	1

# A NULL option is 0, FORMAT rounds as ROUND does, and a hexadecimal literal has no fraction of a second.
sql
SELECT WEEK(due, mode), YEARWEEK(due, NULL), BIN_TO_UUID(UUID_TO_BIN('793e7643-ce55-8259-f6fe-71f9ecaaf000', mode), mode),
  FORMAT(ratio, 2), FORMAT(ratio * 1000, -1), LENGTH(FROM_UNIXTIME(0x03)), MAKETIME(1, 2, 0x03) FROM t;
----
8	202008	793e7643-ce55-8259-f6fe-71f9ecaaf000	1.64	1,645	19	01:02:03

# A variable that is NULL keeps its declared type.
sql
CREATE PROCEDURE nulls(n INT, b BIT(8), e ENUM('a','b')) SELECT COERCIBILITY(n), CHARSET(IFNULL('a', b)), COERCIBILITY(IFNULL(e, 1));
CALL nulls(NULL, NULL, NULL);
----
OK, 0 rows affected
OK, 0 rows affected
