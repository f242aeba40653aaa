using Barnabas.Broker.Groups;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Writes the markers that end transactions into partitions that this broker leads. The group coordinators then apply the offsets that were committed in the
/// transaction. Thread-safe.
/// </summary>
internal sealed class MarkerWriter(PartitionTable partitions, GroupCoordinator groups, Threads threads, TimeProvider time)
{
    /// <summary>The size that is assumed for a marker, with its batch.</summary>
    private const int MarkerBytes = 100;

    private const int MaxThreads = 4;

    /// <summary>How long a marker may take to reach the other replicas. After that it is written again, which does no harm.</summary>
    private static readonly TimeSpan ReplicationTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Not the thread pool, which must not wait for a disk.</summary>
    private readonly Action<Action> _offload = threads.Pool("transaction markers", static () => MaxThreads);

    /// <summary>Writes a marker, and waits until it is committed.</summary>
    public async Task<ErrorCode> WriteAsync(TransactionPartition to, TransactionOutcome outcome)
    {
        if (to.Topic == TopicName.ConsumerOffsets)
        {
            var answer = await groups.AskAsync<WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult>(
                to.Index, (_, decision, reply) => TransactionalOffsets.End(decision, outcome, reply)).ConfigureAwait(false);

            // The sender of the marker looks for a partition's leader, not for a coordinator.
            return answer.Error is ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator
                ? ErrorCode.NotLeaderOrFollower
                : answer.Error;
        }

        var error = partitions.Find(to.Topic, to.Index, out var partition);
        if (partition is null)
        {
            return error;
        }

        var appended = partition.Log.MayWaitToAppend(MarkerBytes)
            ? await OffloadAppendAsync(partition, outcome).ConfigureAwait(false)
            : Append(partition, outcome);
        return appended.ErrorCode == ErrorCode.None
            ? await partition.WhenCommittedAsync(appended, ReplicationTimeout).ConfigureAwait(false)
            : appended.ErrorCode;
    }

    private AppendResult Append(Partition partition, TransactionOutcome outcome) => partition.AppendAsCoordinator(
        outcome.ToBatch(time.GetUtcNow().ToUnixTimeMilliseconds()), partition.LeaderEpoch, outcome.EndsEpoch ? AppendOrigin.EpochEnd : AppendOrigin.Coordinator);

    private Task<AppendResult> OffloadAppendAsync(Partition partition, TransactionOutcome outcome)
    {
        var appended = new Completion<AppendResult>(threads);
        _offload(() =>
        {
            try
            {
                appended.Complete(Append(partition, outcome));
            }
            catch (Exception failure)
            {
                appended.Fail(failure);
            }
        });
        return appended.Task;
    }
}
