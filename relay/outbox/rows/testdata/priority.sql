/* relayfleet:claim_priority */
WITH oldest AS MATERIALIZED (
    SELECT o."id" AS id,
           (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS due,
           o."status" = 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
    ORDER BY (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
    LIMIT 2
    FOR UPDATE SKIP LOCKED
), urgent AS MATERIALIZED (
    SELECT o."id" AS id,
           (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS due,
           o."status" = 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
      AND NOT COALESCE((SELECT jsonb_object_agg(a.id::text, true) FROM oldest AS a)
                       ? o."id"::text, false)
    ORDER BY o."priority" DESC,
             (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
    LIMIT (SELECT 25 - count(*) FROM oldest)
    FOR UPDATE SKIP LOCKED
), candidate AS MATERIALIZED (
    SELECT * FROM oldest UNION ALL SELECT * FROM urgent
)
UPDATE ONLY "public"."outbox" AS o
SET "lease_until" = statement_timestamp() + @lease::interval,
    "status" = 'INPROGRESS',
    "generation" = COALESCE(o."generation", 0) + 1,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (SELECT @token::text::uuid)
WHERE o."id" = ANY (ARRAY(SELECT c.id FROM candidate AS c))
RETURNING o."id" AS id, o."generation"::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version,
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          COALESCE((SELECT jsonb_object_agg(w.id::text, true) FROM candidate AS w WHERE w.reclaimed)
                   ? o."id"::text, false) AS reclaimed,
          0 - o."priority"::int8 AS ordinal;

-- indexes
CREATE INDEX "outbox_priority" ON "public"."outbox"
    ("priority" DESC, (CASE WHEN "status" = 'INPROGRESS' THEN "lease_until" ELSE "next_attempt_at" END), "id")
    WHERE "status" = ANY ('{"READY","INPROGRESS"}') AND ("status" <> 'INPROGRESS' OR "attempts" < 2);
