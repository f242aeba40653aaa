using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Detects that the cluster has fenced a broker. A broker that is cut off from the others does not know it, and responds to fetches and heartbeats without an
/// error, so to its consumers it looks like the leader of an idle topic. This class requests only the list of brokers, which is cheap however many topics there
/// are, and refreshes the metadata if one is missing. Owned by the consumer's loop.
/// </summary>
internal sealed class FencedBrokerDetector(BrokerLinks links, MetadataLoop metadata, TimeProvider time, ILogger logger)
{
    private const long IntervalMs = 5_000;

    private long _dueMs = time.MonotonicMs + IntervalMs;
    private int? _lastAsked;

    /// <summary>Starts a check, or returns null if none is due. There is no timer, because the responses to the caller's fetches keep waking it.</summary>
    public Task? CheckIfDue(CancellationToken cancellation)
    {
        if (metadata.View is not { Brokers.Count: > 1 } view || time.MonotonicMs < _dueMs)
        {
            return null;
        }

        // Not the same broker twice in a row, because it may be the one that is cut off.
        BrokerLink? link = links.LeastLoaded(view, _lastAsked);
        (_dueMs, _lastAsked) = (time.MonotonicMs + IntervalMs, link?.Node.Id);
        return link is null ? null : CompareAsync(view, link, cancellation);
    }

    private async Task CompareAsync(ClusterView view, BrokerLink link, CancellationToken cancellation)
    {
        try
        {
            using var answer = await link.AskAsync(ApiKey.DescribeCluster, static _ => new DescribeClusterRequest(), cancellation).ConfigureAwait(false);
            if (answer.Response.ErrorCode != ErrorCode.None)
            {
                throw new KafkaException(answer.Response.ErrorCode);
            }

            foreach (int fenced in view.Brokers.Keys.Except(answer.Response.Brokers.Select(static broker => broker.BrokerId)))
            {
                metadata.Suspect(fenced);
                metadata.RequestUpdate();
            }
        }
        catch (Exception e) when (e is KafkaException or ProtocolException)
        {
            ClusterLog.NoBrokerList(logger, link.Node, e.Message);
        }
    }
}
