using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Rebuilds batches with the topic's codec if <c>compression.type</c> names one, and numbers their records by position, because some clients send wrong offset
/// deltas. Stateless and thread-safe.
/// </summary>
internal static class BatchRecompression
{
    /// <summary>Whether any batch has a codec other than the topic's. Control batches are left as they are.</summary>
    public static bool IsNeeded(ReadOnlySpan<byte> batches, LogConfig config)
    {
        if (config.CompressionType == TopicCompression.Producer)
        {
            return false;
        }

        var walk = new RecordBatchEnumerator(batches);
        while (walk.MoveNext())
        {
            if (NeedsOther(walk.Current, config))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns the rebuilt batches in a new buffer. Returns null if their records cannot be read or a batch becomes too
    /// large; <paramref name="refusal"/> then says why. <paramref name="memory"/> is null for the node's own batches.
    /// </summary>
    public static byte[]? Rebuild(ReadOnlyMemory<byte> batches, LogConfig config, MemoryBudget? memory, out AppendResult refusal)
    {
        refusal = default;
        List<byte[]> parts = [];
        var walk = new RecordBatchEnumerator(batches.Span);
        while (walk.MoveNext())
        {
            ReadOnlyMemory<byte> batch = batches.Slice(walk.Position, walk.CurrentBytes.Length);
            if (walk.Current.Attributes.IsControl)
            {
                parts.Add(batch.ToArray());
                continue;
            }

            byte[] rebuilt;
            try
            {
                rebuilt = memory is null
                    ? Build(batch, config, BatchOpener.MaxBytes, memory)
                    : memory.Rewrite(MemoryOwners.Node, batch.Length, BatchOpener.MaxBytes, limit => Build(batch, config, limit, memory));
            }
            catch (InvalidRecordsException exception)
            {
                refusal = AppendResult.Failed(exception.ErrorCode, exception.Message);
                return null;
            }

            if (rebuilt.Length > config.MaxMessageBytes)
            {
                refusal = AppendResult.Failed(
                    ErrorCode.MessageTooLarge, $"The record batch size is {rebuilt.Length} bytes, which exceeds the maximum configured value of {config.MaxMessageBytes}.");
                return null;
            }

            parts.Add(rebuilt);
        }

        if (parts is [var only])
        {
            return only;
        }

        var target = new MemoryStream(batches.Length);
        parts.ForEach(part => target.Write(part));
        return target.ToArray();
    }

    /// <summary>
    /// Counts the bytes by which batches have outgrown their request. Large ones are rebuilt in turns, but their results
    /// would pile up behind a slow disk.
    /// </summary>
    public static bool TryReserveGrowth(int bytes, MemoryBudget? memory, out MemoryLease? lease, out AppendResult refusal)
    {
        lease = null;
        refusal = default;
        if (memory is null || bytes <= memory.MaxOrdinaryBytes())
        {
            return true;
        }

        lease = memory.TryReserve(MemoryOwners.Node, MemoryUse.Decompression, bytes);
        if (lease is null)
        {
            refusal = AppendResult.Failed(DecompressionMemory.Busy, memory.Refusal(MemoryOwners.Node, MemoryUse.Decompression, bytes));
        }

        return lease is not null;
    }

    private static bool NeedsOther(in RecordBatchHeader header, LogConfig config) =>
        (byte)header.Attributes.Codec != (byte)config.CompressionType && !header.Attributes.IsControl;

    private static byte[] Build(ReadOnlyMemory<byte> batch, LogConfig config, int maxBytes, MemoryBudget? memory)
    {
        var header = new RecordBatchHeader(batch.Span);
        using var builder = new RecordBatchBuilder(RecordBatchOptions.Of(header) with
        {
            Codec = config.CompressionType == TopicCompression.Producer ? header.Attributes.Codec : (CompressionCodec)config.CompressionType,
            CompressionLevel = config.CompressionType switch
            {
                TopicCompression.Gzip => config.CompressionGzipLevel,
                TopicCompression.Lz4 => config.CompressionLz4Level,
                TopicCompression.Zstd => config.CompressionZstdLevel,
                _ => null,
            },
        });
        AppendRecords(builder, batch, maxBytes, memory);
        return builder.BuildAndRelease();
    }

    private static void AppendRecords(RecordBatchBuilder builder, ReadOnlyMemory<byte> batch, int maxBytes, MemoryBudget? memory)
    {
        using BatchRecords records = memory is { LargeBatchTurn.IsHeldByCurrentThread: true }
            ? BatchRecords.OpenLarge(batch, new WalkOptions(maxBytes) { Memory = memory })
            : BatchRecords.Open(batch, maxBytes);
        builder.Reserve(records.Size);
        foreach (Record record in records)
        {
            builder.Append(record, builder.NextOffset);
        }
    }
}
