using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.ZooKeeperMode;

/// <summary>Passes requests to the <see cref="Controlling.ZnodeController"/>. Thread-safe.</summary>
/// <param name="loop">The loop that runs the controller.</param>
/// <param name="applied">The metadata that this broker has applied.</param>
/// <param name="needsControl">Whether only the elected controller may answer, even if nothing changes.</param>
internal sealed class ZnodeDecisions(BrokerLoop loop, MetadataWaitList applied, bool needsControl) : IDecisionLoop
{
    /// <summary>The change is stored by then, so a controller or a replica that is down delays the response but does not fail it.</summary>
    private static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(3);

    public MetadataImage Image => loop.Feed.Image;

    public async Task<TReply> SubmitAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide)
    {
        var result = await loop.RunAsync(() => loop.Control.DecideAsync(decide, needsControl)).ConfigureAwait(false);
        await applied.WaitAsync(image => result.Records.All(record => IsCarriedOut(image, record.Message)), ApplyTimeout).ConfigureAwait(false);
        return result.Reply;
    }

    /// <summary>A client expects to use a new partition at once, and to reuse the name of a deleted topic.</summary>
    private bool IsCarriedOut(MetadataImage image, IMetadataRecord record) => record switch
    {
        PartitionRecord created => image.Topics.Partition(created.TopicId, created.PartitionId)?.PartitionEpoch != TopicZnodes.NoEpoch,
        RemoveTopicRecord removed => !loop.Store.Reader.Topics.Deleting.Values.Any(topic => topic.Id == removed.TopicId),
        _ => true,
    };
}
