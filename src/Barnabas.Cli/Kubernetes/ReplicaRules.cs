using System.Globalization;
using Barnabas.Metadata;
using Barnabas.Metadata.Balancing;

namespace Barnabas.Cli.Kubernetes;

/// <summary>How many replicas the topics of a release have, and how many of them a write needs. Pure.</summary>
internal sealed class ReplicaRules(Release release)
{
    public const string MinIsr = "min.insync.replicas";

    private const string Default = "default.replication.factor";
    private const string Offsets = "offsets.topic.replication.factor";

    private static readonly Dictionary<string, (string Factor, string Minimum)> InternalKeys = new()
    {
        ["__consumer_offsets"] = (Offsets, MinIsr),
        ["_schemas"] = (Offsets, MinIsr),
        ["__remote_log_metadata"] = (Offsets, MinIsr),
        ["__transaction_state"] = ("transaction.state.log.replication.factor", "transaction.state.log.min.isr"),
        [TopicName.ShareGroupState] = ("share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr"),
    };

    private readonly Dictionary<string, string> _config = Release.AsText(release.Config);

    public int ClusterMinimum => Minimum(Default, MinIsr);

    /// <summary>All are set, so that no topic depends on how many brokers happen to have started.</summary>
    public Dictionary<string, string> NodeSettings()
    {
        Dictionary<string, string> settings = [];
        foreach (var (factor, minimum) in InternalKeys.Values.Append((Default, MinIsr)))
        {
            settings[factor] = $"{Factor(factor)}";
            settings[minimum] = $"{Minimum(factor, minimum)}";
        }

        return settings;
    }

    /// <summary>
    /// The topics that need more replicas, with their new factor. An ordinary one does only if it was limited by the size
    /// of the cluster, whose <see cref="Release.Replicas"/> was <paramref name="before"/>.
    /// </summary>
    public Dictionary<string, int> Raises(ClusterSnapshot cluster, int before)
    {
        Dictionary<string, int> raises = [];
        foreach (var topic in cluster.Partitions.Values.GroupBy(static partition => partition.Topic.Name))
        {
            // A move that an interrupted hook has begun is not yet a replica.
            int present = topic.Min(static p => p.Target is null ? p.Replicas.Length : p.Isr.Length);
            int highest = topic.Max(static p => (p.Target ?? p.Replicas).Length);
            int wanted = before < release.Replicas && highest >= before ? Factor(Default) : 0;
            if (InternalKeys.TryGetValue(topic.Key, out var keys))
            {
                wanted = Factor(keys.Factor);
            }

            wanted = Array.Find(release.Topics, declared => declared.Name == topic.Key)?.Replicas ?? wanted;
            if (wanted > present)
            {
                raises[topic.Key] = Math.Max(wanted, highest);
            }
        }

        return raises;
    }

    /// <summary>Null for an ordinary topic, which follows the cluster.</summary>
    public int? MinimumOf(string topic) => InternalKeys.TryGetValue(topic, out var keys) ? Minimum(keys.Factor, keys.Minimum) : null;

    private int Factor(string key) => Number(key) ?? release.Replicas;

    private int Minimum(string factor, string key) => Number(key) ?? (Factor(factor) >= Release.SafeCount ? 2 : 1);

    private int? Number(string key) =>
        int.TryParse(_config.GetValueOrDefault(key), CultureInfo.InvariantCulture, out int number) ? number : null;
}
