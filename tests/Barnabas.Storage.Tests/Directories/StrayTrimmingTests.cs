using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;

namespace Barnabas.Storage.Tests.Directories;

/// <summary>A segment in a stray loses its deleted records, although the disk has no room for a copy of the others.</summary>
public sealed class StrayTrimmingTests
{
    [Theory]
    [InlineData(1 << 20, 1 << 20, 3)]
    [InlineData(100_000, 100_000, 17)]
    [InlineData(1 << 30, 100_000, 18)] // A quota, under which a short last part fits before the size is lowered.
    [InlineData(0, 100_000, 17)]
    public void End_of_the_segment_moves_in_parts_that_fit(long reportedRoom, long room, int maxParts)
    {
        using var root = new TemporaryDirectory();
        var disk = new FaultyDisk { Usable = reportedRoom };
        var context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk };
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = [root.Path], Context = context });
        byte[] deleted = Batches(0, 100);
        byte[] kept = Batches(100, 1000);
        string stray = Directory.CreateDirectory(root.Combine($"t-0.{Guid.AllBitsSet:N}-stray")).FullName;
        File.WriteAllBytes(Path.Combine(stray, $"00000000000000000000.starts-at-{deleted.Length}.log"), [.. deleted, .. kept]);

        // Each part frees as much as it has taken.
        disk.Using = _ => disk.Free = room;
        new StrayTrimming(logs.Directories[0], context).Run();

        string[] parts = [.. Directory.GetFiles(stray).Order(StringComparer.Ordinal)];
        Assert.Equal(kept, parts.SelectMany(File.ReadAllBytes));
        Assert.InRange(parts.Length, 2, maxParts);
    }

    private static byte[] Batches(int first, int count) => [.. Enumerable.Range(first, count).SelectMany(static offset =>
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = offset });
        batch.Append(1, null, new byte[1000]);
        return batch.ToArray();
    })];
}
