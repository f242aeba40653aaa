using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Reads a consumer's partitions up to given offsets. Positions decide where a partition ends, because its last offsets may be
/// markers, aborted or compacted away. Owned by one run.
/// </summary>
internal sealed class RangeReader(
    KafkaConsumer<byte[]?, byte[]?> consumer, ConsumerOptions options, MissedRecords missed, CancellationToken cancellation)
{
    /// <summary>How soon an end without a record is noticed.</summary>
    public static readonly TimeSpan ShortPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>Other records are passed over.</summary>
    public required Predicate<ConsumerRecord<byte[]?, byte[]?>> IsWanted { get; init; }

    /// <summary>How many more records may be passed on.</summary>
    public long Room { get; set; } = long.MaxValue;

    /// <summary>Assigns the partitions, and moves to these offsets.</summary>
    public void Start(IReadOnlyDictionary<TopicPartition, long> starts)
    {
        TopicPartition[] partitions = [.. starts.Keys];
        consumer.Assign(partitions);
        Array.ForEach(partitions, partition => consumer.Seek(partition, starts[partition]));
        consumer.Resume(partitions);
    }

    /// <exception cref="ToolException">No partition advances, for example because its leader is down.</exception>
    public async Task ReadAsync(IReadOnlyDictionary<TopicPartition, long> ends, Action<List<ConsumerRecord<byte[]?, byte[]?>>> take)
    {
        long advancedAt = options.Time.GetTimestamp();
        long reached = -1;
        while (Room > 0)
        {
            var positions = consumer.Positions();
            var isDone = consumer.Assignment.ToLookup(id => positions.GetValueOrDefault(id)?.Offset >= ends.GetValueOrDefault(id));
            consumer.Pause([.. isDone[true].Except(consumer.Paused)]);
            if (isDone[true].Any() && !isDone[false].Any())
            {
                return;
            }

            if (positions.Values.Sum(static position => position.Offset) is var sum && sum != reached)
            {
                reached = sum;
                advancedAt = options.Time.GetTimestamp();
            }

            await PollAsync(ShortPoll, ends, records =>
            {
                take(records);

                // A slow reader of the output is no stall of the cluster.
                advancedAt = options.Time.GetTimestamp();
            }).ConfigureAwait(false);
            if (options.Time.GetElapsedTime(advancedAt).TotalMilliseconds > options.DefaultApiTimeoutMs)
            {
                string cause = isDone.Count == 0 ? "the group has assigned no partition" : $"{isDone[false].First()} has sent nothing";
                throw new ToolException($"The output is incomplete, because {cause} for {options.DefaultApiTimeoutMs} ms: see 'barnabas why'.");
            }
        }
    }

    /// <summary>Passes on the records of one poll. The consumer stays before those that are not taken, so it never commits them.</summary>
    public async Task PollAsync(TimeSpan timeout, IReadOnlyDictionary<TopicPartition, long>? ends, Action<List<ConsumerRecord<byte[]?, byte[]?>>> take)
    {
        var records = await consumer.PollAsync(timeout, cancellation).ConfigureAwait(false);
        List<ConsumerRecord<byte[]?, byte[]?>> wanted = new(records.Count), beyond = [];
        int partition = -1;
        long end = 0;
        foreach (var record in records)
        {
            if (record.Partition != partition)
            {
                partition = record.Partition;
                end = ends?.GetValueOrDefault(record.TopicPartition) ?? long.MaxValue;
            }

            if (record.Offset >= end || wanted.Count >= Room)
            {
                beyond.Add(record);
            }
            else if (IsWanted(record))
            {
                wanted.Add(record);
            }
        }

        IEnumerable<ConsumerRecord<byte[]?, byte[]?>> untaken = records;
        try
        {
            missed.Report();
            if (records.Count > 0)
            {
                take(wanted);
            }

            Room -= wanted.Count;
            untaken = beyond;
        }
        finally
        {
            foreach (var first in untaken.DistinctBy(static record => record.Partition))
            {
                consumer.Seek(first.TopicPartition, first.Offset);
            }
        }
    }
}
