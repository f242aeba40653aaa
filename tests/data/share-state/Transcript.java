import java.lang.reflect.Proxy;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.*;
import org.apache.kafka.coordinator.share.*;
import org.apache.kafka.coordinator.share.metrics.ShareCoordinatorMetrics;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Plays random operations to Apache Kafka's share coordinator, and prints "operation | result | key and value of its record" for each:
 * java -cp 'KAFKA/libs/*' Transcript.java > transcript.txt
 */
public class Transcript {
    static final String GROUP = "g\u00e9:1";
    static final Uuid TOPIC = new Uuid(0x0123456789abcdefL, 0x0fedcba987654321L);
    static final short INVALID_REQUEST = 42;
    static final Random RANDOM = new Random(932);
    static ShareCoordinatorShard shard;
    static long offset;
    static int updates;

    public static void main(String[] arguments) {
        var context = new LogContext();
        var settings = new AbstractConfig(ShareCoordinatorConfig.CONFIG_DEF, Map.of("share.coordinator.snapshot.update.records.per.snapshot", 5), false);
        shard = new ShareCoordinatorShard.Builder(new ShareCoordinatorConfig(settings))
            .withLogContext(context).withSnapshotRegistry(new SnapshotRegistry(context)).withTime(always(Time.class, 1_700_000_000_000L))
            .withCoordinatorMetrics(new ShareCoordinatorMetrics()).withTopicPartition(new TopicPartition("__share_group_state", 0)).build();
        shard.onLoaded(always(CoordinatorMetadataImage.class, Optional.of(always(CoordinatorMetadataImage.TopicMetadata.class, 1))));
        int stateEpoch = 1, leaderEpoch = 0;
        long start = 0;
        for (int step = 0; step < 300; step++) {
            int choice = step < 3 ? new int[] {5, 9, 20}[step] : RANDOM.nextInt(40);
            if (step == 3 || (choice < 3 && updates == 0)) {
                initialize(stateEpoch - 2, 0);
                initialize(++stateEpoch, RANDOM.nextBoolean() ? -1 : (start = RANDOM.nextInt(50)));
                read(++leaderEpoch);
            } else if (choice == 3) {
                delete();
                summarize();
                initialize(stateEpoch, -1);
            } else if (choice < 8) {
                read(sometimesOlder(leaderEpoch += RANDOM.nextInt(2)));
            } else if (choice < 11) {
                summarize();
            } else {
                write(sometimesOlder(stateEpoch), sometimesOlder(leaderEpoch), Math.max(0, (start += RANDOM.nextInt(3)) - RANDOM.nextInt(3)));
            }
        }
    }

    static int sometimesOlder(int epoch) {
        return RANDOM.nextInt(12) == 0 ? epoch - 1 : epoch;
    }

    static void initialize(int stateEpoch, long start) {
        var done = shard.initializeState(new InitializeShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(
            new InitializeShareGroupStateRequestData.InitializeStateData().setTopicId(TOPIC).setPartitions(List.of(
                new InitializeShareGroupStateRequestData.PartitionData().setStateEpoch(stateEpoch).setStartOffset(start))))));
        var result = done.response().results().get(0).partitions().get(0);
        print("initialize " + stateEpoch + " " + start, result.errorCode(), result.errorMessage(), "", done.records());
    }

    static void read(int leaderEpoch) {
        var done = shard.readStateAndMaybeUpdateLeaderEpoch(new ReadShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(
            new ReadShareGroupStateRequestData.ReadStateData().setTopicId(TOPIC).setPartitions(List.of(
                new ReadShareGroupStateRequestData.PartitionData().setLeaderEpoch(leaderEpoch))))));
        var result = done.response().results().get(0).partitions().get(0);
        String batches = result.stateBatches().stream()
            .map(b -> " " + b.firstOffset() + "," + b.lastOffset() + "," + b.deliveryState() + "," + b.deliveryCount()).collect(Collectors.joining());
        print("read " + leaderEpoch, result.errorCode(), result.errorMessage(),
            " " + result.stateEpoch() + " " + result.startOffset() + batches, done.records());
    }

    static void write(int stateEpoch, int leaderEpoch, long start) {
        var data = new WriteShareGroupStateRequestData.PartitionData()
            .setStateEpoch(stateEpoch).setLeaderEpoch(leaderEpoch).setStartOffset(start).setDeliveryCompleteCount(RANDOM.nextInt(10) - 1);
        String text = "write " + stateEpoch + " " + leaderEpoch + " " + start + " " + data.deliveryCompleteCount();
        for (int left = RANDOM.nextInt(4); left > 0; left--) {
            long first = Math.max(0, start + RANDOM.nextInt(25) - 4);
            var b = new WriteShareGroupStateRequestData.StateBatch().setFirstOffset(first).setLastOffset(first + RANDOM.nextInt(7))
                .setDeliveryState(new byte[] {0, 2, 3, 4}[RANDOM.nextInt(4)]).setDeliveryCount((short) (1 + RANDOM.nextInt(3)));
            data.stateBatches().add(b);
            text += " " + b.firstOffset() + "," + b.lastOffset() + "," + b.deliveryState() + "," + b.deliveryCount();
        }
        var done = shard.writeState(new WriteShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(
            new WriteShareGroupStateRequestData.WriteStateData().setTopicId(TOPIC).setPartitions(List.of(data)))));
        var result = done.response().results().get(0).partitions().get(0);
        print(text, result.errorCode(), result.errorMessage(), "", done.records());
    }

    static void summarize() {
        var done = shard.readStateSummary(new ReadShareGroupStateSummaryRequestData().setGroupId(GROUP).setTopics(List.of(
            new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData().setTopicId(TOPIC).setPartitions(List.of(
                new ReadShareGroupStateSummaryRequestData.PartitionData())))));
        var r = done.response().results().get(0).partitions().get(0);
        String details = " " + r.stateEpoch() + " " + r.leaderEpoch() + " " + r.startOffset() + " " + r.deliveryCompleteCount();
        print("summarize", r.errorCode(), r.errorMessage(), details, done.records());
    }

    static void delete() {
        var done = shard.deleteState(new DeleteShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(
            new DeleteShareGroupStateRequestData.DeleteStateData().setTopicId(TOPIC).setPartitions(
                List.of(new DeleteShareGroupStateRequestData.PartitionData())))));
        var result = done.response().results().get(0).partitions().get(0);
        print("delete", result.errorCode(), result.errorMessage(), "", done.records());
    }

    static void print(String operation, short error, String message, String details, List<CoordinatorRecord> records) {
        var serde = new ShareCoordinatorRecordSerde();
        String bytes = "";
        for (var record : records) {
            shard.replay(offset++, -1, (short) -1, record);
            updates = record.key().apiKey() == 0 ? 0 : updates + 1;
            bytes += " " + HexFormat.of().formatHex(serde.serializeKey(record)) + " "
                + (record.value() == null ? "null" : HexFormat.of().formatHex(serde.serializeValue(record)));
        }
        System.out.println(operation + " | " + error + (error == 0 ? details : error == INVALID_REQUEST ? " " + message : "") + " |" + bytes);
    }

    /** An object whose methods all return the same value. */
    static <T> T always(Class<T> type, Object value) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> value));
    }
}
