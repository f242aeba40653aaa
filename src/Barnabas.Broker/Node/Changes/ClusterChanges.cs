using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of replicas, leaders, features and nodes. Stateless.</summary>
internal static class ClusterChanges
{
    public static IEnumerable<Change> Of(
        AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response, MetadataImage before)
    {
        var outcomes = new Outcomes<(string, int)>(response.Responses.SelectMany(
            static topic => topic.Partitions, static (topic, result) => ((topic.Name, result.PartitionIndex), result.ErrorCode)));
        return request.Topics.SelectMany(topic => OfPartitions("reassigned", topic.Name, topic.Partitions.Select(asked => new Change(
            Either(response.ErrorCode, outcomes[(topic.Name, asked.PartitionIndex)]),
            $"{asked.PartitionIndex} to {(asked.Replicas is { } ids ? $"[{string.Join(',', ids)}]" : "its former replicas")}"
                + Was(before.Topics.Partition(topic.Name, asked.PartitionIndex) is { } old ? $"[{string.Join(',', old.Replicas)}]" : null)))));
    }

    public static IEnumerable<Change> Of(AlterReplicaLogDirsRequest request, AlterReplicaLogDirsResponse response)
    {
        var outcomes = new Outcomes<(string, int)>(response.Results.SelectMany(
            static topic => topic.Partitions, static (topic, result) => ((topic.TopicName, result.PartitionIndex), result.ErrorCode)));
        return request.Dirs.SelectMany(directory => directory.Topics.SelectMany(topic => OfPartitions(
            $"assigned the directory {Quote(directory.Path)} to",
            topic.Name,
            topic.Partitions.Select(index => new Change(outcomes[(topic.Name, index)], $"{index}")))))
            .Select(static change => change.Needs(Right.DescribeCluster, Acl.ClusterName));
    }

    public static IEnumerable<Change> Of(ElectLeadersRequest request, ElectLeadersResponse response)
    {
        string action = $"held {(request.ElectionType == ElectionControl.Unclean ? "an unclean" : "a preferred")} election in";
        if (request.TopicPartitions is null && response.ErrorCode != ErrorCode.None)
        {
            return [new(response.ErrorCode, $"{action} all topics")];
        }

        return response.ReplicaElectionResults.SelectMany(topic => OfPartitions(
            action, topic.Topic, topic.PartitionResult.Select(static result => new Change(result.ErrorCode, $"{result.PartitionId}"))));
    }

    public static IEnumerable<Change> Of(
        UpdateFeaturesRequest request, UpdateFeaturesResponse response, MetadataImage before)
    {
        var outcomes = new Outcomes<string>(response.Results.Select(static result => (result.Feature, result.ErrorCode)));
        return request.ValidateOnly ? [] : request.FeatureUpdates.Select(update => new Change(
            response.Results.Count == 0 ? response.ErrorCode : Either(response.ErrorCode, outcomes[update.Feature]),
            $"set feature {Quote(update.Feature)} to level {update.MaxVersionLevel}{Was(before.Features.Levels.TryGetValue(update.Feature, out short old) ? old : null)}"));
    }

    public static IEnumerable<Change> Of(UnregisterBrokerRequest request, UnregisterBrokerResponse response) =>
        [new(response.ErrorCode, $"unregistered broker {request.BrokerId}")];

    public static IEnumerable<Change> Of(UnregisterControllerRequest request, UnregisterControllerResponse response) =>
        [new(response.ErrorCode, $"unregistered controller {request.ControllerId}")];

    public static IEnumerable<Change> Of(AddRaftVoterRequest request, AddRaftVoterResponse response) =>
        [new(response.ErrorCode, $"added controller {request.VoterId} to the voters")];

    public static IEnumerable<Change> Of(RemoveRaftVoterRequest request, RemoveRaftVoterResponse response) =>
        [new(response.ErrorCode, $"removed controller {request.VoterId} from the voters")];
}
