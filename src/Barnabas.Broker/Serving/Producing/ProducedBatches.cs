using System.Runtime.CompilerServices;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Producing;

/// <summary>
/// The response to one produce request while it is being built: appends may still be waiting for the disk and for the followers. Owned by the
/// request; each append fills in its own part.
/// </summary>
internal sealed class ProducedBatches
{
    private const long UnknownOffset = -1;

    private List<Task>? _unwritten;
    private List<Task>? _unfinished;
    private List<Replicated>? _replicated;
    private long _recordErrors;

    public ProduceResponse Response { get; } = new();

    /// <summary>Whether nothing has to be waited for.</summary>
    public bool IsComplete => _unfinished is null && _replicated is null;

    /// <summary>Whether the producer also waits for other brokers.</summary>
    public bool IsReplicated => _replicated is not null;

    /// <summary>Fills in a partition's part of the response when its append completes. A repeatable batch is not doubled by a retry.</summary>
    public void Add(
        ProduceResponse.PartitionProduceResponse answer, Partition partition, ValueTask<AppendResult> appended, Acknowledgement when, bool isRepeatable)
    {
        // Whether the leader may be deposed counts only after the append, which a pause or a slow disk may have delayed.
        bool mayWait = when switch
        {
            Acknowledgement.Committed => true,
            Acknowledgement.Appended => !appended.IsCompletedSuccessfully || partition.MayBeDeposed,
            _ => false,
        };
        Replicated? replicated = mayWait ? new(answer, partition, when, isRepeatable) : null;
        if (replicated is not null)
        {
            (_replicated ??= new(1)).Add(replicated);
        }

        if (appended.IsCompletedSuccessfully)
        {
            Fill(answer, partition, replicated, appended.Result);
        }
        else
        {
            (_unfinished ??= []).Add(FillAsync(answer, partition, replicated, appended));
        }
    }

    /// <summary>Fills in the part of a batch that is refused instead of appended.</summary>
    public void Refuse(ProduceResponse.PartitionProduceResponse answer, Partition partition, in AppendResult refusal) => Fill(answer, partition, null, refusal);

    /// <summary>Adds a write that waits for its disk.</summary>
    public void AddWrite(Task writing) => (_unwritten ??= []).Add(writing);

    /// <summary>Waits until no later request can overtake these batches.</summary>
    public Task WrittenAsync() => _unwritten is null ? Task.CompletedTask : Task.WhenAll(_unwritten);

    /// <summary>Waits for the appends. Their bytes are not needed any more afterwards.</summary>
    public Task FinishAsync() => _unfinished is null ? Task.CompletedTask : Task.WhenAll(_unfinished);

    /// <summary>Waits until everything that was appended is on all in-sync replicas, or reports why not.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask CommitAsync(TimeSpan limit)
    {
        // All waits begin first, so that the limit holds for the whole request.
        foreach (Replicated replicated in _replicated!)
        {
            replicated.BeginWait(limit);
        }

        List<Task>? inquiries = null;
        foreach (Replicated replicated in _replicated)
        {
            var outcome = await replicated.Wait.ConfigureAwait(false);
            if (outcome == ErrorCode.NotLeaderOrFollower && !replicated.IsRepeatable)
            {
                (inquiries ??= []).Add(replicated.RefuseUnlessCommittedAsync());
            }
            else if (outcome != ErrorCode.None)
            {
                replicated.Answer.ErrorCode = outcome;
            }
        }

        if (inquiries is not null)
        {
            await Task.WhenAll(inquiries).ConfigureAwait(false);
        }
    }

    private async Task FillAsync(ProduceResponse.PartitionProduceResponse answer, Partition partition, Replicated? replicated, ValueTask<AppendResult> appending) =>
        Fill(answer, partition, replicated, await appending.ConfigureAwait(false));

    private void Fill(ProduceResponse.PartitionProduceResponse answer, Partition partition, Replicated? replicated, in AppendResult result)
    {
        answer.ErrorCode = result.ErrorCode;
        answer.BaseOffset = result.BaseOffset;
        answer.LogAppendTimeMs = result.LogAppendTime;
        answer.LogStartOffset = TellsLogStart(result.ErrorCode) ? partition.Log.LogStartOffset : UnknownOffset;
        answer.ErrorMessage = result.ErrorMessage;
        if (result.RecordErrors is { } errors)
        {
            answer.RecordErrors.AddRange(Reported(errors).Select(
                static reason => new ProduceResponse.BatchIndexAndErrorMessage { BatchIndex = reason.BatchIndex, BatchIndexErrorMessage = reason.Message }));
        }

        if (replicated is not null && result.ErrorCode == ErrorCode.None)
        {
            replicated.Appended = result;
        }
    }

    /// <summary>A few compressed bytes can be thousands of invalid records, so the limit of a batch holds for the request too.</summary>
    private IEnumerable<RecordError> Reported(IReadOnlyList<RecordError> errors) =>
        Interlocked.Add(ref _recordErrors, errors.Count) <= BatchValidation.MaxReportedRecords ? errors : errors.Take(1);

    /// <summary>Like Apache Kafka, returns the log start offset only if the contents of the records were checked.</summary>
    private static bool TellsLogStart(ErrorCode error) =>
        error is not (ErrorCode.CorruptMessage or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.KafkaStorageError);

    /// <summary>Records that have to reach the followers, if they were appended.</summary>
    private sealed class Replicated(ProduceResponse.PartitionProduceResponse answer, Partition partition, Acknowledgement when, bool isRepeatable)
    {
        private static readonly TimeSpan FirstCheck = TimeSpan.FromMilliseconds(10);
        private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromMilliseconds(250);

        public ProduceResponse.PartitionProduceResponse Answer { get; } = answer;

        public AppendResult? Appended { get; set; }

        public ValueTask<ErrorCode> Wait { get; private set; }

        public bool IsRepeatable => isRepeatable;

        public void BeginWait(TimeSpan limit) => Wait = WaitAsync(limit);

        /// <summary>Concludes records whose leader has moved. A refusal of records that the successor has would double them.</summary>
        public async Task RefuseUnlessCommittedAsync()
        {
            if (!await partition.IsCommittedBySuccessorAsync(Appended!.Value).ConfigureAwait(false))
            {
                Answer.ErrorCode = ErrorCode.NotLeaderOrFollower;
            }
        }

        private ValueTask<ErrorCode> WaitAsync(TimeSpan limit)
        {
            if (Appended is not { } appended)
            {
                return new(ErrorCode.None);
            }

            return when == Acknowledgement.Committed ? partition.WhenCommittedAsync(appended, limit) : WaitWhileInDoubtAsync(appended, limit);
        }

        /// <summary>
        /// A topic that has opted out must not depend on a stalled follower. So the wait ends with the doubt, or when only a
        /// follower that is leaving the ISR lacks the records. Without a controller, that follower cannot leave.
        /// </summary>
        private async ValueTask<ErrorCode> WaitWhileInDoubtAsync(AppendResult appended, TimeSpan limit)
        {
            for (int checks = 1; partition.MayBeDeposed && !partition.IsOnProposedIsr(appended); checks++)
            {
                TimeSpan interval = ExponentialBackoff.After(checks, FirstCheck, MaxCheckInterval);
                ErrorCode outcome = await partition.WhenCommittedAsync(appended, interval).ConfigureAwait(false);
                limit -= interval;
                if (outcome != ErrorCode.RequestTimedOut || limit <= TimeSpan.Zero)
                {
                    return outcome == ErrorCode.NotEnoughReplicasAfterAppend ? ErrorCode.None : outcome;
                }
            }

            return ErrorCode.None;
        }
    }
}
