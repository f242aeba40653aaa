using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Calls about share groups (KIP-932) and their start offsets. Thread-safe.</summary>
internal sealed class ShareGroupCalls(CallRunner runner)
{
    public Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(
        IEnumerable<string> groups, DescribeGroupsOptions options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, ConsumerGroupDescription>("describeShareGroups", PlacementOf<string>(static group => group), async ask =>
        {
            var request = new ShareGroupDescribeRequest { GroupIds = [.. ask.Keys], IncludeAuthorizedOperations = options.IncludeAuthorizedOperations };
            var response = await ask.SendAsync(request).ConfigureAwait(false);
            var coordinator = runner.Cluster.View.Brokers.GetValueOrDefault(ask.Broker) ?? new(ask.Broker, "", -1);
            foreach (var group in response.Groups)
            {
                Take(ask, group.GroupId, group.ErrorCode, group.ErrorMessage, DescriptionOf(group, coordinator));
            }
        }),
        groups,
        options,
        cancellation);

    public Task<Outcomes<string, Outcomes<TopicPartition, SharePartitionOffset?>>> ListOffsetsAsync(
        IReadOnlyDictionary<string, IReadOnlyCollection<TopicPartition>?> groups, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, Outcomes<TopicPartition, SharePartitionOffset?>>("listShareGroupOffsets", PlacementOf<string>(static id => id), async ask =>
        {
            var request = new DescribeShareGroupOffsetsRequest { Groups = [.. ask.Keys.Select(group => RequestFor(group, groups[group]))] };
            foreach (var group in (await ask.SendAsync(request).ConfigureAwait(false)).Groups)
            {
                Take(ask, group.GroupId, group.ErrorCode, group.ErrorMessage, OffsetsOf(group));
            }
        }),
        groups.Keys,
        options,
        cancellation);

    public Task<Outcomes<TopicPartition, Done>> AlterOffsetsAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> offsets, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<TopicPartition, Done>("alterShareGroupOffsets", PlacementOf<TopicPartition>(_ => group), async ask =>
        {
            var request = new AlterShareGroupOffsetsRequest { GroupId = group };
            foreach (var topic in ask.Keys.GroupBy(static key => key.Topic))
            {
                request.Topics.Add(new()
                {
                    TopicName = topic.Key,
                    Partitions = topic.ToList().ConvertAll<AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition>(
                        key => new() { PartitionIndex = key.Partition, StartOffset = offsets[key] }),
                });
            }

            var response = await ask.SendAsync(request).ConfigureAwait(false);
            ask.ThrowIf(response.ErrorCode, response.ErrorMessage);
            foreach (var topic in response.Responses)
            {
                topic.Partitions.ForEach(result => Take(ask, new(topic.TopicName, result.PartitionIndex), result.ErrorCode, result.ErrorMessage, default));
            }
        })
        { AlsoRetries = IsRebalancing },
        offsets.Keys,
        options,
        cancellation);

    public Task<Outcomes<string, Done>> DeleteOffsetsAsync(
        string group, IEnumerable<string> topics, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, Done>("deleteShareGroupOffsets", PlacementOf<string>(_ => group), async ask =>
        {
            var request = new DeleteShareGroupOffsetsRequest { GroupId = group };
            foreach (string topic in ask.Keys)
            {
                request.Topics.Add(new() { TopicName = topic });
            }

            var response = await ask.SendAsync(request).ConfigureAwait(false);
            ask.ThrowIf(response.ErrorCode, response.ErrorMessage);
            foreach (var topic in response.Responses)
            {
                Take(ask, topic.TopicName, topic.ErrorCode, topic.ErrorMessage, default);
            }
        })
        { AlsoRetries = IsRebalancing },
        topics,
        options,
        cancellation);

    private CoordinatorPlacement<TKey> PlacementOf<TKey>(Func<TKey, string> groupOf)
        where TKey : notnull => new(runner.Cluster, CoordinatorType.Group, groupOf);

    private static bool IsRebalancing(ErrorCode code) => code == ErrorCode.RebalanceInProgress;

    private static void Take<TKey, TValue>(Ask<TKey, TValue> ask, TKey key, ErrorCode error, string? message, TValue value)
        where TKey : notnull
    {
        if (error == ErrorCode.None)
        {
            ask.Set(key, value);
        }
        else
        {
            ask.Fail(key, error, message);
        }
    }

    private static ConsumerGroupDescription DescriptionOf(ShareGroupDescribeResponse.DescribedGroup group, BrokerNode coordinator) => new(
        group.GroupId,
        GroupType.Share,
        GroupNames.StateOf(group.GroupState),
        coordinator,
        group.AssignorName,
        [.. group.Members.Select(MemberOf)],
        AuthorizedOperations.From(group.AuthorizedOperations))
    {
        GroupEpoch = group.GroupEpoch,
        TargetAssignmentEpoch = group.AssignmentEpoch,
    };

    private static ConsumerGroupMember MemberOf(ShareGroupDescribeResponse.Member member) => new(
        member.MemberId,
        null,
        member.ClientId,
        member.ClientHost,
        [.. from topic in member.Assignment.TopicPartitions from index in topic.Partitions select new TopicPartition(topic.TopicName, index)])
    {
        MemberEpoch = member.MemberEpoch,
        RackId = member.RackId,
        SubscribedTopics = [.. member.SubscribedTopicNames],
    };

    private static DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup RequestFor(string group, IEnumerable<TopicPartition>? wanted) => new()
    {
        GroupId = group,
        Topics = wanted?.Distinct().GroupBy(static key => key.Topic).ToList()
            .ConvertAll<DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic>(
                static topic => new() { TopicName = topic.Key, Partitions = [.. topic.Select(static key => key.Partition)] }),
    };

    private static Outcomes<TopicPartition, SharePartitionOffset?> OffsetsOf(DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup found) =>
        new(from topic in found.Topics
            from partition in topic.Partitions
            select KeyValuePair.Create(new TopicPartition(topic.TopicName, partition.PartitionIndex), OutcomeOf(partition)));

    private static Outcome<SharePartitionOffset?> OutcomeOf(DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition found) =>
        found.ErrorCode != ErrorCode.None
            ? new(Failure.Of(found.ErrorCode, found.ErrorMessage))
            : new(found.StartOffset < 0
                ? null
                : new SharePartitionOffset(found.StartOffset, found.LeaderEpoch < 0 ? null : found.LeaderEpoch, found.Lag < 0 ? null : found.Lag));
}
