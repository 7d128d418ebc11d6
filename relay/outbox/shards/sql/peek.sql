-- Tells a waiting relay whether the sequence has moved. One read is enough here, unlike in
-- sequence_position.sql, because a read can be too high only while the sequence moves.
/* relayfleet:peek */
SELECT s.last_value - (NOT s.is_called)::int4 AS position FROM {{.Sequence}} AS s;
