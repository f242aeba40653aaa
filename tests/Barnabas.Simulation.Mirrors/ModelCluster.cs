using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Simulation.Mirrors;

/// <summary>What a cluster of two brokers stores.</summary>
internal sealed class ModelCluster(string name)
{
    public const int Brokers = 2;

    public string Name { get; } = name;

    public string Id { get; set; } = name;

    public bool IsDown { get; set; }

    /// <summary>How long a fetch with records takes, as under a quota.</summary>
    public int FetchMs { get; set; }

    /// <summary>How often each broker has started. A client's connection lasts for one of these.</summary>
    public long[] Starts { get; } = new long[Brokers];

    public SortedDictionary<string, ModelTopic> Topics { get; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, Dictionary<TopicPartition, GroupOffset>> Groups { get; } = new(StringComparer.Ordinal);

    public HashSet<string> ActiveGroups { get; } = [];

    public Dictionary<TopicPartition, string> Progress { get; } = [];

    public IEnumerable<(TopicPartition Partition, ModelTopic Topic, ModelLog Log)> Logs =>
        Topics.SelectMany(static topic => topic.Value.Logs.Select((log, index) => (new TopicPartition(topic.Key, index), topic.Value, log)));

    public ModelLog? Find(TopicPartition partition) => Topics.GetValueOrDefault(partition.Topic)?.Logs.ElementAtOrDefault(partition.Partition);

    public Dictionary<TopicPartition, GroupOffset> Group(string id) => Groups.GetValueOrDefault(id) ?? (Groups[id] = []);

    public void Delete(string topic)
    {
        Topics.Remove(topic);
        foreach (TopicPartition partition in Progress.Keys.Concat(Groups.Values.SelectMany(static group => group.Keys)).Where(one => one.Topic == topic).ToList())
        {
            Progress.Remove(partition);
            Groups.Values.ToList().ForEach(group => group.Remove(partition));
        }
    }
}

internal sealed class ModelTopic(Guid id, IEnumerable<KeyValuePair<string, string>> settings)
{
    public Guid Id => id;

    public Dictionary<string, string> Settings { get; } = new(settings);

    public int Replicas { get; set; } = ModelCluster.Brokers;

    /// <summary>Whether the mirror's user lacks DESCRIBE_CONFIGS.</summary>
    public bool HidesSettings { get; set; }

    /// <summary>Whether the mirror's user lacks READ.</summary>
    public bool HidesRecords { get; set; }

    public List<ModelLog> Logs { get; } = [];

    public MirrorSetting? Mirror => MirrorSetting.Parse(Settings.GetValueOrDefault(MirrorSetting.Key));

    public bool IsCompacted => Settings["cleanup.policy"] == "compact";

    public ModelTopic GrowTo(int partitions)
    {
        while (Logs.Count < partitions)
        {
            Logs.Add(new ModelLog { Leader = Logs.Count % ModelCluster.Brokers });
        }

        return this;
    }
}
