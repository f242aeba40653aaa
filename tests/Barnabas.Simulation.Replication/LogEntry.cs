using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Replication;

/// <summary>What a log has at one offset.</summary>
/// <param name="Epoch">The leader epoch of the batch that covers the offset, or -1 if no batch does.</param>
/// <param name="Value">The number of the record, which is its timestamp; no other record has it. 0 if the record was deleted or compacted away.</param>
/// <param name="IsLastOfBatch">Whether a log can end after it.</param>
internal readonly record struct LogEntry(int Epoch, long Value, bool IsLastOfBatch)
{
    public static LogEntry None { get; } = new(-1, 0, false);

    public bool HasRecord => Value != 0;

    /// <summary>Returns an entry for each offset that a batch covers.</summary>
    public static LogEntry[] Of(ReadOnlyMemory<byte> batch)
    {
        using var records = BatchRecords.Open(batch, batch.Length);
        var header = records.Header;
        var entries = new LogEntry[header.LastOffsetDelta + 1];
        Array.Fill(entries, new(header.PartitionLeaderEpoch, 0, false));
        entries[^1] = entries[^1] with { IsLastOfBatch = true };
        foreach (var record in records)
        {
            long index = record.Offset - header.BaseOffset;
            entries[index] = entries[index] with { Value = record.Timestamp };
        }

        return entries;
    }
}
