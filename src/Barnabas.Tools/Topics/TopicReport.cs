using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics;

/// <summary>Describes topics. Owned by one run.</summary>
internal sealed class TopicReport(TopicsTool flags, Invocation run, IAdminClient admin)
{
    private const int PartitionsPerAnswer = 2000;
    private const string MinInSyncReplicas = "min.insync.replicas";

    private bool OnlyUnhealthy => run.Has(flags.UnderReplicated) || run.Has(flags.Unavailable) || run.Has(flags.UnderMinIsr) || run.Has(flags.AtMinIsr);

    public async Task ShowAsync()
    {
        var topics = await DescribeAsync().ConfigureAwait(false);
        var configs = await admin.DescribeConfigsAsync(topics.Select(static topic => ConfigResource.Topic(topic.Name)), cancellation: run.Cancellation).ConfigureAwait(false);
        HashSet<int> live = [.. (await admin.DescribeClusterAsync(cancellation: run.Cancellation).ConfigureAwait(false)).Nodes.Select(static node => node.Id)];
        var moves = await MovesAsync(topics).ConfigureAwait(false);
        var described = topics
            .Select(topic => Describe(topic, configs[ConfigResource.Topic(topic.Name)].Value, live, moves))
            .Where(topic => !run.Has(flags.WithOverrides) || topic.Overrides.Length > 0)
            .ToArray();
        run.Results.Show(ToListing(described), writer => WritePlain(writer, described));
        if (run.Has(flags.UnderMinIsr))
        {
            WarnOfTooFewReplicas(described);
        }
    }

    /// <summary>Such partitions stay in the list, because alerts use it to find topics that have fewer copies than the setting asks for.</summary>
    private void WarnOfTooFewReplicas(Described[] topics)
    {
        foreach (Described topic in topics)
        {
            int count = topic.Partitions.Count(partition => partition.Info is { Leader: not null } info
                && info.InSyncReplicas.Length >= partition.ReplicationFactor && partition.ReplicationFactor < topic.MinInSync);
            if (count > 0)
            {
                run.Out.Flush();
                run.Context.Error.WriteLine(
                    $"Warning: {topic.Topic.Name} has {Wording.Count(count, "partition")} with all replicas in sync, but with fewer replicas "
                    + $"than {MinInSyncReplicas}={topic.MinInSync}. Barnabas accepts writes there. Add replicas, or lower the setting.");
            }
        }
    }

