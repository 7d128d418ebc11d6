-- The version of the table's definition: its OID, the catalog rows of its columns, its valid
-- indexes and its sequence. While row security applies to the role, the policies that bind the role
-- belong to it too. It follows a transaction's statements on the table, whose lock excludes ALTER
-- TABLE. On an unexpected version the cast fails and rolls back.
/* relayfleet:version */
{{template "checkedVersion" .}};
