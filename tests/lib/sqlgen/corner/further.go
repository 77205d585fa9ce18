package corner

// FurtherTemplates has the options and argument forms that Templates omits, and the functions of vectors and geometries. They are
// not among the recorded answers of MySQL. A function with a random result appears only by a property of that result.
var FurtherTemplates = concat(patternTemplates(), documentTemplates(), formatTemplates(), geometryTemplates(), family("", `
	{x} & {x}; {x} | {x}; {x} ^ {x}; ~{x}; {x} << {n}; {x} >> {n}; {x} << {n} * 5; BIT_COUNT({x}); MD5({s}); SHA1({s}); PASSWORD({s});
	SHA2({s}, 224); SHA2({s}, 384); UNCOMPRESS({x}); CONVERT({x} USING utf8mb4); CONVERT({x} USING latin1); CONVERT({x} USING utf16);
	CONVERT({s} USING ascii); CONCAT(CONVERT({s} USING latin1), {x}); CAST({s} AS YEAR); CAST({h} AS DATETIME(3)); CAST({h} AS DATE);
	GREATEST({t}, '2020-01-01', {s}); LEAST({D}, {s}); NOT {i} < {i}; NOT {s} >= {s}; NOT {r} <= {r}; {h} IN ({h}, '12:30:00');
	{r} IN (0.5, 1e15, -1); {d} IN (0.5, 1.15, 2.5); IF({n} > 1, 10, 20); CASE WHEN {n} < 2 THEN 1 WHEN {i} > 5 THEN 2 ELSE 3 END;
	IF({r} > 1, 0.5e0, 2e0); {i} / 0; {d} % 0; -{u}; BENCHMARK({n}, {A}); OCT({s}); WEIGHT_STRING({s} AS CHAR(5));
	WEIGHT_STRING({s} AS BINARY(5)); ({s} + INTERVAL 1 DAY) + 0; CAST({s} + INTERVAL {n} SECOND AS DECIMAL(30,3));
	LENGTH(RANDOM_BYTES({n})); LENGTH(UUID()) + {n}; UUID_VERSION(UUID_V4()) + {n}; UUID_VERSION(UUID_V7()) + {n}; UUID_SHORT() > {n};
	UUID_TIMESTAMP(CONCAT('3e11fa47-71ca-11e1-9e33-c80aa942956', {n})); UUID_TIMESTAMP(UUID_V7()) > {n}; RAND({n}) < 1; RAND(3) < {n};
	HEX(UUID_TO_BIN(CONCAT('3e11fa47-71ca-11e1-9e33-c80aa942956', {n}), {n})); RAND(7) * 4 BETWEEN {n} AND 3;
	@v := {A}; (@w := {s}) = @w; IS_FREE_LOCK({n});
	IF({n} > 2, (SELECT MAX(id) FROM t1), 0); IF({n} > 100, (SELECT id FROM t1), {A}); LAST_INSERT_ID({n}); NOW(3) > {t};
	SYSDATE() > TIMESTAMP'2000-01-01 00:00:00' + INTERVAL {n} DAY; REPEAT({s}, 30000) LIKE '%b';
	LOCATE(REPEAT({s}, 1500), REPEAT({s}, 1600)); LENGTH(REPLACE(REPEAT('ab', 3000), REPEAT('ab', 600 + {n}), {s}));
	SUBSTRING_INDEX(REPEAT({s}, 3000), REPEAT({s}, 1100), {n}); INSTR(REPEAT({s}, 300), REPEAT({s}, 200));
	REPEAT({s}, 400) LIKE CONCAT('%', REPEAT({s}, 300)); REPEAT({s}, 400) LIKE CONCAT('_%', REPEAT({s}, 300), '%')`))

