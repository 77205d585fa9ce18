-- The results are numbers, because either engine may return any spelling of a group.
SELECT COUNT(*) FROM word WHERE content = 'bibliothèque';
SELECT COUNT(*) FROM word WHERE content IN ('пакет', 'pacchetto', '패키지는', 'narzędzie');
SELECT COUNT(*) FROM line WHERE content LIKE '%données%';
SELECT COUNT(*) FROM line WHERE content LIKE '%программ%';
SELECT COUNT(*) FROM description WHERE body LIKE '%ライブラリ%' OR body LIKE '%软件包%';
SELECT COUNT(*) FROM word WHERE content LIKE 'файл%';
SELECT COUNT(DISTINCT content) FROM line;
SELECT lang, COUNT(*) FROM (SELECT lang, content FROM word GROUP BY lang, content) t GROUP BY lang;
SELECT COUNT(*) AS n FROM word GROUP BY content ORDER BY n DESC LIMIT 10;
SELECT COUNT(*), MAX(n) FROM (SELECT COUNT(*) AS n FROM word GROUP BY description_id, content) t;
-- DuckDB 1.5 fails with invalid Unicode if it sorts by the column itself.
SELECT CHAR_LENGTH(content) FROM line WHERE lang IN ('ru', 'uk') ORDER BY content DESC, id LIMIT 10
/* DuckDB */ SELECT CHAR_LENGTH(content) FROM line WHERE lang IN ('ru', 'uk') ORDER BY CONCAT(content, '') DESC, id LIMIT 10;
SELECT lang, CHAR_LENGTH(MIN(content)) FROM word GROUP BY lang;
SELECT SUM(r) FROM (SELECT RANK() OVER (PARTITION BY lang ORDER BY content) AS r FROM line) t;
SELECT COUNT(*) FROM word JOIN (SELECT DISTINCT package FROM description) p ON content = package;
SELECT COUNT(*) FROM word WHERE lang = 'uk' AND content IN (SELECT content FROM word WHERE lang = 'ru');
SELECT SUM(CHAR_LENGTH(LOWER(content))), COUNT(DISTINCT UPPER(SUBSTRING(content, 3, 12))) FROM line;
SELECT COUNT(*) FROM line WHERE REGEXP_LIKE(content, 'б[иі]бл[иі]отек[аи]')
/* DuckDB */ SELECT COUNT(*) FROM line WHERE regexp_matches(content, 'б[иі]бл[иі]отек[аи]', 'i');
