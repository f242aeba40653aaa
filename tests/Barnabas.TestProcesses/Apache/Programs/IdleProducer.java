import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Arguments: bootstrap servers, topic, number of records. Sends them, and then stays connected until its standard input ends. */
public class IdleProducer {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "client.id", "java");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < Integer.parseInt(arguments[2]); i++) {
                producer.send(new ProducerRecord<>(arguments[1], "value")).get();
            }

            System.in.readAllBytes();
        }
    }
}
