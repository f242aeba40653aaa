using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.Operations.Records;

/// <summary>
/// Sends a user's records, for every front end. A record leaves only after it has passed the checks of the import.
/// Sending blocks, and is owned by one thread. Any thread may dispose the sender, which waits for all callbacks.
/// </summary>
internal sealed class RecordSender(ProducerOptions options, RecordImport import, CancellationToken cancellation) : IAsyncDisposable
{
    private readonly KafkaProducer<byte[]?, byte[]?> _producer =
        new(options is { Partitioner: null, PartitionerIgnoreKeys: false } ? options with { Partitioner = import.Placement } : options);

    /// <summary>Runs the writes of <see cref="SendAsync"/>, for example within a transaction of the producer.</summary>
    public Func<KafkaProducer<byte[]?, byte[]?>, Func<Task<RecordMetadata>>, Task<RecordMetadata>> Enclose { get; init; } =
        static (_, write) => write();

    /// <inheritdoc cref="PartImport.NeedsJson"/>
    public bool NeedsJson() => import.NeedsJson();

    /// <inheritdoc cref="PartImport.UsesSchema"/>
    public bool KeysUseSchema() => import.KeysUseSchema();

    /// <summary>For plain input, which has no timestamp or partition of its own.</summary>
    /// <exception cref="FormatException">The record is refused. The message says why, and how to override the check.</exception>
    public void Send(byte[]? key, byte[]? value, Headers? headers, Func<DeliveryCallback> nextCallback) =>
        Send(import.Prepare(key, value, headers), nextCallback);

    /// <exception cref="FormatException">The record is refused. The message says why, and how to override the check.</exception>
    public void Send(in ExportRecord record, Func<DeliveryCallback> nextCallback) => Send(import.Prepare(record), nextCallback);

    /// <summary>Sends one record without blocking the caller's thread, and completes when the brokers have the record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="checkTarget">May refuse each partition before anything is sent. Null stands for any partition.</param>
    /// <exception cref="FormatException">The record is refused. The message says why, and how to override the check.</exception>
    public async Task<RecordMetadata> SendAsync(ExportRecord record, Action<int?> checkTarget)
    {
        var prepared = import.MayBlock
            ? await Task.Factory
                .StartNew(() => import.Prepare(record), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false)
            : import.Prepare(record);
        checkTarget(prepared.Target);
        Array.ForEach(prepared.Copies, copy => checkTarget(copy.Partition));
        return await Enclose(_producer, WriteAsync).ConfigureAwait(false);

        async Task<RecordMetadata> WriteAsync()
        {
            foreach (var copy in prepared.Copies)
            {
                await _producer.SendAsync(copy, cancellation).ConfigureAwait(false);
            }

            return await _producer.SendAsync(prepared.Record, cancellation).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    /// <summary>Each callback is called once, so the copies of a tombstone get their own.</summary>
    private void Send(PreparedRecord prepared, Func<DeliveryCallback> nextCallback)
    {
        cancellation.ThrowIfCancellationRequested();
        _producer.Send(prepared.Record, nextCallback());
        foreach (var copy in prepared.Copies)
        {
            _producer.Send(copy, nextCallback());
        }
    }
}
