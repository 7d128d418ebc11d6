package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.Externalized;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Publishes numbered events with Spring Modulith. Arguments: FIRST LAST. The variable NOTE has their text.
 * After each event, it writes one with a negative number in a transaction that is rolled back.
 */
@SpringBootApplication
public class Shop {
    @Externalized("orders::#{order()}")
    public record NoteSet(String order, int n, String note) {}

    /** This event stays inside the application. */
    public record OrderViewed(String order) {}

    /** Modulith keeps delivering to listeners like this one through its own table. */
    @Component
    static class Mailer {
        @ApplicationModuleListener
        void on(NoteSet event) {}
    }

    public static void main(String[] args) throws Exception {
        try (var app = SpringApplication.run(Shop.class)) {
            for (int next = Integer.parseInt(args[0]); next <= Integer.parseInt(args[1]); next++) {
                for (int n : new int[] {next, -next}) {
                    app.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                        var event = new NoteSet("order-" + n % 7, n, System.getenv("NOTE"));
                        app.publishEvent(event);
                        app.publishEvent(new OrderViewed(event.order()));
                        if (n < 0) {
                            transaction.setRollbackOnly();
                        }
                    });
                }
            }
        }
    }
}
