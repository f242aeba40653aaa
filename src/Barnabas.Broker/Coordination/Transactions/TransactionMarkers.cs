using System.Collections.Immutable;
using Barnabas.Broker.Background;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Sends a marker to the leader of every partition of a committed or aborted transaction, and then notifies the coordinator. Retries until all are written or
/// another broker coordinates the transaction. Thread-safe.
/// </summary>
internal sealed partial class TransactionMarkers(
    int brokerId,
    MarkerWriter writer,
    PeerCalls<long, MarkerCall, WriteTxnMarkersResponse> peers,
    LeaderMoves leaders,
    Func<MetadataImage> image,
    TransactionMetrics metrics,
    NodeTasks tasks,
    ILogger logger)
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    public CommitGate Commits { get; } = new(tasks.Threads, tasks.Time);

    /// <summary>Starts to write the markers, and waits for no disk or broker. If this broker stops first, the next coordinator writes them.</summary>
    public void Send(PendingMarkers pending) => tasks.Start("writing transaction markers", () => DeliverAsync(pending));

    private async Task DeliverAsync(PendingMarkers pending)
    {
        Commits.Add(pending);
        try
        {
            await Commits.PassAsync(pending, areWritten: false).ConfigureAwait(false);
            int failures = 0;
            var left = pending.Transaction.Partitions;
            while (pending.Marker is { } marker)
            {
                try
                {
                    left = await WriteAsync(left, marker, pending.Transaction.Version).ConfigureAwait(false);
                    if (left.IsEmpty && await TryCompleteAsync(pending).ConfigureAwait(false))
                    {
                        return;
                    }
                }
                catch (Exception failure) when (!tasks.IsStop(failure))
                {
                    // Consumers wait for the markers, so no failure stops the retries.
                    LogFailure(logger, failure, pending.Transaction.Id);
                }

                metrics.OnRetry(pending, left.Count(to => image().Topics.Partition(to.Topic, to.Index)?.Leader < 0), isWritten: left.IsEmpty);
                await tasks.DelayAsync(ExponentialBackoff.After(++failures, FirstBackoff, MaxBackoff)).ConfigureAwait(false);
            }
        }
        finally
        {
            Commits.Remove(pending);
            metrics.OnDone(pending);
        }
    }

    private async Task<bool> TryCompleteAsync(PendingMarkers pending)
    {
        await Commits.PassAsync(pending, areWritten: true).ConfigureAwait(false);
        return await pending.TryCompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Tries to write all markers once, and returns the partitions that still need theirs.</summary>
    private async Task<ImmutableHashSet<TransactionPartition>> WriteAsync(ImmutableHashSet<TransactionPartition> partitions, TransactionOutcome outcome, short version)
    {
        var current = image();
        var writes = new List<Task<IEnumerable<TransactionPartition>>>();
        var left = new List<TransactionPartition>();
        foreach (var group in partitions.OrderBy(static to => to.Topic, StringComparer.Ordinal).ThenBy(static to => to.Index).GroupBy(to => current.Topics.Partition(to.Topic, to.Index)?.Leader))
        {
            // A partition that is not in the metadata has been deleted, and needs no marker.
            if (group.Key == brokerId)
            {
                writes.Add(WriteHereAsync([.. group], outcome));
            }
            else if (group.Key is { } leader)
            {
                writes.Add(WriteThereAsync(leader, current, new MarkerCall(outcome, version, [.. group])));
            }
        }

        foreach (var write in writes)
        {
            left.AddRange(await write.ConfigureAwait(false));
        }

        return [.. left];
    }

    private async Task<IEnumerable<TransactionPartition>> WriteHereAsync(TransactionPartition[] partitions, TransactionOutcome outcome)
    {
        // The caller may be the coordinator's shard, which must not get stuck on another partition's disk.
        await tasks.Threads.Yield().ConfigureAwait(false);
        var writes = Array.ConvertAll(partitions, to => tasks.UntilStopping(writer.WriteAsync(to, outcome)));
        var errors = await Task.WhenAll(writes).ConfigureAwait(false);
        return [.. partitions.Where((to, index) => !IsFinal(errors[index], to, outcome))];
    }

    private async Task<IEnumerable<TransactionPartition>> WriteThereAsync(int leader, MetadataImage seen, MarkerCall call)
    {
        if (peers.To(leader, seen.Cluster) is not { } queue)
        {
            return call.Partitions;
        }

        try
        {
            var errors = call.Read(await leaders.AskAsync(
                leader,
                seen,
                call.Partitions.Select(static to => new TopicPartition(to.Topic, to.Index)),
                ending => queue.AskAsync(call, seen.Cluster, ending),
                tasks.Stopping).ConfigureAwait(false));
            return [.. call.Partitions.Where(to => !errors.TryGetValue(to, out var error) || !IsFinal(error, to, call.Outcome))];
        }
        catch (BrokerLinkException)
        {
            return call.Partitions;
        }
    }

    /// <summary>Whether there is nothing more to do for a partition: it has the marker, or the producer has moved on to a later epoch.</summary>
    private bool IsFinal(ErrorCode error, TransactionPartition to, TransactionOutcome outcome)
    {
        if (error == ErrorCode.InvalidProducerEpoch)
        {
            LogOutdated(logger, to.Topic, to.Index, outcome.Producer.Id, outcome.Producer.Epoch, error);
            return true;
        }

        return error == ErrorCode.None;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Topic}-{Partition} needs no marker of producer {ProducerId} in epoch {Epoch} any more: {Error}")]
    private static partial void LogOutdated(ILogger logger, string topic, int partition, long producerId, short epoch, ErrorCode error);

    [LoggerMessage(Level = LogLevel.Error, Message = "The markers of transaction {TransactionalId} could not be written, and will be retried")]
    private static partial void LogFailure(ILogger logger, Exception failure, string transactionalId);
}
