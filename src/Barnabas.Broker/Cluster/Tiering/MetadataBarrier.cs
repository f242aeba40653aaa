using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Modes;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tiering;

/// <summary>Gets metadata that is no older than the call, for a decision that cannot be taken back. Thread-safe.</summary>
internal sealed class MetadataBarrier(QuorumMetadata cluster, NodeTasks tasks)
{
    private const int MaxWaits = 50;

    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(100);

    /// <summary>The metadata that this node has now, however old it is.</summary>
    public MetadataImage Known => cluster.Image;

    /// <summary>Returns null if no controller responds, or this node does not catch up in a few seconds.</summary>
    public async Task<MetadataImage?> LatestAsync()
    {
        long committed = await HighWatermarkAsync().ConfigureAwait(false);
        for (int i = 0; i < MaxWaits && committed > 0; i++)
        {
            if (cluster.AppliedEnd >= committed)
            {
                return cluster.Image;
            }

            await tasks.DelayAsync(Wait).ConfigureAwait(false);
        }

        return null;
    }

    private async Task<long> HighWatermarkAsync()
    {
        // Only the leader describes the voters.
        if (cluster.Quorum is { Voters.Count: > 0 } led)
        {
            return led.HighWatermark;
        }

        var request = new DescribeQuorumRequest { Topics = [new() { TopicName = TopicName.ClusterMetadata, Partitions = [new()] }] };
        try
        {
            var response = await cluster.Controllers.AskAsync(ApiKey.DescribeQuorum, _ => request, tasks.Stopping).ConfigureAwait(false);
            return response.Topics is [{ Partitions: [{ ErrorCode: ErrorCode.None } quorum] }] ? quorum.HighWatermark : -1;
        }
        catch (ControllerUnavailableException)
        {
            return -1;
        }
    }
}
