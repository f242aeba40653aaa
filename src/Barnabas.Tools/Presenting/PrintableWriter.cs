using System.Diagnostics.CodeAnalysis;
using System.Text;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Presenting;

/// <summary>
/// Escapes the control characters in all that a tool prints, except for tabs. Only <c>WriteLine</c> ends a line, so no
/// name can forge a row; <see cref="OutputLines"/> writes several. It escapes in a pipe too, because most pipes end at a
/// terminal. As thread-safe as <paramref name="inner"/>, which it does not own.
/// </summary>
internal sealed class PrintableWriter(TextWriter inner) : TextWriter(inner.FormatProvider)
{
    /// <summary>For output that another library lays out, such as the help.</summary>
    public bool KeepsLineBreaks { get; init; }

    public override Encoding Encoding => inner.Encoding;

    [AllowNull]
    public override string NewLine { get => inner.NewLine; set => inner.NewLine = value; }

    public PrintableWriter WithLineBreaks() => new(inner) { KeepsLineBreaks = true };

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => inner.Write(Escape(value));

    public override void WriteLine() => inner.WriteLine();

    public override void WriteLine(string? value) => inner.WriteLine(Escape(value));

    public override void WriteLine(ReadOnlySpan<char> buffer) => WriteLine(buffer.ToString());

    public override Task WriteAsync(string? value) => inner.WriteAsync(Escape(value));

    public override Task WriteLineAsync() => inner.WriteLineAsync();

    public override Task WriteLineAsync(string? value) => inner.WriteLineAsync(Escape(value));

    public override void Flush() => inner.Flush();

    public override Task FlushAsync() => inner.FlushAsync();

    private string Escape(string? text) =>
        KeepsLineBreaks ? PrintableText.Lines(text ?? "") : PrintableText.Escape(text ?? "", kept: "\t");
}
