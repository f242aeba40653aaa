using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Records.Decoding;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Fetches records from a partition's leader, and charges the budget for them. If the leader is this node, only the first read is a request, so that the broker
/// checks the user's permissions. Owned by one call of a search, which lasts a few seconds at most.
/// </summary>
internal sealed class PartitionReader(
    BrokerCalls brokers, PartitionFacts partition, LocalLog? local, TopicSchemas schemas, ReadBudget budget, CancellationToken cancellation)
{
    /// <summary>The last version of Fetch and of Produce that identifies topics by name.</summary>
    public const short VersionWithNames = 12;

    private const int FetchBytes = 128 << 10, MaxLocalBytes = 512 << 10, MaxBatchBytes = 32 << 20;

    private bool _mayRead;

    /// <summary>Returns false to stop after this record.</summary>
    public delegate bool Visitor(in Record record, string? transaction);

    public long BytesRead { get; private set; }

    /// <summary>A short page wastes little of the budget, and a long search wakes up seldom.</summary>
    private int LocalBytes => (int)Math.Clamp(BytesRead, FetchBytes, MaxLocalBytes);

    /// <summary>Visits the records of one read that lie in a range of offsets. Returns where the next read begins.</summary>
    public long Read(long from, long until, Visitor visit) =>
        (_mayRead ? local?.Read(from, LocalBytes, data => Take(data, from, until, visit, isStable: true)) : null) ?? Fetch(from, until, visit, isStable: true);

    private long Fetch(long from, long until, Visitor visit, bool isStable)
    {
        var request = new FetchRequest
        {
            // Only a read_committed fetch returns the aborted transactions.
            IsolationLevel = (sbyte)(isStable ? 1 : 0),
            Topics = [new() { Topic = partition.Topic, Partitions = [new() { Partition = partition.Index, FetchOffset = from, PartitionMaxBytes = FetchBytes }] }],
        };
        using var answer = brokers.Fetch(partition.Leader, request, VersionWithNames);
        Failure.ThrowIf(answer.Response.ErrorCode);
        if (answer.Response.Responses is not [{ Partitions: [var data] }])
        {
            throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, "Your fetch quota is used up.");
        }

        Failure.ThrowIf(data.ErrorCode, data.ErrorCode == ErrorCode.TopicAuthorizationFailed ? $"You may not read topic {partition.Topic}." : null);
        _mayRead = true;
        return data.Records.Length > 0 ? Take(data, from, until, visit, isStable) : isStable ? Fetch(from, until, visit, isStable: false) : until;
    }

    private long Take(FetchResponse.PartitionData data, long from, long until, Visitor visit, bool isStable)
    {
        // Waiting for the registry costs no CPU, so it is not charged.
        var began = budget.Now - schemas.Waited;
        long next = Visit(data, from, until, visit, isStable);
        BytesRead += data.Records.Length;
        budget.Pay(data.Records.Length, budget.Now - schemas.Waited - began, cancellation);
        return next > from ? next : throw new InvalidRecordsException($"The batch at offset {from} is damaged, or in a format from before Kafka 0.11.");
    }

    private static long Visit(FetchResponse.PartitionData data, long next, long until, Visitor visit, bool isStable)
    {
        var aborted = new AbortedTransactions(data.AbortedTransactions ?? []);
        var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
        while (next < until && batches.MoveNext())
        {
            var batch = batches.Current;
            string? transaction = aborted.Contains(batch) ? "aborted" : !isStable && batch.Attributes.IsTransactional ? "undecided" : null;
            if (batch.Attributes.IsControl)
            {
                aborted.End(batch.ProducerId);
            }
            else
            {
                using var records = BatchRecords.Open(data.Records.Memory.Slice(batches.Position, batch.SizeInBytes), MaxBatchBytes);
                foreach (ref readonly var record in records)
                {
                    if (record.Offset >= next && record.Offset < until && !visit(record, transaction))
                    {
                        return record.Offset + 1;
                    }
                }
            }

            next = Math.Max(next, batch.NextOffset);
        }

        return Math.Min(next, until);
    }
}
