using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Balancing;

/// <summary>Starts moves to replicas that a user has chosen, and reverts moves with the balancer's check.</summary>
internal sealed class ManualMoves(BalanceWork work)
{
    /// <summary>A null target reverts the partition's move.</summary>
    /// <exception cref="OperationException">A partition is already moving, cannot be moved back, or has arrived.</exception>
    public async Task ApplyAsync(Dictionary<TopicPartition, ImmutableArray<int>?> targets)
    {
        var moving = await work.Admin.ListPartitionReassignmentsAsync(null, null, work.Cancellation).ConfigureAwait(false);
        ClusterSnapshot? cluster = null;
        foreach (var (id, move) in moving.Where(pair => targets.ContainsKey(pair.Key)))
        {
            // The user has seen its old and new replicas together.
            if (targets[id] is not null)
            {
                throw Conflict($"{id} is being moved. Wait for it, or revert its move.");
            }

            cluster ??= await work.ReadVisibleAsync().ConfigureAwait(false);
            if (ReasonToKeep(cluster, id, move) is { } reason)
            {
                throw Conflict($"{reason}. Nothing was changed.");
            }
        }

        if (await SendAsync(targets).ConfigureAwait(false) is [var first, ..] ended)
        {
            throw Conflict($"Reverted {targets.Count - ended.Length} of {targets.Count} moves. The others, such as that of {first}, had already ended.");
        }
    }

    /// <summary>Reverts the moves that are not in the balancer's journal.</summary>
    /// <exception cref="OperationException">Some cannot be moved back. The others are reverted.</exception>
    public async Task RevertAllAsync()
    {
        var moving = await work.Admin.ListPartitionReassignmentsAsync(null, null, work.Cancellation).ConfigureAwait(false);
        ClusterSnapshot cluster = await work.ReadVisibleAsync().ConfigureAwait(false);
        var ofBalancer = cluster.Journal.OfType<MoveEntry>().Select(static move => new TopicPartition(move.Partition.Topic, move.Partition.Index));
        var byReason = moving.Keys.Except(ofBalancer).ToLookup(id => ReasonToKeep(cluster, id, moving[id]));
        await SendAsync(byReason[null].ToDictionary(static id => id, static _ => (ImmutableArray<int>?)null)).ConfigureAwait(false);
        if (byReason.Select(static group => group.Key).OfType<Remark>().ToArray() is [_, ..] kept)
        {
            throw Conflict($"Not all moves were reverted: {string.Join(' ', BalanceText.Few(kept))}");
        }
    }

    private static Remark? ReasonToKeep(ClusterSnapshot cluster, TopicPartition id, PartitionReassignment move)
    {
        // Alter on the cluster allows reverting a topic that the user may not describe. Only the controller checks that.
        var name = new PartitionName(id.Topic, id.Partition);
        return cluster.Partitions.TryGetValue(name, out var partition) && !MoveWatch.CanMoveBack(partition, [.. move.Replicas.Except(move.Adding)])
            ? new Remark(name, BalanceText.NoWayBack)
            : null;
    }

    private static OperationException Conflict(string message) => new(message) { IsConflict = true };

    /// <summary>Returns the partitions whose moves had ended before they could be reverted.</summary>
    private async Task<TopicPartition[]> SendAsync(Dictionary<TopicPartition, ImmutableArray<int>?> targets)
    {
        var outcomes = await work.Admin.AlterPartitionReassignmentsAsync(targets, null, work.Cancellation).ConfigureAwait(false);
        if (outcomes.Failures.Any(static failure => failure.Value.Code != ErrorCode.NoReassignmentInProgress))
        {
            outcomes.EnsureSuccess();
        }

        return [.. outcomes.Failures.Select(static failure => failure.Key)];
    }
}
