using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Records;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>Applies <see cref="ReadingOn"/> to <c>barnabas consume</c>. Owned by one run.</summary>
internal sealed class CompactedRanges(MissedRecords missed, CancellationToken cancellation)
{
    /// <summary>For each partition, the offset before which the last removed one lies.</summary>
    private readonly ConcurrentDictionary<TopicPartition, long> _compactedBefore = new();

    /// <summary>For <see cref="ConsumerOptions.OnCompacted"/>.</summary>
    public void Note(TopicPartition partition, long before) => _compactedBefore.AddOrUpdate(partition, before, (_, known) => Math.Max(known, before));

    /// <summary>Reads what may have replaced records of a range that has just been read.</summary>
    /// <exception cref="ToolException">Compaction keeps overtaking the reader.</exception>
    public async Task ReadOnAsync(
        KafkaConsumer<byte[]?, byte[]?> consumer, RangeReader reader, ConsumeRange range, Action<List<ConsumerRecord<byte[]?, byte[]?>>> take)
    {
        for (int passes = 1; reader.Room > 0 && await NextAsync(consumer, range).ConfigureAwait(false) is { } next; passes++)
        {
            if (passes == ReadingOn.MaxPasses)
            {
                throw new ToolException($"The output is incomplete. {ReadingOn.Overtaken(next.Starts.Keys.First().Partition)}");
            }

            range = next;
            missed.Promised = range;
            reader.Start(range.Starts);
            await reader.ReadAsync(range.Ends, take).ConfigureAwait(false);
        }
    }

    /// <summary>Null if the range that has been read was complete.</summary>
    private async Task<ConsumeRange?> NextAsync(KafkaConsumer<byte[]?, byte[]?> consumer, ConsumeRange read)
    {
        TopicPartition[] compacted = [.. read.Starts.Keys.Where(id => _compactedBefore.GetValueOrDefault(id) > read.Starts[id])];
        if (compacted is [])
        {
            return null;
        }

        var ends = await consumer.EndOffsetsAsync(compacted, cancellation: cancellation).ConfigureAwait(false);
        var starts = compacted.Where(id => ends[id] > read.Ends[id]).ToDictionary(static id => id, id => read.Ends[id]);
        return starts.Count == 0 ? null : new ConsumeRange(starts, ends);
    }
}
