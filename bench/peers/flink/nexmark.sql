-- The queries of scripts/nexmark in Flink SQL, which cannot express q6. NexmarkSql.java creates
-- the views persons, auctions and bids, their event time `ts`, and the functions side and
-- count_char.

-- q0
SELECT auction, bidder, price, dateTime, extra FROM bids;

-- q1
SELECT auction, bidder, 0.908 * price AS price, dateTime, extra FROM bids;

-- q2
SELECT auction, price FROM bids WHERE MOD(auction, 123) = 0;

-- q3
SELECT P.name, P.city, P.state, A.id
FROM auctions A JOIN persons P ON A.seller = P.id
WHERE A.category = 10 AND P.state IN ('OR', 'ID', 'CA');

-- q4
SELECT category AS id, AVG(best) AS `final`
FROM (SELECT MAX(B.price) AS best, A.category
      FROM auctions A
      JOIN bids B ON A.id = B.auction AND B.dateTime BETWEEN A.dateTime AND A.expires
      GROUP BY A.id, A.category)
GROUP BY category;

-- q5
WITH counts AS (
   SELECT auction, COUNT(*) AS num, window_start, window_end
   FROM TABLE(HOP(TABLE bids, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '10' SECOND))
   GROUP BY auction, window_start, window_end)
SELECT A.window_start, A.window_end, A.auction, A.num
FROM counts A
JOIN (SELECT MAX(num) AS most, window_start, window_end
      FROM counts GROUP BY window_start, window_end) M
ON A.window_start = M.window_start AND A.window_end = M.window_end AND A.num >= M.most;

-- q7
SELECT B.auction, B.price, B.bidder, B.dateTime, B.extra
FROM bids B
JOIN (SELECT MAX(price) AS most, window_end
      FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(ts), INTERVAL '10' SECOND))
      GROUP BY window_start, window_end) M
ON B.price = M.most AND B.ts BETWEEN M.window_end - INTERVAL '10' SECOND AND M.window_end;

-- q8
SELECT P.id, P.name, P.window_start AS stime
FROM (SELECT id, name, window_start, window_end
      FROM TABLE(TUMBLE(TABLE persons, DESCRIPTOR(ts), INTERVAL '10' SECOND))
      GROUP BY id, name, window_start, window_end) P
JOIN (SELECT seller, window_start, window_end
      FROM TABLE(TUMBLE(TABLE auctions, DESCRIPTOR(ts), INTERVAL '10' SECOND))
      GROUP BY seller, window_start, window_end) A
ON P.id = A.seller AND P.window_start = A.window_start AND P.window_end = A.window_end;

-- q9
SELECT id, itemName, description, initialBid, reserve, dateTime, expires, seller, category, extra,
   auction, bidder, price, bid_dateTime, bid_extra
FROM (SELECT A.*, B.auction, B.bidder, B.price, B.dateTime AS bid_dateTime, B.extra AS bid_extra,
         ROW_NUMBER() OVER (PARTITION BY A.id ORDER BY B.price DESC, B.dateTime) AS n
      FROM auctions A
      JOIN bids B ON A.id = B.auction AND B.dateTime BETWEEN A.dateTime AND A.expires)
WHERE n <= 1;

-- q11
SELECT bidder, COUNT(*) AS bid_count, SESSION_START(ts, INTERVAL '10' SECOND) AS starttime,
   SESSION_END(ts, INTERVAL '10' SECOND) AS endtime
FROM bids GROUP BY bidder, SESSION(ts, INTERVAL '10' SECOND);

-- q13
SELECT auction, bidder, price, dateTime, `value`
FROM (SELECT *, side(MOD(auction, 10000)) AS `value` FROM bids)
WHERE `value` IS NOT NULL;

-- q14
SELECT auction, bidder, 0.908 * price AS price,
   CASE WHEN MOD(dateTime / 3600000, 24) BETWEEN 8 AND 18 THEN 'dayTime'
      WHEN MOD(dateTime / 3600000, 24) <= 6 OR MOD(dateTime / 3600000, 24) >= 20 THEN 'nightTime'
      ELSE 'otherTime' END AS bidTimeType,
   dateTime, extra, count_char(extra, 'c') AS c_counts
FROM bids WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000;

-- q15
SELECT DATE_FORMAT(ts, 'yyyy-MM-dd') AS `day`, COUNT(*) AS total_bids,
   COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
   COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
   COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
   COUNT(DISTINCT bidder) AS total_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price < 10000) AS rank1_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price >= 1000000) AS rank3_bidders,
   COUNT(DISTINCT auction) AS total_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price < 10000) AS rank1_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price >= 1000000) AS rank3_auctions
FROM bids GROUP BY DATE_FORMAT(ts, 'yyyy-MM-dd');

-- q16
SELECT channel, DATE_FORMAT(ts, 'yyyy-MM-dd') AS `day`, MAX(DATE_FORMAT(ts, 'HH:mm')) AS `minute`,
   COUNT(*) AS total_bids,
   COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
   COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
   COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
   COUNT(DISTINCT bidder) AS total_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price < 10000) AS rank1_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bidders,
   COUNT(DISTINCT bidder) FILTER (WHERE price >= 1000000) AS rank3_bidders,
   COUNT(DISTINCT auction) AS total_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price < 10000) AS rank1_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_auctions,
   COUNT(DISTINCT auction) FILTER (WHERE price >= 1000000) AS rank3_auctions
FROM bids GROUP BY channel, DATE_FORMAT(ts, 'yyyy-MM-dd');

-- q17
SELECT auction, DATE_FORMAT(ts, 'yyyy-MM-dd') AS `day`, COUNT(*) AS total_bids,
   COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
   COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
   COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
   MIN(price) AS min_price, MAX(price) AS max_price, AVG(price) AS avg_price,
   SUM(price) AS sum_price
FROM bids GROUP BY auction, DATE_FORMAT(ts, 'yyyy-MM-dd');

-- q18
SELECT auction, bidder, price, channel, url, dateTime, extra
FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY bidder, auction ORDER BY ts DESC) AS n FROM bids)
WHERE n <= 1;

-- q19
SELECT auction, bidder, price, channel, url, dateTime, extra, rank_number
FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC) AS rank_number
      FROM bids)
WHERE rank_number <= 10;

-- q20
SELECT auction, bidder, price, channel, url, B.dateTime AS bid_dateTime, B.extra AS bid_extra,
   itemName, description, initialBid, reserve, A.dateTime AS auction_dateTime, expires, seller,
   category, A.extra AS auction_extra
FROM bids B JOIN auctions A ON B.auction = A.id WHERE A.category = 10;

-- q21
SELECT auction, bidder, price, channel, CASE LOWER(channel)
   WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
   ELSE REGEXP_EXTRACT(url, '(&|^)channel_id=([^&]*)', 2) END AS channel_id
FROM bids
WHERE LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu')
   OR REGEXP_EXTRACT(url, '(&|^)channel_id=([^&]*)', 2) IS NOT NULL;

-- q22
SELECT auction, bidder, price, channel, SPLIT_INDEX(url, '/', 3) AS dir1,
   SPLIT_INDEX(url, '/', 4) AS dir2, SPLIT_INDEX(url, '/', 5) AS dir3
FROM bids;
