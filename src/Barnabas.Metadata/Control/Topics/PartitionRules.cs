using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>Prepares the change of a partition: who may lead it, and how many replicas it needs in sync. Owned by the controller's loop.</summary>
internal sealed class PartitionRules(ControllerOptions options, LogSurvey survey, ClockEpochs epochs, ElectionLog log)
{
    private const string UncleanLeaderElection = "unclean.leader.election.enable";

    private Shared? _shared;

    /// <inheritdoc cref="PartitionChange.IsSick"/>
    public Func<int, bool> IsSick { get; init; } = static _ => false;

    /// <summary>
    /// A change that keeps everything, except a leader that may no longer lead. <paramref name="isActive"/> decides which brokers count as active; if it is
    /// null, the image does.
    /// </summary>
    public PartitionChange Change(MetadataImage image, TopicImage topic, int partitionId, Func<int, bool>? isActive = null)
    {
        if (!ReferenceEquals(_shared?.Image, image))
        {
            _shared = new Shared(image);
        }

        Shared shared = _shared!;
        isActive ??= shared.IsActive;
        PartitionRegistration partition = topic.Partitions[partitionId];
        var settings = image.Configurations.OfTopic(topic.Name);
        string? minInSync = settings.TryGetValue(DefaultReplicas.MinInSyncKey, out string? own) ? own : shared.MinInSync;
        int configured = int.TryParse(minInSync, out int set) ? set : UnstoredMinInSync(shared, partition);
        string? unclean = settings.TryGetValue(UncleanLeaderElection, out own) ? own : shared.Unclean;
        bool isUncleanEnabled = bool.TryParse(unclean, out bool isOn) ? isOn : options.UncleanLeaderElection;
        return new PartitionChange(topic.Id, partitionId, partition)
        {
            IsAcceptableLeader = broker => isActive(broker) && IsOnline(image, partition, broker),
            IsSick = IsSick,
            DefaultDirectory = shared.DefaultDirectory,
            MetadataVersion = shared.MetadataVersion,
            UsesZooKeeper = image.Features.UsesZooKeeper,
            ElrEnabled = shared.IsElrEnabled,
            ConfiguredMinInSync = configured,
            MinInSyncReplicas = EffectiveMinimum.Of(configured, EffectiveMinimum.FactorOf(partition)),
            Election = isUncleanEnabled ? Election.Unclean : Election.Online,
            MinEpochFromDisk = shared.HasClockEpochs ? epochs.StartEpoch : 0,
            FindCandidates = () => survey.CanCompare(image, partition) ? survey.CandidatesOf(image, topic, partitionId) : null,
            OnUncleanChoice = partition.Replicas.Length > 1
                ? (leader, candidates) => log.Explain(candidates ?? survey.CandidatesOf(image, topic, partitionId), leader)
                : null,
        };
    }

    /// <summary>Eligible replicas rely on the leader's minimum, about which this node's file says nothing.</summary>
    private int UnstoredMinInSync(Shared shared, PartitionRegistration partition) => shared.IsElrEnabled
        ? DefaultReplicas.AssuredMinInSyncOf(partition, shared.Image.Cluster)
        : options.MinInSyncReplicas ?? DefaultReplicas.MinInSyncOf(partition);

    private static bool IsOnline(MetadataImage image, PartitionRegistration partition, int broker) =>
        partition.Replicas.IndexOf(broker) is var index && (index < 0 || image.Cluster.Broker(broker)!.IsOnline(partition.Directories[index]));

    /// <summary>What is the same for all partitions of an image. One decision may change many of them.</summary>
    private sealed class Shared(MetadataImage image)
    {
        public MetadataImage Image { get; } = image;

        public MetadataVersion MetadataVersion { get; } = image.Features.MetadataVersion;

        public bool IsElrEnabled { get; } = image.Features.IsElrEnabled;

        public bool HasClockEpochs { get; } = ClockEpochs.ApplyTo(image);

        public string? MinInSync { get; } = image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(DefaultReplicas.MinInSyncKey);

        public string? Unclean { get; } = image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(UncleanLeaderElection);

        public Func<int, bool> IsActive { get; } = image.Cluster.IsActive;

        public Func<int, Guid> DefaultDirectory => field ??= broker => Image.Cluster.Broker(broker)?.DefaultDirectory ?? KafkaUuid.MigratingDirectory;
    }
}
