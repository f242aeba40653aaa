import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * A plug-in with which Apache Kafka tiers to a directory, in the layout of Aiven's plug-in and with its keys storage.root and
 * key.prefix. It shares no code with Barnabas, and refuses a manifest that does not fit its segment. It reads whole objects.
 */
public final class DirectoryTier implements RemoteStorageManager {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int CHUNK = 100_000;

    private String prefix;

    @Override
    public void configure(Map<String, ?> keys) {
        prefix = keys.get("storage.root") + "/" + keys.get("key.prefix");
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data)
            throws RemoteStorageException {
        try {
            ObjectNode manifest = JSON.createObjectNode().put("version", "1");
            int size = segment.segmentSizeInBytes();
            manifest.putObject("chunkIndex").put("type", "fixed").put("originalChunkSize", CHUNK).put("originalFileSize", size)
                .put("transformedChunkSize", CHUNK).put("finalTransformedChunkSize", (size - 1) % CHUNK + 1);

            ObjectNode places = manifest.putObject("segmentIndexes");
            ByteArrayOutputStream indexes = new ByteArrayOutputStream();
            add(indexes, places, IndexType.OFFSET, Files.readAllBytes(data.offsetIndex()));
            add(indexes, places, IndexType.TIMESTAMP, Files.readAllBytes(data.timeIndex()));
            add(indexes, places, IndexType.PRODUCER_SNAPSHOT, Files.readAllBytes(data.producerSnapshotIndex()));
            add(indexes, places, IndexType.LEADER_EPOCH, bytesOf(data.leaderEpochIndex()));
            if (data.transactionIndex().isPresent()) {
                add(indexes, places, IndexType.TRANSACTION, Files.readAllBytes(data.transactionIndex().get()));
            } else {
                places.putNull(nameOf(IndexType.TRANSACTION));
            }

            manifest.put("compression", false).set("remoteLogSegmentMetadata", describe(segment));
            Files.createDirectories(pathOf(segment, "log").getParent());
            Files.copy(data.logSegment(), pathOf(segment, "log"));
            Files.write(pathOf(segment, "indexes"), indexes.toByteArray());
            Files.write(pathOf(segment, "rsm-manifest"), JSON.writeValueAsBytes(manifest));
            return Optional.empty();
        } catch (IOException failure) {
            throw new RemoteStorageException(failure);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
        return fetchLogSegment(segment, start, segment.segmentSizeInBytes() - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int last) throws RemoteStorageException {
        JsonNode chunks = manifestOf(segment).required("chunkIndex");
        byte[] log = read(segment, "log");
        int chunk = chunks.required("originalChunkSize").intValue();
        require(chunks.required("type").asText().equals("fixed") && chunks.required("transformedChunkSize").intValue() == chunk, chunks);
        require(chunks.required("originalFileSize").intValue() == log.length && log.length == segment.segmentSizeInBytes(), chunks);
        require(chunks.required("finalTransformedChunkSize").intValue() == (log.length - 1) % chunk + 1, chunks);
        return new ByteArrayInputStream(log, start, last - start + 1);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        JsonNode place = manifestOf(segment).required("segmentIndexes").required(nameOf(type));
        if (place.isNull()) {
            throw new RemoteResourceNotFoundException(segment + " has no index " + type);
        }

        byte[] indexes = read(segment, "indexes");
        int position = place.required("position").intValue();
        int end = position + place.required("size").intValue();
        require(end <= indexes.length, place);
        return new ByteArrayInputStream(Arrays.copyOfRange(indexes, position, end));
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        try {
            for (String suffix : List.of("log", "indexes", "rsm-manifest")) {
                Files.deleteIfExists(pathOf(segment, suffix));
            }
        } catch (IOException failure) {
            throw new RemoteStorageException(failure);
        }
    }

    @Override
    public void close() {
    }

    private static String nameOf(IndexType type) {
        return switch (type) {
            case OFFSET -> "offset";
            case TIMESTAMP -> "timestamp";
            case PRODUCER_SNAPSHOT -> "producerSnapshot";
            case LEADER_EPOCH -> "leaderEpoch";
            case TRANSACTION -> "transaction";
        };
    }

    private static byte[] bytesOf(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    private static void add(ByteArrayOutputStream indexes, ObjectNode places, IndexType type, byte[] index) {
        places.putObject(nameOf(type)).put("position", indexes.size()).put("size", index.length);
        indexes.writeBytes(index);
    }

    private static ObjectNode describe(RemoteLogSegmentMetadata segment) {
        TopicIdPartition partition = segment.topicIdPartition();
        ObjectNode described = JSON.createObjectNode();
        ObjectNode id = described.putObject("remoteLogSegmentId");
        id.putObject("topicIdPartition").put("topicId", partition.topicId().toString())
            .putObject("topicPartition").put("topic", partition.topic()).put("partition", partition.partition());
        id.put("id", segment.remoteLogSegmentId().id().toString());
        described.put("startOffset", segment.startOffset()).put("endOffset", segment.endOffset())
            .put("maxTimestampMs", segment.maxTimestampMs()).put("brokerId", segment.brokerId())
            .put("eventTimestampMs", segment.eventTimestampMs());
        ObjectNode epochs = described.putObject("segmentLeaderEpochs");
        segment.segmentLeaderEpochs().forEach((epoch, offset) -> epochs.put(epoch.toString(), offset));
        return described;
    }

    private static void require(boolean holds, JsonNode part) throws RemoteStorageException {
        if (!holds) {
            throw new RemoteStorageException("This part of a manifest does not fit its segment: " + part);
        }
    }

    private JsonNode manifestOf(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        try {
            JsonNode manifest = JSON.readTree(read(segment, "rsm-manifest"));
            require(manifest.required("version").asText().equals("1") && !manifest.required("compression").asBoolean(true), manifest);
            JsonNode written = manifest.required("remoteLogSegmentMetadata");
            JsonNode expected = JSON.readTree(describe(segment).toString());
            for (String member : List.of("remoteLogSegmentId", "startOffset", "endOffset", "maxTimestampMs", "segmentLeaderEpochs")) {
                require(expected.get(member).equals(written.get(member)), written);
            }

            return manifest;
        } catch (IOException failure) {
            throw new RemoteStorageException(failure);
        }
    }

    private byte[] read(RemoteLogSegmentMetadata segment, String suffix) throws RemoteStorageException {
        try {
            return Files.readAllBytes(pathOf(segment, suffix));
        } catch (NoSuchFileException missing) {
            throw new RemoteResourceNotFoundException(missing);
        } catch (IOException failure) {
            throw new RemoteStorageException(failure);
        }
    }

    private Path pathOf(RemoteLogSegmentMetadata segment, String suffix) {
        TopicIdPartition partition = segment.topicIdPartition();
        return Path.of(prefix + String.format("%s-%s/%d/%020d-%s.%s",
            partition.topic(), partition.topicId(), partition.partition(), segment.startOffset(), segment.remoteLogSegmentId().id(), suffix));
    }
}
