using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Replication;

/// <summary>
/// AlterPartition (KIP-497): the leader of a partition reports which replicas are in sync. v3 adds the replicas' broker epochs, so that a replica that has
/// restarted meanwhile is refused (KIP-903). Brokers that send versions before v2 cannot be in a cluster of Kafka 3.3 or newer. Thread-safe.
/// </summary>
internal sealed class AlterPartitionHandler(IClusterController controller) : ControllerApiHandler<AlterPartitionRequest, AlterPartitionResponse>
{
    /// <summary>The first version that names topics by their ids.</summary>
    public override short LowestVersion => 2;

    protected override Task<AlterPartitionResponse> AskAsync(AlterPartitionRequest request)
    {
        foreach (var partition in request.Topics.SelectMany(static topic => topic.Partitions))
        {
            partition.NewIsrWithEpochs.AddRange(partition.NewIsr.Select(static broker => new AlterPartitionRequest.BrokerState { BrokerId = broker }));
        }

        return controller.AlterPartitionAsync(request);
    }

    protected override AlterPartitionResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
