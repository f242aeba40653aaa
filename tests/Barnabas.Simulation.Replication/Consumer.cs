using Barnabas.Broker.Fetching;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Simulation.Replication;

/// <summary>Reads a partition from its beginning, from the leader and at times from another replica (KIP-392), and checks everything that it gets.</summary>
internal sealed class Consumer : Client
{
    private const int Timeout = 1000;

    private readonly bool _readsCommitted;

    /// <summary>Its fetch session on each broker, with the offset that it has named there.</summary>
    private readonly Dictionary<int, (int Id, int Epoch, long Offset)> _sessions = [];

    public Consumer(int id, int partition, bool readsCommitted, SimulatedCluster cluster, Random random)
        : base(id, partition, cluster, random)
    {
        _readsCommitted = readsCommitted;
        Soon(100, Fetch);
    }

    /// <summary>The next record that it wants.</summary>
    public long Position { get; private set; }

    private void Fetch()
    {
        var source = SomeLeader(othersOf10: 2);
        _sessions.Remove(source.Id, out var session);
        bool namesPartition = session.Id == 0 || session.Offset != Position;
        var asked = new FetchRequest.FetchPartition { Partition = Partition, FetchOffset = Position, PartitionMaxBytes = Cluster.Settings.FetchBytes };
        var request = new FetchRequest
        {
            MaxWaitMs = 200,
            MinBytes = Cluster.Settings.MinBytesOf(Draw),
            IsolationLevel = (sbyte)(_readsCommitted ? 1 : 0),
            MaxBytes = Cluster.Settings.FetchBytes,
            SessionId = session.Id,
            SessionEpoch = Id % 2 == 0 ? session.Epoch : FetchSession.FinalEpoch,
            Topics = namesPartition ? [new() { TopicId = Cluster.TopicId, Partitions = [asked] }] : [],
        };
        Cluster.Network.Ask<FetchResponse>(this, source, "consume", reply => source.Requests.Serve(request, reply), response =>
        {
            if (response is { SessionId: not 0 })
            {
                _sessions[source.Id] = (response.SessionId, session.Epoch + 1, asked.FetchOffset);
            }

            Take(source, response);
        }, Timeout);
    }

    private void Take(SimulatedBroker source, FetchResponse? response)
    {
        var data = response?.Responses.FirstOrDefault()?.Partitions[0];
        switch (data?.ErrorCode)
        {
            case ErrorCode.None:
                Ledger.OnHighWatermark(data.HighWatermark);
                Read(data.Records.Memory, data.AbortedTransactions ?? []);
                Soon(_readsCommitted ? 50 : 20, Fetch);
                break;
            case ErrorCode.OffsetOutOfRange:
                FindStart(source);
                break;
            default:
                Soon(50, Fetch);
                break;
        }
    }

    /// <summary>Tells aborted records from others as Kafka's clients do: a producer's records are aborted from the listed offset up to its next marker.</summary>
    private void Read(ReadOnlyMemory<byte> records, List<FetchResponse.AbortedTransaction> aborted)
    {
        var batches = new RecordBatchEnumerator(records.Span);
        while (batches.MoveNext())
        {
            var batch = batches.Current;
            var (producer, last) = (batch.ProducerId, batch.LastOffset);
            bool HasBegun(FetchResponse.AbortedTransaction transaction) => transaction.ProducerId == producer && transaction.FirstOffset <= last;
            if (batch.Attributes.IsControl)
            {
                aborted.RemoveAll(HasBegun);
            }

            var entries = LogEntry.Of(records.Slice(batches.Position, batch.SizeInBytes));
            for (; Position <= last; Position++)
            {
                var entry = Position < batch.BaseOffset ? LogEntry.None : entries[Position - batch.BaseOffset];
                Ledger.OnConsumed(Position, entry);
                if (_readsCommitted)
                {
                    Ledger.OnDecided(entry.Value, isDelivered: !aborted.Exists(HasBegun));
                }
            }
        }
    }

    /// <summary>The records may have been deleted. If not, this replica does not have them yet, and another one does.</summary>
    private void FindStart(SimulatedBroker source)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = SimulatedCluster.Topic, Partitions = [new() { PartitionIndex = Partition, CurrentLeaderEpoch = -1, Timestamp = ListOffsetsTimestamp.Earliest }] }],
        };
        Cluster.Network.Ask<ListOffsetsResponse>(this, source, "start", reply => source.Requests.Serve(request, reply), response =>
        {
            if (response?.Topics[0].Partitions[0] is { ErrorCode: ErrorCode.None } start && start.Offset > Position)
            {
                Position = start.Offset;
            }

            Soon(50, Fetch);
        }, Timeout);
    }
}
