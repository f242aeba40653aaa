using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Producers;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>What the checks need to know of a batch in a replica.</summary>
internal readonly record struct Batch(long BaseOffset, long LastOffset, int Epoch, long ProducerId, RecordBatchAttributes Attributes, long MaxTimestamp, uint Crc, int Size)
{
    /// <summary>The id of the topic that the records were sent to, if the topic <see cref="TopicPlan.IsRecreated"/>.</summary>
    public Guid? SentTo { get; init; }

    public bool IsAbort { get; init; }

    public static Batch Of(ReadOnlyMemory<byte> bytes, TopicPlan topic)
    {
        var header = new RecordBatchHeader(bytes.Span);
        return new(header.BaseOffset, header.LastOffset, header.PartitionLeaderEpoch, header.ProducerId, header.Attributes, header.MaxTimestamp, header.Crc, header.SizeInBytes)
        {
            SentTo = topic.IsRecreated ? TopicIdIn(bytes) : null,
            IsAbort = header.Attributes.IsControl && TransactionMarker.TryRead(bytes, out TransactionMarker marker) && !marker.IsCommit,
        };
    }

    public static IEnumerable<Batch> From(PartitionLog log, long next, TopicPlan topic)
    {
        while (next < log.LogEndOffset && Read(log, next, topic) is [.., var last] batches)
        {
            next = last.LastOffset + 1;
            foreach (Batch batch in batches)
            {
                yield return batch;
            }
        }
    }

    private static List<Batch> Read(PartitionLog log, long offset, TopicPlan topic)
    {
        List<Batch> batches = [];
        var (_, memory, length) = log.ReadToMemory(offset, 1 << 20, minOneMessage: true, log.LogEndOffset);
        using (memory)
        {
            for (ReadOnlyMemory<byte> rest = length == 0 ? default : memory!.Memory[..length]; !rest.IsEmpty;)
            {
                int size = new RecordBatchHeader(rest.Span).SizeInBytes;
                batches.Add(Of(rest[..size], topic));
                rest = rest[size..];
            }
        }

        return batches;
    }

    private static Guid? TopicIdIn(ReadOnlyMemory<byte> batch)
    {
        using var records = BatchRecords.Open(batch, 1 << 20);
        foreach (var record in records)
        {
            return new Guid(record.ValueSpan[sizeof(int)..]);
        }

        return null;
    }
}
