using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Barnabas.Tools.Running;

/// <summary>
/// Standard error that drops what it cannot write. A closed terminal fails every write, which must not interrupt a tool's cleanup,
/// and there is nowhere else to report that. As thread-safe as <paramref name="inner"/>, which it does not own.
/// </summary>
internal sealed class LossyWriter(TextWriter inner) : TextWriter(inner.FormatProvider)
{
    public override Encoding Encoding => inner.Encoding;

    [AllowNull]
    public override string NewLine { get => inner.NewLine; set => inner.NewLine = value; }

    public override void Write(char value) => Try(() => inner.Write(value));

    public override void Write(string? value) => Try(() => inner.Write(value));

    public override void WriteLine() => Try(inner.WriteLine);

    public override void WriteLine(string? value) => Try(() => inner.WriteLine(value));

    public override void Flush() => Try(inner.Flush);

    private static void Try(Action write)
    {
        try
        {
            write();
        }
        catch (IOException)
        {
            // The exit code still tells the outcome.
        }
    }
}
