using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Status;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The latest events of a topic, a group or a producer, which one broker collects from all nodes. Stateless.</summary>
internal static class WhyApi
{
    public static async Task<object> AskAsync(ApiCall call, TimeProvider time)
    {
        var kind = call["kind"] switch
        {
            "topic" => HistoryKind.Topic,
            "group" => HistoryKind.Group,
            "producer" => HistoryKind.Producer,
            "transaction" => HistoryKind.Transaction,
            "balancer" => HistoryKind.Balancer,
            "disks" => HistoryKind.Disks,
            "changes" => HistoryKind.Changes,
            _ => throw new Refusal("The parameter kind must be topic, group, producer, transaction, balancer, disks or changes."),
        };
        string name = kind is HistoryKind.Balancer or HistoryKind.Disks or HistoryKind.Changes ? "" : call["name"];
        var query = new HistoryQuery(kind, name, call.Number("partition") ?? -1);
        var report = await call.Session.Brokers.HistoryAsync(query) ?? throw new Refusal("This broker keeps no events. Open the console of a Barnabas broker.");
        Failure.ThrowIf(report.Error, report.Error == ErrorCode.InvalidRequest ? "This broker's release does not keep these events." : null);
        var queues = await QueueEvents.FindAsync(call.Admin, query, report, time.GetUtcNow().ToUnixTimeMilliseconds(), call.Aborted);
        bool mayHaveGroups = kind == HistoryKind.Group && await MayHaveGroupsAsync(call.Session.Brokers);
        var (lags, gap) = await PresentState.FindAsync(
            call.Admin, call.StatusAsync, query, places => call.Session.Ages.Watch.LookAsync(places, call.Aborted),
            time.GetUtcNow().ToUnixTimeMilliseconds(), call.Aborted, mayHaveGroups);
        report = await SkipEvents.AddAsync(call.Admin, query, report, time.GetUtcNow().ToUnixTimeMilliseconds(), call.Aborted);
        return new Fields
        {
            ["gaps"] = report.UnknownNodes.Select(static node => $"The events of node {node} are unknown.").Append(gap).OfType<string>(),
            ["events"] = queues.Concat(lags).Concat(report.Events.Reverse())
                .Select(static entry => new Fields
                {
                    ["time"] = entry.TimeMs,
                    ["node"] = entry.NodeId,
                    ["topic"] = entry.Topic,
                    ["partition"] = entry.Partition,
                    ["text"] = entry.Text,
                    ["count"] = entry.Count,
                }),
        };
    }

    private static async Task<bool> MayHaveGroupsAsync(BrokerCalls brokers) => await brokers.Refusals.CallAsync(
        "offsets topic",
        async () => (await brokers.MetadataAsync(["__consumer_offsets"])).Topics[0].ErrorCode,
        static error => error == ErrorCode.TopicAuthorizationFailed) != ErrorCode.UnknownTopicOrPartition;
}
