using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>
/// One term of this broker as the controller: elects partition leaders, serves the requests that tools make through znodes, and updates the brokers. Owned by
/// the <see cref="BrokerLoop"/>.
/// </summary>
internal sealed class ZnodeTerm(ZnodeController control, ZnodeStore store, int election, BrokerUpdaters updaters, ILogger logger) : IAsyncDisposable
{
    private readonly ControllerClaim _claim = store.Reader.Controller;
    private readonly int _epoch = store.Reader.ControllerEpoch;
    private readonly ToolRequests _tools = new(control, store, election, logger);
    private readonly NotificationPurge _purge = new(store.Session);

    /// <summary>The epochs of the brokers that have announced their shutdown.</summary>
    private readonly Dictionary<int, long> _leaving = [];

    /// <summary>The last image whose partitions were reconciled with its brokers.</summary>
    private MetadataImage? _repaired;

    public int Election => election;

    /// <summary>The metadata, with what only the controller knows: which brokers are shutting down, and which replicas are on failed disks.</summary>
    public MetadataImage Image
    {
        get
        {
            MetadataImage image = store.Reader.Image;
            VersionedRecord[] known = [.. LeavingBrokers(image).Concat(LostReplicas(image)).Select(static record => new VersionedRecord(record, 0))];
            return known.Length == 0 ? image : image.After(known);
        }
    }

    public async Task StepAsync(long nowMs)
    {
        await ApplyAllChangesAsync().ConfigureAwait(false);
        if (await _tools.ServeAsync(updaters, nowMs).ConfigureAwait(false)
            || (await control.DecideAsync(static (controller, context) => controller.ElectLeadersWhenDue(context)).ConfigureAwait(false)).Reply
            || (await control.DecideAsync(static (controller, context) => controller.RemoveExpiredTokensWhenDue(context)).ConfigureAwait(false)).Reply)
        {
            await ApplyAllChangesAsync().ConfigureAwait(false);
        }

        await _purge.RunWhenDueAsync(nowMs).ConfigureAwait(false);
    }

    /// <summary>Takes a broker out of all ISRs that have another member, and keeps it out until it registers again.</summary>
    public async Task<ErrorCode> ShutDownAsync(int brokerId, long brokerEpoch)
    {
        if (store.Reader.Image.Cluster.Broker(brokerId) is not { } broker)
        {
            return ErrorCode.BrokerNotAvailable;
        }

        if (brokerEpoch >= 0 && brokerEpoch < broker.Epoch)
        {
            return ErrorCode.StaleBrokerEpoch;
        }

        _leaving[brokerId] = broker.Epoch;
        await ApplyAllChangesAsync().ConfigureAwait(false);
        return ErrorCode.None;
    }

    public ValueTask DisposeAsync() => updaters.DisposeAsync();

    /// <summary>
    /// Reading a write back may reveal more changes, so this repeats until there are none. A broker must not be sent the partition states from before its
    /// restart.
    /// </summary>
    private async Task ApplyAllChangesAsync()
    {
        ControllerResult<MetadataImage> repair;
        do
        {
            repair = await control.DecideAsync((controller, _) => Repair(controller)).ConfigureAwait(false);
            _repaired = repair.Reply;
        }
        while (repair.Records.Count > 0);

        updaters.Send(new(_claim, _epoch, _repaired) { Deleting = store.Reader.Topics.Deleting }, _repaired.Cluster.Brokers.Values);
    }

    private ControllerResult<MetadataImage> Repair(Controller controller)
    {
        MetadataImage image = controller.Image;
        return new(controller.Repairs.Repair(image, Unsettled(image), HasRestarted, isTakeover: _repaired is null), image);
    }

    /// <summary>Settings count too, because they may allow an unclean election.</summary>
    private IEnumerable<TopicImage> Unsettled(MetadataImage image)
    {
        MetadataImage last = _repaired ?? MetadataImage.Empty;
        ConfigResource[] settings = [.. ImageDifference.TouchedResources(last.Configurations, image.Configurations)];
        return ImageDifference.HaveSameBrokers(last.Cluster, image.Cluster) && !settings.Contains(ConfigResource.ClusterDefault)
            ? ImageDifference.TouchedTopics(last.Topics, image.Topics).Union(settings.Select(resource => image.Topics.Find(resource.Name)).OfType<TopicImage>())
            : ImageDifference.TouchedTopics(TopicsImage.Empty, image.Topics);
    }

    private bool HasRestarted(TopicImage topic, int partition, BrokerRegistration broker) =>
        _repaired is null ? store.HasRestarted(topic, partition, broker) : _repaired.Cluster.Broker(broker.Id)?.Epoch != broker.Epoch;

    private IEnumerable<IMetadataRecord> LeavingBrokers(MetadataImage image) => _leaving.Where(broker => image.Cluster.Broker(broker.Key)?.Epoch == broker.Value)
        .Select(static broker => new BrokerRegistrationChangeRecord { BrokerId = broker.Key, BrokerEpoch = broker.Value, InControlledShutdown = 1 });

    private IEnumerable<IMetadataRecord> LostReplicas(MetadataImage image) =>
        from lost in updaters.LostReplicas(image.Cluster)
        let partition = image.Topics.Partition(lost.Key.TopicId, lost.Key.Partition)
        where partition is not null
        select (partition with { Directories = [.. partition.Replicas.Select(id => lost.Contains(id) ? KafkaUuid.LostDirectory : KafkaUuid.MigratingDirectory)] })
            .ToRecord(lost.Key.TopicId, lost.Key.Partition, image.Features.MetadataVersion);
}
