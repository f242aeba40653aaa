using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// Writes the manifest of a segment that is neither compressed nor encrypted. Aiven's plug-in refuses members that it does
/// not know, so none may be added. Stateless.
/// </summary>
internal static class ManifestWriter
{
    /// <summary>
    /// Aiven's plug-in downloads and caches our segments in pieces of this size, which is the one that it recommends.
    /// </summary>
    private const int ChunkBytes = 4 << 20;

    /// <summary>The parts of the indexes object, in order.</summary>
    public static ReadOnlyMemory<byte>[] IndexesOf(SegmentFiles files) =>
        [files.OffsetIndex, files.TimeIndex, files.EndState.ProducerSnapshot, files.EndState.LeaderEpochs, files.TransactionIndex];

    public static ReadOnlyMemory<byte> Write(RemoteSegment segment, SegmentFiles files)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("version", "1");
            WriteChunkIndex(json, segment.SizeInBytes);
            WriteIndexes(json, IndexesOf(files));
            json.WriteBoolean("compression", false);
            WriteSegment(json, segment);
            json.WriteEndObject();
        }

        return buffer.WrittenMemory;
    }

    private static void WriteChunkIndex(Utf8JsonWriter json, int logBytes)
    {
        json.WriteStartObject("chunkIndex");
        json.WriteString("type", "fixed");
        json.WriteNumber("originalChunkSize", ChunkBytes);
        json.WriteNumber("originalFileSize", logBytes);
        json.WriteNumber("transformedChunkSize", ChunkBytes);
        json.WriteNumber("finalTransformedChunkSize", ((logBytes - 1) % ChunkBytes) + 1);
        json.WriteEndObject();
    }

    private static void WriteIndexes(Utf8JsonWriter json, ReadOnlyMemory<byte>[] indexes)
    {
        string[] names = ["offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"];
        json.WriteStartObject("segmentIndexes");
        int position = 0;
        for (int i = 0; i < names.Length; i++)
        {
            if (names[i] == "transaction" && indexes[i].IsEmpty)
            {
                json.WriteNull(names[i]);
                continue;
            }

            json.WriteStartObject(names[i]);
            json.WriteNumber("position", position);
            json.WriteNumber("size", indexes[i].Length);
            json.WriteEndObject();
            position = checked(position + indexes[i].Length);
        }

        json.WriteEndObject();
    }

    private static void WriteSegment(Utf8JsonWriter json, RemoteSegment segment)
    {
        json.WriteStartObject("remoteLogSegmentMetadata");
        json.WriteStartObject("remoteLogSegmentId");
        json.WriteStartObject("topicIdPartition");
        json.WriteString("topicId", KafkaUuid.ToText(segment.Partition.TopicId));
        json.WriteStartObject("topicPartition");
        json.WriteString("topic", segment.Partition.Topic);
        json.WriteNumber("partition", segment.Partition.Partition);
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteString("id", KafkaUuid.ToText(segment.Id));
        json.WriteEndObject();
        json.WriteNumber("startOffset", segment.StartOffset);
        json.WriteNumber("endOffset", segment.EndOffset);
        json.WriteNumber("maxTimestampMs", segment.MaxTimestampMs);
        json.WriteNumber("brokerId", segment.BrokerId);
        json.WriteNumber("eventTimestampMs", segment.EventTimestampMs);
        json.WriteStartObject("segmentLeaderEpochs");
        foreach (EpochEntry epoch in segment.Epochs)
        {
            json.WriteNumber(epoch.Epoch.ToString(CultureInfo.InvariantCulture), epoch.StartOffset);
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }
}
