using System.Buffers;
using System.Globalization;
using Barnabas.Client.Consuming;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>Waits for the records of a console consumer, writes its output, and counts towards its limit. Owned by one run.</summary>
internal sealed class RecordPrinter(ToolContext context, IRecordFormatter formatter, int max, TimeSpan? idleTimeout)
{
    private static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(1);

    public ArrayBufferWriter<byte> Buffer { get; } = new(1 << 16);

    public int Processed { get; set; }

    /// <summary>How many more records may be processed.</summary>
    public int Room => max < 0 ? int.MaxValue : max - Processed;

    /// <summary>Polls and prints until it is stopped, reaches the record limit, times out, or printing fails. Returns the exit code.</summary>
    public async Task<int> RunAsync<T>(Func<TimeSpan, Task<IReadOnlyList<T>>> poll, Func<IReadOnlyList<T>, bool> print, CancellationToken stop)
    {
        while (Room > 0 && await NextAsync(poll).UnlessStoppedAsync(stop).ConfigureAwait(false) is { Count: > 0 } records)
        {
            if (!print(records))
            {
                return ToolRunner.Failure;
            }
        }

        return 0;
    }

    /// <summary>Adds a record to the buffer, or says why not. The advice is for a record that is itself at fault.</summary>
    public bool TryFormat(ConsumerRecord<byte[]?, byte[]?> record, string advice, out bool isAtFault)
    {
        isAtFault = false;
        try
        {
            formatter.Write(record, Buffer);
            return true;
        }
        catch (Exception e) when (e is FormatException or ToolException or OperationCanceledException)
        {
            isAtFault = e is FormatException;
            context.Error.WriteLine(isAtFault
                ? $"ERROR The record at offset {record.Offset} of {record.TopicPartition} cannot be printed: {e.Message}{advice}"
                : $"ERROR Stopped at offset {record.Offset} of {record.TopicPartition}: {e.Message}");
            return false;
        }
    }

    /// <summary>Writes and empties the buffer. Returns false, after saying why, if the output cannot be written.</summary>
    public bool TryFlush()
    {
        try
        {
            context.Output.Write(Buffer.WrittenSpan);
            context.Output.Flush();
            Buffer.ResetWrittenCount();
            return true;
        }
        catch (OutputException e)
        {
            context.Error.WriteLine(e is BrokenOutputException ? "Unable to write to standard out, closing consumer." : e.Message);
            return false;
        }
    }

    public void Report() => context.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Processed a total of {Processed} messages"));

    /// <summary>Polls until there are records. Returns none after the timeout.</summary>
    private async Task<IReadOnlyList<T>> NextAsync<T>(Func<TimeSpan, Task<IReadOnlyList<T>>> poll)
    {
        long began = context.Time.GetTimestamp();
        for (var left = idleTimeout; left is null || left > TimeSpan.Zero; left = idleTimeout - context.Time.GetElapsedTime(began))
        {
            if (await poll(left < MaxPoll ? left.Value : MaxPoll).ConfigureAwait(false) is { Count: > 0 } records)
            {
                return records;
            }
        }

        return [];
    }
}
