package rows

import (
	"cmp"
	"maps"
	"strconv"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// sqlValues fill the templates in sql/. Names and literals are quoted; a column or status that the table lacks is empty.
type sqlValues map[string]any

func (v sqlValues) with(more sqlValues) sqlValues {
	all := maps.Clone(v)
	maps.Copy(all, more)
	return all
}

func (c Config) sqlValues(l Layout) sqlValues {
	m := c.Mapping
	return sqlValues{
		"Table": Target(c.Table, m, l.Shape), "TableName": outbox.Literal(c.Table.SQL()), "AuditTable": AuditTable(c.Table).SQL(),
		"IDType": castName(l.Shape[m.ID].Type), "TokenType": castName(l.Shape[m.ClaimToken].Type),
		"PartitionType": castName(l.Shape[m.PartitionKey].Type), "ErrorLength": errorLength(l.Shape[m.LastError]),
		"Status": l.Shape.Comparable(m.Status), "BacklogCap": backlogCap,
	}.with(columnNames(m)).with(columnValues(m, l.Shape)).with(c.statuses()).with(c.ordering(l))
}

func quoteAll(quote func(string) string, texts map[string]string) sqlValues {
	values := sqlValues{}
	for name, text := range texts {
		if text != "" {
			text = quote(text)
		}
		values[name] = text
	}
	return values
}

func columnNames(m outbox.Mapping) sqlValues {
	return quoteAll(quoted, map[string]string{
		"ID": m.ID, "EventID": m.EventID, "PartitionKey": m.PartitionKey, "Order": m.Order(), "Priority": m.Priority,
		"StatusColumn": m.Status, "Generation": m.Generation, "ClaimToken": m.ClaimToken, "Attempts": m.Attempts, "Counter": m.Counter(),
		"LeaseUntil": m.LeaseUntil, "NextAttemptAt": m.NextAttemptAt, "SentAt": m.SentAt, "FailedAt": m.FailedAt, "LastError": m.LastError,
		// A finished row needs no due time, so that column can hold the time of the outcome.
		"SentTime": cmp.Or(m.SentAt, m.NextAttemptAt), "FailedTime": cmp.Or(m.FailedAt, m.NextAttemptAt),
	})
}

// columnValues are expressions over the row o, with a constant for a missing column.
func columnValues(m outbox.Mapping, shape outbox.Shape) sqlValues {
	text := func(column string) string { return valueOr(column, "::text", "NULL::text") }
	number := func(column string) string { return valueOr(column, "::int8", "0::int8") }
	return sqlValues{
		"GenerationOrZero": number(m.Generation), "CounterOrZero": number(m.Counter()), "AttemptsOrZero": number(m.Attempts),
		"TokenText": text(m.ClaimToken), "PartitionText": text(m.PartitionKey), "ErrorText": text(m.LastError),
		"KeyText": text(m.Key), "HeadersText": text(m.Headers), "TopicText": topicValue(m),
		"CreatedOrNull": valueOr(m.CreatedAt, "", "NULL::timestamptz"),
		"Payload":       payload(m, shape), "ContentType": contentType(m, shape), "ExtraColumns": extraValues(m),
	}
}

func (c Config) statuses() sqlValues {
	m := c.Mapping
	return quoteAll(outbox.Literal, map[string]string{
		"Ready": m.Ready, "InProgress": m.InProgress, "Sent": m.Sent, "Failed": m.Failed, "Claimed": m.ClaimedStatus(),
		"Unresolved": arrayOf(m.Ready, m.InProgress), "Unpublished": arrayOf(m.Ready, m.InProgress, m.Failed),
		"Deletable": arrayOf(cmp.Or(c.Retention, &Retention{}).statuses(m)...),
	})
}

func (c Config) ordering(l Layout) sqlValues {
	m, keyType := c.Mapping, "bigint"
	if l.PlainKeys {
		keyType = l.Shape[m.Key].Type
	}
	return sqlValues{
		"ByKey": c.Order.ByKey, "Halt": c.Order.Halt && m.Failed != "", "OrderIsIndexed": !MayOverflowIndex(l.Shape[m.Order()]),
		"OrderKey": l.orderKey("o." + quoted(m.Key)), "EarlierKey": l.orderKey("e." + quoted(m.Key)), "KeyType": castName(keyType),
		"Sequence": l.Sequence.Name, "SequenceOID": outbox.Literal(strconv.FormatUint(uint64(l.Sequence.OID), 10)),
	}
}

// limits are those of a claim of that many rows. A key scan visits at least 500 keys, so that it passes blocked ones quickly.
func (o Order) limits(rows int) sqlValues {
	return sqlValues{
		"Limit": rows, "HalfLimit": (rows + 1) / 2, "KeyScanLimit": max(4*rows, 500), "OldestLimit": max(1, rows*o.OldestPercent/100),
	}
}

func (v sqlValues) forReplay(s Selection) sqlValues {
	status := "Failed"
	if s.Republish {
		status = "Sent"
	}
	return v.with(sqlValues{"ByIDs": s.IDs != nil, "ReplayStatus": v[status], "ReplayTime": v[status+"Time"], "WithPayloads": true})
}
