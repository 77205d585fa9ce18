SELECT 'money is conserved', SUM(balance) - 500 FROM accounts;
SELECT 'a transfer has two entries', COUNT(*) - 2 * @done FROM entries;
SELECT 'balances are the sums of entries', COUNT(*) FROM accounts a WHERE balance <> 100 + (SELECT SUM(amount) FROM entries WHERE account_id = a.id);
SELECT 'counters equal counts', COUNT(*) FROM accounts a WHERE entries_count <> (SELECT COUNT(*) FROM entries WHERE account_id = a.id);
SELECT 'entries form a chain', COUNT(*)
  FROM (SELECT balance_after - amount - IFNULL(LAG(balance_after) OVER (PARTITION BY account_id ORDER BY id), 100) gap FROM entries) e WHERE gap <> 0;
SELECT 'tags are unique', COUNT(*) - COUNT(DISTINCT LOWER(name)) FROM tags;
SELECT 'every use of a tag is counted', SUM(uses) - (SELECT COUNT(*) FROM jobs) FROM tags;
SELECT 'no job runs twice', COUNT(*) FROM jobs WHERE runs > 1;
SELECT 'times are in the session''s zone', COUNT(*) FROM jobs WHERE queued_at NOT BETWEEN NOW() - INTERVAL 50 MINUTE AND NOW();
