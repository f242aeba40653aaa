using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Topics;

namespace Barnabas.Operations.Settings;

/// <summary>Counts the records, in both tiers, that lie beyond a new <see cref="Retention"/>. Thread-safe.</summary>
internal sealed class LossEstimate(AdminClient admin, TimeProvider time, CancellationToken cancellation)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>Whether compaction may remove values that it has spared so far. Any record may then be among them.</summary>
    public static bool CompactsMore(Retention before, Retention after) =>
        after.KeepsLessBy(Retention.Policy, before) || after.KeepsLessBy(Retention.CompactionLag, before);

    /// <summary>Null if a leader does not report an offset or a size that the count needs.</summary>
    public async Task<long?> CountAsync(string[] topics, Retention before, Retention after)
    {
        var described = (await admin.DescribeTopicsAsync(topics, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        var leaders = described.SelectMany(
            static topic => topic.Value.Partitions,
            static (topic, one) => (new TopicPartition(topic.Key, one.Partition), one.Leader?.Id ?? -1)).ToDictionary();
        if (leaders.ContainsValue(-1))
        {
            return null;
        }

        try
        {
            return await CountAsync(leaders, before, after).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The user is still warned, and may need the change most while a broker is in trouble.
            return null;
        }
    }

    private async Task<long?> CountAsync(Dictionary<TopicPartition, int> leaders, Retention before, Retention after)
    {
        var oldestKept = OffsetSpec.ForTimestamp(Math.Max(time.GetUtcNow().ToUnixTimeMilliseconds() - after.MaxAgeMs, 0));
        var starts = await ListAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var localStarts = before.IsTiered ? await ListAsync(OffsetSpec.EarliestLocal).ConfigureAwait(false) : starts;
        bool expiresSooner = after.KeepsLessBy(Retention.Time, before) || after.KeepsLessBy(Retention.LateRecords, before);
        var young = expiresSooner ? await ListAsync(oldestKept).ConfigureAwait(false) : starts;
        var ends = await ListAsync(OffsetSpec.Latest).ConfigureAwait(false);
        var sizes = after.KeepsLessBy(Retention.Size, before) ? await SizesAsync(leaders).ConfigureAwait(false) : null;
        return leaders.Keys.Aggregate((long?)0, (sum, id) => sum + LossIn(id));

        long? LossIn(TopicPartition id)
        {
            long records = ends[id] - starts[id];
            if (records == 0 || young[id] < 0 || (sizes is not null && after.MaxBytes == 0) || CompactsMore(before, after))
            {
                return records;
            }

            long lost = Math.Max(young[id], after.IsTiered ? 0 : localStarts[id]) - starts[id];
            if (sizes is null)
            {
                return lost;
            }

            // Records are taken to be of equal size. Without the size in the store, the local ones stand for all.
            var (local, remote) = sizes.GetValueOrDefault(id);
            long measured = remote is null ? ends[id] - localStarts[id] : records;
            long bytes = local + (remote ?? 0);
            return bytes == 0 ? null : (long)Math.Max(lost, Math.Ceiling(records - ((double)after.MaxBytes * measured / bytes)));
        }

        async Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec)
        {
            var asked = leaders.Keys.ToDictionary(static id => id, _ => spec);
            var listed = await admin.ListOffsetsAsync(asked, new ListOffsetsOptions { Timeout = Timeout }, cancellation).ConfigureAwait(false);
            return listed.EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value.Offset);
        }
    }

    private async Task<Dictionary<TopicPartition, (long Local, long? Remote)>> SizesAsync(Dictionary<TopicPartition, int> leaders)
    {
        Dictionary<TopicPartition, (long, long?)> sizes = [];
        foreach (int broker in leaders.Values.Distinct())
        {
            var logs = await new LogSizes(admin, time, Timeout).OfAsync(broker, cancellation).ConfigureAwait(false);
            foreach (var (id, size) in logs.Where(log => leaders.GetValueOrDefault(log.Key, -1) == broker))
            {
                sizes[id] = size;
            }
        }

        return sizes;
    }
}
