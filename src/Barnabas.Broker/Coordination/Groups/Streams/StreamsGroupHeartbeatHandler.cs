using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>
/// StreamsGroupHeartbeat, with which the threads of a Kafka Streams application join their group and get their tasks (KIP-1071): v1 widens the acceptable
/// recovery lag, and adds the status for missing client tags. Refused if the cluster's <c>streams.version</c> or this broker's configuration does not enable
/// the protocol. Thread-safe.
/// </summary>
internal sealed class StreamsGroupHeartbeatHandler(GroupCoordinator groups, Func<bool> isOffered, StreamsTopicCreation creation)
    : GroupApiHandler<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>
{
    /// <summary>Needs READ on the group, and DESCRIBE on the topics of the topology, which is checked once that is known to be valid.</summary>
    private protected override StreamsGroupHeartbeatResponse? Authorize(RequestContext context, StreamsGroupHeartbeatRequest request) =>
        context.May(Right.ReadGroup, request.GroupId) ? null : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed };

    protected override async Task<StreamsGroupHeartbeatResponse> AnswerAsync(RequestContext context, StreamsGroupHeartbeatRequest request)
    {
        if (!isOffered())
        {
            return new()
            {
                ErrorCode = ErrorCode.UnsupportedVersion,
                ErrorMessage = "Streams groups need the feature streams.version=1, and streams in group.coordinator.rebalance.protocols.",
            };
        }

        if ((StreamsHeartbeatRules.Check(request) ?? CheckTopics(context, request.Topology)) is { } refusal)
        {
            return StreamsHeartbeatResult.ResponseTo(refusal);
        }

        var origin = OriginOf(context);
        var decide = groups.WithinBudget<StreamsHeartbeatResult>(
            context.Connection.MemoryOwner,
            request.GroupId,
            shard => GroupGrowth.By(request, shard, origin),
            (shard, decision, reply) => shard.Streams.Heartbeat(decision, origin, request, reply));
        var answer = await groups.AskAsync(request.GroupId, decide).ConfigureAwait(false);
        if (answer.Response is not var (response, missing))
        {
            return new() { ErrorCode = answer.Error };
        }

        if (missing.Count > 0
            && await creation.CreateAsync(context, request.GroupId, missing, response.HeartbeatIntervalMs).ConfigureAwait(false) is { } failure)
        {
            response.Status!.Single(static status => status.StatusCode == (sbyte)StreamsStatus.MissingInternalTopics).StatusDetail += $"; {failure}";
        }

        return response;
    }

    private static Refusal? CheckTopics(RequestContext context, StreamsGroupHeartbeatRequest.TopologyData? topology)
    {
        if (topology is null)
        {
            return null;
        }

        string[] topics =
        [
            .. topology.Subtopologies
                .SelectMany(static part => part.StateChangelogTopics.Concat(part.RepartitionSourceTopics).Select(static topic => topic.Name)
                    .Concat(part.SourceTopics)
                    .Concat(part.RepartitionSinkTopics))
                .Distinct(StringComparer.Ordinal),
        ];
        string? error = topics
            .Select(static topic => TopicName.IsInternal(topic) ? $"A topology must not use Kafka's internal topic {topic}." : TopicName.Fault(topic))
            .FirstOrDefault(static error => error is not null);
        return error is not null ? new(ErrorCode.StreamsInvalidTopology, error)
            : topics.FirstOrDefault(topic => !context.May(Right.DescribeTopic, topic)) is { } hidden
                ? new(ErrorCode.TopicAuthorizationFailed, $"The client may not describe topic {hidden} of its topology.")
            : null;
    }
}
