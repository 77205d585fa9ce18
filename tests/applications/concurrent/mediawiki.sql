SELECT 'an edit has one revision', COUNT(*) - @done FROM revision JOIN page ON page_id = rev_page WHERE page_namespace = 4;
SELECT 'revisions form a chain', COUNT(*)
  FROM (SELECT rev_parent_id, IFNULL(LAG(rev_id) OVER (PARTITION BY rev_page ORDER BY rev_id), 0) previous FROM revision) r WHERE rev_parent_id <> previous;
SELECT 'a page shows its last revision', COUNT(*) FROM page WHERE page_latest <> (SELECT MAX(rev_id) FROM revision WHERE rev_page = page_id);
SELECT 'no line is lost', SUM(LENGTH(old_text) - LENGTH(REPLACE(old_text, '\n', '')) + 1) - @done
  FROM page JOIN slots ON slot_revision_id = page_latest JOIN content ON content_id = slot_content_id
  JOIN text ON content_address = CONCAT('tt:', old_id) WHERE page_namespace = 4;
SELECT 'every revision has a page', COUNT(*) FROM revision WHERE rev_page NOT IN (SELECT page_id FROM page);
SELECT 'an edit is a recent change', COUNT(*) - @done FROM recentchanges WHERE rc_namespace = 4 AND rc_type IN (0, 1);
SELECT 'edit counts equal revisions', COUNT(*) FROM user JOIN actor ON actor_user = user_id
  WHERE user_name LIKE 'Worker%' AND user_editcount <> (SELECT COUNT(*) FROM revision WHERE rev_actor = actor_id);
SELECT 'category counters equal links', COUNT(*) FROM category WHERE cat_pages <> (SELECT COUNT(*) FROM categorylinks WHERE cl_to = cat_title);
