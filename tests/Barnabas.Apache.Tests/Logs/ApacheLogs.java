import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.*;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** Loads log directories with Apache Kafka's LogManager. See RollbackTests for its input and output. */
public class ApacheLogs {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final int NEVER = Integer.MAX_VALUE;

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] fields = line.split("\t");
            List<File> directories = Arrays.stream(fields).skip(2).map(File::new).toList();
            try {
                System.out.println(load(Long.parseLong(fields[0]), fields[1], directories));
            } catch (Exception failure) {
                System.out.println(("failed with " + failure).replace('\n', ' '));
            }
        }

        System.exit(0);
    }

    private static String load(long topic, String policy, List<File> directories) throws Exception {
        var scheduler = new KafkaScheduler(1);
        scheduler.startup();
        var failures = new LogDirFailureChannel(directories.size());
        var config = new LogConfig(Map.of("cleanup.policy", policy, "segment.index.bytes", 4096));
        var manager = new LogManager(
            directories, List.of(), resource -> new Properties(), config, new CleanerConfig(false), 1, NEVER, NEVER, NEVER, NEVER, NEVER,
            new ProducerStateManagerConfig(NEVER, false), NEVER, scheduler, new BrokerTopicStats(), failures, Time.SYSTEM, false, NEVER, LogCleaner::new);
        try {
            // A broker sets aside a log without a topic id, or with that of another topic.
            manager.startup(Set.of(), log -> log.topicId().map(id -> id.getLeastSignificantBits() != topic).orElse(true));
            if (directories.stream().anyMatch(directory -> failures.hasOfflineLogDir(directory.getPath()))) {
                return "took a directory offline";
            }

            // The copy of a move does not count: a broker adopts it only if the metadata names its directory.
            var log = manager.getLog(PARTITION);
            return log.isPresent() ? read(log.get()) : "found";
        } finally {
            scheduler.shutdown();
            manager.allLogs().forEach(UnifiedLog::close);
            for (var lock : manager.dirLocks()) {
                lock.destroy();
            }
        }
    }

    private static String read(UnifiedLog log) throws Exception {
        var answer = new StringBuilder("found");
        for (long offset = log.logStartOffset(); offset < log.logEndOffset(); ) {
            var batches = log.read(offset, 1, FetchIsolation.LOG_END, true).records.batches().iterator();
            if (!batches.hasNext()) {
                break;
            }

            var batch = batches.next();
            batch.ensureValid();
            if (batch.countOrNull() > 0) {
                String kind = "Plain";
                if (batch.isControlBatch()) {
                    kind = "Abort";
                } else if (batch.hasProducerId()) {
                    kind = batch.isTransactional() ? "Transactional" : "Idempotent";
                }

                answer.append(' ').append(batch.baseOffset()).append(':').append(batch.partitionLeaderEpoch()).append(':').append(kind);
            }

            offset = batch.nextOffset();
        }

        return answer.toString();
    }
}
