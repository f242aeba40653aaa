using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Replication;

/// <summary>Takes the ISRs that a broker proposes to the controller, one request at a time, until they are decided.</summary>
internal sealed class IsrReporter(SimulatedBroker broker, SimulatedCluster cluster)
{
    private const int Timeout = 500;
    private const int RetryPause = 50;

    private Dictionary<Partition, IsrChange> _waiting = [];
    private bool _isSending;

    public void Add(Partition partition, IsrChange change)
    {
        broker.Trace("proposes an ISR", partition.Id.Partition, change.Isr.Length);
        _waiting[partition] = change;
        if (cluster.Mistake == Mistake.CountSmallerIsr && change.Isr.Length < cluster.Controller.Image.Topics.Partition(partition.TopicId, partition.Id.Partition)!.Isr.Length)
        {
            partition.OnIsrAnswer(change, ErrorCode.None, [.. change.Isr.Select(static member => member.BrokerId)], change.PartitionEpoch);
        }

        if (!_isSending)
        {
            Send();
        }
    }

    private void Send()
    {
        _isSending = _waiting.Count > 0;
        if (!_isSending)
        {
            return;
        }

        (var sent, _waiting) = (_waiting, []);
        var request = IsrRequests.Create(broker.Id, broker.RegisteredEpoch, sent);
        if (cluster.Mistake == Mistake.JoinBelowHighWatermark)
        {
            AddEveryReplica(request);
        }

        cluster.Network.Ask<AlterPartitionResponse>(
            broker,
            cluster.Controller,
            "ISR",
            reply => reply(cluster.Controller.AlterPartition(request)),
            response => Take(sent, response ?? new() { ErrorCode = ErrorCode.NetworkException }),
            Timeout);
    }

    private void Take(Dictionary<Partition, IsrChange> sent, AlterPartitionResponse response)
    {
        var again = IsrRequests.Take(sent, response).ToArray();
        Array.ForEach(again, proposal => _waiting.TryAdd(proposal.Key, proposal.Value));
        if (again.Length > 0)
        {
            broker.In(RetryPause, Send);
        }
        else
        {
            Send();
        }
    }

    private void AddEveryReplica(AlterPartitionRequest request)
    {
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                partition.NewIsrWithEpochs =
                [
                    .. broker.Image.Topics.Partition(topic.TopicId, partition.PartitionIndex)!.Replicas
                        .Where(broker.Image.Cluster.IsActive)
                        .Select(static replica => new AlterPartitionRequest.BrokerState { BrokerId = replica }),
                ];
            }
        }
    }
}
