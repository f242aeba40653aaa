using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>Reads one partition with read_committed, in pieces of any size and from any replica, and tells the ledger of each record and marker.</summary>
internal sealed class CommittedReader(Client client, int partition, Routes routes, TransactionLedger ledger)
{
    private const short LastVersionWithNames = 12;
    private const int MostBytes = 2000;

    private long _next;
    private long _highWatermark;
    private bool _isStopped;

    public bool IsAtEnd => _next >= Math.Max(_highWatermark, ledger.AcknowledgedEnd(partition));

    public void Start() => client.Start(RunAsync);

    public void Stop() => _isStopped = true;

    public override string ToString() => $"the reader of partition {partition} is at {_next} of {_highWatermark}";

    private async Task RunAsync()
    {
        while (!_isStopped)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(300));
            var request = new FetchRequest
            {
                IsolationLevel = 1,
                MinBytes = client.MinBytesOf(client.Random),
                MaxWaitMs = 500,
                Topics = [new() { Topic = Routes.Topic, Partitions = [new() { Partition = partition, FetchOffset = _next, PartitionMaxBytes = client.Random.Next(1, MostBytes) }] }],
            };
            int node = client.Chance(25) ? client.Random.Next(Machines.Count) : routes.LeaderOf(partition);
            if (await client.AskAsync(node, ApiKey.Fetch, request, LastVersionWithNames) is { Responses: [{ Partitions: [{ ErrorCode: ErrorCode.None } read] }] })
            {
                _highWatermark = Math.Max(_highWatermark, read.HighWatermark);
                Read(read.Records.IsNull ? default : read.Records.Memory, read.AbortedTransactions ?? []);
            }
        }
    }

    private void Read(ReadOnlyMemory<byte> batches, List<FetchResponse.AbortedTransaction> aborted)
    {
        // The last batch may be cut off.
        for (; RecordBatchValidator.Check(batches.Span, out int size) == RecordBatchFault.None; batches = batches[size..])
        {
            var header = new RecordBatchHeader(batches.Span);
            (long producerId, long offset) = (header.ProducerId, header.BaseOffset);
            bool HasBegun(FetchResponse.AbortedTransaction transaction) => transaction.ProducerId == producerId && transaction.FirstOffset <= offset;

            using var records = BatchRecords.Open(batches[..size], MostBytes);
            foreach (var record in records)
            {
                if (header.Attributes.IsControl)
                {
                    bool isCommit = ControlRecords.TypeOf(record) == ControlRecordType.Commit;
                    client.Log($"reads {partition}@{offset}: {EndTransactionMarker.Parse(record)} of {producerId}/{header.ProducerEpoch}");
                    aborted.RemoveAll(transaction => !isCommit && HasBegun(transaction));
                    ledger.OnMarker(partition, offset, producerId, isCommit);
                }
                else
                {
                    client.Log($"reads {partition}@{record.Offset}: a record of {producerId}/{header.ProducerEpoch}");
                    ledger.OnRecord(partition, record.Offset, producerId, BitConverter.ToInt32(record.ValueSpan), isDelivered: !aborted.Exists(HasBegun));
                }
            }

            _next = header.NextOffset;
        }
    }
}
