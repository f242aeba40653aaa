using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Registry;
using Barnabas.Storage;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Decides on produced batches whose topics validate schemas. An id that this broker does not know is refused only after it has caught up with the registry's
/// leader. Thread-safe.
/// </summary>
internal sealed class SchemaValidator(SchemasPart schemas)
{
    /// <summary>
    /// A log takes any sequence number from a producer that it does not know, because it is new or has expired. So if such a producer's batch has to be sent
    /// again, the batches behind it on the connection must fail too, or they would overtake it.
    /// </summary>
    private readonly ConditionalWeakTable<ClientConnection, Dictionary<Partition, (long Id, short Epoch, int Sequence)>> _postponed = [];

    /// <summary>Returns null if all verdicts are there, and otherwise the task that gets them. The connection's next request must wait for it.</summary>
    public Task? Validate(RequestContext context, ValidatedBatches batches, int timeoutMs)
    {
        if (!schemas.IsEnabled)
        {
            foreach (var batch in batches.All)
            {
                batch.Refusal = AppendResult.Failed(
                    ErrorCode.InvalidRecord, $"Topic {batch.Partition.Id.Topic} validates schemas, but this broker has barnabas.schema.registry.enable=false.");
            }

            return null;
        }

        if (batches.TakesLong || schemas.Loaded is not { } registry || !Check(context, batches, registry.Follower.Known))
        {
            return OffloadValidationAsync(context, batches, timeoutMs);
        }

        Conclude(context.Connection, batches, error: null);
        return null;
    }

    private async Task OffloadValidationAsync(RequestContext context, ValidatedBatches batches, int timeoutMs)
    {
        bool isDecided = await context.RunUnordered(() => Check(context, batches, schemas.Registry.Follower.Known)).ConfigureAwait(false);
        string? error = isDecided ? null : await CatchUpAsync(context, batches, timeoutMs).ConfigureAwait(false);
        Conclude(context.Connection, batches, error);
    }

    /// <summary>Checks the undecided batches against the current registry. Returns why that was not possible, or null.</summary>
    private async Task<string?> CatchUpAsync(RequestContext context, ValidatedBatches batches, int timeoutMs)
    {
        var (shared, follower) = (schemas.Context, schemas.Registry.Follower);

        // With acks=0 the timeout means nothing, and clients may leave it at 0.
        var limit = TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, TimeSpan.MillisecondsPerSecond, RegistryTimeouts.Validation.TotalMilliseconds));
        using var timeout = new CancellationTokenSource(limit, shared.Node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, shared.Stopping);
        string? error = "it is loading";
        try
        {
            for (int attempt = 0; ; attempt++)
            {
                (var snapshot, error) = await follower.CatchUpAsync().WaitAsync(either.Token).ConfigureAwait(false);
                var state = error is null ? snapshot.State : follower.Known;
                if (await context.RunUnordered(() => Check(context, batches, state)).ConfigureAwait(false) || error is null)
                {
                    return null;
                }

                await shared.BackOffAsync(attempt, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            return error;
        }
    }

    /// <summary>Returns whether all batches are decided.</summary>
    private bool Check(RequestContext context, ValidatedBatches batches, RegistryState registry)
    {
        bool areDecided = true;
        foreach (var batch in batches.All)
        {
            if (batch.IsDecided)
            {
                continue;
            }

            var records = MemoryMarshal.AsMemory(batch.Records);
            (ErrorCode error, string? message) = ProducedRecords.Admit(batches.Version, ref records, context.Memory);
            if (error != ErrorCode.None)
            {
                // If memory was lacking, the conversion may succeed before the append, and must not pass unchecked then.
                batch.Refusal = AppendResult.Failed(error, message!);
                batch.IsDecided = true;
                continue;
            }

            var check = new SchemaCheck(registry, batch.Partition.Id.Topic, batch.Rules);
            batch.Refusal = records.IsEmpty ? null : check.Run(records, schemas.Context.Batches);
            if (batch.Refusal?.RecordErrors is { } errors)
            {
                context.Memory?.Reserve((long)errors.Count * RequestBody.BytesPerElement);
            }

            batch.IsDecided = batch.Refusal is null || !check.MayBeBehind;
            areDecided &= batch.IsDecided;
        }

        return areDecided;
    }

    private void Conclude(ClientConnection connection, ValidatedBatches batches, string? error)
    {
        foreach (var batch in batches.All)
        {
            bool isPostponed = error is not null && !batch.IsDecided;
            if (isPostponed)
            {
                // Every client retries this error, and knows that nothing was written.
                batch.Refusal = AppendResult.Failed(ErrorCode.NotEnoughReplicas, $"The schema registry cannot say whether the records' schema is registered: {error}.");
            }
            else if (batch.Refusal?.RecordErrors is not null)
            {
                schemas.Metrics.OnRefusedBatch();
            }

            KeepOrder(connection, batch, isPostponed || batch.Refusal?.ErrorCode == DecompressionMemory.Busy);
        }
    }

    /// <summary>The requests of a connection get here one at a time.</summary>
    private void KeepOrder(ClientConnection connection, ValidatedBatches.Batch batch, bool isPostponed)
    {
        if (RecordBatchValidator.CheckFrame(batch.Records.Span, out _) != RecordBatchFault.None || new RecordBatchHeader(batch.Records.Span) is not { HasProducerId: true } header)
        {
            return;
        }

        var (id, epoch, sequence) = (header.ProducerId, header.ProducerEpoch, header.BaseSequence);
        if (_postponed.TryGetValue(connection, out var firsts) && firsts.TryGetValue(batch.Partition, out var first) && (first.Id, first.Epoch) == (id, epoch))
        {
            if (sequence > first.Sequence && !batch.Partition.Log.ActiveProducers().Any(active => active.ProducerId == id && active.ProducerEpoch == epoch))
            {
                batch.Refusal ??= AppendResult.Failed(
                    ErrorCode.OutOfOrderSequenceNumber, $"An earlier batch of producer {id} has to be sent again before this one.");
                return;
            }

            firsts.Remove(batch.Partition);
        }

        if (isPostponed)
        {
            _postponed.GetOrCreateValue(connection)[batch.Partition] = (id, epoch, sequence);
        }
    }
}
