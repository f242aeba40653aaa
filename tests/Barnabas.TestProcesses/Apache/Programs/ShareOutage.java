import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * ShareOutage BOOTSTRAP TOPIC GROUP. A share consumer that releases every record until something arrives on standard input, and then accepts every record.
 * It prints "RELEASE OFFSET" or "ACCEPT OFFSET" when the broker has answered. Its one setting is the mode without which it could not release.
 */
public class ShareOutage {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[2], "share.acknowledgement.mode", "explicit");
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[1]));
            while (true) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
                AcknowledgeType verdict = System.in.available() > 0 ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE;
                records.forEach(record -> consumer.acknowledge(record, verdict));
                consumer.commitSync();
                records.forEach(record -> System.out.println(verdict.name() + " " + record.offset()));
            }
        }
    }
}
