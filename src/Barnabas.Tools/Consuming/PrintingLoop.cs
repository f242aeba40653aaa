using System.Buffers;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Reads and prints records until it is stopped, reaches the record limit, or times out. Then it commits exactly what was printed and leaves the group. Owned
/// by one run.
/// </summary>
internal sealed class PrintingLoop(ToolContext context, IRecordFormatter formatter, int max, TimeSpan? idleTimeout, bool skipOnError)
{
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly ArrayBufferWriter<byte> _buffer = new(1 << 16);
    private readonly Dictionary<TopicPartition, long> _unprinted = [];
    private int _printed;

    public async Task<int> RunAsync(ConsumerOptions options, StartingPoint start, CancellationToken cancellation)
    {
        options = options with { KeyDeserializer = Deserializers.Bytes, ValueDeserializer = Deserializers.Bytes };
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(options);
        try
        {
            start.Start(consumer);
            return await PrintAsync(consumer, cancellation).ConfigureAwait(false);
        }
        finally
        {
            foreach (var (partition, offset) in _unprinted.Where(pair => consumer.Assignment.Contains(pair.Key)))
            {
                consumer.Seek(partition, offset);
            }

            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
            PrintedRecords.Report(context, _printed);
        }
    }

    private async Task<int> PrintAsync(KafkaConsumer<byte[]?, byte[]?> consumer, CancellationToken cancellation)
    {
        async Task<IReadOnlyList<ConsumerRecord<byte[]?, byte[]?>>> PollAsync(TimeSpan wait) =>
            await consumer.PollAsync(wait, cancellation).ConfigureAwait(false);
        while ((max < 0 || _printed < max)
            && await PrintedRecords.NextAsync(context, idleTimeout, PollAsync, cancellation).ConfigureAwait(false) is { } records)
        {
            if (!Print(records))
            {
                return ToolRunner.Failure;
            }
        }

        return 0;
    }

    /// <summary>Prints records. Returns false if the output is closed or a record cannot be printed.</summary>
    private bool Print(IReadOnlyList<ConsumerRecord<byte[]?, byte[]?>> records)
    {
        bool goesOn = true;
        int before = _printed;
        foreach (var record in records)
        {
            if (!goesOn || _printed == max)
            {
                // This record was not printed, so it must not be committed.
                _unprinted.TryAdd(record.TopicPartition, record.Offset);
                continue;
            }

            _printed++;
            try
            {
                formatter.Write(record, _buffer);
            }
            catch (FormatException e)
            {
                context.Error.WriteLine($"ERROR The record at offset {record.Offset} of {record.TopicPartition} cannot be printed: {e.Message}{(skipOnError ? "" : " --skip-message-on-error goes on after such a record.")}");
                if (!skipOnError)
                {
                    _printed--;
                    _unprinted.TryAdd(record.TopicPartition, record.Offset);
                    goesOn = false;
                }
            }
            catch (Exception e) when (e is ToolException or OperationCanceledException)
            {
                // The record is not at fault, so it is neither skipped nor committed.
                context.Error.WriteLine($"ERROR Stopped at offset {record.Offset} of {record.TopicPartition}: {e.Message}");
                _printed--;
                _unprinted.TryAdd(record.TopicPartition, record.Offset);
                goesOn = false;
            }
        }

        if (!PrintedRecords.Flush(context, _buffer))
        {
            // It is unknown which of these records reached the output, so all of them will be read again.
            _printed = before;
            _unprinted.Clear();
            foreach (var record in records)
            {
                _unprinted.TryAdd(record.TopicPartition, record.Offset);
            }

            return false;
        }

        return goesOn;
    }
}
