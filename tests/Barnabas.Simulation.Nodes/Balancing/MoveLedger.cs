using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Balancing;

/// <summary>Checks the balancer's promises in the metadata that the nodes publish.</summary>
internal sealed class MoveLedger(World world, TopicPlan topic)
{
    private const int MinIsr = 2;

    private readonly Dictionary<string, MetadataImage> _images = [];
    private readonly HashSet<(int Partition, int Epoch)> _changes = [];

    /// <summary>Somebody else's setting, which has to stay as it is.</summary>
    public static KeyValuePair<string, string> ForeignThrottle { get; } = new(Throttles.LeaderReplicas, "0:1");

    /// <summary>How often a partition has given up a replica.</summary>
    public int Changes => _changes.Count;

    public void OnChange(string node, MetadataChange change)
    {
        _images[node] = change.Image;
        for (int index = 0; index < topic.Partitions; index++)
        {
            // Several changes at once would not show which of them has shrunk the ISR.
            if (change.Delta.Image.Topics.Partition(topic.Name, index) is { } before
                && change.Image.Topics.Partition(topic.Name, index) is { } after
                && after.PartitionEpoch == before.PartitionEpoch + 1 && before.Replicas.Except(after.Replicas).Any())
            {
                _changes.Add((index, after.PartitionEpoch));
                int failed = before.Isr.Except(after.Isr).Intersect(after.Replicas).Count();
                if (after.Isr.Length + failed < Math.Min(before.Isr.Length, MinIsr) || after.Replicas.Length < topic.Replicas)
                {
                    world.Fail($"A move has taken {topic.Name}-{index} from {Describe(before)} to {Describe(after)}.");
                }
            }
        }
    }

    /// <summary>Returns what is left to do according to a node, or null if nothing is.</summary>
    public string? FindUnrest(string node, int lost)
    {
        if (!_images.TryGetValue(node, out var image) || image.Topics.Find(topic.Name) is not { } found)
        {
            return $"{node} lacks the topic";
        }

        foreach (var (index, p) in found.Partitions.Index())
        {
            if (p.Replicas.Length != topic.Replicas || p.Isr.Length != topic.Replicas || p.Replicas.Contains(lost))
            {
                return $"{topic.Name}-{index} has {Describe(p)}";
            }
        }

        if (!image.Configurations.OfTopic(topic.Name).Contains(ForeignThrottle))
        {
            return $"the foreign throttle is now '{image.Configurations.OfTopic(topic.Name).GetValueOrDefault(ForeignThrottle.Key)}'";
        }

        return image.Configurations.Resources.Values.SelectMany(static settings => settings).Where(IsLeftOver)
            .Select(static setting => $"{setting.Key}={setting.Value} is left").Min(StringComparer.Ordinal);
    }

    private static bool IsLeftOver(KeyValuePair<string, string> setting) =>
        setting.Key.StartsWith(JournalEntry.Prefix, StringComparison.Ordinal)
        || Throttles.Rates.Contains(setting.Key)
        || setting is { Key: Throttles.FollowerReplicas, Value.Length: > 0 };

    private static string Describe(PartitionRegistration partition) =>
        $"replicas {string.Join(',', partition.Replicas)} with ISR {string.Join(',', partition.Isr)}";
}
