using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Describes Streams groups. Their offsets and their deletion use the requests of consumer groups. Thread-safe.</summary>
internal sealed class StreamsGroupCalls(CallRunner runner)
{
    public Task<Outcomes<string, StreamsGroupDescription>> DescribeAsync(
        IEnumerable<string> groups, DescribeGroupsOptions options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, StreamsGroupDescription>(
            "describeStreamsGroups",
            new CoordinatorPlacement<string>(runner.Cluster, CoordinatorType.Group, static group => group),
            ask => AskAsync(ask, options)),
        groups,
        options,
        cancellation);

    private static StreamsGroupDescription DescriptionOf(DescribedGroup group, BrokerNode coordinator) => new(
        group.GroupId, GroupNames.StateOf(group.GroupState), coordinator, [.. (group.Topology?.Subtopologies ?? []).Select(SubtopologyOf)],
        [.. group.Members.Select(MemberOf)])
    {
        GroupEpoch = group.GroupEpoch,
        TargetAssignmentEpoch = group.AssignmentEpoch,
        TopologyEpoch = group.Topology?.Epoch ?? -1,
        Assignor = group.AssignorName,
        AuthorizedOperations = AuthorizedOperations.From(group.AuthorizedOperations),
    };

    private static StreamsSubtopology SubtopologyOf(Subtopology part) => new(
        part.SubtopologyId,
        [.. part.SourceTopics],
        [.. part.RepartitionSourceTopics.Select(TopicOf)],
        [.. part.RepartitionSinkTopics],
        [.. part.StateChangelogTopics.Select(TopicOf)]);

    private static StreamsInternalTopic TopicOf(TopicInfo topic) => new(topic.Name, topic.Partitions, topic.ReplicationFactor, PairsOf(topic.TopicConfigs));

    private static StreamsGroupMember MemberOf(Member member) => new(
        member.MemberId, member.ProcessId, member.ClientId, member.ClientHost, AssignmentOf(member.Assignment), AssignmentOf(member.TargetAssignment))
    {
        MemberEpoch = member.MemberEpoch,
        InstanceId = member.InstanceId,
        RackId = member.RackId,
        TopologyEpoch = member.TopologyEpoch,
        Endpoint = member.UserEndpoint is { } endpoint ? $"{endpoint.Host}:{endpoint.Port}" : null,
        ClientTags = PairsOf(member.ClientTags),
        TaskOffsets = OffsetsOf(member.TaskOffsets),
        TaskEndOffsets = OffsetsOf(member.TaskEndOffsets),
        IsClassic = member.IsClassic,
        Silence = MemberSilenceField.In(member.UnknownTaggedFields),
    };

    private static StreamsAssignment AssignmentOf(Assignment tasks) => new(TasksOf(tasks.ActiveTasks), TasksOf(tasks.StandbyTasks), TasksOf(tasks.WarmupTasks));

    private static ImmutableArray<StreamsTaskId> TasksOf(List<TaskIds> tasks) =>
        [.. tasks.SelectMany(static ids => ids.Partitions.Select(partition => new StreamsTaskId(ids.SubtopologyId, partition)))];

    private static ImmutableDictionary<string, string> PairsOf(List<KeyValue> pairs) =>
        ImmutableDictionary<string, string>.Empty.SetItems(pairs.Select(static pair => KeyValuePair.Create(pair.Key, pair.Value)));

    private static ImmutableDictionary<StreamsTaskId, long> OffsetsOf(List<TaskOffset> offsets) => ImmutableDictionary<StreamsTaskId, long>.Empty
        .SetItems(offsets.Select(static offset => KeyValuePair.Create(new StreamsTaskId(offset.SubtopologyId, offset.Partition), offset.Offset)));

    private async Task AskAsync(Ask<string, StreamsGroupDescription> ask, DescribeGroupsOptions options)
    {
        var request = new StreamsGroupDescribeRequest
        {
            GroupIds = [.. ask.Keys],
            IncludeAuthorizedOperations = options.IncludeAuthorizedOperations,
            UnknownTaggedFields = MemberSilenceField.Question(),
        };
        foreach (var group in (await ask.SendAsync(request).ConfigureAwait(false)).Groups)
        {
            if (group.ErrorCode == ErrorCode.None)
            {
                ask.Set(group.GroupId, DescriptionOf(group, runner.Cluster.View.Brokers.GetValueOrDefault(ask.Broker) ?? new(ask.Broker, "", -1)));
            }
            else
            {
                ask.Fail(group.GroupId, group.ErrorCode, group.ErrorMessage);
            }
        }
    }
}
