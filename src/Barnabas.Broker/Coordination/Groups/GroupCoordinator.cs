using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Records;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Groups;

/// <summary>The group coordinators of this broker, which keep their records in <c>__consumer_offsets</c>.</summary>
internal sealed class GroupCoordinator : HostedCoordinator<GroupShard>
{
    private readonly BrokerGroupConfiguration _groupConfiguration;
    private MetadataTopicCatalog _topics = MetadataTopicCatalog.Empty;
    private volatile bool _hasConsumerFeature;
    private volatile bool _hasShareFeature;

    public GroupCoordinator(
        int brokerId,
        PartitionTable partitions,
        CurrentConfiguration configuration,
        IShareGroupHost shareHost,
        Threads threads,
        TimeProvider time,
        Random random,
        ILoggerFactory logging,
        Action<GroupEvent> onEvent)
        : base(brokerId, TopicName.ConsumerOffsets, partitions, () => configuration.Value.OffsetsTopicNumPartitions)
    {
        _groupConfiguration = new(configuration);
        var logger = logging.CreateLogger<GroupCoordinator>();
        var settings = configuration.Value;
        Runtime = new(
            _ => new(_groupConfiguration, new Random(random.Next()), new GroupEvents(logger, onEvent), shareHost),
            GroupRecordTypes.Codec,
            new()
            {
                LoadBufferSize = settings.OffsetsLoadBufferSize,
                CommitTimeoutMs = settings.OffsetsCommitTimeoutMs,
                Compression = (CompressionCodec)settings.OffsetsTopicCompressionCodec,
                RunElsewhere = threads.Pool("group coordinator", () => settings.GroupCoordinatorThreads),
                Answers = threads,
            },
            time,
            logger);
    }

    /// <summary>Whether members may use the consumer protocol, which both the cluster's features and this broker's configuration must enable.</summary>
    public bool OffersConsumerProtocol => _hasConsumerFeature && _groupConfiguration.Broker.OffersConsumer;

    /// <summary>As in Kafka 4.2 and later, only the cluster's features decide this, not <c>group.coordinator.rebalance.protocols</c>.</summary>
    public bool OffersShareGroups => _hasShareFeature;

    protected override CoordinatorRuntime<GroupShard> Runtime { get; }

    protected override void Apply(MetadataChange change)
    {
        _groupConfiguration.OnMetadataChange(change);
        _hasConsumerFeature = change.Image.Features.LevelOf(FeatureName.GroupVersion) >= 1;
        _hasShareFeature = change.Image.Features.LevelOf(FeatureName.ShareVersion) >= 1;
        if (_topics.Apply(change) is { } next)
        {
            _topics = next.Catalog;
            Runtime.ChangeTopics(next.Change);
        }
    }
}
