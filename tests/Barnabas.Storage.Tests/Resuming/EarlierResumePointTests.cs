using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Resuming;

/// <summary>A start that cannot read a point scans the whole segment, so a test of the records alone would not notice.</summary>
public sealed class EarlierResumePointTests
{
    public static TheoryData<string> Archives() =>
        [.. Directory.GetFiles(Repository.Data("released"), "*-resume-point.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public void Recovery_begins_at_the_point_of_an_earlier_release(string archive)
    {
        using var copy = new TemporaryDirectory();
        using var zipped = new GZipStream(File.OpenRead(Repository.Data("released", archive)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(zipped, copy.Path, overwriteFiles: false);

        using var manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [copy.Combine("data")],
            Context = new StorageContext(TimeProvider.System, new Random(1)),
            ConfigOf = static _ => new LogConfig { RetentionMs = -1 },
        });

        // The log has 320 records of 4 kB, and the point is after the first MiB.
        PartitionLog log = manager.Get(new TopicPartition("orders", 0))!;
        Assert.InRange(log.Recovery!.BytesScanned, 1, 256 << 10);
        Assert.Equal(320, LogFixture.ReadAll(log).Count());
    }
}