    private async Task<TopicDescription[]> DescribeAsync()
    {
        bool excludeInternal = run.Has(flags.ExcludeInternal);
        if (run.Get(flags.TopicId) is { } text)
        {
            Guid id = KafkaUuid.TryParse(text, out Guid parsed) ? parsed : throw new UsageException($"--topic-id is '{text}', which is not an id of {KafkaUuid.TextLength} letters, digits, '-' and '_'.");
            if (id != Guid.Empty)
            {
                var all = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = !excludeInternal }, run.Cancellation).ConfigureAwait(false);
                if (!all.Any(topic => topic.Id == id))
                {
                    return run.Has(flags.IfExists) ? [] : throw new TopicException($"TopicId '{text}' does not exist as expected");
                }

                var byId = await admin.DescribeTopicsAsync([id], cancellation: run.Cancellation).ConfigureAwait(false);
                return [byId[id].Value];
            }
        }

        string? expression = run.Get(flags.Topic);
        string[] names = await TopicSelection.FindAsync(admin, expression, excludeInternal, run.Cancellation).ConfigureAwait(false);
        if (names.Length == 0)
        {
            return expression is not { Length: > 0 } || run.Has(flags.IfExists) ? [] : throw new TopicException($"Topic '{expression}' does not exist as expected");
        }

        var options = new DescribeTopicsOptions { PartitionsPerAnswer = run.Get(flags.PartitionsPerAnswer) ?? PartitionsPerAnswer };
        var described = await admin.DescribeTopicsAsync(names, options, run.Cancellation).ConfigureAwait(false);
        return [.. names.Select(name => described[name].Value)];
    }

    private async Task<IReadOnlyDictionary<TopicPartition, PartitionReassignment>> MovesAsync(TopicDescription[] topics)
    {
        if (topics.Length == 0)
        {
            return new Dictionary<TopicPartition, PartitionReassignment>();
        }

        try
        {
            TopicPartition[] partitions = [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Partition)))];
            return await admin.ListPartitionReassignmentsAsync(partitions, cancellation: run.Cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.UnsupportedVersion or ErrorCode.ClusterAuthorizationFailed)
        {
            // The broker does not support reassignments or does not show them to us. As in Kafka's tool, the description leaves them out.
            return new Dictionary<TopicPartition, PartitionReassignment>();
        }
    }

    private Described Describe(TopicDescription topic, ConfigDescription config, HashSet<int> live, IReadOnlyDictionary<TopicPartition, PartitionReassignment> moves)
    {
        int minimum = int.TryParse(config.Find(MinInSyncReplicas)?.Value, out int configured) ? configured : 1;
        var partitions = topic.Partitions.OrderBy(static partition => partition.Partition)
            .Select(partition => new DescribedPartition(partition, moves.GetValueOrDefault(new TopicPartition(topic.Name, partition.Partition))))
            .ToArray();
        return new Described(
            topic,
            partitions.Length == 0 ? 0 : partitions[0].ReplicationFactor,
            minimum,
            [.. config.Entries.Values.Where(static entry => !entry.IsDefault)],
            [.. partitions.Where(partition => IsWanted(partition, minimum, live))]);
    }

    private bool IsWanted(DescribedPartition partition, int minimum, HashSet<int> live)
    {
        int inSync = partition.Info.InSyncReplicas.Length;
        bool hasLeader = partition.Info.Leader is not null;
        return !OnlyUnhealthy
            || (run.Has(flags.UnderReplicated) && partition.ReplicationFactor > inSync)
            || (run.Has(flags.Unavailable) && !(hasLeader && live.Contains(partition.Info.Leader!.Id)))
            || (run.Has(flags.UnderMinIsr) && (!hasLeader || inSync < minimum))
            || (run.Has(flags.AtMinIsr) && inSync == minimum);
    }

    private void WritePlain(TextWriter writer, Described[] topics)
    {
        foreach (var topic in topics)
        {
            if (!OnlyUnhealthy)
            {
                string id = topic.Topic.Id == Guid.Empty ? "" : $"\tTopicId: {KafkaUuid.ToText(topic.Topic.Id)}";
                string configs = string.Join(',', topic.Overrides.Select(static entry => $"{entry.Name}={entry.Value}"));
                writer.WriteLine($"Topic: {topic.Topic.Name}{id}\tPartitionCount: {topic.Topic.Partitions.Length}\tReplicationFactor: {topic.ReplicationFactor}\tConfigs: {configs}");
            }

            if (run.Has(flags.WithOverrides))
            {
                continue;
            }

            foreach (var partition in topic.Partitions)
            {
                var info = partition.Info;
                string leader = info.Leader is { } node ? $"{node.Id}" : "none";
                string move = partition.Move is { } moving ? $"\tAdding Replicas: {string.Join(',', moving.Adding)}\tRemoving Replicas: {string.Join(',', moving.Removing)}" : "";
                writer.WriteLine(
                    $"\tTopic: {topic.Topic.Name}\tPartition: {info.Partition}\tLeader: {leader}\tReplicas: {Ids(info.Replicas)}\tIsr: {Ids(info.InSyncReplicas)}{move}" +
                    $"\tElr: {Ids(info.EligibleLeaderReplicas)}\tLastKnownElr: {Ids(info.LastKnownEligibleLeaderReplicas)}");
            }
        }
    }

    private static string Ids(IReadOnlyList<BrokerNode>? nodes) => nodes is null ? "N/A" : string.Join(',', nodes.Select(static node => node.Id));

    private static object? IdList(IReadOnlyList<BrokerNode>? nodes) => nodes?.Select(static node => node.Id);

    private static Listing ToListing(Described[] topics)
    {
        var listing = new Listing("Topic", "Topic", "Topic Id", "Replication Factor", "Configs", "Partitions");
        foreach (var topic in topics)
        {
            var partitions = new Listing($"Partitions of {topic.Topic.Name}", "Partition", "Leader", "Replicas", "Isr", "Elr", "Last Known Elr");
            foreach (var partition in topic.Partitions)
            {
                var info = partition.Info;
                partitions.Add(info.Partition, info.Leader?.Id, IdList(info.Replicas), IdList(info.InSyncReplicas), IdList(info.EligibleLeaderReplicas), IdList(info.LastKnownEligibleLeaderReplicas));
            }

            listing.Add(
                topic.Topic.Name,
                topic.Topic.Id == Guid.Empty ? null : KafkaUuid.ToText(topic.Topic.Id),
                topic.ReplicationFactor,
                topic.Overrides.ToDictionary(static entry => entry.Name, static entry => entry.Value),
                partitions);
        }

        return listing;
    }

    private sealed record Described(TopicDescription Topic, int ReplicationFactor, int MinInSync, ConfigEntry[] Overrides, DescribedPartition[] Partitions);

    private sealed record DescribedPartition(PartitionDescription Info, PartitionReassignment? Move)
    {
        /// <summary>The replication factor. Replicas that a reassignment is still adding do not count.</summary>
        public int ReplicationFactor => Move is not null && Info.Replicas.Any(node => Move.Adding.Contains(node.Id) || Move.Removing.Contains(node.Id))
            ? Move.Replicas.Length - Move.Adding.Length
            : Info.Replicas.Length;
    }
}
