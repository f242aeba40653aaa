using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Metadata;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Produce: v0 to v2 carry message formats v0 and v1 (up-converted), later versions record batches; v7 allows zstd; v8 reports which records are invalid; v10
/// names the current leader; v13 identifies topics by id. Thread-safe. A batch is appended while the connection's next request is received, straight from the
/// receive buffer, where its offsets and epochs are filled in. Records in a <see cref="CopyEnvelope"/> are a copy request, and keep their offsets.
/// </summary>
internal sealed class ProduceHandler : ApiHandler<ProduceRequest, ProduceResponse>
{
    private const short FirstVersionWithTopicIds = 13;
    private const long UnknownOffset = -1;

    /// <summary>The client id that allows Kafka's own tools to write to internal topics.</summary>
    private const string AdminClientId = "__admin_client";

    private readonly PartitionTable _partitions;
    private readonly WriteHold _hold;
    private readonly ProducedTransaction.AskCoordinator _askCoordinator;
    private readonly ValidateSchemas _validate;
    private readonly LeaderHints _hints;
    private readonly StalledAppends _stalled;
    private readonly RefusedSequences _refused;
    private readonly HasRoomForProducer _hasRoom;

    internal ProduceHandler(
        PartitionTable partitions,
        WriteHold hold,
        ProducedTransaction.AskCoordinator askCoordinator,
        ValidateSchemas validate,
        LeaderHints hints,
        StalledAppends stalled,
        RefusedSequences refused,
        HasRoomForProducer hasRoom)
    {
        _refused = refused;
        _hasRoom = hasRoom;
        _stalled = stalled;
        _partitions = partitions;
        _hold = hold;
        _askCoordinator = askCoordinator;
        _validate = validate;
        _hints = hints;
    }

    /// <inheritdoc cref="SchemaValidator.Validate"/>
    internal delegate Task? ValidateSchemas(RequestContext context, ValidatedBatches batches, int timeoutMs);

    /// <inheritdoc cref="ProducerMemory.HasRoom"/>
    internal delegate bool HasRoomForProducer(Partition partition, long producerId);

    /// <summary>Also needs WRITE on each topic: see <see cref="TakeRefused"/>.</summary>
    private protected override ProduceResponse? Authorize(RequestContext context, ProduceRequest request) =>
        request.TransactionalId is { } id && IsTransactional(request) && !context.May(Right.WriteTransactionalId, id)
            ? Answer(context, request.Acks, new() { Responses = request.TopicData.ConvertAll(static topic => Refused(topic, ErrorCode.TransactionalIdAuthorizationFailed)) })
            : null;

    protected override ValueTask<ProduceResponse?> AnswerAsync(RequestContext context, ProduceRequest request)
    {
        context.Connection.HasProduced = true;
        return context.Authorizer is not null && TakeRefused(context, request) is { } refused
            ? AddRefusedAsync(context, request.Acks, ProduceAsync(context, request), refused)
            : ProduceAsync(context, request);
    }

    /// <summary>Removes the topics that the client may not write to from the request, and returns their errors; null if there are none.</summary>
    private List<ProduceResponse.TopicProduceResponse>? TakeRefused(RequestContext context, ProduceRequest request)
    {
        List<ProduceResponse.TopicProduceResponse>? refused = null;
        var topics = request.TopicData;
        int allowed = 0;
        for (int i = 0; i < topics.Count; i++)
        {
            var topic = topics[i];
            var error = context.RefusalOfTopic(Right.WriteTopic, context.ApiVersion >= FirstVersionWithTopicIds ? null : topic.Name, topic.TopicId);
            if (error == ErrorCode.None)
            {
                topics[allowed++] = topic;
                continue;
            }

            (refused ??= []).Add(Refused(topic, error));
            foreach (var data in topic.PartitionData)
            {
                _refused.Note(context, RefusedSequences.BatchOf(topic, data), error);
            }
        }

        topics.RemoveRange(allowed, topics.Count - allowed);
        return refused;
    }

    /// <summary>Like <see cref="AnswerAfterAsync"/>, it must not have the request.</summary>
    private async ValueTask<ProduceResponse?> AddRefusedAsync(
        RequestContext context, short acks, ValueTask<ProduceResponse?> producing, List<ProduceResponse.TopicProduceResponse> refused)
    {
        var response = await producing.ConfigureAwait(false) ?? new();
        response.Responses.AddRange(refused);
        return Answer(context, acks, response);
    }

