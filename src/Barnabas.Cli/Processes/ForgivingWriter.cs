using System.Text;

namespace Barnabas.Cli.Processes;

/// <summary>
/// A server's output. A full disk under the log must not stop the server, so a failed write is counted, and reported by
/// the next one that succeeds. <see cref="Console"/> synchronizes it.
/// </summary>
internal sealed class ForgivingWriter(TextWriter output) : TextWriter
{
    private long _lost;
    private string _reason = "";

    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => Write(new ReadOnlySpan<char>(in value));

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(ReadOnlySpan<char> buffer)
    {
        try
        {
            if (_lost > 0)
            {
                output.WriteLine($"{NewLine}Entries that could not be written to this log: {_lost} ({_reason})");
                _lost = 0;
            }

            output.Write(buffer);
        }
        catch (IOException failure)
        {
            _lost++;
            _reason = failure.Message;
        }
    }
}
