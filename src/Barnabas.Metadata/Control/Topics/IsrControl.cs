using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>Decides on the in-sync replicas that the leaders of partitions report (AlterPartition, KIP-497). Stateless: the image is the state.</summary>
internal sealed class IsrControl(PartitionRules rules)
{
    /// <summary>Brokers that do not know the epoch of a replica's broker send this.</summary>
    private const long AnyEpoch = -1;

    public ControllerResult<AlterPartitionResponse> Alter(MetadataImage image, AlterPartitionRequest request)
    {
        if (image.Cluster.Broker(request.BrokerId)?.Epoch != request.BrokerEpoch)
        {
            return ControllerResults.Reply(new AlterPartitionResponse { ErrorCode = ErrorCode.StaleBrokerEpoch });
        }

        var records = new List<VersionedRecord>();
        var response = new AlterPartitionResponse();
        foreach (AlterPartitionRequest.TopicData asked in request.Topics)
        {
            TopicImage? topic = image.Topics.Find(asked.TopicId);
            response.Topics.Add(new()
            {
                TopicId = asked.TopicId,
                Partitions = asked.Partitions.ConvertAll(partition =>
                    topic is null ? Failure(partition.PartitionIndex, ErrorCode.UnknownTopicId) : Alter(image, topic, request.BrokerId, partition, records)),
            });
        }

        return ControllerResults.Of(records, response);
    }

    private static AlterPartitionResponse.PartitionData Failure(int partition, ErrorCode error) => new() { PartitionIndex = partition, ErrorCode = error };

    private static AlterPartitionResponse.PartitionData Success(int index, PartitionRegistration partition) => new()
    {
        PartitionIndex = index,
        LeaderId = partition.Leader,
        LeaderEpoch = partition.LeaderEpoch,
        Isr = [.. partition.Isr],
        LeaderRecoveryState = partition.LeaderRecoveryState,
        PartitionEpoch = partition.PartitionEpoch,
    };

    private static bool IsRepetition(PartitionRegistration partition, int brokerId, AlterPartitionRequest.PartitionData asked) =>
        (brokerId, asked.LeaderEpoch, asked.LeaderRecoveryState) == (partition.Leader, partition.LeaderEpoch, partition.LeaderRecoveryState)
        && asked.PartitionEpoch < partition.PartitionEpoch && partition.Isr.ToHashSet().SetEquals(asked.NewIsrWithEpochs.Select(static replica => replica.BrokerId));

    private static ErrorCode Check(MetadataImage image, PartitionRegistration partition, int brokerId, AlterPartitionRequest.PartitionData asked)
    {
        if (asked.LeaderEpoch > partition.LeaderEpoch || asked.PartitionEpoch > partition.PartitionEpoch)
        {
            // The broker has read more of the metadata log than this node, so this node is probably no longer the active controller.
            return ErrorCode.NotController;
        }

        if (asked.LeaderEpoch < partition.LeaderEpoch)
        {
            return ErrorCode.FencedLeaderEpoch;
        }

        if (brokerId != partition.Leader)
        {
            return ErrorCode.InvalidRequest;
        }

        if (asked.PartitionEpoch < partition.PartitionEpoch)
        {
            return ErrorCode.InvalidUpdateVersion;
        }

        return IsValid(partition, asked) ? CheckBrokers(image, partition, asked) : ErrorCode.InvalidRequest;
    }

    private static bool IsValid(PartitionRegistration partition, AlterPartitionRequest.PartitionData asked)
    {
        int[] isr = [.. asked.NewIsrWithEpochs.Select(static replica => replica.BrokerId)];
        return isr.Distinct().Count() == isr.Length
            && Array.TrueForAll(isr, replica => partition.Replicas.Contains(replica))
            && isr.Contains(partition.Leader)
            && asked.LeaderRecoveryState switch
            {
                PartitionRegistration.Recovered => true,
                // Until the leader has recovered, it is unknown what the followers should contain.
                PartitionRegistration.Recovering => isr.Length == 1 && partition.LeaderRecoveryState == PartitionRegistration.Recovering,
                _ => false,
            };
    }

