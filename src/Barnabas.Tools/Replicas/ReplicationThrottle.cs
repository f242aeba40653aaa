using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Tools.Replicas;

/// <summary>
/// Limits how fast replicas are copied (KIP-73): a rate for each broker, and for each topic the replicas that it applies to. Both are dynamic configurations, which
/// stay until somebody removes them. Stateless.
/// </summary>
internal static class ReplicationThrottle
{
    private const string LeaderRate = "leader.replication.throttled.rate";
    private const string FollowerRate = "follower.replication.throttled.rate";
    private const string DirectoryRate = "replica.alter.log.dirs.io.max.bytes.per.second";
    private const string LeaderReplicas = "leader.replication.throttled.replicas";
    private const string FollowerReplicas = "follower.replication.throttled.replicas";

    /// <summary>
    /// Throttles each broker's replication traffic for the moves from the <paramref name="present"/> replicas to the <paramref name="targets"/>, and for the
    /// moves that are already in progress (<paramref name="moving"/>). Only <paramref name="live"/> brokers can be configured.
    /// </summary>
    public static async Task LimitMovesAsync(
        AdminClient admin,
        IReadOnlyDictionary<TopicPartition, ImmutableArray<int>> targets,
        IReadOnlyDictionary<TopicPartition, ImmutableArray<int>> present,
        ImmutableDictionary<TopicPartition, PartitionReassignment> moving,
        int[] live,
        long bytesPerSecond,
        CancellationToken cancellation)
    {
        var moves = moving.ToDictionary(static pair => pair.Key, static pair => (From: pair.Value.Replicas.RemoveRange(pair.Value.Adding), To: pair.Value.Adding));
        foreach (var (partition, target) in targets)
        {
            var from = moves.TryGetValue(partition, out var move) ? move.From : present[partition];
            moves[partition] = (from, target.RemoveRange(from));
        }

        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations = [];
        foreach (var topic in moves.GroupBy(static pair => pair.Key.Topic, StringComparer.Ordinal))
        {
            alterations[ConfigResource.Topic(topic.Key)] =
            [
                ConfigAlteration.Set(LeaderReplicas, ReplicasOf(topic.Select(static pair => (pair.Key.Partition, pair.Value.From)))),
                ConfigAlteration.Set(FollowerReplicas, ReplicasOf(topic.Select(static pair => (pair.Key.Partition, pair.Value.To)))),
            ];
        }

        string rate = bytesPerSecond.ToString(CultureInfo.InvariantCulture);
        foreach (int broker in moves.Values.SelectMany(static move => move.From.Concat(move.To)).Intersect(live))
        {
            alterations[ConfigResource.Broker(broker)] = [ConfigAlteration.Set(LeaderRate, rate), ConfigAlteration.Set(FollowerRate, rate)];
        }

        await AlterAsync(admin, alterations, cancellation).ConfigureAwait(false);
    }

    /// <summary>Throttles copying between the log directories of these brokers.</summary>
    public static Task LimitDirectoriesAsync(AdminClient admin, IEnumerable<int> brokers, long bytesPerSecond, CancellationToken cancellation)
    {
        string rate = bytesPerSecond.ToString(CultureInfo.InvariantCulture);
        return AlterAsync(
            admin,
            brokers.Distinct().ToDictionary(ConfigResource.Broker, IReadOnlyCollection<ConfigAlteration> (_) => [ConfigAlteration.Set(DirectoryRate, rate)]),
            cancellation);
    }

    /// <summary>Removes all throttles from these brokers and topics.</summary>
    public static Task ClearAsync(AdminClient admin, IEnumerable<int> brokers, IEnumerable<string> topics, CancellationToken cancellation)
    {
        var alterations = brokers.ToDictionary(
            ConfigResource.Broker,
            static IReadOnlyCollection<ConfigAlteration> (_) => [ConfigAlteration.Delete(LeaderRate), ConfigAlteration.Delete(FollowerRate), ConfigAlteration.Delete(DirectoryRate)]);
        foreach (string topic in topics)
        {
            alterations[ConfigResource.Topic(topic)] = [ConfigAlteration.Delete(LeaderReplicas), ConfigAlteration.Delete(FollowerReplicas)];
        }

        return AlterAsync(admin, alterations, cancellation);
    }

    /// <summary>The format of the setting: partition:broker, separated by commas.</summary>
    private static string ReplicasOf(IEnumerable<(int Partition, ImmutableArray<int> Brokers)> replicas) => string.Join(
        ',', replicas.SelectMany(static item => item.Brokers.Select(broker => $"{item.Partition}:{broker}")).Order(StringComparer.Ordinal));

    private static async Task AlterAsync(AdminClient admin, Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations, CancellationToken cancellation) =>
        (await admin.IncrementalAlterConfigsAsync(alterations, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
}
