-- place_events.sql for a Queue table, which has no due times.
INSERT INTO /*outbox*/public.outbox (event_id, key, payload, headers)
SELECT e.id, e.key, e.payload, '{"content-type": "application/json"}'
FROM unnest($1::uuid[], $2::text[], $3::/*payload*/bytea[]) WITH ORDINALITY AS e (id, key, payload, place)
ORDER BY e.place;
