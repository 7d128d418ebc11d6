-- Precedes the trial of a row. Deferred triggers would fire at the commit, which a trial never
-- reaches.
/* relayfleet:check_trial_constraints */
SET CONSTRAINTS ALL IMMEDIATE;