    private ValueTask<ProduceResponse?> ProduceAsync(RequestContext context, ProduceRequest request)
    {
        short acks = request.Acks;
        int timeoutMs = request.TimeoutMs;
        if (_hold.IsOn && FindHeld(context.ApiVersion, request) is { } held)
        {
            // The hold waits for the followers' fetches, which need room in the queue.
            context.LeaveQueue();
            return AnswerInOrderAsync(context, acks, timeoutMs, AppendAfterHoldAsync(context, request, held));
        }

        var found = new InlineArray16<Partition?>();
        var admission = Inspect(context.ApiVersion, request, found);
        var validating = admission.Validated is { } validated ? _validate(context, validated, timeoutMs) : null;
        if (admission.TakesLong || validating is not null || admission.Beginning is { NeedsVerification: true })
        {
            return AnswerInOrderAsync(context, acks, timeoutMs, AppendAfterAsync(context, request, validating, admission));
        }

        var appended = AppendAll(context, request, Turn.AtOnce, admission, found);
        return appended.IsComplete
            ? new(Answer(context, acks, appended.Response))
            : AnswerAfterAsync(context, acks, timeoutMs, new ValueTask<ProducedBatches>(appended));
    }

    private ValueTask<ProduceResponse?> AnswerInOrderAsync(RequestContext context, short acks, int timeoutMs, Task<ProducedBatches> appending)
    {
        context.HoldNextUntil(appending);
        return AnswerAfterAsync(context, acks, timeoutMs, new ValueTask<ProducedBatches>(appending));
    }

    /// <summary>
    /// Returns the partitions whose handover a request has to wait for, or null. A successor recognizes a repeated batch that has a producer
    /// id. With acks=0, nothing is repeated, so a wait would only lose more.
    /// </summary>
    private List<Partition>? FindHeld(short version, ProduceRequest request)
    {
        if (request.Acks == RequiredAcks.None)
        {
            return null;
        }

        List<Partition>? held = null;
        foreach (var topic in request.TopicData)
        {
            foreach (var data in topic.PartitionData)
            {
                Find(version, topic, data, out var partition);
                if (partition is { IsHandingOver: true } && RefusedSequences.BatchOf(topic, data) is null)
                {
                    (held ??= []).Add(partition);
                }
            }
        }

        return held;
    }

