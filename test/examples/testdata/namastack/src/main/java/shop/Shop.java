package shop;

import io.namastack.outbox.Outbox;
import io.namastack.outbox.annotation.OutboxHandler;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Schedules numbered events with Namastack Outbox. Arguments: FIRST LAST. The variable NOTE has their text.
 * After each event, it writes one with a negative number in a transaction that is rolled back.
 */
@SpringBootApplication
public class Shop {
    public record NoteSet(String order, int n, String note) {}

    /** Stands in for the handler that sends events to Kafka. */
    @Component
    public static class Sender {
        @OutboxHandler
        public void send(NoteSet event) {
            System.out.println("handled " + event.n());
        }
    }

    public static void main(String[] args) throws Exception {
        try (var app = SpringApplication.run(Shop.class)) {
            for (int next = Integer.parseInt(args[0]); next <= Integer.parseInt(args[1]); next++) {
                for (int n : new int[] {next, -next}) {
                    app.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                        var event = new NoteSet("order-" + n % 7, n, System.getenv("NOTE"));
                        app.getBean(Outbox.class).schedule(event, event.order(), Map.of("source", "shop"));
                        if (n < 0) {
                            transaction.setRollbackOnly();
                        }
                    });
                }
            }
            // The library polls every two seconds, so this gives it time to call the handler.
            var waiting = app.getBean(JdbcClient.class).sql("SELECT count(*) FROM outbox_record WHERE status = 'NEW'");
            do {
                Thread.sleep(5_000);
            } while (app.containsBean("outboxProcessingScheduler") && waiting.query(Long.class).single() > 0);
        }
    }
}
