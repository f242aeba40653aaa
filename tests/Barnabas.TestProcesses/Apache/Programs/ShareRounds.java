import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * ShareRounds BOOTSTRAP TOPIC. For each line "GROUP MODE" of standard input, a new share consumer joins, takes one poll of records, renews their locks, settles
 * them and leaves. A record's value has one letter for each delivery: a to accept, r to release, x to reject. The response is one line, with "OFFSET:COUNT"
 * for each delivery, or "failed" and the cause.
 */
public class ShareRounds {
    private static final Map<Character, AcknowledgeType> VERDICTS =
        Map.of('a', AcknowledgeType.ACCEPT, 'r', AcknowledgeType.RELEASE, 'x', AcknowledgeType.REJECT);

    public static void main(String[] arguments) throws Exception {
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = line.split(" ");
            try {
                System.out.println(round(arguments[0], arguments[1], words[0], words[1]));
            } catch (RuntimeException e) {
                System.out.println("failed " + e.toString().replace('\n', ' '));
            }
        }
    }

    private static String round(String bootstrap, String topic, String group, String mode) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", bootstrap, "group.id", group, "share.acknowledgement.mode", "explicit", "share.acquire.mode", mode, "max.poll.records", 4);
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            poll(consumer).forEach(record -> consumer.acknowledge(record, AcknowledgeType.RENEW));
            commit(consumer);

            // The next poll returns the renewed records.
            StringJoiner deliveries = new StringJoiner(" ");
            poll(consumer).forEach(record -> {
                int count = record.deliveryCount().orElseThrow();
                consumer.acknowledge(record, VERDICTS.get(record.value().charAt(count - 1)));
                deliveries.add(record.offset() + ":" + count);
            });
            commit(consumer);
            return deliveries.toString();
        }
    }

    /** Polls only once. Each poll may start a fetch, and records that a surplus fetch acquires lose a delivery when the consumer closes. */
    private static ConsumerRecords<String, String> poll(KafkaShareConsumer<String, String> consumer) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMinutes(1));
        if (records.isEmpty()) {
            throw new IllegalStateException("No record arrived within a minute.");
        }
        return records;
    }

    private static void commit(KafkaShareConsumer<String, String> consumer) {
        consumer.commitSync().values().forEach(failure -> failure.ifPresent(e -> {
            throw e;
        }));
    }
}
