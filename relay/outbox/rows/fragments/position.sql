(SELECT s.last_value OPERATOR(pg_catalog.-) (NOT s.is_called)::pg_catalog.int4 FROM /*sequencename*/public.outbox_id_seq AS s)
