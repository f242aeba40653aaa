using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Reads and prints records until it is stopped, reaches the record limit, or times out. Then it commits exactly what was printed and leaves the group. Owned
/// by one run.
/// </summary>
internal sealed class PrintingLoop(RecordPrinter printer, bool skipOnError)
{
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TopicPartition, long> _unprinted = [];

    public async Task<int> RunAsync(ConsumerOptions options, StartingPoint start, CancellationToken cancellation)
    {
        options = options with { KeyDeserializer = Deserializers.Bytes, ValueDeserializer = Deserializers.Bytes };
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(options);
        try
        {
            start.Start(consumer);
            return await printer.RunAsync<ConsumerRecord<byte[]?, byte[]?>>(
                async wait => await consumer.PollAsync(wait, cancellation).ConfigureAwait(false), Print, cancellation).ConfigureAwait(false);
        }
        finally
        {
            foreach (var (partition, offset) in _unprinted.Where(pair => consumer.Assignment.Contains(pair.Key)))
            {
                consumer.Seek(partition, offset);
            }

            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
            printer.Report();
        }
    }

    /// <summary>Prints records. Returns false if the output is closed or a record cannot be printed.</summary>
    private bool Print(IReadOnlyList<ConsumerRecord<byte[]?, byte[]?>> records)
    {
        string advice = skipOnError ? "" : " --skip-message-on-error goes on after such a record.";
        int wanted = Math.Min(records.Count, printer.Room);
        int formatted = records.Take(wanted)
            .TakeWhile(record => printer.TryFormat(record, advice, out bool isAtFault) || (isAtFault && skipOnError))
            .Count();

        // After a failed write, it is unknown which records reached the output, so all of them will be read again.
        int printed = printer.TryFlush() ? formatted : 0;
        printer.Processed += printed;
        foreach (var record in records.Skip(printed))
        {
            _unprinted.TryAdd(record.TopicPartition, record.Offset);
        }

        return printed == wanted;
    }
}
