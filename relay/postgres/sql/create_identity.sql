-- Who is connected, and where. A pooler may give both other names than the URI has.
/* relayfleet:create_identity */
SELECT current_user::text, current_database()::text;
