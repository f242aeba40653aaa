using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration;
using Barnabas.Operations.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Finds what the restore points and the brokers know about a topic's offsets at a time. Immutable.</summary>
internal sealed class TimeCuts(Invocation run, AdminClient admin, IReadOnlyList<TopicState> states, long[] ends)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<TimeCut> AtAsync(long timeMs)
    {
        long nowMs = run.Context.NowMs;
        var spans = (await AskAsync(timeMs).ConfigureAwait(false)).ToLookup(static span => span.Partition);
        return new TimeCut(timeMs, ends.Select(
            (end, partition) => AppendWindow.BetweenPoints(timeMs, states, partition, end, nowMs).Narrow(timeMs, spans[partition])));
    }

    /// <summary>Any broker collects the spans of all, unless it is down or too old. Without spans, more records are uncertain.</summary>
    private async Task<IReadOnlyList<AppendSpan>> AskAsync(long timeMs)
    {
        var query = new HistoryQuery(HistoryKind.Appends, states[^1].Topic.Name) { TimeMs = timeMs };
        var calls = new StatusCalls(admin.Cluster, Timeout, run.Context.Time, run.Cancellation);
        foreach (int broker in admin.Cluster.View.Brokers.Keys)
        {
            var attempt = await calls.AskAsync<DescribeClusterResponse, HistoryReport>(
                broker, ApiKey.DescribeCluster, _ => query.ToRequest(), HistoryReport.Of).ConfigureAwait(false);
            if (attempt.Value is { Error: ErrorCode.None } report)
            {
                return report.Appends;
            }
        }

        return [];
    }
}
