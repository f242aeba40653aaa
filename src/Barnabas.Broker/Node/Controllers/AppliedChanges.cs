using System.Collections.Immutable;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Controllers;

/// <summary>Checks whether a broker's metadata reflects a response of the active controller. Rejected parts count as applied. Stateless.</summary>
internal static class AppliedChanges
{
    public static bool Shows(this MetadataImage image, CreateTopicsResponse response) => response.Topics.TrueForAll(topic => topic.ErrorCode switch
    {
        ErrorCode.None when topic.TopicId != Guid.Empty => image.Topics.Find(topic.TopicId) is not null,
        // It may exist because of an earlier attempt by the same client, which wants to use it now.
        ErrorCode.None or ErrorCode.TopicAlreadyExists => image.Topics.Find(topic.Name) is not null,
        _ => true,
    });

    public static bool Shows(this MetadataImage image, DeleteTopicsResponse response) =>
        response.Responses.TrueForAll(topic => topic.ErrorCode != ErrorCode.None
            || (topic.TopicId == Guid.Empty ? image.Topics.Find(topic.Name ?? "") : image.Topics.Find(topic.TopicId)) is null);

    public static bool Shows(this MetadataImage image, CreatePartitionsRequest request, CreatePartitionsResponse response) => response.Results.TrueForAll(
        result => result.ErrorCode != ErrorCode.None
            || image.Topics.Find(result.Name)?.Partitions.Length >= request.Topics.Find(topic => topic.Name == result.Name)?.Count);

    public static bool Shows(this MetadataImage image, AlterConfigsRequest request, AlterConfigsResponse response)
    {
        var answers = response.Responses.ToLookup(static answer => (answer.ResourceType, answer.ResourceName));
        return request.Resources.TrueForAll(resource =>
            answers[(resource.ResourceType, resource.ResourceName)].FirstOrDefault()?.ErrorCode != ErrorCode.None
                || AreAll(ValuesOf(image, resource.ResourceType, resource.ResourceName), resource));
    }

    public static bool Shows(this MetadataImage image, IncrementalAlterConfigsRequest request, IncrementalAlterConfigsResponse response)
    {
        var answers = response.Responses.ToLookup(static answer => (answer.ResourceType, answer.ResourceName));
        return request.Resources.TrueForAll(resource =>
            answers[(resource.ResourceType, resource.ResourceName)].FirstOrDefault()?.ErrorCode != ErrorCode.None
                || resource.Configs.TrueForAll(config => IsAltered(ValuesOf(image, resource.ResourceType, resource.ResourceName), config)));
    }

    public static bool Shows(this MetadataImage image, UpdateFeaturesRequest request, UpdateFeaturesResponse response) =>
        response.ErrorCode != ErrorCode.None || request.FeatureUpdates.TrueForAll(update => image.Features.LevelOf(update.Feature) == update.MaxVersionLevel);

    public static bool Shows(this MetadataImage image, AllocateProducerIdsResponse response) =>
        response.ErrorCode != ErrorCode.None || image.ProducerIds.NextProducerId >= response.ProducerIdStart + response.ProducerIdLen;

    public static bool Shows(this MetadataImage image, BrokerRegistrationRequest request, BrokerRegistrationResponse response) =>
        response.ErrorCode != ErrorCode.None || image.Cluster.Broker(request.BrokerId)?.Epoch >= response.BrokerEpoch;

    public static bool Shows(this MetadataImage image, BrokerHeartbeatRequest request, BrokerHeartbeatResponse response) =>
        response.ErrorCode != ErrorCode.None || response.IsFenced || image.Cluster.Broker(request.BrokerId) is { Fenced: false };

    public static bool Shows(this MetadataImage image, ControllerRegistrationRequest request, ControllerRegistrationResponse response) =>
        response.ErrorCode != ErrorCode.None || image.Cluster.Controllers.GetValueOrDefault(request.ControllerId)?.IncarnationId == request.IncarnationId;

    /// <summary>The broker knew the replicas when it sent the request, so one that is gone or elsewhere has been superseded by a later change.</summary>
    public static bool Shows(this MetadataImage image, int brokerId, AssignReplicasToDirsResponse response) =>
        response.ErrorCode != ErrorCode.None || response.Directories.TrueForAll(directory => directory.Topics.TrueForAll(topic => topic.Partitions.TrueForAll(
            partition => partition.ErrorCode != ErrorCode.None
                || image.Topics.Partition(topic.TopicId, partition.PartitionIndex) is not { } known
                || !known.Replicas.Contains(brokerId)
                || known.DirectoryOf(brokerId) == directory.Id)));

    public static bool Shows(this MetadataImage image, AlterPartitionResponse response) =>
        response.ErrorCode != ErrorCode.None || response.Topics.TrueForAll(topic => topic.Partitions.TrueForAll(
            partition => partition.ErrorCode != ErrorCode.None
                || image.Topics.Partition(topic.TopicId, partition.PartitionIndex) is not { } known
                || known.PartitionEpoch >= partition.PartitionEpoch));

    public static bool Shows(this MetadataImage image, ElectLeadersRequest request, ElectLeadersResponse response) =>
        response.ErrorCode != ErrorCode.None || response.ReplicaElectionResults.TrueForAll(topic => topic.PartitionResult.TrueForAll(
            result => result.ErrorCode != ErrorCode.None
                || (image.Topics.Partition(topic.Topic, result.PartitionId) is { } partition
                    && (request.ElectionType == 0 ? partition.Leader == partition.Replicas[0] : partition.Leader >= 0))));

    public static bool Shows(this MetadataImage image, AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response)
    {
        return response.ErrorCode != ErrorCode.None
            || response.Responses.TrueForAll(topic => topic.Partitions.TrueForAll(result => result.ErrorCode != ErrorCode.None || IsMoving(topic.Name, result.PartitionIndex)));

        bool IsMoving(string topic, int index)
        {
            var target = request.Topics.Find(asked => asked.Name == topic)?.Partitions.Find(asked => asked.PartitionIndex == index)?.Replicas;
            return image.Topics.Partition(topic, index) is { } partition
                && (target is null
                    ? partition is { AddingReplicas.IsEmpty: true, RemovingReplicas.IsEmpty: true }
                    : partition.Replicas.RemoveRange(partition.RemovingReplicas).SequenceEqual(target));
        }
    }

    private static ImmutableSortedDictionary<string, string> ValuesOf(MetadataImage image, sbyte type, string name) =>
        image.Configurations.Of(new((ConfigResourceType)type, name));

    private static bool AreAll(ImmutableSortedDictionary<string, string> values, AlterConfigsRequest.AlterConfigsResource resource) =>
        resource.Configs.TrueForAll(config => values.GetValueOrDefault(config.Name) == config.Value)
        && values.Keys.Except(resource.Configs.Select(static config => config.Name))
            .All(key => OwnKey.Survives((ConfigResourceType)resource.ResourceType, key));

    private static bool IsAltered(ImmutableSortedDictionary<string, string> values, IncrementalAlterConfigsRequest.AlterableConfig config)
    {
        string? value = values.GetValueOrDefault(config.Name);
        return (ConfigOperation)config.ConfigOperation switch
        {
            ConfigOperation.Set => value == config.Value,
            ConfigOperation.Delete => value is null,
            ConfigOperation.Append => ElementsOf(config.Value).All(ElementsOf(value).Contains),
            _ => !ElementsOf(config.Value).Any(ElementsOf(value).Contains),
        };
    }

    private static string[] ElementsOf(string? list) => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);
}