    /// <summary>To the leader of an idle partition, a follower on a failed disk looks caught up.</summary>
    private static ErrorCode CheckBrokers(MetadataImage image, PartitionRegistration partition, AlterPartitionRequest.PartitionData asked) =>
        asked.NewIsrWithEpochs.TrueForAll(replica =>
            image.Cluster.IsActive(replica.BrokerId)
            && (partition.Isr.Contains(replica.BrokerId) || image.Cluster.Broker(replica.BrokerId)!.IsOnline(partition.DirectoryOf(replica.BrokerId)))
            && (replica.BrokerEpoch == AnyEpoch || replica.BrokerEpoch == image.Cluster.Broker(replica.BrokerId)!.Epoch))
            ? ErrorCode.None
            : ErrorCode.IneligibleReplica;

    /// <summary>
    /// After a refusal the leader commits without the replica that it wanted to add. A delayed copy of the request, from an attempt that timed out, must then not
    /// succeed once that replica is eligible again, and a new partition epoch sees to that. Apache Kafka's brokers in ZooKeeper mode would never learn of it.
    /// </summary>
    private static bool NeedsNewEpoch(MetadataImage image, PartitionRegistration partition, AlterPartitionRequest.PartitionData asked) =>
        image.Features.Migration is MigrationState.None or MigrationState.Final
        && asked.NewIsrWithEpochs.Exists(replica => !partition.Isr.Contains(replica.BrokerId));

    /// <summary>
    /// In ZooKeeper, a replica can be removed by hand, which changes no epoch. A leader that has proposed it commits
    /// nothing without it until a new epoch has voided the proposal.
    /// </summary>
    private static bool WaitsForRemovedReplica(
        MetadataImage image, PartitionRegistration partition, int brokerId, AlterPartitionRequest.PartitionData asked) =>
        image.Features.UsesZooKeeper
        && (brokerId, asked.LeaderEpoch, asked.PartitionEpoch) == (partition.Leader, partition.LeaderEpoch, partition.PartitionEpoch)
        && asked.NewIsrWithEpochs.Exists(replica => !partition.Replicas.Contains(replica.BrokerId));

    private AlterPartitionResponse.PartitionData Alter(
        MetadataImage image, TopicImage topic, int brokerId, AlterPartitionRequest.PartitionData asked, List<VersionedRecord> records)
    {
        if (topic.Partition(asked.PartitionIndex) is not { } partition)
        {
            return Failure(asked.PartitionIndex, ErrorCode.UnknownTopicOrPartition);
        }

        // In ZooKeeper mode, Apache Kafka's leaders learn their ISR only from the reply, so a request whose reply was lost has to succeed again.
        if (image.Features.Migration == MigrationState.ZooKeeper && IsRepetition(partition, brokerId, asked))
        {
            return Success(asked.PartitionIndex, partition);
        }

        if (Check(image, partition, brokerId, asked) is not ErrorCode.None and var error)
        {
            if (error == ErrorCode.IneligibleReplica && NeedsNewEpoch(image, partition, asked))
            {
                records.Add(new(
                    new PartitionChangeRecord { TopicId = topic.Id, PartitionId = asked.PartitionIndex, Isr = [.. partition.Isr] },
                    image.Features.MetadataVersion.PartitionChangeRecordVersion));
            }
            else if (WaitsForRemovedReplica(image, partition, brokerId, asked))
            {
                records.Add(new(
                    new PartitionChangeRecord { TopicId = topic.Id, PartitionId = asked.PartitionIndex, Leader = partition.Leader },
                    image.Features.MetadataVersion.PartitionChangeRecordVersion));
            }

            return Failure(asked.PartitionIndex, error);
        }

        PartitionChange change = rules.Change(image, topic, asked.PartitionIndex);
        change.Isr = [.. asked.NewIsrWithEpochs.Select(static replica => replica.BrokerId)];
        change.IsProposal = true;
        change.LeaderRecoveryState = asked.LeaderRecoveryState;
        if (change.Build() is { } record)
        {
            records.Add(record);
            partition = change.Result;
        }

        // The new ISR can complete a reassignment that removes the leader's replica. The change still takes effect.
        return partition.Leader != brokerId ? Failure(asked.PartitionIndex, ErrorCode.NewLeaderElected) : Success(asked.PartitionIndex, partition);
    }
}
