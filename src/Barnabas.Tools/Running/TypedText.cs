using System.Text;
using Barnabas.Protocol.Wire;

namespace Barnabas.Tools.Running;

/// <summary>
/// The input of a Windows console as UTF-8. The console's own bytes are in a legacy code page, which lacks most
/// characters, and older consoles cannot deliver UTF-8. Owned by its reader.
/// </summary>
/// <param name="console">Delivers UTF-16, and at most one line in a read.</param>
internal sealed class TypedText(Stream console) : SequentialStream(FileAccess.Read)
{
    private const char CtrlZ = '\u001A';

    private readonly Decoder _decoder = Encoding.Unicode.GetDecoder();
    private readonly byte[] _typed = new byte[8192];
    private ReadOnlyMemory<byte> _unread;
    private bool _isInLine;

    /// <summary>Opens standard input. Returns null on other systems, and for a pipe or a file, whose bytes stay as they are.</summary>
    public static TypedText? OfConsole()
    {
        if (!OperatingSystem.IsWindows() || Console.IsInputRedirected)
        {
            return null;
        }

        // This only makes the runtime read UTF-16. The console keeps its code page, so nothing has to be restored.
        Console.InputEncoding = Encoding.Unicode;
        return new TypedText(Console.OpenStandardInput());
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        if (count == 0 || (_unread.IsEmpty && !TryFill()))
        {
            return 0;
        }

        int length = Math.Min(count, _unread.Length);
        _unread.Span[..length].CopyTo(buffer.AsSpan(offset));
        _unread = _unread[length..];
        return length;
    }

    /// <summary>Waits for text. Returns false at the end of the input.</summary>
    private bool TryFill()
    {
        char[] text = [];

        // The decoder holds back the first half of a surrogate pair.
        while (text.Length == 0)
        {
            ReadOnlySpan<byte> typed = _typed.AsSpan(0, console.Read(_typed));
            if (typed.IsEmpty)
            {
                return false;
            }

            text = new char[_decoder.GetCharCount(typed, flush: false)];
            _decoder.GetChars(typed, text, flush: false);
        }

        // Windows itself treats Ctrl-Z as the end only if a program reads bytes.
        if (!_isInLine && text[0] == CtrlZ)
        {
            return false;
        }

        _isInLine = text[^1] != '\n';
        _unread = Encoding.UTF8.GetBytes(text);
        return true;
    }
}
