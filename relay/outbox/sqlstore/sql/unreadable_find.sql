-- After a claim has failed to convert text: the rows that it may have reached whose id or event id is not plain ASCII.
-- The escape format of other bytes is longer than they are.
/* relayfleet:unreadable_find */
SELECT c.tid, c.bytes
FROM (
    {{template "claimCandidates" .}}
) AS c
WHERE length(encode(c.bytes, 'escape')) > length(c.bytes)
LIMIT 10000;
