-- Published rows by the time of it; only where retention deletes them.
CREATE INDEX /*retention*/outbox_retention ON /*table*/public.outbox (/*sentat*/sent_at/*if tiebreak*/, /*ordername*/id/*end*/)
    WHERE /*status*/status = ANY (/*deletable*/'{SENT}');