    /// <summary>The partitions that have been handed over by then refuse their batches.</summary>
    private async Task<ProducedBatches> AppendAfterHoldAsync(RequestContext context, ProduceRequest request, List<Partition> held)
    {
        foreach (Partition partition in held)
        {
            await _hold.WaitAsync(partition).ConfigureAwait(false);
        }

        var admission = Inspect(context.ApiVersion, request, found: []);
        var validating = admission.Validated is { } validated ? _validate(context, validated, request.TimeoutMs) : null;
        return await AppendAfterAsync(context, request, validating, admission).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits for the pending appends, and then for the followers that their acknowledgement needs. Later requests of the connection proceed meanwhile.
    /// It must not have the request, whose records would keep the frame alive when that is no longer counted.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ProduceResponse?> AnswerAfterAsync(RequestContext context, short acks, int timeoutMs, ValueTask<ProducedBatches> appending)
    {
        var appended = await appending.ConfigureAwait(false);
        await appended.FinishAsync().ConfigureAwait(false);
        if (appended.IsReplicated)
        {
            context.ReleaseBody();
            await appended.CommitAsync(RequiredAcks.CommitTimeout(acks, timeoutMs)).ConfigureAwait(false);
        }

        return Answer(context, acks, appended.Response);
    }

    /// <summary>
    /// Appends once the records' schemas are validated, and the coordinator has verified the partitions in which they open a transaction.
    /// </summary>
    private async Task<ProducedBatches> AppendAfterAsync(RequestContext context, ProduceRequest request, Task? validating, Admission admission)
    {
        // A handover need not wait for a transaction's batches, which have a producer id.
        using var slow = admission.Beginning is null ? _hold.CountSlowAppend() : default;
        if (validating is not null)
        {
            await validating.ConfigureAwait(false);
        }

        if (admission.Beginning is { NeedsVerification: true } beginning)
        {
            await beginning.AskAsync(_askCoordinator).ConfigureAwait(false);
        }

        // Leaders may change during a wait, so the partitions are looked up again.
        var appended = admission.TakesLong || validating is not null
            ? await context.RunUnordered(() => AppendAll(context, request, Turn.OnDiskThread, admission, found: [])).ConfigureAwait(false)
            : AppendAll(context, request, Turn.AfterVerification, admission, found: []);
        await appended.WrittenAsync().ConfigureAwait(false);

        // Whoever still has the request must not keep the frame alive while the records are replicated.
        request.TopicData.ForEach(static topic => topic.PartitionData.ForEach(static data => data.Records = default));
        return appended;
    }

    /// <summary>Finds out what the appends have to wait for. Leaves as many partitions in <paramref name="found"/> as fit.</summary>
    private Admission Inspect(short version, ProduceRequest request, Span<Partition?> found)
    {
        var beginning = request.TransactionalId is { } id ? new ProducedTransaction(id, TransactionalProduce.Adds(version)) : null;
        ValidatedBatches? validated = null;
        long work = 0;
        int position = 0;
        foreach (var topic in request.TopicData)
        {
            foreach (var data in topic.PartitionData)
            {
                Find(version, topic, data, out var partition);
                if (position < found.Length)
                {
                    found[position++] = partition;
                }

                if (IsCopy(data))
                {
                    // It may begin any number of segments.
                    work += int.MaxValue;
                    continue;
                }

                if (partition is null || data.Records.IsNull)
                {
                    continue;
                }

                work += ProducedRecords.WorkOf(version, data.Records, partition.Log);
                if (partition.SchemaRules is { } rules)
                {
                    (validated ??= new(version)).Add(data, partition, rules);
                }

                if (beginning is not null && TransactionalBatch(data) is { } batch)
                {
                    beginning.Add(partition, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence);
                }
            }
        }

        return new Admission(beginning, validated, TakesLong: work > ProducedRecords.MaxQuickBytes);
    }

    private ErrorCode Find(short version, ProduceRequest.TopicProduceData topic, ProduceRequest.PartitionProduceData data, out Partition? partition) =>
        version >= FirstVersionWithTopicIds ? _partitions.Find(topic.TopicId, data.Index, out partition) : _partitions.Find(topic.Name, data.Index, out partition);

    /// <summary>
    /// Appends to each partition in turn. If an append has to wait for the disk and this thread must not, the partition's result is filled in when its task
    /// completes.
    /// </summary>
    private ProducedBatches AppendAll(
        RequestContext context, ProduceRequest request, Turn turn, Admission admission, ReadOnlySpan<Partition?> found)
    {
        using var gathering = FlushGathering.Begin();
        var produced = new ProducedBatches();
        produced.Response.Responses.Capacity = request.TopicData.Count;
        var pass = new Pass(context, request, admission, turn, produced);
        var transaction = CheckTransaction(request);
        int position = 0;
        foreach (var topic in request.TopicData)
        {
            var topicResponse = new ProduceResponse.TopicProduceResponse { Name = topic.Name, TopicId = topic.TopicId };
            topicResponse.PartitionResponses.Capacity = topic.PartitionData.Count;
            foreach (var data in topic.PartitionData)
            {
                var partition = position < found.Length ? found[position++] : null;
                var error = transaction == ErrorCode.None && partition is null ? Find(context.ApiVersion, topic, data, out partition) : transaction;
                var answer = error == ErrorCode.None ? AppendOrRefuse(pass, topic, data, partition!) : Refused(data.Index, error);
                topicResponse.PartitionResponses.Add(answer);

                // The verification of a transaction keeps the order by itself, once it has found the partition.
                if (answer.ErrorCode != ErrorCode.None && (TransactionalBatch(data) is null || IsNotHere(answer.ErrorCode)))
                {
                    _refused.Note(context, RefusedSequences.BatchOf(topic, data), answer.ErrorCode);
                }
            }

            produced.Response.Responses.Add(topicResponse);
        }

        return produced;
    }

    private static bool IsNotHere(ErrorCode error) =>
        error is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError;

    private ProduceResponse? Answer(RequestContext context, short acks, ProduceResponse response)
    {
        if (_refused.NeedsNewConnection(context))
        {
            throw new ConnectionRefusedException(
                "The node's memory budget had no room to keep the order of refused batches. The producer will send them again.");
        }

        if (acks != RequiredAcks.None)
        {
            _hints.AddTo(response, context);
            return response;
        }

        // The producer does not read a response. Closing its connection is the only way to report an error, and makes it refresh its metadata.
        bool hasFailed = response.Responses.Exists(static topic => topic.PartitionResponses.Exists(static part => part.ErrorCode != ErrorCode.None));
        return hasFailed ? throw new ConnectionRefusedException($"Produce with acks=0 failed: {FailuresIn(response)}") : null;
    }

    /// <summary>Transactional records need a transactional id.</summary>
    private static ErrorCode CheckTransaction(ProduceRequest request) =>
        request.TransactionalId is null && IsTransactional(request) ? ErrorCode.TransactionalIdAuthorizationFailed : ErrorCode.None;

    private static bool IsTransactional(ProduceRequest request) =>
        request.TopicData.Exists(static topic => topic.PartitionData.Exists(static data => TransactionalBatch(data) is not null));

    private static (long ProducerId, short ProducerEpoch, int BaseSequence)? TransactionalBatch(ProduceRequest.PartitionProduceData data)
    {
        var records = data.Records.IsNull ? default : data.Records.Memory.Span;
        if (records.Length < RecordBatchHeader.Size)
        {
            return null;
        }

        var batch = new RecordBatchHeader(records);
        return batch.Magic == RecordBatchHeader.CurrentMagic && batch.Attributes.IsTransactional ? (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) : null;
    }

    private ProduceResponse.PartitionProduceResponse AppendOrRefuse(
        in Pass pass, ProduceRequest.TopicProduceData topic, ProduceRequest.PartitionProduceData data, Partition partition)
    {
        var (context, request, admission, _, produced) = pass;
        short version = context.ApiVersion;
        if (request.Acks is not (RequiredAcks.None or RequiredAcks.Leader or RequiredAcks.All))
        {
            return Refused(data.Index, ErrorCode.InvalidRequiredAcks);
        }

        var batches = data.Records.IsNull ? Memory<byte>.Empty : MemoryMarshal.AsMemory(data.Records.Memory);
        if (CopyEnvelope.Is(batches.Span))
        {
            return AppendCopyOrRefuse(pass, data.Index, partition, batches, ArrivalField.Read(data.UnknownTaggedFields));
        }

        var refusal = ProducedRecords.Admit(version, ref batches, context.Memory);
        if (refusal.Error != ErrorCode.None)
        {
            return Refused(data.Index, refusal.Error, refusal.Message);
        }

        if (TopicName.IsInternal(partition.Id.Topic) && context.ClientId != AdminClientId)
        {
            return Refused(data.Index, ErrorCode.InvalidTopicException, $"Cannot append to internal topic {partition.Id.Topic}");
        }

        if (admission.Beginning?.ErrorOf(partition) is { } unwanted and not ErrorCode.None && TransactionalBatch(data) is not null)
        {
            return Refused(data.Index, TransactionalProduce.ToClient(version, unwanted));
        }

        if (RequiredAcks.NeedCommit(request.Acks, partition) && !partition.HasEnoughInSyncReplicas)
        {
            return Refused(data.Index, ErrorCode.NotEnoughReplicas);
        }

        if (batches.IsEmpty && ProducedRecords.MayBeNothing(version, data.Records))
        {
            return Refused(data.Index, ErrorCode.None);
        }

        var answer = new ProduceResponse.PartitionProduceResponse { Index = data.Index };
        if (partition.SchemaRules is not null && !batches.IsEmpty && ValidatedBatches.RefusalOf(admission.Validated, data, partition) is { } invalid)
        {
            produced.Refuse(answer, partition, invalid);
            return answer;
        }

        var batch = RefusedSequences.BatchOf(topic, data);
        if (batch is { } sequenced && ReasonToRetry(context, sequenced, partition) is { } reason)
        {
            // Every client retries this error, and knows that nothing was written.
            _refused.Note(context, batch, ErrorCode.NotEnoughReplicas);
            return Refused(data.Index, ErrorCode.NotEnoughReplicas, reason);
        }

        var appended = WriteAsync(pass, partition, batches, batch);
        Acknowledgement when = RequiredAcks.AcknowledgementOf(request.Acks, partition);
        produced.Add(answer, partition, appended, when, isRepeatable: batch is not null);
        return answer;
    }

    private static bool IsCopy(ProduceRequest.PartitionProduceData data) => !data.Records.IsNull && CopyEnvelope.Is(data.Records.Memory.Span);

    /// <summary>A copy passes by the topic's rules for records, so it needs the right to change them.</summary>
    private ProduceResponse.PartitionProduceResponse AppendCopyOrRefuse(
        in Pass pass, int index, Partition partition, Memory<byte> envelope, Arrival? arrival)
    {
        if (!pass.Context.May(Right.AlterTopicConfigs, partition.Id.Topic))
        {
            return Refused(index, ErrorCode.TopicAuthorizationFailed, $"Copying into {partition.Id.Topic} needs ALTER_CONFIGS on the topic.");
        }

        if (pass.Request.Acks != RequiredAcks.All)
        {
            return Refused(index, ErrorCode.InvalidRequiredAcks, "A copy request needs acks=all.");
        }

        if (!partition.HasEnoughInSyncReplicas)
        {
            return Refused(index, ErrorCode.NotEnoughReplicas);
        }

        var answer = new ProduceResponse.PartitionProduceResponse { Index = index };
        pass.Produced.Add(answer, partition, WriteAsync(pass, partition, envelope, batch: null, arrival), Acknowledgement.Committed, isRepeatable: true);
        return answer;
    }

    private string? ReasonToRetry(RequestContext context, in RefusedSequences.Batch batch, Partition partition)
    {
        if (_refused.WouldOvertake(context, batch, partition.Log))
        {
            return $"An earlier batch of producer {batch.ProducerId} has to be sent again before this one.";
        }

        return _hasRoom(partition, batch.ProducerId)
            ? null
            : $"The node's memory budget has no room for a new producer of {partition.Id} until idle ones are evicted or transactions end.";
    }

    private ValueTask<AppendResult> WriteAsync(
        in Pass pass, Partition partition, Memory<byte> batches, RefusedSequences.Batch? batch, Arrival? copied = null)
    {
        var (context, request, _, turn, produced) = pass;
        bool mayWait = turn == Turn.OnDiskThread;
        int timeoutMs = request.TimeoutMs;
        if (_stalled.IsCrowded(context, partition, batches.Length))
        {
            return new(StalledAppends.Refusal(partition));
        }

        if (mayWait && !partition.Log.Activity.WritesHang
            && _stalled.LimitUnlessBusy(context, partition.AppendAsync(batches, copied), batches.Length, timeoutMs, out var result))
        {
            return result;
        }

        if (!mayWait && partition.TryAppend(batches, out var appended)
            && _stalled.LimitUnlessBusy(context, appended, batches.Length, timeoutMs, out result))
        {
            return result;
        }

        // The order needs only the write. Later requests can share the flush.
        Task<Task<AppendResult>> writing = NoteRefusalAsync(context, batch, _stalled.WriteAsync(context, partition, batches, timeoutMs, copied));
        if (turn == Turn.AtOnce)
        {
            context.HoldNextUntil(writing);
        }
        else
        {
            produced.AddWrite(writing);
        }

        return new(writing.Unwrap());
    }

    private async Task<Task<AppendResult>> NoteRefusalAsync(RequestContext context, RefusedSequences.Batch? batch, Task<Task<AppendResult>> writing)
    {
        using var slow = _hold.CountSlowAppend();

        // An append that still waits for its flush has been written.
        Task<AppendResult> appended = await writing.ConfigureAwait(false);
        if (appended.IsCompletedSuccessfully)
        {
            _refused.Note(context, batch, (await appended.ConfigureAwait(false)).ErrorCode);
        }

        return appended;
    }

    private static ProduceResponse.PartitionProduceResponse Refused(int index, ErrorCode error, string? message = null) =>
        new() { Index = index, ErrorCode = error, BaseOffset = UnknownOffset, ErrorMessage = message };

    private static ProduceResponse.TopicProduceResponse Refused(ProduceRequest.TopicProduceData topic, ErrorCode error) =>
        new() { Name = topic.Name, TopicId = topic.TopicId, PartitionResponses = topic.PartitionData.ConvertAll(data => Refused(data.Index, error)) };

    private static string FailuresIn(ProduceResponse response) => string.Join(
        ", ",
        response.Responses.SelectMany(
            static topic => topic.PartitionResponses.Where(static partition => partition.ErrorCode != ErrorCode.None),
            static (topic, partition) => $"{topic.Name}-{partition.Index}: {partition.ErrorCode}"));

    /// <summary>The checks before the appends, null if not needed, and whether the codecs have too much work for a network thread.</summary>
    private readonly record struct Admission(ProducedTransaction? Beginning, ValidatedBatches? Validated, bool TakesLong);

    /// <summary>The appends of one request.</summary>
    private readonly record struct Pass(RequestContext Context, ProduceRequest Request, Admission Admission, Turn Turn, ProducedBatches Produced);

    /// <summary>When the appends run. Unless that is at once, the next request of the connection is held back already.</summary>
    private enum Turn
    {
        AtOnce,
        AfterVerification,

        /// <summary>Only these appends may wait for the disk.</summary>
        OnDiskThread,
    }
}
