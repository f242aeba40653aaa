import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** "write BROKERS TOPIC..." writes overlapping transactions until it is killed. "read BROKERS TOPIC..." prints the committed records. */
public class MirrorClient {
    public static void main(String[] arguments) {
        List<String> topics = List.of(arguments).subList(2, arguments.length);
        if (arguments[0].equals("write")) {
            write(arguments[1], topics);
        } else {
            read(arguments[1], topics);
        }
    }

    private static void write(String brokers, List<String> topics) {
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        for (String codec : List.of("none", "gzip", "lz4")) {
            Properties settings = new Properties();
            settings.putAll(Map.of("bootstrap.servers", brokers, "transactional.id", codec, "compression.type", codec));
            var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
            producer.initTransactions();
            producer.beginTransaction();
            producers.add(producer);
        }

        Random random = new Random();
        while (true) {
            var producer = producers.get(random.nextInt(producers.size()));
            for (int i = 0; i < 20; i++) {
                String value = random.nextInt(10) == 0 ? null : "value" + random.nextLong();
                var record = new ProducerRecord<>(topics.get(i % topics.size()), "key" + random.nextInt(50), value);
                record.headers().add("h", ("" + i).getBytes());
                producer.send(record);
            }

            producer.flush();
            int choice = random.nextInt(6);
            if (choice < 3) {
                if (choice == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }

                producer.beginTransaction();
            }
        }
    }

    private static void read(String brokers, List<String> topics) {
        Properties settings = new Properties();
        settings.putAll(Map.of("bootstrap.servers", brokers, "isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        StringBuilder out = new StringBuilder();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = new ArrayList<>();
            topics.forEach(topic -> consumer.partitionsFor(topic).forEach(one -> partitions.add(new TopicPartition(topic, one.partition()))));
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                    out.append(record.topic() + " " + record.partition() + " " + record.offset() + " " + record.key() + " " + record.value());
                    out.append(" " + record.timestampType() + " " + record.timestamp());
                    for (Header header : record.headers()) {
                        out.append(" " + header.key() + "=" + new String(header.value()));
                    }

                    out.append("\n");
                }
            }
        }

        System.out.print(out);
    }
}
