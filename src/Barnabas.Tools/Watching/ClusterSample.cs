using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Clusters;
using Barnabas.Operations.Surveys;

namespace Barnabas.Tools.Watching;

/// <summary>The state of a cluster at one time. Immutable.</summary>
internal sealed record ClusterSample
{
    /// <summary>When the sample was taken, on a monotonic clock.</summary>
    public required TimeSpan At { get; init; }

    public string? ClusterId { get; init; }

    /// <summary>The active controller, which need not be a broker. Null if it is unknown.</summary>
    public int? Controller { get; init; }

    public ImmutableArray<BrokerNode> Brokers { get; init; } = [];

    public ImmutableDictionary<TopicPartition, PartitionSample> Partitions { get; init; } = ImmutableDictionary<TopicPartition, PartitionSample>.Empty;

    public ImmutableDictionary<string, GroupSample> Groups { get; init; } = ImmutableDictionary<string, GroupSample>.Empty;

    /// <summary>Disk usage by broker. Brokers that do not report it are missing.</summary>
    public ImmutableDictionary<int, DiskSample> Disks { get; init; } = ImmutableDictionary<int, DiskSample>.Empty;

    /// <summary>Open connections to each broker's port. Brokers on other machines are missing.</summary>
    public ImmutableDictionary<int, int> Connections { get; init; } = ImmutableDictionary<int, int>.Empty;

    /// <summary>What could not be determined, and why.</summary>
    public ImmutableArray<string> Notes { get; init; } = [];

    /// <summary>Copies the figures of a survey, whose next round overwrites them. A survey knows neither the controller nor connections.</summary>
    public static ClusterSample Of(Survey survey, TimeSpan at) => new()
    {
        At = at,
        ClusterId = survey.ClusterId,
        Brokers = [.. survey.Brokers.Values.Select(static broker => broker.Node)],
        Partitions = survey.Topics.SelectMany(static topic => topic.Partitions, SampleOf).ToImmutableDictionary(),
        Groups = survey.Groups.All.Where(static group => group.Lags is not null).ToImmutableDictionary(static group => group.Name, SampleOf),
        Disks = survey.Brokers.Values.Where(static broker => broker.Directories is not null).ToImmutableDictionary(static broker => broker.Id, DiskOf),
        Notes = [.. survey.Gaps, .. survey.Brokers.Values.SelectMany(NotesOn)],
    };

    private static KeyValuePair<TopicPartition, PartitionSample> SampleOf(TopicFacts topic, PartitionFacts partition)
    {
        int? leader = partition.Leader < 0 ? null : partition.Leader;
        int inSync = partition.Replicas.Length - partition.OutOfSync.Length;
        var sample = new PartitionSample(partition.End, partition.ReplicaBytes.Max(), leader, partition.Replicas.Length, inSync, topic.IsInternal);
        return KeyValuePair.Create(partition.Id, sample with { Start = partition.Start });
    }

    private static GroupSample SampleOf(GroupFacts group) => new(
        new GroupActivity(group.Name, GroupNames.StateOf(group.State), group.Members, group.Topics ?? 0, group.KnownLag, Out: null, group.Reason),
        group.Commits ?? []);

    private static DiskSample DiskOf(BrokerFacts broker)
    {
        BrokerFacts.LogDirectory[] directories = broker.Directories ?? [];
        long? free = directories.Any(static one => one.FreeBytes is not null) ? directories.Sum(static one => one.FreeBytes) : null;
        return new DiskSample(directories.Sum(static one => one.Bytes), broker.Logs, free);
    }

    private static IEnumerable<string> NotesOn(BrokerFacts broker)
    {
        if (broker is { Directories: null, Fault: null })
        {
            yield return $"Sizes on broker {broker.Id} are not known: they need Describe on the cluster.";
        }

        foreach (var directory in broker.Directories?.Where(static one => one.IsOffline) ?? [])
        {
            yield return $"{directory.Path} of broker {broker.Id} is offline.";
        }
    }
}
