using System.Buffers;
using System.Globalization;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>Waits for the records of the console consumers, and writes their output. Stateless.</summary>
internal static class PrintedRecords
{
    private static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(1);

    /// <summary>Polls until there are records. Returns null after the timeout, or if the tool is stopped.</summary>
    public static async ValueTask<IReadOnlyList<T>?> NextAsync<T>(
        ToolContext context, TimeSpan? timeout, Func<TimeSpan, Task<IReadOnlyList<T>>> poll, CancellationToken cancellation)
    {
        long began = context.Time.GetTimestamp();
        try
        {
            for (var left = timeout; left is null || left > TimeSpan.Zero; left = timeout - context.Time.GetElapsedTime(began))
            {
                if (await poll(left < MaxPoll ? left.Value : MaxPoll).ConfigureAwait(false) is { Count: > 0 } records)
                {
                    return records;
                }
            }

            return null;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    public static void Report(ToolContext context, int printed) =>
        context.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Processed a total of {printed} messages"));

    /// <summary>Writes and empties the buffer. Returns false, after saying why, if the output cannot be written.</summary>
    public static bool Flush(ToolContext context, ArrayBufferWriter<byte> buffer)
    {
        try
        {
            context.Output.Write(buffer.WrittenSpan);
            context.Output.Flush();
            buffer.ResetWrittenCount();
            return true;
        }
        catch (OutputException e)
        {
            context.Error.WriteLine(e is BrokenOutputException ? "Unable to write to standard out, closing consumer." : e.Message);
            return false;
        }
    }
}
