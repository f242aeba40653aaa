using System.Runtime.InteropServices;
using Barnabas.Protocol.Wire;

namespace Barnabas.Tools.Running;

/// <summary>
/// Standard output that reports when its reader is gone. The runtime's own stream ignores a closed pipe, so a tool piped into <c>head</c> would write forever.
/// A file stream keeps its own position, so it would overwrite what other processes write to the same file. Unix only.
/// </summary>
internal sealed partial class StandardOutput() : SequentialStream(FileAccess.Write)
{
    private const int Descriptor = 1;
    private const int Interrupted = 4;
    private const int BrokenPipe = 32;

    /// <summary>Opens the right stream for this system.</summary>
    public static Stream Open() => OperatingSystem.IsWindows() ? Console.OpenStandardOutput() : new StandardOutput();

    /// <exception cref="BrokenOutputException">The output has no reader any more.</exception>
    /// <exception cref="OutputException">The output cannot be written, for example because the disk is full.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            nint written = WriteTo(Descriptor, ref MemoryMarshal.GetReference(buffer), buffer.Length);
            if (written >= 0)
            {
                buffer = buffer[(int)written..];
                continue;
            }

            int error = Marshal.GetLastPInvokeError();
            if (error == BrokenPipe)
            {
                throw new BrokenOutputException();
            }

            if (error != Interrupted)
            {
                throw new OutputException($"Cannot write to standard output: {Marshal.GetPInvokeErrorMessage(error)}.");
            }
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteTo(int descriptor, ref byte bytes, nint count);
}
