package shop;

import io.eventuate.common.json.mapper.JSonMapper;
import io.eventuate.tram.messaging.common.Message;
import io.eventuate.tram.messaging.producer.MessageBuilder;
import io.eventuate.tram.messaging.producer.MessageProducer;
import io.eventuate.tram.spring.messaging.producer.jdbc.TramMessageProducerJdbcConfiguration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Sends numbered messages with Eventuate Tram. Arguments: FIRST LAST. The variable NOTE has their text.
 * After each event, it writes one with a negative number in a transaction that is rolled back.
 */
@SpringBootApplication
@Import(TramMessageProducerJdbcConfiguration.class)
public class Shop {
    public record NoteSet(String order, int n, String note) {}

    private static void createTable(JdbcTemplate jdbc) throws IOException {
        var template = new ClassPathResource("flyway-templates/postgresql/3.create-message-table.sql");
        jdbc.execute("CREATE SCHEMA eventuate; SET LOCAL search_path = eventuate;"
            + template.getContentAsString(StandardCharsets.UTF_8).replace("${EVENTUATE_OUTBOX_SUFFIX}", ""));
    }

    public static void main(String[] args) throws Exception {
        try (var app = SpringApplication.run(Shop.class)) {
            if (args[0].equals("1")) {
                createTable(app.getBean(JdbcTemplate.class));
            }
            for (int next = Integer.parseInt(args[0]); next <= Integer.parseInt(args[1]); next++) {
                for (int n : new int[] {next, -next}) {
                    app.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                        var event = new NoteSet("order-" + n % 7, n, System.getenv("NOTE"));
                        var message = MessageBuilder.withPayload(JSonMapper.toJson(event));
                        if (n % 7 != 0) { // The header is optional.
                            message.withHeader(Message.PARTITION_ID, event.order());
                        }
                        app.getBean(MessageProducer.class).send("orders", message.build());
                        if (n < 0) {
                            transaction.setRollbackOnly();
                        }
                    });
                }
            }
        }
    }
}
