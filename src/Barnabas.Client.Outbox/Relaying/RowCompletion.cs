using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Adds the schemas' ids to rows that were saved while the registry was unavailable. It does so in the table, and for the key
/// first, because the key's bytes decide which rows wait for a refused one. Used by the relay's loop only.
/// </summary>
internal sealed class RowCompletion(OutboxDatabase database, string holder, ProducerOptions options)
{
    /// <summary>Found by its name, so that an outbox without schemas does not need the libraries for Avro and Protobuf.</summary>
    private IDeferredSchemas Schemas => field ??= Type.GetType("Barnabas.Client.Schemas.DeferredSchemas, Barnabas.Client.Schemas") is { } type
        ? (IDeferredSchemas)Activator.CreateInstance(type, options)!
        : throw new ClientConfigurationException("A record lacks its schema's id: add the package Barnabas.Client.Schemas to the relay's program.");

    /// <summary>Completes one part of each row that needs it, until one fails. Returns the failure only if it is the first row's.</summary>
    public async Task<KafkaException?> RunAsync(List<OutboxRow> batch, CancellationToken cancellation)
    {
        foreach (OutboxRow row in batch.Where(SchemaNotes.AreIn))
        {
            if (await TryCompleteAsync(row, cancellation).ConfigureAwait(false) is { } failure)
            {
                return row == batch[0] ? failure : null;
            }
        }

        return null;
    }

    private async Task<KafkaException?> TryCompleteAsync(OutboxRow row, CancellationToken cancellation)
    {
        var (notes, headers) = SchemaNotes.Split(row);
        bool isKey = notes.Key is not null;
        var record = (row with { Headers = headers }).ToRecord();
        var part = new SerializationContext(row.Topic, isKey ? RecordPart.Key : RecordPart.Value, record.Headers);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(Math.Min(options.MaxBlockMs, int.MaxValue)), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            byte[] bytes = await Schemas.CompleteAsync(notes.Key ?? notes.Value!, (isKey ? row.Key : row.Value) ?? [], part, either.Token)
                .ConfigureAwait(false);
            record = isKey ? record with { Key = bytes } : record with { Value = bytes };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new SchemaRegistryUnavailableException("The schema registry has not responded within max.block.ms.");
        }
        catch (KafkaException failure)
        {
            // Without the key's id, nobody knows which rows must follow this one, so the whole topic waits.
            return isKey ? new KafkaException(ErrorCode.InvalidConfig, failure.Message, failure) : failure;
        }

        var left = new SchemaNotes(null, isKey ? notes.Value : null);
        await database.RunAsync(context => RecordTable.ReplaceAsync(context, row.Id, record, left, holder, cancellation)).ConfigureAwait(false);
        return null;
    }
}
