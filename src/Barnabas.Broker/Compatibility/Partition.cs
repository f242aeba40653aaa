using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Fetching;
using Barnabas.Storage;
using Barnabas.Threading;

namespace Barnabas.Broker.Partitions;

public sealed partial class Partition
{
    private static readonly ConditionalWeakTable<Partition, ConcurrentDictionary<FetchWait, PartitionWatch>> Polls = [];

    public Partition(TopicPartition id, Guid topicId, int replicas, PartitionLog log)
        : this(id, topicId, log, log.LogEndOffset, StandaloneReplication.Of(0, TimeProvider.System, Threads.System)) => _replicas = replicas;

    /// <summary>Leads the partition without followers.</summary>
    public void Lead(int leaderEpoch, int inSyncReplicas) => LeadAmong(
        new()
        {
            Replicas = [_context.BrokerId],
            Directories = [Guid.Empty],
            Isr = [.. Enumerable.Range(_context.BrokerId, inSyncReplicas)],
            Leader = _context.BrokerId,
            LeaderEpoch = leaderEpoch,
            PartitionEpoch = leaderEpoch,
        },
        _replicas);

    /// <summary>Appends the batches of one request, and waits for a flush that is due.</summary>
    public AppendResult Append(Memory<byte> batches)
    {
        var result = AppendUnflushed(batches, LeaderEpoch, AppendOrigin.Client);
        if (!result.IsFlushDue)
        {
            return Conclude(result, batches.Span);
        }

        OfferToFollowers(result);
        return OnDurable(AfterFlush(result, Log.Flush()), []);
    }

    /// <summary>Called when the partition is deleted. Wakes all waiting requests.</summary>
    public void OnRemoved() => OnRemoved(isDeleted: true);

    /// <summary>Ends a long poll when enough bytes are committed, or the partition changes.</summary>
    public void Watch(FetchWait wait)
    {
        var (watch, asked) = (new FetchWatch(), new FetchedPartition(FetchKey.ById(TopicId, Id.Partition)));
        watch.Add(asked);
        if (Polls.GetOrCreateValue(this).TryAdd(wait, asked.Watch!))
        {
            watch.Await(wait, watch.BeginRead([]));
            asked.Watch!.Subscribe(_consumers);
        }
    }

    public void Unwatch(FetchWait wait)
    {
        if (Polls.GetOrCreateValue(this).TryRemove(wait, out var watch))
        {
            watch.Close();
        }
    }
}
