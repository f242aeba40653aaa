using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// Reads the JSON of an <c>rsm-manifest</c> object. Every failure is an <see cref="InvalidDataException"/>, whose message is a
/// clause that says what is wrong. Stateless.
/// </summary>
internal static class ManifestReader
{
    public const int MaxBytes = 4 << 20;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 16, AllowDuplicateProperties = false };

    /// <summary>Reads what is needed to find the segment's bytes. Like Aiven's plug-in, it ignores the rest.</summary>
    public static SegmentManifest Read(ReadOnlyMemory<byte> json) => Read(json, ManifestOf);

    /// <summary>Reads the segment that a manifest describes.</summary>
    public static RemoteSegment ReadSegment(ReadOnlyMemory<byte> json) => Read(json, SegmentOf);

    private static T Read<T>(ReadOnlyMemory<byte> json, Func<JsonElement, T> convert)
    {
        // The magic number of a Puffin file, which is the manifest of a segment in an Iceberg table.
        if (json.Span.StartsWith("PFA1"u8))
        {
            throw new InvalidDataException("it is in the Iceberg format, which Barnabas does not read");
        }

        if (!Utf8.IsValid(json.Span))
        {
            throw new InvalidDataException("it is not UTF-8 text");
        }

        try
        {
            using var document = JsonDocument.Parse(json, Options);
            return convert(document.RootElement);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string with half a surrogate pair.
            throw new InvalidDataException("it is not valid JSON", failure);
        }
    }

    private static SegmentManifest ManifestOf(JsonElement root)
    {
        if (!Member(root, "version", JsonValueKind.String).ValueEquals("1"))
        {
            throw new InvalidDataException("its version is not 1, the only one that Barnabas reads");
        }

        if (Has(root, "encryption"))
        {
            throw new InvalidDataException("the segment is encrypted, and Barnabas does not read encrypted segments");
        }

        if (!root.TryGetProperty("compression", out JsonElement compression)
            || compression.ValueKind is not (JsonValueKind.True or JsonValueKind.False))
        {
            throw Invalid("compression");
        }

        JsonElement chunks = Member(root, "chunkIndex", JsonValueKind.Object);
        JsonElement indexes = Member(root, "segmentIndexes", JsonValueKind.Object);
        int logBytes = Int(chunks, "originalFileSize", min: 0);
        return new SegmentManifest
        {
            LogBytes = logBytes,
            Compression = ChunksOf(chunks, logBytes, compression.GetBoolean()),
            OffsetIndex = RangeOf(indexes, "offset"),
            TimeIndex = RangeOf(indexes, "timestamp"),
            ProducerSnapshot = RangeOf(indexes, "producerSnapshot"),
            LeaderEpochs = RangeOf(indexes, "leaderEpoch"),
            TransactionIndex = TransactionIndexOf(indexes),
        };
    }

    /// <summary>The member must be there even if it is null. Otherwise a damaged name would commit aborted records.</summary>
    private static IndexRange TransactionIndexOf(JsonElement indexes) =>
        indexes.TryGetProperty("transaction", out JsonElement index) && index.ValueKind == JsonValueKind.Null
            ? default
            : RangeOf(indexes, "transaction");

    private static CompressedChunks? ChunksOf(JsonElement index, int logBytes, bool isCompressed)
    {
        int chunkBytes = Int(index, "originalChunkSize", min: 1);
        JsonElement type = Member(index, "type", JsonValueKind.String);
        if (!type.ValueEquals("fixed") && !type.ValueEquals("variable"))
        {
            throw new InvalidDataException("its chunk index is neither fixed nor variable");
        }

        if (!isCompressed)
        {
            return null;
        }

        int count = CompressedChunks.CountOf(chunkBytes, logBytes);
        int[] sizes;
        if (type.ValueEquals("variable"))
        {
            sizes = Member(index, "transformedChunks", JsonValueKind.String).TryGetBytesFromBase64(out byte[]? frame)
                ? CompressedChunks.DecodeSizes(frame, count)
                : throw Invalid("transformedChunks");
        }
        else
        {
            sizes = new int[count];
            Array.Fill(sizes, Int(index, "transformedChunkSize", min: 0));
            sizes.AsSpan(Math.Max(count - 1, 0)).Fill(Int(index, "finalTransformedChunkSize", min: 0));
        }

        return new CompressedChunks(chunkBytes, logBytes, sizes);
    }

    private static IndexRange RangeOf(JsonElement indexes, string name)
    {
        JsonElement index = Member(indexes, name, JsonValueKind.Object);
        var range = new IndexRange(Int(index, "position", min: 0), Int(index, "size", min: 0));
        return range.Size <= int.MaxValue - range.Position ? range : throw Invalid(name);
    }

    private static RemoteSegment SegmentOf(JsonElement root)
    {
        SegmentManifest manifest = ManifestOf(root);
        JsonElement segment = Member(root, "remoteLogSegmentMetadata", JsonValueKind.Object);
        JsonElement id = Member(segment, "remoteLogSegmentId", JsonValueKind.Object);
        JsonElement topic = Member(id, "topicIdPartition", JsonValueKind.Object);
        JsonElement partition = Member(topic, "topicPartition", JsonValueKind.Object);
        string name = Member(partition, "topic", JsonValueKind.String).GetString()!;
        long start = Long(segment, "startOffset", 0, long.MaxValue - 1);
        long end = Long(segment, "endOffset", start, long.MaxValue - 1);
        return new RemoteSegment
        {
            Partition = new RemotePartition(name, Uuid(topic, "topicId"), Int(partition, "partition", min: 0)),
            Id = Uuid(id, "id"),
            StartOffset = start,
            EndOffset = end,
            Epochs = EpochsOf(Member(segment, "segmentLeaderEpochs", JsonValueKind.Object), end),
            SizeInBytes = manifest.LogBytes,
            MaxTimestampMs = Long(segment, "maxTimestampMs", long.MinValue, long.MaxValue),
            EventTimestampMs = Long(segment, "eventTimestampMs", long.MinValue, long.MaxValue),
            BrokerId = Int(segment, "brokerId", min: int.MinValue),
            State = RemoteSegmentState.CopyFinished,
            TxnIndexEmpty = manifest.TransactionIndex.Size == 0,
        };
    }

    private static ImmutableArray<EpochEntry> EpochsOf(JsonElement map, long endOffset)
    {
        List<EpochEntry> epochs = [];
        foreach (JsonProperty entry in map.EnumerateObject())
        {
            if (!int.TryParse(entry.Name, NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
                || !IsNumber(entry.Value, 0, endOffset + 1, out long start))
            {
                throw Invalid("segmentLeaderEpochs");
            }

            epochs.Add(new EpochEntry(epoch, start));
        }

        epochs.Sort(static (left, right) => left.Epoch.CompareTo(right.Epoch));
        bool isOrdered = epochs.Zip(epochs.Skip(1))
            .All(static pair => pair.First.Epoch < pair.Second.Epoch && pair.First.StartOffset <= pair.Second.StartOffset);
        return epochs.Count > 0 && isOrdered ? [.. epochs] : throw Invalid("segmentLeaderEpochs");
    }

    private static bool Has(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement member) && member.ValueKind != JsonValueKind.Null;

    private static JsonElement Member(JsonElement parent, string name, JsonValueKind kind) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement member) && member.ValueKind == kind
            ? member
            : throw Invalid(name);

    private static Guid Uuid(JsonElement parent, string name) =>
        KafkaUuid.TryParse(Member(parent, name, JsonValueKind.String).GetString(), out Guid id) ? id : throw Invalid(name);

    private static int Int(JsonElement parent, string name, int min) => (int)Long(parent, name, min, int.MaxValue);

    private static long Long(JsonElement parent, string name, long min, long max) =>
        IsNumber(Member(parent, name, JsonValueKind.Number), min, max, out long value) ? value : throw Invalid(name);

    private static bool IsNumber(JsonElement element, long min, long max, out long value)
    {
        value = 0;
        return element.ValueKind == JsonValueKind.Number && element.TryGetInt64(out value) && value >= min && value <= max;
    }

    private static InvalidDataException Invalid(string name) => new($"its member {name} is missing or invalid");
}