func patternTemplates() []Template {
	return family("", `{s} REGEXP '[[a-z]--[b]]'; {s} REGEXP '[\\p{Ll}&&[^a]]'; {s} REGEXP '[^\\d\\s[:upper:]]'; {s} REGEXP '[\\W\\D]';
	{s} REGEXP '\\Qa.\\E|\\x{e9}|\\u00df'; {s} REGEXP '(?i)A(?=b)|(?<!a)c'; {s} REGEXP '(?<x>[a-c])\\k<x>'; {s} REGEXP '\\P{Lu}\\h\\S';
	{s} REGEXP '[\\x41-\\x43\\t\\n-]++'; {s} REGEXP '(?#c)\\p{Script=Han}\\R?'; {s} REGEXP '[^[^a-c][0-9]]';
	{s} REGEXP '\\0141\\cI?\\Z';
	{s} REGEXP '[[:^alpha:]&&[^\\p{Nd}]]'; {s} REGEXP '(?x) a b '; {s} REGEXP '[\\Q^]\\Ea]'; REGEXP_LIKE({s}, '^.$', 'mnc');
	REGEXP_INSTR({s}, '\\b\\w', {n}, {n}, 1); REGEXP_INSTR({s}, 'b*', 2, 2); REGEXP_SUBSTR({s}, '^.|(?<=a).', {n}, {n}, 'u');
	REGEXP_SUBSTR({s}, '^a|.$', 2); REGEXP_REPLACE({s}, '(?<xy>[a-c])(.)', '$2${xy}\\u0041\\$');
	REGEXP_REPLACE({s}, 'x*', {s}, {n}, {n});
	REGEXP_REPLACE({s}, '(a)|(b)', '$0$12'); {x} REGEXP _binary'^.$'; {s} LIKE {s} ESCAPE '|'; {s} LIKE CONCAT('%', {s}, '_');
	HEX(AES_ENCRYPT({s}, {s}, '0123456789abcdef')); AES_DECRYPT(AES_ENCRYPT({s}, 'k', REPEAT('i', 16)), 'k', REPEAT('i', 16));
	HEX(AES_ENCRYPT({s}, {s}, REPEAT('i', 16), 'hkdf', {s}, 'info'));
	HEX(AES_ENCRYPT({s}, 'k', REPEAT('i', 16), 'pbkdf2_hmac', 's', 1000))`)
}

func documentTemplates() []Template {
	const many = `CAST(CONCAT('[', REPEAT('1, "a", [2], {"k": 2.5}, ', 9), {n}, ']') AS JSON)`
	return family("", `CAST({j} AS SIGNED); CAST({j} AS UNSIGNED); CAST({j} AS DOUBLE); CAST({j} AS DECIMAL(30,5)); CAST({j} AS DATE);
	CAST({j} AS TIME); CAST({j} AS DATETIME); CAST(CAST({A} AS JSON) AS SIGNED); CAST(CAST({T} AS JSON) AS DECIMAL(30,5));
	CAST(CAST({N} AS JSON) AS DOUBLE); CAST(CAST({d} AS JSON) AS DECIMAL(65,5)); CAST(CAST({T} AS JSON) AS DATETIME(3));
	CAST(CAST({T} AS JSON) AS TIME(3)); CAST(CAST({T} AS JSON) AS DOUBLE); CAST(CAST({T} AS JSON) AS SIGNED); {j} < {j}; {j} = {A};
	JSON_CONTAINS(`+many+`, `+many+`); JSON_OVERLAPS(`+many+`, JSON_ARRAY({j}, {N}, {s})); JSON_OVERLAPS(`+many+`, `+many+`);
	JSON_EXTRACT(CAST({j} AS CHAR), '$.a'); JSON_UNQUOTE(JSON_EXTRACT(CAST({j} AS CHAR), '$[1]')); JSON_UNQUOTE(CAST({j} AS CHAR));
	JSON_SET({j}, '$."a b".c', 1, '$[last]', {j}, '$.b[9]', {A}); JSON_REMOVE({j}, '$.b[last]', '$."k"'); JSON_STORAGE_SIZE({j});
	JSON_SEARCH({j}, 'one', {s}, '|', '$[*]', '$.*'); JSON_VALUE({j}, '$[*]' DEFAULT 'x' ON EMPTY DEFAULT 'y' ON ERROR);
	JSON_VALUE(JSON_ARRAY({s}), '$[0]' RETURNING UNSIGNED); JSON_VALUE(JSON_ARRAY({s}), '$[0]' RETURNING TIME);
	JSON_VALUE(JSON_ARRAY({s}), '$[0]' RETURNING DOUBLE); JSON_VALUE(JSON_ARRAY({A}), '$[0]' RETURNING YEAR);
	JSON_SCHEMA_VALID('{"pattern": "^a", "patternProperties": {"^b": {"enum": [[1], {"a": 1}]}}, "uniqueItems": true}', {j});
	VEC_AS_TEXT(VEC_FROM_TEXT(CONCAT('[', {n}, ', 2.5]'))); VEC_L1_DISTANCE(TO_VECTOR(JSON_ARRAY({n}, 1)), '[1,2]');
	VEC_L2_NORM(JSON_ARRAY({n}, 3)); VEC_COSINE_DISTANCE(JSON_ARRAY({n}, 1), '[1,2]'); VEC_DIMS(JSON_ARRAY({n}));
	VEC_NEGATIVE_INNER_PRODUCT(JSON_ARRAY({n}, 1), '[1,2]'); FROM_VECTOR({x}); TO_VECTOR(JSON_ARRAY({n})) = TO_VECTOR('[1]')`)
}

