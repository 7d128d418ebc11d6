-- Whether a row that must be published before new rows of its key has a number above the sequence's position. The position is
-- read after the statement's snapshot is taken, so a row that got its number from the sequence is never above it.
SELECT EXISTS (
    SELECT FROM /*table*/public.outbox AS o
    WHERE o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
      AND /*order*/o.id OPERATOR(pg_catalog.>) /*position:*/(SELECT s.last_value OPERATOR(pg_catalog.-) (NOT s.is_called)::pg_catalog.int4 FROM public.outbox_id_seq AS s)/*:position*/
)/*if halt*/ OR EXISTS (
    SELECT FROM /*table*/public.outbox AS o
    WHERE o.status OPERATOR(pg_catalog.=) /*failed*/'FAILED'
      AND /*order*/o.id OPERATOR(pg_catalog.>) /*position:*/(SELECT s.last_value OPERATOR(pg_catalog.-) (NOT s.is_called)::pg_catalog.int4 FROM public.outbox_id_seq AS s)/*:position*/
)/*end*/;
