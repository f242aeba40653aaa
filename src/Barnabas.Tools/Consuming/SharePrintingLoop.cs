using System.Buffers;
using Barnabas.Client.Sharing;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Prints the records of a queue until it is stopped, reaches the record limit, or times out. A record is settled only after it has reached the output;
/// closing the consumer releases the others. Owned by one run.
/// </summary>
internal sealed class SharePrintingLoop(
    ToolContext context, IRecordFormatter formatter, Action<Delivery<byte[]?, byte[]?>> settle, int max, TimeSpan? idleTimeout, bool rejectOnError)
{
    private readonly ArrayBufferWriter<byte> _buffer = new(1 << 16);
    private readonly List<Delivery<byte[]?, byte[]?>> _buffered = [];
    private int _processed;

    public async Task<int> RunAsync(ShareConsumerOptions options, string topic, CancellationToken cancellation)
    {
        var consumer = new KafkaShareConsumer<byte[]?, byte[]?>(options);
        try
        {
            consumer.Subscribe([topic]);
            int code = await PrintAsync(consumer, cancellation).ConfigureAwait(false);

            // Throws if a printed record could not be settled, and so will be delivered again.
            await consumer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
            return code;
        }
        finally
        {
            await consumer.DisposeAsync().ConfigureAwait(false);
            PrintedRecords.Report(context, _processed);
        }
    }

    private async Task<int> PrintAsync(KafkaShareConsumer<byte[]?, byte[]?> consumer, CancellationToken cancellation)
    {
        Task<IReadOnlyList<Delivery<byte[]?, byte[]?>>> PollAsync(TimeSpan wait) => consumer.PollAsync(wait, cancellation);
        while ((max < 0 || _processed < max)
            && await PrintedRecords.NextAsync(context, idleTimeout, PollAsync, cancellation).ConfigureAwait(false) is { } deliveries)
        {
            if (!Print(max < 0 ? deliveries : deliveries.Take(max - _processed)))
            {
                return ToolRunner.Failure;
            }
        }

        return 0;
    }

    /// <summary>Prints and settles records. Returns false if the output is closed or a record cannot be printed.</summary>
    private bool Print(IEnumerable<Delivery<byte[]?, byte[]?>> deliveries)
    {
        _buffered.Clear();
        bool goesOn = deliveries.All(Format);
        if (!PrintedRecords.Flush(context, _buffer))
        {
            return false;
        }

        _buffered.ForEach(settle);
        _processed += _buffered.Count;
        return goesOn;
    }

    /// <summary>Returns false if the tool has to stop at this record.</summary>
    private bool Format(Delivery<byte[]?, byte[]?> delivery)
    {
        var record = delivery.Record;
        int before = _buffer.WrittenCount;
        try
        {
            formatter.Write(record, _buffer);
            _buffered.Add(delivery);
            return true;
        }
        catch (FormatException e)
        {
            DropPartialLine(before);
            string next = rejectOnError ? "It is rejected." : "--reject-message-on-error rejects such a record and goes on.";
            context.Error.WriteLine($"ERROR The record at offset {record.Offset} of {record.TopicPartition} cannot be printed: {e.Message} {next}");
            if (rejectOnError)
            {
                delivery.Reject();
                _processed++;
            }

            return rejectOnError;
        }
        catch (Exception e) when (e is ToolException or OperationCanceledException)
        {
            // The record is not at fault, so it is not rejected.
            DropPartialLine(before);
            context.Error.WriteLine($"ERROR Stopped at offset {record.Offset} of {record.TopicPartition}: {e.Message}");
            return false;
        }
    }

    private void DropPartialLine(int length)
    {
        // This keeps the bytes, unlike Clear.
        _buffer.ResetWrittenCount();
        _buffer.Advance(length);
    }
}