func formatTemplates() []Template {
	return family("", `STR_TO_DATE(DATE_FORMAT({t}, '%D %b %y %r'), '%D %b %y %r'); STR_TO_DATE(DATE_FORMAT({t}, '%Y %j'), '%Y %j');
	STR_TO_DATE(DATE_FORMAT({t}, '%c/%e/%Y %l.%i %p'), '%c%.%e%.%Y %l%.%i %p'); STR_TO_DATE(DATE_FORMAT({t}, '%Y %u %W'), '%Y %u %W');
	STR_TO_DATE({s}, '%@%#%k'); STR_TO_DATE({s}, {s}); TIME_FORMAT({h}, '%y %m %d %c %e %Y %W'); TIME_FORMAT({h}, {s});
	{h} + INTERVAL {n} DAY; {h} + INTERVAL {n} MONTH; ADDTIME({s}, {h}); SUBTIME({s}, '1 1:1:1.5'); TIMESTAMP({s}, {h});
	TIMESTAMPADD(SECOND, {d}, {s}); EXTRACT(HOUR_SECOND FROM {s}); EXTRACT(DAY_MICROSECOND FROM {s}); FORMAT({r}, {n}, {s});
	DATE_TRUNC('month', {t}); DATE_TRUNC('week', {D}); DATE_TRUNC('second', {t}); CONVERT_TZ({t}, 'Europe/Berlin', 'Asia/Tokyo');
	TIDB_PARSE_TSO({u})`)
}

func geometryTemplates() []Template {
	const (
		point  = "POINT({n}, {n})"
		line   = "LINESTRING(POINT(0, {n}), POINT(3, 3), POINT({n}, 8))"
		square = "ST_MAKEENVELOPE(POINT(-4, -4), POINT({n}, {n}))"
	)
	var texts string
	for _, f := range []string{
		"ST_AREA", "ST_LENGTH", "ST_DIMENSION", "ST_GEOMETRYTYPE", "ST_ISCLOSED", "ST_ISEMPTY", "ST_ISVALID", "ST_NUMPOINTS",
		"ST_NUMINTERIORRINGS", "ST_CENTROID", "ST_CONVEXHULL", "ST_ENVELOPE", "ST_EXTERIORRING", "ST_STARTPOINT", "ST_ENDPOINT",
		"ST_SWAPXY", "ST_VALIDATE", "ST_ASGEOJSON", "ST_ASBINARY",
	} {
		texts += f + "(" + line + ");" + f + "(" + square + ");"
	}
	for _, f := range []string{
		"MBRCONTAINS", "MBRCOVERS", "MBRCOVEREDBY", "MBRDISJOINT", "MBREQUALS", "MBROVERLAPS", "MBRTOUCHES", "MBRWITHIN", "ST_CONTAINS",
		"ST_WITHIN", "ST_CROSSES", "ST_OVERLAPS", "ST_TOUCHES", "ST_EQUALS", "ST_DISJOINT", "ST_DISTANCE", "ST_UNION", "ST_INTERSECTION",
		"ST_DIFFERENCE", "ST_SYMDIFFERENCE",
	} {
		texts += f + "(" + line + ", " + square + ");"
	}
	return family("", texts+`ST_X(`+point+`); ST_Y(`+point+`, {n}); ST_LATITUDE(ST_SRID(`+point+`, 4326)); ST_SRID(`+point+`);
	ST_DISTANCE_SPHERE(`+point+`, `+point+`, 1000); ST_POINTN(`+line+`, {n}); ST_GEOMETRYN(MULTIPOINT(`+point+`, `+point+`), {n});
	ST_NUMGEOMETRIES(GEOMCOLLECTION(`+point+`, `+line+`)); ST_GEOMFROMGEOJSON(ST_ASGEOJSON(`+line+`, 2, 1), 1, 0);
	ST_ASTEXT(ST_GEOMFROMWKB(ST_ASBINARY(`+point+`), 4326, 'axis-order=long-lat')); ST_POINTFROMTEXT(CONCAT('POINT(1 ', {n}, ')'))`)
}
