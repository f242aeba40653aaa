import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Java's producers of UndoProducerTests. Prints a line when each has written to every partition. The busy ones begin at the first
 * line of the input. At its end, all write to every partition again, and print their names and numbers of records.
 */
public class UndoProducers {
    private static final int PARTITIONS = 3;
    private static final CountDownLatch READY = new CountDownLatch(4);
    private static final CountDownLatch BEGUN = new CountDownLatch(1);
    private static final CountDownLatch ENDED = new CountDownLatch(1);

    public static void main(String[] arguments) throws Exception {
        List<FutureTask<String>> runs = new ArrayList<>();
        for (String name : List.of("java-idempotent-busy", "java-idempotent-idle", "java-plain-busy", "java-plain-idle")) {
            FutureTask<String> run = new FutureTask<>(() -> name + " " + produce(arguments[0], name));
            Thread thread = new Thread(run);
            thread.setDaemon(true);
            thread.start();
            runs.add(run);
        }

        READY.await();
        System.out.println("ready");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        input.readLine();
        BEGUN.countDown();
        input.readLine();
        ENDED.countDown();
        for (FutureTask<String> run : runs) {
            System.out.println(run.get());
        }
    }

    private static int produce(String brokers, String name) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", brokers, "enable.idempotence", name.contains("idempotent"));
        List<Future<?>> sends = new ArrayList<>();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            Runnable round = () -> {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    sends.add(producer.send(new ProducerRecord<>("orders", partition, name, "" + sends.size())));
                }
            };
            round.run();
            producer.flush();
            READY.countDown();
            BEGUN.await();
            while (!ENDED.await(20, TimeUnit.MILLISECONDS)) {
                if (name.endsWith("busy")) {
                    round.run();
                }
            }

            round.run();
            for (Future<?> send : sends) {
                send.get();
            }
        }

        return sends.size();
    }
}
