using System.Runtime.InteropServices;
using Barnabas.Cli.Processes;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Tools.Tests.Server;

public sealed class NativeHeapTests
{
    [Fact]
    public void Freed_blocks_between_used_ones_go_back_to_the_system()
    {
        const int Size = 64 << 10;
        var time = new FakeTimeProvider();
        using var trimming = NativeHeap.KeepTrimmed(time);
        Assert.SkipWhen(trimming is null, "The C library is not glibc.");
        nint[][] pairs = [.. Enumerable.Range(0, 200).Select(static _ => Marshal.AllocHGlobal(Size)).Chunk(2)];
        foreach (nint[] pair in pairs)
        {
            Marshal.WriteByte(pair[0], Size / 2, 1);
            Marshal.FreeHGlobal(pair[0]);
        }

        time.Advance(NativeHeap.Interval);

        // Other threads may have used some of the blocks again.
        Assert.InRange(pairs.Count(static pair => IsResident(pair[0] + (Size / 2))), 0, pairs.Length * 9 / 10);
        Array.ForEach(pairs, static pair => Marshal.FreeHGlobal(pair[1]));
    }

    private static bool IsResident(nint address) =>
        QueryPages(address - (address % Environment.SystemPageSize), 1, out byte state) == 0 && (state & 1) == 1;

    [DllImport("libc", EntryPoint = "mincore")]
    private static extern int QueryPages(nint start, nuint length, out byte state);
}
