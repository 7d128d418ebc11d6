-- Fails if one of the identities cannot be converted to UTF-8.
/* relayfleet:unreadable_convert */
SELECT count(convert(i.bytes, getdatabaseencoding(), 'UTF8')) FROM unnest(@identities::bytea[]) AS i (bytes);
