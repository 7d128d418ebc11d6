-- The position of the sequence that orders the table: each number that it gives from here on is higher.
SELECT /*position:*/(SELECT s.last_value OPERATOR(pg_catalog.-) (NOT s.is_called)::pg_catalog.int4 FROM public.outbox_id_seq AS s)/*:position*/;
