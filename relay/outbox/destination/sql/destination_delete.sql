-- Deletes a record that its own fleet has given up, or that another fleet has replaced.
/* relayfleet:destination_delete */
DELETE FROM {{.Destinations}}
WHERE outbox_schema = @outbox_schema AND outbox_table = @outbox_table AND fleet_uid = @fleet_uid AND fleet_name = @fleet_name
RETURNING true AS deleted;
