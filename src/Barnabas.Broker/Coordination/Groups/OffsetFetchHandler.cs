using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using OffsetFetchRequestGroup = Barnabas.Protocol.Messages.OffsetFetchRequest.OffsetFetchRequestGroup;
using OffsetFetchResponseGroup = Barnabas.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponseGroup;
using OffsetFetchResponseTopics = Barnabas.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponseTopics;

namespace Barnabas.Broker.Groups;

/// <summary>
/// OffsetFetch: v0 comes from clients without group membership (Kafka kept their offsets in ZooKeeper); v2 can request all partitions, and adds an error for
/// the whole request; v3 adds throttling; v5 leader epochs (KIP-320); v7 can request offsets that no open transaction can change (KIP-447); v8 takes many
/// groups (KIP-709); v9 adds the requesting member (KIP-848); v10 topic ids. Thread-safe.
/// </summary>
internal sealed class OffsetFetchHandler(GroupCoordinator groups, EmptyPartitions empty, Func<MetadataImage> image)
    : GroupApiHandler<OffsetFetchRequest, OffsetFetchResponse>
{
    private const short FirstVersionWithErrorOfAll = 2;
    private const short FirstVersionWithManyGroups = 8;
    private const short FirstVersionWithTopicIds = 10;
    private const long NoOffset = -1;

    /// <summary>Needs DESCRIBE on each group and topic, which is checked with the group. A list of all offsets leaves the other topics out.</summary>
    private protected override OffsetFetchResponse? Authorize(RequestContext context, OffsetFetchRequest request) => null;

    protected override async Task<OffsetFetchResponse> AnswerAsync(RequestContext context, OffsetFetchRequest request)
    {
        if (context.ApiVersion >= FirstVersionWithManyGroups)
        {
            return new() { Groups = await FetchAsync(context, request.Groups, request.RequireStable).ConfigureAwait(false) };
        }

        var only = (await FetchAsync(context, [OnlyGroupOf(request)], request.RequireStable).ConfigureAwait(false))[0];
        return new()
        {
            ErrorCode = context.ApiVersion >= FirstVersionWithErrorOfAll ? only.ErrorCode : ErrorCode.None,
            Topics = only.Topics.ConvertAll(static topic => new OffsetFetchResponse.OffsetFetchResponseTopic
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(static partition => new OffsetFetchResponse.OffsetFetchResponsePartition
                {
                    PartitionIndex = partition.PartitionIndex,
                    CommittedOffset = partition.CommittedOffset,
                    CommittedLeaderEpoch = partition.CommittedLeaderEpoch,
                    Metadata = partition.Metadata,
                    ErrorCode = partition.ErrorCode,
                }),
            }),
        };
    }

    private async Task<List<OffsetFetchResponseGroup>> FetchAsync(RequestContext context, List<OffsetFetchRequestGroup> requested, bool requireStable)
    {
        var questions = requested.ConvertAll(group => Screen(context, group));
        var answers = await GroupsByPartition.AskAsync<Question, List<OffsetFetchResponseGroup>, OffsetFetchResponseGroup>(
            groups,
            context.Memory,
            questions,
            static question => question.Group.GroupId,
            static (shard, question) => question.Group.Topics is null ? GroupSizes.OfFetchedOffsets(shard, question.Group.GroupId) : 0,
            static question => question.IsAllowed,
            (shard, decision, some, reply) => decision.Reply(reply, [.. some.Select(question => shard.Offsets.Fetch(question.Group, requireStable, TopicIdOf))]),
            static answers => answers,
            static (_, error) => new() { ErrorCode = OfClients(error) }).ConfigureAwait(false);
        await Task.WhenAll(answers.Select(answer => empty.OnFetchedAsync(context, answer))).ConfigureAwait(false);
        for (int i = 0; i < answers.Count; i++)
        {
            answers[i] = Complete(context, questions[i], answers[i]);
        }

        return answers;
    }

    /// <summary>Commits take their ids from the image too. The coordinator's catalog follows it a moment later.</summary>
    private Guid TopicIdOf(string name) => image().Topics.Find(name)?.Id ?? Guid.Empty;

    /// <summary>Removes the topics that the coordinator does not need to see from the request.</summary>
    private Question Screen(RequestContext context, OffsetFetchRequestGroup group)
    {
        bool isAllowed = context.May(Right.DescribeGroup, group.GroupId);
        if (!isAllowed || group.Topics is null)
        {
            return new(group, isAllowed, [], []);
        }

        var unknown = context.ApiVersion >= FirstVersionWithTopicIds ? TakeUnknown(group) : [];
        return new(group, isAllowed, unknown, context.TakeRefused(group.Topics, Right.DescribeTopic, static topic => topic.Name));
    }

    private OffsetFetchResponseGroup Complete(RequestContext context, Question question, OffsetFetchResponseGroup answer)
    {
        var group = question.Group;
        if (answer.ErrorCode != ErrorCode.None)
        {
            group.Topics?.AddRange(question.Forbidden);
            return Refused(context.ApiVersion, group, answer.ErrorCode);
        }

        if (group.Topics is not null)
        {
            answer.Topics.AddRange(question.Unknown);
            answer.Topics.AddRange(question.Forbidden.Select(static topic => Refused(topic, ErrorCode.TopicAuthorizationFailed)));
            return answer;
        }

        if (context.Authorizer is not null)
        {
            answer.Topics = answer.Topics.FindAll(topic => context.Has(Right.DescribeTopic, topic.Name));
        }

        if (context.ApiVersion >= FirstVersionWithTopicIds)
        {
            answer.Topics = WithIds(answer.Topics);
        }

        return answer;
    }

    /// <summary>Clients before 3.9 do not expect COORDINATOR_NOT_AVAILABLE here. NOT_COORDINATOR also makes them look for the coordinator again.</summary>
    private static ErrorCode OfClients(ErrorCode error) => error == ErrorCode.CoordinatorNotAvailable ? ErrorCode.NotCoordinator : error;

    private static OffsetFetchRequestGroup OnlyGroupOf(OffsetFetchRequest request) => new()
    {
        GroupId = request.GroupId,
        Topics = request.Topics?.ConvertAll(static topic => new OffsetFetchRequest.OffsetFetchRequestTopics { Name = topic.Name, PartitionIndexes = topic.PartitionIndexes }),
    };

    /// <summary>Fills in the names of topics that are requested by id. Removes unknown topics from the request, and returns errors for them.</summary>
    private List<OffsetFetchResponseTopics> TakeUnknown(OffsetFetchRequestGroup group)
    {
        var current = image();
        foreach (var topic in group.Topics!)
        {
            topic.Name = current.Topics.Find(topic.TopicId)?.Name ?? "";
        }

        var unknown = group.Topics.FindAll(static topic => topic.Name.Length == 0);
        group.Topics.RemoveAll(static topic => topic.Name.Length == 0);
        return unknown.ConvertAll(static topic => Refused(topic, ErrorCode.UnknownTopicId));
    }

    /// <summary>Fills in the topic ids. Deleted topics have none, so they are left out.</summary>
    private List<OffsetFetchResponseTopics> WithIds(List<OffsetFetchResponseTopics> topics)
    {
        var current = image();
        foreach (var topic in topics)
        {
            topic.TopicId = current.Topics.Find(topic.Name)?.Id ?? Guid.Empty;
        }

        return topics.FindAll(static topic => topic.TopicId != Guid.Empty);
    }

    /// <summary>Older versions have no error for the whole request, so they report it for each partition.</summary>
    private static OffsetFetchResponseGroup Refused(short version, OffsetFetchRequestGroup group, ErrorCode error) => new()
    {
        GroupId = group.GroupId,
        ErrorCode = error,
        Topics = version < FirstVersionWithErrorOfAll && group.Topics is { } topics ? topics.ConvertAll(topic => Refused(topic, error)) : [],
    };

    private static OffsetFetchResponseTopics Refused(OffsetFetchRequest.OffsetFetchRequestTopics topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        TopicId = topic.TopicId,
        Partitions = topic.PartitionIndexes.ConvertAll(index => new OffsetFetchResponse.OffsetFetchResponsePartitions
        {
            PartitionIndex = index,
            CommittedOffset = NoOffset,
            ErrorCode = error,
        }),
    };

    private sealed record Question(
        OffsetFetchRequestGroup Group, bool IsAllowed, IReadOnlyList<OffsetFetchResponseTopics> Unknown, IReadOnlyList<OffsetFetchRequest.OffsetFetchRequestTopics> Forbidden);
}
