using Barnabas.Broker.Requests;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Errors;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Threading;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Fetches records from a partition's leader, and charges the budget for them. If the leader is this node, only the first read is a request, so that the broker
/// checks the user's permissions. Owned by one call of a search, which lasts a few seconds at most.
/// </summary>
internal sealed class PartitionReader(
    ApiCall call, PartitionFacts partition, LocalLog? local, TopicSchemas schemas, ReadBudget budget, ReadMemory memory)
{
    /// <summary>The state of a transaction at or after the last stable offset.</summary>
    public const string Undecided = "undecided";

    /// <summary>The last version of Fetch that identifies topics by name.</summary>
    private const short VersionWithNames = 12;

    private const int FetchBytes = 128 << 10, MaxStepBytes = 512 << 10;

    private const int RemoteWaitMs = 500;

    /// <summary>The download goes on after this time, so the next search finds the records.</summary>
    private static readonly TimeSpan RemoteTimeout = TimeSpan.FromSeconds(3);

    private bool _mayRead;

    /// <summary>Returns false to stop after this record.</summary>
    public delegate bool Visitor(in Record record, string? transaction);

    public long BytesRead { get; private set; }

    /// <summary>Whether an offset that was to be read has neither a record nor a marker.</summary>
    public bool HasMetCompaction { get; private set; }

    /// <summary>A short page wastes little of the budget, and a long search wakes up seldom.</summary>
    private int StepBytes => (int)Math.Clamp(BytesRead, FetchBytes, MaxStepBytes);

    /// <summary>The thread's processor time, or else the time that it has not spent waiting for the registry.</summary>
    private TimeSpan Work => ThreadClock.Used ?? budget.Now - schemas.Waited;

    /// <summary>Visits the records of one read that lie in a range of offsets. Returns where the next read begins.</summary>
    public long Read(long from, long until, Visitor visit) =>
        (_mayRead ? local?.Read(from, StepBytes, data => Take(data, from, until, visit, isStable: true)) : null) ?? Fetch(from, until, visit, isStable: true);

    private long Fetch(long from, long until, Visitor visit, bool isStable)
    {
        var began = budget.Now;
        for (int waitMs = 0; ; waitMs = RemoteWaitMs)
        {
            using var answer = call.Session.Brokers.Fetch(partition.Leader, RequestOf(from, isStable, waitMs), VersionWithNames);
            var data = DataOf(answer.Response);
            _mayRead = true;
            if (data.Records.Length > 0)
            {
                return Take(data, from, until, visit, isStable);
            }

            // A broker also responds without records while it downloads them, or throttles that.
            if (from >= (isStable ? data.LastStableOffset : data.HighWatermark) || (waitMs == 0 && !IsRemote(from)))
            {
                HasMetCompaction |= !isStable;
                return isStable ? Fetch(from, until, visit, isStable: false) : until;
            }

            call.Aborted.ThrowIfCancellationRequested();
            if (budget.Now - began > RemoteTimeout)
            {
                throw new KafkaTimeoutException($"Offset {from} is in the object store, which is slow or throttled. Try again.");
            }
        }
    }

    private FetchRequest RequestOf(long from, bool isStable, int waitMs)
    {
        int maxBytes = budget.IsThrottled ? FetchBytes : StepBytes;
        return new FetchRequest
        {
            // Only a read_committed fetch returns the aborted transactions.
            IsolationLevel = (sbyte)(isStable ? 1 : 0),
            MaxWaitMs = waitMs,
            MinBytes = 1,
            Topics = [new() { Topic = partition.Topic, Partitions = [new() { Partition = partition.Index, FetchOffset = from, PartitionMaxBytes = maxBytes }] }],
        };
    }

    private FetchResponse.PartitionData DataOf(FetchResponse response)
    {
        Failure.ThrowIf(response.ErrorCode);
        if (response.Responses is not [{ Partitions: [var data] }])
        {
            throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, "Your fetch quota is used up.");
        }

        // This also stands for the reads of the local log, which follow a fetch.
        call.Audit?.Note(Right.ReadTopic, partition.Topic, isAllowed: data.ErrorCode != ErrorCode.TopicAuthorizationFailed);
        Failure.ThrowIf(data.ErrorCode, data.ErrorCode switch
        {
            ErrorCode.TopicAuthorizationFailed => $"You may not read topic {partition.Topic}.",
            ErrorCode.ReplicaNotAvailable => $"Broker {partition.Leader} cannot read its replica or the object store. Its log says why.",
            _ => null,
        });
        return data;
    }

    private bool IsRemote(long offset)
    {
        long? localStart = null;
        call.Session.Brokers.ListOffsetsAsync([partition], BrokerCalls.EarliestLocal, (_, found) => localStart = found).GetAwaiter().GetResult();
        return offset < (localStart ?? throw new KafkaException(ErrorCode.LeaderNotAvailable, "Its leader cannot be reached."));
    }

    private long Take(FetchResponse.PartitionData data, long from, long until, Visitor visit, bool isStable)
    {
        var began = Work;
        long next;
        TimeSpan debt;
        try
        {
            next = Visit(data, from, until, visit, isStable);
        }
        finally
        {
            // Work that fails or is abandoned counts too.
            debt = budget.Charge(call.Owner, data.Records.Length, Work - began);
        }

        BytesRead += data.Records.Length;
        call.Aborted.WaitHandle.WaitOne(debt);
        call.Aborted.ThrowIfCancellationRequested();
        return next > from ? next : throw new InvalidRecordsException($"The batch at offset {from} is damaged, or in a format from before Kafka 0.11.");
    }

    private long Visit(FetchResponse.PartitionData data, long next, long until, Visitor visit, bool isStable)
    {
        var aborted = new AbortedTransactions(data.AbortedTransactions ?? []);
        var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
        while (next < until && batches.MoveNext())
        {
            var batch = batches.Current;
            string? transaction = aborted.Contains(batch) ? "aborted" : !isStable && batch.Attributes.IsTransactional ? Undecided : null;
            if (batch.Attributes.IsControl)
            {
                HasMetCompaction |= batch.BaseOffset > next;
                aborted.End(batch.ProducerId);
            }
            else
            {
                using var records = memory.Open(data.Records.Memory.Slice(batches.Position, batch.SizeInBytes));
                foreach (ref readonly var record in records)
                {
                    if (record.Offset < next || record.Offset >= until)
                    {
                        continue;
                    }

                    HasMetCompaction |= record.Offset > next;
                    next = record.Offset + 1;
                    if (!visit(record, transaction))
                    {
                        return next;
                    }
                }

                HasMetCompaction |= Math.Min(batch.NextOffset, until) > next;
            }

            next = Math.Max(next, batch.NextOffset);
        }

        return Math.Min(next, until);
    }
}
