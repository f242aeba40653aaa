using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Records which log directory holds each of a broker's replicas (KIP-858). A replica in a directory that has failed leaves the ISR. Stateless: the image is the state.
/// </summary>
internal sealed class DirectoryControl(PartitionRules rules, PartitionLeadership leadership)
{
    public ControllerResult<AssignReplicasToDirsResponse> Assign(MetadataImage image, AssignReplicasToDirsRequest request)
    {
        if (ErrorOf(image, request) is not ErrorCode.None and var error)
        {
            return ControllerResults.Reply(new AssignReplicasToDirsResponse { ErrorCode = error });
        }

        var records = new List<VersionedRecord>();
        var response = new AssignReplicasToDirsResponse();
        foreach (AssignReplicasToDirsRequest.DirectoryData directory in request.Directories)
        {
            var answer = new AssignReplicasToDirsResponse.DirectoryData { Id = directory.Id };
            foreach (AssignReplicasToDirsRequest.TopicData topic in directory.Topics)
            {
                answer.Topics.Add(new()
                {
                    TopicId = topic.TopicId,
                    Partitions = topic.Partitions.ConvertAll(partition => new AssignReplicasToDirsResponse.PartitionData
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = Assign(image, request.BrokerId, directory.Id, topic.TopicId, partition.PartitionIndex, records),
                    }),
                });
            }

            response.Directories.Add(answer);
        }

        // The broker may have found out only now that a directory with some of its replicas has failed.
        BrokerRegistration broker = image.Cluster.Broker(request.BrokerId)!;
        Guid[] failed = [.. request.Directories.Select(static directory => directory.Id).Where(directory => !broker.IsOnline(directory))];
        if (failed.Length > 0)
        {
            leadership.RemoveDirectories(image.After(records), request.BrokerId, failed, records);
        }

        return ControllerResults.InBatches(records, response);
    }

    private static ErrorCode ErrorOf(MetadataImage image, AssignReplicasToDirsRequest request) =>
        !image.Features.MetadataVersion.SupportsDirectoryAssignment ? ErrorCode.UnsupportedVersion
        : image.Cluster.Broker(request.BrokerId)?.Epoch != request.BrokerEpoch ? ErrorCode.StaleBrokerEpoch
        : ErrorCode.None;

    private ErrorCode Assign(MetadataImage image, int brokerId, Guid directory, Guid topicId, int index, List<VersionedRecord> records)
    {
        if (image.Topics.Find(topicId) is not { } topic)
        {
            return ErrorCode.UnknownTopicId;
        }

        if (topic.Partition(index) is not { } partition)
        {
            return ErrorCode.UnknownTopicOrPartition;
        }

        if (!partition.Replicas.Contains(brokerId))
        {
            return ErrorCode.NotLeaderOrFollower;
        }

        if (partition.DirectoryOf(brokerId) != directory)
        {
            PartitionChange change = rules.Change(image, topic, index);
            change.Relocation = (brokerId, directory);

            // A replica that was considered lost may lead again now that it is found.
            bool isFound = image.Cluster.IsActive(brokerId) && image.Cluster.Broker(brokerId)!.IsOnline(directory);
            Func<int, bool> wasAcceptable = change.IsAcceptableLeader;
            change.IsAcceptableLeader = broker => (broker == brokerId && isFound) || wasAcceptable(broker);
            records.Add(change.Build()!.Value);
        }

        return ErrorCode.None;
    }
}
