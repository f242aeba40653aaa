using Barnabas.Client.Administration.Calls;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The latest events of a topic, a group or a producer, which one broker collects from all nodes. Stateless.</summary>
internal static class WhyApi
{
    public static async Task<object> AskAsync(ApiCall call)
    {
        var kind = call["kind"] switch
        {
            "topic" => HistoryKind.Topic,
            "group" => HistoryKind.Group,
            "producer" => HistoryKind.Producer,
            "transaction" => HistoryKind.Transaction,
            _ => throw new Refusal("The parameter kind must be topic, group, producer or transaction."),
        };
        var brokers = call.Session.Brokers;
        using var answer = await brokers.AskAsync(await brokers.NearestAsync(), new HistoryQuery(kind, call["name"], call.Number("partition") ?? -1).ToRequest(), short.MaxValue);
        var report = HistoryReport.Of(answer.Response) ?? throw new Refusal("This broker keeps no events. Open the console of a Barnabas broker.");
        Failure.ThrowIf(report.Error);
        return new
        {
            gaps = report.UnknownNodes.Select(static node => $"The events of node {node} are unknown."),
            events = report.Events.Select(static entry => new { time = entry.TimeMs, node = entry.NodeId, entry.Topic, entry.Partition, entry.Text, entry.Count }).Reverse(),
        };
    }
}
