using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Describes groups of the classic protocol, whatever kind of members they have. Thread-safe.</summary>
internal sealed class ClassicGroupCalls(CallRunner runner)
{
    public const string ConsumerProtocol = "consumer";

    private const short FirstWithOperations = 3;
    private const short FirstWithTaggedFields = 5;
    private const int VersionBytes = 2;

    public Task<Outcomes<string, ClassicGroupDescription>> DescribeAsync(IEnumerable<string> groups, DescribeGroupsOptions options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, ClassicGroupDescription>("describeClassicGroups", new CoordinatorPlacement<string>(runner.Cluster, CoordinatorType.Group, static group => group), async ask =>
        {
            BrokerNode coordinator = runner.Cluster.View.Brokers.GetValueOrDefault(ask.Broker) ?? new(ask.Broker, "", -1);
            using var answer = await ask.SendAsync(ApiKey.DescribeGroups, version => RequestFor(ask.Keys, options, version)).ConfigureAwait(false);
            foreach (var group in answer.Response.Groups)
            {
                if (group.ErrorCode != ErrorCode.None)
                {
                    ask.Fail(group.GroupId, group.ErrorCode, group.ErrorMessage);
                    continue;
                }

                try
                {
                    ask.Set(group.GroupId, DescriptionOf(group, coordinator));
                }
                catch (KafkaException e)
                {
                    // An unreadable member of one group must not prevent the others from being described.
                    ask.Fail(group.GroupId, e);
                }
            }
        }),
        groups,
        options,
        cancellation);

    public static DescribeGroupsRequest RequestFor(IEnumerable<string> groups, DescribeGroupsOptions options, short version) => new()
    {
        Groups = [.. groups],
        IncludeAuthorizedOperations = options.IncludeAuthorizedOperations && version >= FirstWithOperations,
        UnknownTaggedFields = version >= FirstWithTaggedFields ? MemberSilenceField.Question() : null,
    };

    /// <summary>The members with their partitions if they are consumers. Others use assignment formats of their own.</summary>
    public static ImmutableArray<ConsumerGroupMember> MembersOf(DescribeGroupsResponse.DescribedGroup group)
    {
        bool areConsumers = group.ProtocolType == ConsumerProtocol;
        return
        [
            .. group.Members.Select(member => new ConsumerGroupMember(
                member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost, areConsumers ? AssignmentIn(member.MemberAssignment) : [])
            {
                Silence = MemberSilenceField.In(member.UnknownTaggedFields),
            }),
        ];
    }

    private static ClassicGroupDescription DescriptionOf(DescribeGroupsResponse.DescribedGroup group, BrokerNode coordinator) => new(
        group.GroupId,
        group.ProtocolType,
        group.ProtocolData,
        GroupNames.StateOf(group.GroupState),
        coordinator,
        MembersOf(group),
        AuthorizedOperations.From(group.AuthorizedOperations));

    /// <summary>Reads an assignment: a version and the fields known here. Fields that later versions add come after these.</summary>
    private static ImmutableArray<TopicPartition> AssignmentIn(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < VersionBytes)
        {
            return [];
        }

        try
        {
            var reader = new MessageReader(bytes);
            short version = reader.ReadInt16();
            var assignment = new ConsumerProtocolAssignment();
            assignment.Decode(ref reader, Math.Clamp(version, ConsumerProtocolAssignment.LowestVersion, ConsumerProtocolAssignment.HighestVersion));
            return [.. assignment.AssignedPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))];
        }
        catch (ProtocolException e)
        {
            throw Failure.Of(ErrorCode.InconsistentGroupProtocol, $"A member's assignment cannot be read: {e.Message}");
        }
    }
}
