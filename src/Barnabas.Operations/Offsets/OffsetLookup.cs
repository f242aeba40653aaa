using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;

namespace Barnabas.Operations.Offsets;

/// <summary>Looks up the offsets from which a reset is planned. A failure of any partition fails the call. Owned by one run.</summary>
internal sealed class OffsetLookup(IAdminClient admin, ListOffsetsOptions options, CancellationToken cancellation)
{
    /// <param name="group">The group.</param>
    /// <param name="requireStable">Whether to wait for transactions that are committing offsets.</param>
    public async Task<Dictionary<TopicPartition, long>> CommittedAsync(string group, bool requireStable = false)
    {
        var call = new ListGroupOffsetsOptions { Timeout = options.Timeout, RequireStable = requireStable };
        var outcomes = await admin.ListConsumerGroupOffsetsAsync(group, options: call, cancellation: cancellation).ConfigureAwait(false);
        return outcomes.EnsureSuccess().Where(static pair => pair.Value is not null).ToDictionary(static pair => pair.Key, static pair => pair.Value!.Offset);
    }

    /// <summary>The offset of each partition. It is negative if <paramref name="spec"/> is a time after the partition's last record.</summary>
    public async Task<Dictionary<TopicPartition, long>> FindAsync(TopicPartition[] partitions, OffsetSpec spec)
    {
        if (partitions.Length == 0)
        {
            return [];
        }

        var specs = partitions.ToDictionary(static partition => partition, _ => spec);
        var found = await admin.ListOffsetsAsync(specs, options, cancellation).ConfigureAwait(false);
        return found.EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value.Offset);
    }

    /// <summary>The first offset at or after a time. A partition without such a record gets its end, and is passed to <paramref name="atEnd"/>.</summary>
    public async Task<Dictionary<TopicPartition, long>> ByTimeAsync(TopicPartition[] partitions, long timestamp, Action<TopicPartition> atEnd)
    {
        var found = await FindAsync(partitions, OffsetSpec.ForTimestamp(Math.Max(0, timestamp))).ConfigureAwait(false);
        TopicPartition[] none = [.. partitions.Where(partition => found[partition] < 0)];
        Array.ForEach(none, atEnd);
        foreach (var (partition, end) in await FindAsync(none, OffsetSpec.Latest).ConfigureAwait(false))
        {
            found[partition] = end;
        }

        return found;
    }
}
