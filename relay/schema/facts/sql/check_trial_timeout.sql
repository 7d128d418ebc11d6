-- Precedes the trial of the relay's statements, so that the check does not wait long for a
-- migration.
/* relayfleet:check_trial_timeout */
SET LOCAL lock_timeout = '1s';
