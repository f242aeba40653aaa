using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Administration.Groups;

/// <summary>
/// Describes groups of consumers: first with the consumer protocol's own API, then the groups that it does not know with the classic one.
/// Thread-safe.
/// </summary>
internal sealed class GroupDescriptionCalls(CallRunner runner)
{
    public Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(IEnumerable<string> groups, DescribeGroupsOptions options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, ConsumerGroupDescription>("describeConsumerGroups", new CoordinatorPlacement<string>(runner.Cluster, CoordinatorType.Group, static group => group), async ask =>
        {
            List<string> classic = [.. ask.Keys];
            if ((await ask.VersionsAsync().ConfigureAwait(false)).Find(ApiKey.ConsumerGroupDescribe) is not null)
            {
                classic = await DescribeAsync(ask, options).ConfigureAwait(false);
            }

            if (classic.Count > 0)
            {
                await DescribeClassicAsync(ask, classic, options).ConfigureAwait(false);
            }
        }),
        groups,
        options,
        cancellation);

    /// <summary>Describes groups of the consumer protocol and returns those that are of another kind.</summary>
    private async Task<List<string>> DescribeAsync(Ask<string, ConsumerGroupDescription> ask, DescribeGroupsOptions options)
    {
        var response = await ask.SendAsync(new ConsumerGroupDescribeRequest
        {
            GroupIds = [.. ask.Keys],
            IncludeAuthorizedOperations = options.IncludeAuthorizedOperations,
            UnknownTaggedFields = MemberSilenceField.Question(),
        }).ConfigureAwait(false);
        List<string> others = [];
        foreach (var group in response.Groups)
        {
            switch (group.ErrorCode)
            {
                case ErrorCode.None:
                    ask.Set(group.GroupId, DescriptionOf(group, CoordinatorOf(ask)));
                    break;
                case ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion:
                    others.Add(group.GroupId);
                    break;
                default:
                    ask.Fail(group.GroupId, group.ErrorCode, group.ErrorMessage);
                    break;
            }
        }

        return others;
    }

    private async Task DescribeClassicAsync(Ask<string, ConsumerGroupDescription> ask, List<string> groups, DescribeGroupsOptions options)
    {
        using var answer = await ask.SendAsync(ApiKey.DescribeGroups, version => ClassicGroupCalls.RequestFor(groups, options, version)).ConfigureAwait(false);
        foreach (var group in answer.Response.Groups)
        {
            if (group.ErrorCode != ErrorCode.None)
            {
                ask.Fail(group.GroupId, group.ErrorCode, group.ErrorMessage);
            }
            else if (group.ProtocolType.Length > 0 && group.ProtocolType != ClassicGroupCalls.ConsumerProtocol)
            {
                ask.Fail(group.GroupId, ErrorCode.InconsistentGroupProtocol, $"{group.GroupId} is not a consumer group: its protocol type is {group.ProtocolType}.");
            }
            else
            {
                ask.Set(group.GroupId, DescriptionOf(group, CoordinatorOf(ask)));
            }
        }
    }

    private BrokerNode CoordinatorOf(Ask<string, ConsumerGroupDescription> ask) => runner.Cluster.View.Brokers.GetValueOrDefault(ask.Broker) ?? new(ask.Broker, "", -1);

    private static ConsumerGroupDescription DescriptionOf(ConsumerGroupDescribeResponse.DescribedGroup group, BrokerNode coordinator) => new(
        group.GroupId,
        GroupType.Consumer,
        GroupNames.StateOf(group.GroupState),
        coordinator,
        group.AssignorName,
        [.. group.Members.Select(MemberOf)],
        AuthorizedOperations.From(group.AuthorizedOperations))
    {
        GroupEpoch = group.GroupEpoch,
        TargetAssignmentEpoch = group.AssignmentEpoch,
    };

    private static ConsumerGroupMember MemberOf(ConsumerGroupDescribeResponse.Member member) => new(
        member.MemberId,
        member.InstanceId,
        member.ClientId,
        member.ClientHost,
        PartitionsOf(member.Assignment))
    {
        TargetAssignment = PartitionsOf(member.TargetAssignment),
        MemberEpoch = member.MemberEpoch,
        RackId = member.RackId,
        SubscribedTopics = [.. member.SubscribedTopicNames],
        SubscribedPattern = member.SubscribedTopicRegex,
        IsUpgraded = member.MemberType < 0 ? null : member.MemberType == 1,
        Silence = MemberSilenceField.In(member.UnknownTaggedFields),
    };

    private static ImmutableArray<TopicPartition> PartitionsOf(ConsumerGroupDescribeResponse.Assignment assignment) =>
        [.. assignment.TopicPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.TopicName, partition)))];

    private static ConsumerGroupDescription DescriptionOf(DescribeGroupsResponse.DescribedGroup group, BrokerNode coordinator) => new(
        group.GroupId,
        GroupType.Classic,
        GroupNames.StateOf(group.GroupState),
        coordinator,
        group.ProtocolData,
        ClassicGroupCalls.MembersOf(group),
        AuthorizedOperations.From(group.AuthorizedOperations))
    {
        IsSimple = group.ProtocolType.Length == 0,
    };
}
