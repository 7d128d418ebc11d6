package shop;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.event.EventListener;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.modulith.events.support.BrokerRouting;
import org.springframework.stereotype.Component;

/** Inserts each externalized event into the outbox, in the transaction that publishes it. */
@Component
record OutboxWriter(EventExternalizationConfiguration config, EventSerializer json, JdbcTemplate jdbc, BeanFactory beans) {
    @EventListener
    void write(Object event) {
        if (!config.supports(event)) {
            return;
        }
        var context = new StandardEvaluationContext();
        context.setBeanResolver(new BeanFactoryResolver(beans));
        var routing = BrokerRouting.of(config.determineTarget(event), context);
        var payload = config.map(event);
        jdbc.update("INSERT INTO outbox (topic, key, payload, headers) VALUES (?, ?, ?::json, ?::jsonb)",
            routing.getTarget(payload), routing.getKey(payload),
            json.serialize(payload), json.serialize(config.getHeadersFor(payload)));
    }
}
