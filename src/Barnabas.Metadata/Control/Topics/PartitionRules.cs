using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>Prepares the change of a partition: who may lead it, and how many replicas it needs in sync. Stateless: the image is the state.</summary>
internal sealed class PartitionRules(ControllerOptions options, LogSurvey survey, ClockEpochs epochs)
{
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const string UncleanLeaderElection = "unclean.leader.election.enable";

    /// <inheritdoc cref="PartitionChange.IsSick"/>
    public Func<int, bool> IsSick { get; init; } = static _ => false;

    /// <summary>
    /// A change that keeps everything, except a leader that may no longer lead. <paramref name="isActive"/> decides which brokers count as active; if it is
    /// null, the image does.
    /// </summary>
    public PartitionChange Change(MetadataImage image, TopicImage topic, int partitionId, Func<int, bool>? isActive = null)
    {
        isActive ??= image.Cluster.IsActive;
        PartitionRegistration partition = topic.Partitions[partitionId];
        return new PartitionChange(topic.Id, partitionId, partition)
        {
            IsAcceptableLeader = broker => isActive(broker) && IsOnline(image, partition, broker),
            IsSick = IsSick,
            DefaultDirectory = broker => image.Cluster.Broker(broker)?.DefaultDirectory ?? KafkaUuid.MigratingDirectory,
            MetadataVersion = image.Features.MetadataVersion,
            UsesZooKeeper = image.Features.UsesZooKeeper,
            ElrEnabled = image.Features.IsElrEnabled,
            MinInSyncReplicas = EffectiveMinInSyncReplicas(image, topic.Name, partition),
            Election = IsUncleanElectionEnabled(image, topic.Name) ? Election.Unclean : Election.Online,
            MinEpochFromDisk = epochs.MinEpoch(image),
            FindCandidates = () => survey.CanCompare(image, partition) ? survey.CandidatesOf(image, topic, partitionId) : null,
            OnUncleanChoice = partition.Replicas.Length > 1 ? leader => Explain(image, topic, partitionId, leader) : null,
        };
    }

    private static bool IsOnline(MetadataImage image, PartitionRegistration partition, int broker) =>
        partition.Replicas.IndexOf(broker) is var index && (index < 0 || image.Cluster.Broker(broker)!.IsOnline(partition.Directories[index]));

    private static string? TopicOrCluster(MetadataImage image, string topic, string key) =>
        image.Configurations.OfTopic(topic).GetValueOrDefault(key)
        ?? image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(key);

    private void Explain(MetadataImage image, TopicImage topic, int index, int leader)
    {
        Candidates candidates = survey.CandidatesOf(image, topic, index);
        string elected = $"{topic.Name}-{index} has no replica that is known to be complete. Broker {leader} is elected";
        if (!candidates.Missing.Any() && candidates.Best(topic.Partitions[index].Replicas).Contains(leader))
        {
            options.Inform($"{elected} for having the best log: {candidates.DescribeLogs()}");
        }
        else
        {
            options.Warn($"{elected}, although others may have records that it lacks: {candidates.DescribeLogs()}");
        }
    }

    private int EffectiveMinInSyncReplicas(MetadataImage image, string topic, PartitionRegistration partition)
    {
        string? value = TopicOrCluster(image, topic, MinInSyncReplicas);
        return Math.Min(value is not null && int.TryParse(value, out int set) ? set : options.MinInSyncReplicas, partition.Replicas.Length);
    }

    private bool IsUncleanElectionEnabled(MetadataImage image, string topic)
    {
        string? value = TopicOrCluster(image, topic, UncleanLeaderElection);
        return value is not null && bool.TryParse(value, out bool set) ? set : options.UncleanLeaderElection;
    }
}
