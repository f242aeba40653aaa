using System.Buffers;
using System.Globalization;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>Writes the output of the console consumers. Stateless.</summary>
internal static class PrintedRecords
{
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
