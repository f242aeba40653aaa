using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>
/// AlterReplicaLogDirs (KIP-113): moves replicas to other log directories of this broker. The response says whether the moves have started; DescribeLogDirs
/// shows their progress. Thread-safe.
/// </summary>
internal sealed class AlterReplicaLogDirsHandler(ReplicaMoves moves) : ApiHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>
{
    private protected override AlterReplicaLogDirsResponse? Authorize(RequestContext context, AlterReplicaLogDirsRequest request) =>
        context.May(Right.AlterCluster) ? null : Answer(request, static (_, _) => ErrorCode.ClusterAuthorizationFailed);

    protected override ValueTask<AlterReplicaLogDirsResponse?> AnswerAsync(RequestContext context, AlterReplicaLogDirsRequest request) =>
        new(Answer(request, moves.Begin));

    private static AlterReplicaLogDirsResponse Answer(AlterReplicaLogDirsRequest request, Func<TopicPartition, string, ErrorCode> move)
    {
        // If a partition is named twice, the last directory counts.
        Dictionary<TopicPartition, string> targets = [];
        foreach (var directory in request.Dirs)
        {
            foreach (var id in directory.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition))))
            {
                targets[id] = directory.Path;
            }
        }

        return new()
        {
            Results =
            [
                .. targets.GroupBy(static target => target.Key.Topic, StringComparer.Ordinal).Select(topic => new AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult
                {
                    TopicName = topic.Key,
                    Partitions = [.. topic.Select(target => new AlterReplicaLogDirsResponse.AlterReplicaLogDirPartitionResult
                    {
                        PartitionIndex = target.Key.Partition,
                        ErrorCode = move(target.Key, target.Value),
                    })],
                }),
            ],
        };
    }

    protected override bool MayWaitForDisk(RequestContext context, AlterReplicaLogDirsRequest request) => true;
}
