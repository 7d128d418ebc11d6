-- FAILED rows are few and are looked for often; rows of any other status cost this index nothing.
CREATE INDEX /*failedindex*/outbox_failed ON /*table*/public.outbox (/*failedat*/failed_at/*if tiebreak*/, /*ordername*/id/*end*/) WHERE /*status*/status = /*failed*/'FAILED';
