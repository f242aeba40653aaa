using System.Text;

namespace Barnabas.Tools.Running;

/// <summary>
/// Makes a Windows console show the UTF-8 that the tools write. The code page belongs to the console and would outlast the process, so disposing restores it.
/// </summary>
internal sealed class Utf8Console : IDisposable
{
    private readonly Encoding _before = Console.OutputEncoding;

    private Utf8Console() => Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Null on other systems, and if the output is not a console.</summary>
    public static Utf8Console? Enter() => OperatingSystem.IsWindows() && !Console.IsOutputRedirected ? new() : null;

    public void Dispose() => Console.OutputEncoding = _before;
}
