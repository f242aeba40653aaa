using Barnabas.Broker.History;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Discovery;

/// <summary>Answers a <see cref="HistoryQuery"/> with the events of all brokers. Thread-safe.</summary>
internal sealed class HistoryHandler(NodeHistory history, PeerQuestions peers) : TaggedQuery(ExtensionTags.History)
{
    private const int MaxEvents = 500;
    private const int MaxQueues = 10_000;

    public override ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        HistoryQuery query = HistoryQuery.Of(request)!;
        if (RefusalOf(context, query) is not ErrorCode.None and var refusal)
        {
            return new(new HistoryReport(refusal, [], []).ToResponse());
        }

        Task<IResponse?> answer = AnswerAsync(context, query);
        if (query is { Kind: HistoryKind.Changes, IsLocal: false })
        {
            // This query needs no permission and fetches all changes of all brokers, so a connection gets one at a time.
            context.HoldNextUntil(answer);
        }

        return new(answer);
    }

    /// <summary>A producer id is not a resource, so its events are filtered by their topics instead.</summary>
    private static ErrorCode RefusalOf(RequestContext context, HistoryQuery query) => query.Kind switch
    {
        _ when !Enum.IsDefined(query.Kind) => ErrorCode.InvalidRequest,
        _ when query.IsLocal => context.May(Right.ClusterAction) ? ErrorCode.None : ErrorCode.ClusterAuthorizationFailed,
        HistoryKind.Memory when !context.May(Right.DescribeCluster) => ErrorCode.ClusterAuthorizationFailed,
        HistoryKind.Balancer when !context.May(Right.DescribeCluster) => ErrorCode.ClusterAuthorizationFailed,
        HistoryKind.Disks when !context.May(Right.DescribeCluster) => ErrorCode.ClusterAuthorizationFailed,
        HistoryKind.Topic when !context.May(Right.DescribeTopic, query.Name) => ErrorCode.TopicAuthorizationFailed,
        HistoryKind.Appends when !context.May(Right.ReadTopic, query.Name) => ErrorCode.TopicAuthorizationFailed,
        HistoryKind.Group when !context.May(Right.DescribeGroup, query.Name) => ErrorCode.GroupAuthorizationFailed,
        HistoryKind.Queues when query.Name.Length > 0 && !context.May(Right.DescribeGroup, query.Name) => ErrorCode.GroupAuthorizationFailed,
        HistoryKind.Transaction when !context.May(Right.DescribeTransactionalId, query.Name) => ErrorCode.TransactionalIdAuthorizationFailed,
        _ => ErrorCode.None,
    };

    /// <summary>Every broker reports the controller's decisions, so duplicates are dropped.</summary>
    private static List<HistoryEvent> Newest(IEnumerable<HistoryEvent> events)
    {
        HashSet<HistoryEvent> decisions = [];
        return [.. events.Where(happened => happened.MetadataOffset < 0 || decisions.Add(happened with { TimeMs = 0 })).OrderBy(static happened => happened.TimeMs).TakeLast(MaxEvents)];
    }

    /// <summary>
    /// A share partition belongs to a group and a topic, and needs the right to describe both. The cause of a failing dead letter names the group's
    /// dead-letter topic, which is part of its configuration.
    /// </summary>
    private static IEnumerable<QueueStatus> Visible(RequestContext context, IEnumerable<QueueStatus> queues) =>
        from queue in queues
        where context.Has(Right.DescribeGroup, queue.Group) && context.Has(Right.DescribeTopic, queue.Topic)
        select queue.DeadLetterProblem is null || context.Has(Right.DescribeGroupConfigs, queue.Group)
            ? queue
            : queue with { DeadLetterProblem = "seeing the cause needs the DescribeConfigs permission on the group" };

    private static IEnumerable<HistoryEvent> Visible(RequestContext context, IEnumerable<RecentChanges.RecentChange> changes) =>
        from change in changes
        where change.Rights.TrueForAll(one => context.Has(new Right((AclOperation)one.Operation, (ResourceType)one.ResourceType), one.Name))
        select new HistoryEvent(change.TimeMs, change.NodeId, change.Text);

    private static PeerHistory Read(DescribeClusterResponse response) =>
        new(HistoryReport.Of(response), ExtensionField.Find<RecentChanges>(ExtensionTags.Changes, response.UnknownTaggedFields));

    /// <summary>If there are too many share partitions, those in trouble are kept.</summary>
    private static List<QueueStatus> MostUrgent(IEnumerable<QueueStatus> queues) =>
        [.. queues.OrderByDescending(static queue => (queue.DeadLetterProblem is not null, queue.IsFull, !queue.IsIdle)).Take(MaxQueues)];

    private async Task<IResponse?> AnswerAsync(RequestContext context, HistoryQuery query)
    {
        // A topic may have tens of thousands of events, so they are sorted off the network thread.
        var (events, queues, appends) = await context
            .Offload(() => (Newest(history.Find(query)), MostUrgent(history.FindQueues(query)), history.FindAppends(query)))
            .ConfigureAwait(false);
        var pending = history.FindPendingAsync(query);
        var changes = history.Changes.Find(query);
        List<int> unknown = [];
        var request = (query with { IsLocal = true }).ToRequest();
        foreach (var (id, answer) in query.IsLocal ? [] : peers.Others.Select(id => (id, peers.AskAsync(id, request, Read))).ToList())
        {
            if (await answer.ConfigureAwait(false) is ({ Error: ErrorCode.None } report, var recent))
            {
                events.AddRange(report.Events);
                queues.AddRange(report.Queues);
                appends.AddRange(report.Appends);
                changes.AddRange(recent?.Changes ?? []);
            }
            else
            {
                unknown.Add(id);
            }
        }

        events.AddRange(await pending.ConfigureAwait(false));
        if (!query.IsLocal)
        {
            events.RemoveAll(happened => happened.Topic is { } topic && !context.Has(Right.DescribeTopic, topic));
            events.AddRange(Visible(context, changes));
        }

        events = Newest(events);
        if (query is { Kind: HistoryKind.Topic, IsLocal: false } && !context.Has(Right.DescribeTopicConfigs, query.Name))
        {
            events = events.ConvertAll(TopicEvents.WithoutKeys);
        }

        if (queues.Count > 0 && !query.IsLocal)
        {
            queues = await context.Offload(() => MostUrgent(Visible(context, queues))).ConfigureAwait(false);
        }

        var response = new HistoryReport(ErrorCode.None, events, unknown) { Queues = queues, Appends = appends }.ToResponse();
        if (query.IsLocal && changes.Count > 0)
        {
            // Not among the events, because changes need other permissions.
            response.UnknownTaggedFields!.Insert(0, ExtensionField.Of(ExtensionTags.Changes, new RecentChanges { Changes = changes }));
        }

        return response;
    }

    private sealed record PeerHistory(HistoryReport? Report, RecentChanges? Changes);
}
