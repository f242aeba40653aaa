using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Replicas;

/// <summary>Moves replicas between the log directories of a broker (KIP-113). Owned by one run.</summary>
internal sealed class DirectoryMoves(Invocation run, AdminClient admin)
{
    /// <summary>Starts moves. This may wait, because a replica that is being reassigned to the broker must exist there first.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> StartAsync(IReadOnlyDictionary<TopicPartitionReplica, string> targets, long timeoutMs)
    {
        if (targets.Count == 0)
        {
            return 0;
        }

        var outcomes = await admin.AlterReplicaLogDirsAsync(targets, new CallOptions { Timeout = TimeSpan.FromMilliseconds(timeoutMs) }, run.Cancellation).ConfigureAwait(false);
        foreach (var replica in InOrder(targets.Keys).Where(replica => outcomes[replica].IsSuccess))
        {
            Say($"Successfully started moving log directory to {targets[replica]} for replica {replica.Partition} with broker {replica.BrokerId} ");
        }

        foreach (var (replica, error) in outcomes.Failures)
        {
            throw new ToolException($"Failed to alter dir for {Name(replica)}: {error.Message}");
        }

        return 0;
    }

    /// <summary>Reports the progress of the moves.</summary>
    /// <returns>True if no move is in progress.</returns>
    public async Task<bool> VerifyAsync(IReadOnlyDictionary<TopicPartitionReplica, string> targets)
    {
        var places = await PlacesAsync(targets.Keys).ConfigureAwait(false);
        Say(InOrder(targets.Keys).Select(replica => Sentence(replica, places[replica], targets[replica])));
        return places.Values.All(static place => place.FuturePath is null);
    }

    /// <summary>The paths of the log directories that hold the replicas of these partitions, if known.</summary>
    public static async Task<IReadOnlyDictionary<TopicPartitionReplica, string>> PathsAsync(
        AdminClient admin, IEnumerable<KeyValuePair<TopicPartition, ImmutableArray<int>>> partitions, CancellationToken cancellation)
    {
        int[] live = await LiveBrokers.ListAsync(admin, cancellation).ConfigureAwait(false);
        var replicas = partitions.SelectMany(pair => pair.Value.Intersect(live).Select(broker => new TopicPartitionReplica(pair.Key, broker)));
        var described = await admin.DescribeReplicaLogDirsAsync(replicas, null, cancellation).ConfigureAwait(false);
        return described.Where(static pair => pair.Value is { IsSuccess: true, Value.Path: not null }).ToDictionary(static pair => pair.Key, static pair => pair.Value.Value.Path!);
    }

    /// <summary>Cancels moves between directories, so that the replicas stay where they are.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> CancelAsync(IReadOnlyDictionary<TopicPartitionReplica, string> targets, long timeoutMs)
    {
        var moving = (await PlacesAsync(targets.Keys).ConfigureAwait(false)).Where(static pair => pair.Value is { Path: not null, FuturePath: not null }).ToArray();
        if (moving.Length == 0)
        {
            Say("None of the specified partition moves are active.");
        }

        return await StartAsync(moving.ToDictionary(static pair => pair.Key, static pair => pair.Value.Path!), timeoutMs).ConfigureAwait(false);
    }

    private static string Name(TopicPartitionReplica replica) => $"{replica.Partition}-{replica.BrokerId}";

    private static string Sentence(TopicPartitionReplica replica, ReplicaLogDirs place, string target) => place switch
    {
        { Path: null } => $"Partition {replica.Partition} is not found in any live log dir on broker {replica.BrokerId}. There is likely an offline log directory on the broker.",
        { FuturePath: { } future } when future == target => $"Reassignment of replica {Name(replica)} is still in progress.",
        { FuturePath: { } future } => $"Partition {replica.Partition} on broker {replica.BrokerId} is being moved to log dir {future} instead of {target}.",
        _ when place.Path == target => $"Reassignment of replica {Name(replica)} completed successfully.",
        _ => $"Partition {replica.Partition} on broker {replica.BrokerId} is not being moved from log dir {place.Path} to {target}.",
    };

    private static IEnumerable<TopicPartitionReplica> InOrder(IEnumerable<TopicPartitionReplica> replicas) =>
        replicas.OrderBy(static replica => replica.BrokerId).ThenBy(static replica => replica.Partition.Topic, StringComparer.Ordinal).ThenBy(static replica => replica.Partition.Partition).ToArray();

    private async Task<IReadOnlyDictionary<TopicPartitionReplica, ReplicaLogDirs>> PlacesAsync(IEnumerable<TopicPartitionReplica> replicas)
    {
        int[] live = await LiveBrokers.ListAsync(admin, run.Cancellation).ConfigureAwait(false);
        if (replicas.Select(static replica => replica.BrokerId).Except(live).ToArray() is [var down, ..])
        {
            throw new ToolException(
                $"Broker {down} is down, so the log directories of its replicas are unknown. Start it, or set its log_dirs in the file to \"any\".");
        }

        return (await admin.DescribeReplicaLogDirsAsync(replicas, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private void Say(params IEnumerable<string> lines)
    {
        if (run.Results.Form == OutputForm.Plain)
        {
            run.Out.WriteLines(lines);
        }
    }
}
