using System.Runtime.InteropServices;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Registry;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Decides on produced batches whose topics validate schemas. An id that this broker does not know is refused only after it has caught up with the registry's
/// leader. Thread-safe.
/// </summary>
internal sealed class SchemaValidator(SchemasPart schemas)
{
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

        Conclude(batches, error: null);
        return null;
    }

    private async Task OffloadValidationAsync(RequestContext context, ValidatedBatches batches, int timeoutMs)
    {
        bool isDecided = await context.RunUnordered(() => Check(context, batches, schemas.Registry.Follower.Known)).ConfigureAwait(false);
        string? error = isDecided ? null : await CatchUpAsync(context, batches, timeoutMs).ConfigureAwait(false);
        Conclude(batches, error);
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

    private void Conclude(ValidatedBatches batches, string? error)
    {
        foreach (var batch in batches.All)
        {
            if (error is not null && !batch.IsDecided)
            {
                // Every client retries this error, and knows that nothing was written.
                batch.Refusal = AppendResult.Failed(ErrorCode.NotEnoughReplicas, $"The schema registry cannot say whether the records' schema is registered: {error}.");
            }
            else if (batch.Refusal?.RecordErrors is not null)
            {
                schemas.Metrics.OnRefusedBatch();
            }
        }
    }
}
