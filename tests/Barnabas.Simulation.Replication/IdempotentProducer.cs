using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Replication;

/// <summary>An idempotent producer outside of transactions.</summary>
internal sealed class IdempotentProducer : Producer
{
    private readonly short _acks;
    private long _producerId;
    private int _sequence;

    /// <param name="id">Its number in the network.</param>
    /// <param name="partition">Where it writes.</param>
    /// <param name="acks">-1 for all, or 1.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="random">For pauses and sizes.</param>
    public IdempotentProducer(int id, int partition, short acks, SimulatedCluster cluster, Random random)
        : base(id, partition, cluster, random)
    {
        _acks = acks;
        StartOver();
        Next();
    }

    private bool NeedsReplicas => _acks < 0 || Cluster.Settings.ReplicatesBeforeAck;

    private void StartOver() => (_producerId, _sequence) = (Cluster.NextProducerId(), 0);

    private void Next()
    {
        BeginBatch();
        Soon(Cluster.ProducePause, Send);
    }

    private void Send()
    {
        if (Cluster.Mistake == Mistake.ForgetSequence)
        {
            StartOver();
        }

        byte[] batch = Build(new() { ProducerId = _producerId, ProducerEpoch = 0, BaseSequence = _sequence });
        var request = new ProduceRequest
        {
            Acks = _acks,
            TimeoutMs = 1000,
            TopicData = [new() { TopicId = Cluster.TopicId, PartitionData = [new() { Index = Partition, Records = new(batch) }] }],
        };
        var leader = SomeLeader();
        Cluster.Network.Ask<ProduceResponse>(this, leader, "produce", reply => leader.Requests.Serve(request, reply), Take, Timeout);
    }

    private void Take(ProduceResponse? response)
    {
        var answer = response?.Responses[0].PartitionResponses[0];
        Cluster.Trace.Add(Id, answer is null ? "no answer" : answer.ErrorCode.ToString(), Pending, answer?.BaseOffset ?? -1);
        switch (answer?.ErrorCode)
        {
            case ErrorCode.None:
                if (NeedsReplicas)
                {
                    Ledger.OnAcknowledged(answer.BaseOffset, Pending, Count);
                }

                Acknowledged++;
                _sequence += Count;
                Next();
                break;
            case ErrorCode.OutOfOrderSequenceNumber when !NeedsReplicas:
                // Its earlier records were lost with the leader, which acks=1 allows. This batch was not appended there, but may be somewhere else.
                StartOver();
                Next();
                break;
            default:
                Soon(50, Send);
                break;
        }
    }
}
