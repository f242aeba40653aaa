using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Describes topics for one Metadata response. A leader or replica that the client's listener cannot reach is reported as an error, which depends on the
/// version. Immutable.
/// </summary>
internal sealed class TopicMetadata(ListenerView view, short version, Func<string, int>? authorizedOperations)
{
    private const short LastVersionWithoutUnavailableReplicas = 0;
    private const short FirstVersionWithListenerNotFound = 6;

    /// <summary>Returns an earlier description of a partition that is still right, or null.</summary>
    public delegate MetadataResponse.MetadataResponsePartition? KnownPartition(int index, PartitionRegistration partition);

    /// <summary>Returns the oldest version of the request in which topics get the same descriptions as in the given version.</summary>
    public static short OldestEquivalentOf(short version) => version switch
    {
        >= FirstVersionWithListenerNotFound => FirstVersionWithListenerNotFound,
        > LastVersionWithoutUnavailableReplicas => LastVersionWithoutUnavailableReplicas + 1,
        _ => LastVersionWithoutUnavailableReplicas,
    };

    /// <summary>Returns a copy of a shared description, for one user.</summary>
    public static MetadataResponse.MetadataResponseTopic WithOperations(MetadataResponse.MetadataResponseTopic topic, int operations) => new()
    {
        Name = topic.Name,
        TopicId = topic.TopicId,
        IsInternal = topic.IsInternal,
        Partitions = topic.Partitions,
        TopicAuthorizedOperations = operations,
    };

    public MetadataResponse.MetadataResponseTopic Of(TopicImage topic) =>
        Describe(topic, new List<MetadataResponse.MetadataResponsePartition>(topic.Partitions.Length), known: null);

    /// <summary>Returns a description for many responses, whose partitions are encoded only once for each version.</summary>
    public MetadataResponse.MetadataResponseTopic Shared(TopicImage topic, KnownPartition known) =>
        Describe(topic, new FrozenList<MetadataResponse.MetadataResponsePartition>(topic.Partitions.Length), known);

    public MetadataResponse.MetadataResponseTopic Missing(string name, ErrorCode error) => new()
    {
        ErrorCode = error,
        Name = name,
        IsInternal = TopicName.IsInternal(name),
        TopicAuthorizedOperations = error == ErrorCode.TopicAuthorizationFailed ? AuthorizedOperations.NotAsked : OperationsOn(name),
    };

    private MetadataResponse.MetadataResponseTopic Describe(
        TopicImage topic, List<MetadataResponse.MetadataResponsePartition> partitions, KnownPartition? known)
    {
        for (int index = 0; index < topic.Partitions.Length; index++)
        {
            PartitionRegistration partition = topic.Partitions[index];
            partitions.Add(known?.Invoke(index, partition) ?? Of(index, partition));
        }

        return new()
        {
            Name = topic.Name,
            TopicId = topic.Id,
            IsInternal = TopicName.IsInternal(topic.Name),
            Partitions = partitions,
            TopicAuthorizedOperations = OperationsOn(topic.Name),
        };
    }

    private int OperationsOn(string topic) => authorizedOperations?.Invoke(topic) ?? AuthorizedOperations.NotAsked;

    private MetadataResponse.MetadataResponsePartition Of(int index, PartitionRegistration partition)
    {
        bool isLeaderAlive = view.IsAlive(partition.Leader);
        var response = new MetadataResponse.MetadataResponsePartition
        {
            PartitionIndex = index,
            LeaderId = isLeaderAlive ? partition.Leader : PartitionRegistration.NoLeader,
            LeaderEpoch = partition.LeaderEpoch,
            OfflineReplicas = view.OfflineReplicas(partition),
        };
        if (version <= LastVersionWithoutUnavailableReplicas)
        {
            response.ReplicaNodes = view.AliveAmong(partition.Replicas);
            response.IsrNodes = view.AliveAmong(partition.Isr);
        }
        else
        {
            response.ReplicaNodes = [.. partition.Replicas];
            response.IsrNodes = partition.Isr.SequenceEqual(partition.Replicas) ? response.ReplicaNodes : [.. partition.Isr];
        }

        response.ErrorCode = ErrorOf(partition, isLeaderAlive, response);
        return response;
    }

    private ErrorCode ErrorOf(PartitionRegistration partition, bool isLeaderAlive, MetadataResponse.MetadataResponsePartition response)
    {
        if (!isLeaderAlive)
        {
            return version >= FirstVersionWithListenerNotFound && view.IsRegistered(partition.Leader)
                ? ErrorCode.ListenerNotFound
                : ErrorCode.LeaderNotAvailable;
        }

        return response.ReplicaNodes.Count < partition.Replicas.Length || response.IsrNodes.Count < partition.Isr.Length
            ? ErrorCode.ReplicaNotAvailable
            : ErrorCode.None;
    }
}
