using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Asks a partition's new leader which of this broker's last records it has committed. After a planned move, the producers
/// that still wait for those records get the true outcome, so that a retry doubles nothing. Thread-safe.
/// </summary>
internal sealed class SuccessorInquiry(int brokerId, PeerQuestions peers, Func<MetadataImage> image, NodeTasks tasks)
{
    /// <summary>Covers a follower of Apache Kafka, which waits for a second if it finds the new leader unprepared.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private const int ConsumerId = -1;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();

    /// <summary>All writes of one leader epoch share an inquiry. Guarded by the lock.</summary>
    private readonly Dictionary<(Partition Partition, int Epoch), Task<long>> _running = [];

    /// <summary>Returns the offset below which the records of an epoch are committed, or 0 if that is not known.</summary>
    public Task<long> CommittedEndAsync(Partition partition, int epoch)
    {
        if (image().Topics.Partition(partition.TopicId, partition.Id.Partition) is not { } state || !IsPlanned(state))
        {
            return Task.FromResult(0L);
        }

        var end = new TaskCompletionSource<long>();
        lock (_gate)
        {
            if (!_running.TryAdd((partition, epoch), end.Task))
            {
                return tasks.Threads.Share(_running[(partition, epoch)]);
            }
        }

        tasks.Start("asking a new leader for the outcome of writes", async () =>
        {
            long committed = 0;
            try
            {
                committed = await AskUntilKnownAsync(partition, epoch).ConfigureAwait(false);
            }
            finally
            {
                lock (_gate)
                {
                    _running.Remove((partition, epoch));
                }

                end.SetResult(committed);
            }
        });
        return tasks.Threads.Share(end.Task);
    }

    /// <summary>A leader that has failed leaves the ISR, but stays a replica. Its producers must not wait for an inquiry.</summary>
    private bool IsPlanned(PartitionRegistration state) =>
        state.Isr.Contains(brokerId) || !state.Replicas.Contains(brokerId) || state.RemovingReplicas.Contains(brokerId);

    private async Task<long> AskUntilKnownAsync(Partition partition, int epoch)
    {
        long began = tasks.Time.GetTimestamp();
        for (int attempt = 1; tasks.Time.GetElapsedTime(began) < MaxWait; attempt++)
        {
            if (image().Topics.Partition(partition.TopicId, partition.Id.Partition) is not { Leader: >= 0 } state
                || state.LeaderEpoch <= epoch)
            {
                break;
            }

            if (await AskAsync(partition.Id, epoch, state).ConfigureAwait(false) is { } end)
            {
                return end;
            }

            await tasks.DelayAsync(ExponentialBackoff.After(attempt, FirstBackoff, MaxBackoff)).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Both requests name the same leader epoch, so both responses describe one log. Returns null if it is too early.</summary>
    private async Task<long?> AskAsync(TopicPartition id, int epoch, PartitionRegistration state)
    {
        var ofEpoch = new OffsetForLeaderEpochRequest
        {
            ReplicaId = ConsumerId,
            Topics = [new() { Topic = id.Topic, Partitions = [new() { Partition = id.Partition, CurrentLeaderEpoch = state.LeaderEpoch, LeaderEpoch = epoch }] }],
        };
        var kept = await peers.AskAsync(state.Leader, ofEpoch, static response => response.Topics[0].Partitions[0]).ConfigureAwait(false);
        if (kept is not { ErrorCode: ErrorCode.None } || kept.LeaderEpoch != epoch)
        {
            return IsUnprepared(kept?.ErrorCode) ? null : 0;
        }

        // Only a consumer's request returns the high watermark.
        var latest = new ListOffsetsRequest.ListOffsetsPartition
        {
            PartitionIndex = id.Partition,
            CurrentLeaderEpoch = state.LeaderEpoch,
            Timestamp = ListOffsetsTimestamp.Latest,
        };
        var ofCommits = new ListOffsetsRequest { ReplicaId = ConsumerId, Topics = [new() { Name = id.Topic, Partitions = [latest] }] };
        var committed = await peers.AskAsync(state.Leader, ofCommits, static response => response.Topics[0].Partitions[0]).ConfigureAwait(false);
        if (committed is not { ErrorCode: ErrorCode.None })
        {
            return IsUnprepared(committed?.ErrorCode) ? null : 0;
        }

        return committed.Offset >= kept.EndOffset ? kept.EndOffset : null;
    }

    private static bool IsUnprepared(ErrorCode? error) =>
        error is ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownLeaderEpoch or ErrorCode.FencedLeaderEpoch or ErrorCode.OffsetNotAvailable;
}
