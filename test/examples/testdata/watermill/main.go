// Command watermill publishes numbered messages with watermill-sql. Its arguments are TOPIC FIRST
// LAST, NOTE has their text, and DATABASE_URL names the database. After each message, it publishes
// one with a negative number in a transaction that is rolled back.
//
// Messages for the topic forwarder_topic get the Forwarder's envelope. If SUBSCRIBE is set, the
// library's subscriber then acknowledges messages until the process is killed.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/ThreeDotsLabs/watermill"
	watermillsql "github.com/ThreeDotsLabs/watermill-sql/v4/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/components/forwarder"
	"github.com/ThreeDotsLabs/watermill/message"
	_ "github.com/jackc/pgx/v5/stdlib"
)

func main() {
	topic, first, last, note := os.Args[1], must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3])), os.Getenv("NOTE")
	db := must(sql.Open("pgx", os.Getenv("DATABASE_URL")))
	subscriber := must(watermillsql.NewSubscriber(watermillsql.BeginnerFromStdSQL(db), watermillsql.SubscriberConfig{
		SchemaAdapter:  watermillsql.DefaultPostgreSQLSchema{},
		OffsetsAdapter: watermillsql.DefaultPostgreSQLOffsetsAdapter{},
	}, watermill.NopLogger{}))
	check(subscriber.SubscribeInitialize(topic))
	for n := first; n <= last; n++ {
		check(publish(db, topic, n, note).Commit())
		check(publish(db, topic, -n, note).Rollback())
	}
	if os.Getenv("SUBSCRIBE") != "" {
		for m := range must(subscriber.Subscribe(context.Background(), topic)) {
			m.Ack()
		}
	}
}

// publish returns the open transaction that has written the message.
func publish(db *sql.DB, topic string, n int, note string) *sql.Tx {
	tx := must(db.Begin())
	config := watermillsql.PublisherConfig{SchemaAdapter: watermillsql.DefaultPostgreSQLSchema{}}
	var publisher message.Publisher = must(watermillsql.NewPublisher(watermillsql.TxFromStdSQL(tx), config, watermill.NopLogger{}))
	if topic == "forwarder_topic" {
		publisher = forwarder.NewPublisher(publisher, forwarder.PublisherConfig{})
	}
	order := fmt.Sprint("order-", n%7)
	m := message.NewMessage(fmt.Sprint("message-", n), must(json.Marshal(map[string]any{"order": order, "n": n, "note": note})))
	m.Metadata.Set("key", order)
	check(publisher.Publish("orders", m))
	return tx
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
