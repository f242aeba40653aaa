using Barnabas.Client.Sharing;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Prints the records of a queue until it is stopped, reaches the record limit, or times out. A record is settled only after it has reached the output;
/// closing the consumer releases the others. Owned by one run.
/// </summary>
internal sealed class SharePrintingLoop(RecordPrinter printer, Action<Delivery<byte[]?, byte[]?>> settle, bool rejectOnError)
{
    private readonly List<Delivery<byte[]?, byte[]?>> _buffered = [];

    public async Task<int> RunAsync(ShareConsumerOptions options, string topic, CancellationToken cancellation)
    {
        var consumer = new KafkaShareConsumer<byte[]?, byte[]?>(options);
        try
        {
            consumer.Subscribe([topic]);
            int code = await printer.RunAsync(wait => consumer.PollAsync(wait, cancellation), Print, cancellation).ConfigureAwait(false);

            // Throws if a printed record could not be settled, and so will be delivered again.
            await consumer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
            return code;
        }
        finally
        {
            await consumer.DisposeAsync().ConfigureAwait(false);
            printer.Report();
        }
    }

    /// <summary>Prints and settles records. Returns false if the output is closed or a record cannot be printed.</summary>
    private bool Print(IEnumerable<Delivery<byte[]?, byte[]?>> deliveries)
    {
        _buffered.Clear();
        bool goesOn = deliveries.Take(printer.Room).All(Format);
        if (!printer.TryFlush())
        {
            return false;
        }

        _buffered.ForEach(settle);
        printer.Processed += _buffered.Count;
        return goesOn;
    }

    /// <summary>Returns false if the tool has to stop at this record.</summary>
    private bool Format(Delivery<byte[]?, byte[]?> delivery)
    {
        string advice = rejectOnError ? " It is rejected." : " --reject-message-on-error rejects such a record and goes on.";
        int before = printer.Buffer.WrittenCount;
        if (printer.TryFormat(delivery.Record, advice, out bool isAtFault))
        {
            _buffered.Add(delivery);
            return true;
        }

        // Drops the partial line. Clear would also erase the earlier ones.
        printer.Buffer.ResetWrittenCount();
        printer.Buffer.Advance(before);
        if (!isAtFault || !rejectOnError)
        {
            return false;
        }

        delivery.Reject();
        printer.Processed++;
        return true;
    }
}
