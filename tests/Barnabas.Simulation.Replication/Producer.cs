using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Replication;

/// <summary>A producer with one batch at a time, which it sends until it is acknowledged.</summary>
internal abstract class Producer(int id, int partition, SimulatedCluster cluster, Random random) : Client(id, partition, cluster, random)
{
    protected const int Timeout = 1500;

    private const int MostRecords = 3;

    /// <summary>How many batches were acknowledged.</summary>
    public int Acknowledged { get; protected set; }

    /// <summary>The first record of the batch that is on its way.</summary>
    public long Pending { get; private set; }

    /// <summary>How many records that batch has.</summary>
    protected int Count { get; private set; }

    protected void BeginBatch()
    {
        Count = 1 + Draw(MostRecords);
        Pending = Cluster.TakeValues(Count);
    }

    protected byte[] Build(RecordBatchOptions options)
    {
        using var batch = new RecordBatchBuilder(options);
        for (long value = Pending; value < Pending + Count; value++)
        {
            byte[]? key = Cluster.Settings.Has(Situations.Compaction) ? [CommittedLog.KeyOf(value)] : null;
            byte[] bytes = new byte[1 + Draw(40)];
            batch.Append(value, key, Ledger.Committed.IsTombstone(value) ? null : bytes);
        }

        return batch.ToArray();
    }
}
