using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>A segment with offsets more than 2^31 above its base offset, as the cleaner of early Kafka releases wrote them.</summary>
public sealed class OverflowedSegmentTests
{
    private const string Path = "/data/topic-0";
    private const long Far = 3_000_000_000;

    private static readonly long[] Offsets = [0, 1, Far, Far + 1, 2 * Far, (2 * Far) + 1];

    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    [Theory]
    [InlineData(0)]
    [InlineData((2 * Far) + 1)]
    public void Segment_is_split_at_the_start_even_if_the_power_fails_meanwhile(long recoveryPoint)
    {
        bool isOpened = false;
        for (int changes = 0; !isOpened; changes++)
        {
            PowerCutDisk disk = DiskWith(Offsets[..^1]);
            disk.ChangesLeft = changes;
            Exception? failure = Record.Exception(() => KeyedLog.Open(disk, _clock, KeyedLog.Config, recoveryPoint));
            Assert.True(failure is null or IOException, failure?.ToString());
            isOpened = failure is null;

            disk = disk.AfterPowerCut(new Random(changes));
            PartitionLog log = KeyedLog.Open(disk, _clock, KeyedLog.Config, recoveryPoint);

            Assert.Equal(Offsets, LogFixture.ReadAll(log).Select(static record => record.Offset));
            Assert.Equal(Far + 1, LogFixture.ReadAll(log, Far + 1)[0].Offset);
            Assert.Equal(4, disk.Files(Path).Count(static name => name.EndsWith(LogFileNames.Log, StringComparison.Ordinal)));
        }
    }

    [Fact]
    public void Offset_that_is_out_of_order_is_damage() =>
        Assert.Equal(2, KeyedLog.Open(DiskWith([0, 1, Far, 3]), _clock, KeyedLog.Config).LogEndOffset);

    private PowerCutDisk DiskWith(long[] firstSegment)
    {
        var disk = new PowerCutDisk(_clock);
        disk.EnsureDirectory(Path);
        foreach (long[] offsets in new[] { firstSegment, Offsets[^1..] })
        {
            disk.ReplaceFile(LogFileNames.Of(Path, offsets[0], LogFileNames.Log), offsets.SelectMany(static offset => Batch.Of(baseOffset: offset, leaderEpoch: 0)).ToArray());
        }

        return disk;
    }
}
