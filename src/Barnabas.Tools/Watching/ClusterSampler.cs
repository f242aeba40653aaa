using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Watching;

/// <summary>
/// Samples the activity in a cluster with APIs that every Kafka has, and counts the connections to brokers on this machine. Things that disappear between two
/// requests are left out. Owned by the tool.
/// </summary>
internal sealed class ClusterSampler(IAdminClient admin, TimeProvider time, TimeSpan timeout)
{
    /// <summary>For a single listing, which leaves a broker's figures out rather than wait a minute for it.</summary>
    public static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Without a quorum there is no answer, and the other figures must not wait long for it.</summary>
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);

    private readonly long _began = time.GetTimestamp();
    private readonly MachineConnections _connections = new();

    public static ClusterSampler ForListing(Invocation run, IAdminClient admin) => new(admin, run.Context.Time, ListingTimeout);

    /// <exception cref="KafkaException">The cluster does not respond or does not describe its topics.</exception>
    public async Task<ClusterSample> SampleAsync(CancellationToken cancellation)
    {
        List<string> notes = [];
        var cluster = await admin.DescribeClusterAsync(new DescribeClusterOptions { Timeout = timeout }, cancellation).ConfigureAwait(false);
        int? controller = await ControllerAsync(cluster.Controller?.Id, notes, cancellation).ConfigureAwait(false);
        var topics = await TopicsAsync(cancellation).ConfigureAwait(false);
        var groups = await GroupsAsync(null, notes, cancellation).ConfigureAwait(false);
        var disks = await admin.DescribeLogDirsAsync(cluster.Nodes.Select(static node => node.Id), new CallOptions { Timeout = timeout }, cancellation).ConfigureAwait(false);
        // The end offsets are requested last, so that they are never lower than committed offsets. The sample is dated accordingly.
        var logs = await LogsAsync(topics, cancellation).ConfigureAwait(false);
        var at = time.GetElapsedTime(_began);
        var sizes = SizesOf(disks, notes);
        return new()
        {
            At = at,
            ClusterId = cluster.ClusterId,
            Controller = controller,
            Brokers = cluster.Nodes,
            Partitions = topics.SelectMany(topic => topic.Partitions.Select(partition => Sample(topic, partition, logs, sizes))).ToImmutableDictionary(),
            Groups = groups,
            Disks = disks.Where(static pair => pair.Value.IsSuccess).ToImmutableDictionary(static pair => pair.Key, static pair => DiskOf(pair.Value.Value)),
            Connections = await _connections.CountAsync(cluster.Nodes, cancellation).ConfigureAwait(false),
            Notes = [.. notes],
        };
    }

    /// <summary>Samples only the partitions of some topics.</summary>
    public async Task<Dictionary<TopicPartition, PartitionSample>> PartitionsAsync(
        TopicDescription[] topics, Dictionary<TopicPartition, long> sizes, CancellationToken cancellation)
    {
        var logs = await LogsAsync(topics, cancellation).ConfigureAwait(false);
        return topics.SelectMany(topic => topic.Partitions.Select(partition => Sample(topic, partition, logs, sizes))).ToDictionary();
    }

    private static KeyValuePair<TopicPartition, PartitionSample> Sample(
        TopicDescription topic, PartitionDescription partition, Dictionary<TopicPartition, LogBounds> logs, Dictionary<TopicPartition, long> sizes)
    {
        var name = new TopicPartition(topic.Name, partition.Partition);
        var log = logs.GetValueOrDefault(name);
        var sample = new PartitionSample(
            log.End, sizes.TryGetValue(name, out long bytes) ? bytes : null,
            partition.Leader?.Id, partition.Replicas.Length, partition.InSyncReplicas.Length, topic.IsInternal);
        return new(name, sample with { Start = log.Start, Stable = log.Stable });
    }

    /// <summary>In KRaft mode DescribeCluster names an arbitrary broker. Its answer counts only in ZooKeeper mode, which has no quorum.</summary>
    private async Task<int?> ControllerAsync(int? named, List<string> notes, CancellationToken cancellation)
    {
        try
        {
            var options = new CallOptions { Timeout = timeout < QuorumTimeout ? timeout : QuorumTimeout };
            return (await admin.DescribeMetadataQuorumAsync(options, cancellation).ConfigureAwait(false)).LeaderId;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return named;
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            notes.Add(e is KafkaTimeoutException
                ? "No controller responds. If a majority of the controllers is down, the leaders and replicas shown are from before."
                : $"The controller is not known: {e.Message}");
            return null;
        }
    }

    public async Task<TopicDescription[]> TopicsAsync(CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true, Timeout = timeout }, cancellation).ConfigureAwait(false);
        var described = await admin.DescribeTopicsAsync(listed.Select(static topic => topic.Name), new DescribeTopicsOptions { Timeout = timeout }, cancellation).ConfigureAwait(false);
        return [.. described.Values.Where(static topic => topic.IsSuccess).Select(static topic => topic.Value)];
    }

    public Task<Dictionary<TopicPartition, LogBounds>> LogsAsync(TopicDescription[] topics, CancellationToken cancellation)
    {
        var leaders = TopicDescriptionCalls.LeadersOf(topics);
        return new LogBoundsLookup(admin, timeout, cancellation) { Leaders = leaders }.ReadAsync(leaders.Keys);
    }

    /// <summary>The consumer and streams groups among <paramref name="wanted"/>, or all if that is null.</summary>
    public async Task<ImmutableDictionary<string, GroupSample>> GroupsAsync(
        IEnumerable<GroupListing>? wanted, List<string> notes, CancellationToken cancellation)
    {
        try
        {
            var listed = (wanted ?? await admin.ListGroupsAsync(new ListGroupsOptions { Timeout = timeout }, cancellation).ConfigureAwait(false))
                .ToLookup(static group => group.ProtocolType, static group => group.GroupId);
            DescribeGroupsOptions call = new() { Timeout = timeout };
            string[] consumerIds = [.. listed["consumer"], .. listed[""]];
            var all = consumerIds.Union(listed["streams"]).ToDictionary(static id => id, static IReadOnlyCollection<TopicPartition>? (_) => null);
            var describing = admin.DescribeConsumerGroupsAsync(consumerIds, call, cancellation);
            var describingStreams = admin.DescribeStreamsGroupsAsync(listed["streams"], new() { Timeout = timeout }, cancellation);
            var listing = admin.ListConsumerGroupOffsetsAsync(all, new() { Timeout = timeout }, cancellation);
            await Task.WhenAll(describing, describingStreams, listing).ConfigureAwait(false);
            var consumers = await describing.ConfigureAwait(false);
            var streams = await describingStreams.ConfigureAwait(false);
            var offsets = await listing.ConfigureAwait(false);
            ConsumerGroupDescription[] groups =
            [
                .. consumers.Values.Where(static group => group.IsSuccess).Select(static group => group.Value),
                .. streams.Values.Where(static group => group.IsSuccess).Select(static group => group.Value.AsConsumers()),
            ];
            return groups.Where(group => offsets[group.GroupId].IsSuccess).ToImmutableDictionary(
                static group => group.GroupId,
                group => new GroupSample(group.GroupId, group.State, group.Members.Length, CommittedOf(offsets[group.GroupId].Value))
                {
                    Assigned = [.. group.Members.SelectMany(static member => member.Assignment)],
                    Owners = [.. group.Members],
                    HasHadMembers = !group.IsSimple,
                });
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            notes.Add($"Groups are not known: {e.Message}");
            return ImmutableDictionary<string, GroupSample>.Empty;
        }
    }

    private static ImmutableDictionary<TopicPartition, long> CommittedOf(Outcomes<TopicPartition, Client.Consuming.OffsetAndMetadata?> offsets) => offsets
        .Where(static pair => pair.Value is { IsSuccess: true, Value: not null })
        .ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value.Value!.Offset);

    private static Dictionary<TopicPartition, long> SizesOf(Outcomes<int, ImmutableArray<LogDirectory>> disks, List<string> notes)
    {
        Dictionary<TopicPartition, long> sizes = [];
        foreach (var (broker, outcome) in disks)
        {
            if (!outcome.IsSuccess)
            {
                notes.Add($"Sizes on broker {broker} are not known: {outcome.Error.Message}");
                continue;
            }

            foreach (var directory in outcome.Value)
            {
                if (directory.Error is { } error)
                {
                    notes.Add($"{directory.Path} of broker {broker} is offline: {error.Message}");
                }

                foreach (var (partition, replica) in directory.Replicas.Where(static pair => !pair.Value.IsFuture))
                {
                    sizes[partition] = Math.Max(replica.Bytes, sizes.GetValueOrDefault(partition));
                }
            }
        }

        return sizes;
    }

    private static DiskSample DiskOf(ImmutableArray<LogDirectory> directories)
    {
        long? usable = directories.All(static directory => directory.UsableBytes is null) ? null : directories.Sum(static directory => directory.UsableBytes ?? 0);
        return new(directories.Sum(static directory => directory.Replicas.Values.Sum(static replica => replica.Bytes)), directories.Sum(static directory => directory.Replicas.Count), usable);
    }
}
