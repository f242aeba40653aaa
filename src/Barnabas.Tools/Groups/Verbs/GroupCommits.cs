using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Errors;
using Barnabas.Protocol.History;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary>The commits and the members of a group of consumers. Immutable.</summary>
internal sealed record GroupCommits(string Name, GroupState State, ImmutableDictionary<TopicPartition, long> Committed)
{
    public ImmutableArray<TopicPartition> Assigned { get; init; } = [];

    public ImmutableArray<ConsumerGroupMember> Owners { get; init; } = [];

    /// <summary>Whether all partitions of its topics count towards its lag.</summary>
    public bool HasHadMembers { get; init; }

    /// <summary>The consumer and streams groups among <paramref name="wanted"/>.</summary>
    public static async Task<ImmutableDictionary<string, GroupCommits>> ReadAsync(
        IAdminClient admin, GroupListing[] wanted, List<string> notes, CancellationToken cancellation)
    {
        try
        {
            TimeSpan timeout = KnownTopic.ListingTimeout;
            var listed = wanted.ToLookup(static group => group.ProtocolType, static group => group.GroupId);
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
                group => new GroupCommits(group.GroupId, group.State, CommittedOf(offsets[group.GroupId].Value))
                {
                    Assigned = [.. group.Members.SelectMany(static member => member.Assignment)],
                    Owners = [.. group.Members],
                    HasHadMembers = !group.IsSimple,
                });
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            notes.Add($"Groups are not known: {e.Message}");
            return ImmutableDictionary<string, GroupCommits>.Empty;
        }
    }

    /// <summary>The partitions that count towards its lag.</summary>
    public List<TopicPartition> Partitions(Func<TopicPartition, bool> exists)
    {
        var own = Committed.Keys.Union(Assigned.Where(static id => GroupPosition.ExpectsCommits(id.Topic))).ToList();
        return HasHadMembers ? [.. own.Union(own.Select(static id => id.Topic).Distinct().SelectMany(AllOf))] : own;

        IEnumerable<TopicPartition> AllOf(string topic) =>
            Enumerable.InfiniteSequence(0, 1).Select(index => new TopicPartition(topic, index)).TakeWhile(exists);
    }

    private static ImmutableDictionary<TopicPartition, long> CommittedOf(Outcomes<TopicPartition, Client.Consuming.OffsetAndMetadata?> offsets) => offsets
        .Where(static pair => pair.Value is { IsSuccess: true, Value: not null })
        .ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value.Value!.Offset);
}
