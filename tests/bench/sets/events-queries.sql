-- Events per day.
SELECT CAST(ts AS DATE) AS d, COUNT(*) FROM events GROUP BY d ORDER BY d;
-- Daily active users.
SELECT CAST(ts AS DATE) AS d, COUNT(DISTINCT user_id) FROM events GROUP BY d ORDER BY d;
-- Moving average of revenue.
SELECT d, AVG(revenue) OVER (ORDER BY d ROWS BETWEEN 6 PRECEDING AND CURRENT ROW)
FROM (SELECT CAST(ts AS DATE) AS d, SUM(amount) AS revenue FROM events WHERE kind = 'purchase' GROUP BY d) t ORDER BY d;
-- Retention by the month of the first event.
SELECT cohort, MONTH(ts) AS m, COUNT(DISTINCT e.user_id)
FROM events e JOIN (SELECT user_id, MONTH(MIN(ts)) AS cohort FROM events GROUP BY user_id) f ON e.user_id = f.user_id
GROUP BY cohort, m ORDER BY cohort, m;
-- Funnel.
SELECT COUNT(*), SUM(carts), SUM(carts * purchases)
FROM (SELECT user_id, MAX(CASE WHEN kind = 'cart' THEN 1 ELSE 0 END) AS carts,
    MAX(CASE WHEN kind = 'purchase' THEN 1 ELSE 0 END) AS purchases FROM events GROUP BY user_id) t;
-- Top pages of the last week.
SELECT page, COUNT(*) AS n FROM events WHERE ts >= '2025-06-23' GROUP BY page ORDER BY n DESC, page LIMIT 10;
-- Revenue by country and device.
SELECT country, device, SUM(amount), COUNT(amount) FROM events GROUP BY country, device ORDER BY country, device;
-- Load by hour of the day.
SELECT HOUR(ts) AS h, COUNT(*), AVG(duration_ms) FROM events GROUP BY h ORDER BY h;
-- Revenue by plan and week.
SELECT plan, CAST(DATE_TRUNC('week', ts) AS DATE) AS w, SUM(amount) FROM events JOIN users ON user_id = users.id WHERE kind = 'purchase'
GROUP BY plan, w ORDER BY plan, w;
-- The latest events.
SELECT id, ts, kind FROM events ORDER BY ts DESC, id LIMIT 20;
-- Median duration by device.
SELECT device, MEDIAN(duration_ms) FROM events GROUP BY device ORDER BY device;
-- Events that follow one of the same user on the same day.
SELECT COUNT(*) FROM (SELECT ts, LAG(ts) OVER (PARTITION BY user_id ORDER BY ts) AS previous FROM events) t
WHERE CAST(ts AS DATE) = CAST(previous AS DATE);
