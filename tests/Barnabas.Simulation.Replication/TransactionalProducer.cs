using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Simulation.Replication;

/// <summary>
/// Writes transactions of a few batches, and is its own coordinator: it decides, and asks the leader for the marker until that is committed. Each marker raises
/// the producer epoch (transaction.version 2), so late copies of its requests are refused.
/// </summary>
internal sealed class TransactionalProducer : Producer
{
    private const int MeanBatches = 2;

    private readonly long _producerId;
    private Transaction _transaction = new();
    private short _epoch;
    private int _sequence;

    public TransactionalProducer(int id, int partition, SimulatedCluster cluster, Random random)
        : base(id, partition, cluster, random)
    {
        _producerId = cluster.NextProducerId();
        Next();
    }

    /// <summary>Slower than other producers, so that transactions stay open across changes of the leader.</summary>
    private int Rest => 300 + Cluster.ProducePause;

    private void Next()
    {
        BeginBatch();
        for (int i = 0; i < Count; i++)
        {
            Ledger.Committed.OnTransactionalRecord(Pending + i, _transaction);
        }

        Soon(Rest, SendBatch);
    }

    private void SendBatch()
    {
        byte[] batch = Build(new() { ProducerId = _producerId, ProducerEpoch = _epoch, BaseSequence = _sequence, IsTransactional = true });
        Send("transactional batch", leader => leader.AppendAsCoordinator(batch.ToArray(), leader.LeaderEpoch, AppendOrigin.Client), SendBatch, baseOffset =>
        {
            Ledger.OnAcknowledged(baseOffset, Pending, Count);
            Acknowledged++;
            _sequence += Count;
            if (Draw(MeanBatches) > 0)
            {
                Next();
            }
            else
            {
                _transaction.IsCommit = Draw(3) > 0;
                _epoch++;
                Soon(Rest, SendMarker);
            }
        });
    }

    private void SendMarker()
    {
        var (transaction, epoch) = (_transaction, _epoch);
        Send("marker", leader => AppendMarker(leader, transaction, epoch), SendMarker, _ =>
        {
            (_transaction, _sequence) = (new(), 0);
            Next();
        });
    }

    /// <summary>A marker that is requested twice is written twice, so each gets a number of its own.</summary>
    private AppendResult AppendMarker(Partition leader, Transaction transaction, short epoch)
    {
        long value = Cluster.TakeValues(1);
        Ledger.Committed.OnMarker(value, transaction);
        var marker = new EndTransactionMarker(transaction.IsCommit == true ? ControlRecordType.Commit : ControlRecordType.Abort, CoordinatorEpoch: 0);
        return leader.AppendAsCoordinator(ControlRecords.EndTransactionBatch(marker, _producerId, epoch, value), leader.LeaderEpoch, AppendOrigin.EpochEnd);
    }

    private void Send(string what, Func<Partition, AppendResult> append, Action retry, Action<long> committed)
    {
        var leader = SomeLeader();
        Cluster.Network.Ask<AppendResponse>(this, leader, what, reply => leader.Requests.Serve(Partition, append, reply), response =>
        {
            Cluster.Trace.Add(Id, response?.Error.ToString() ?? "no answer", Pending, response?.BaseOffset ?? -1);
            if (response?.Error == ErrorCode.None)
            {
                committed(response.BaseOffset);
            }
            else
            {
                Soon(100, retry);
            }
        }, Timeout);
    }
}
