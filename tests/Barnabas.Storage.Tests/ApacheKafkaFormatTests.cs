using System.IO.Compression;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>We read directories that Apache Kafka wrote, which are captured in Fixtures/.</summary>
public sealed class ApacheKafkaFormatTests
{
    [Theory]
    [InlineData("apache-kafka-4.3-clean", true)]
    [InlineData("apache-kafka-4.3-killed", false)]
    public void Directory_that_Apache_Kafka_wrote_is_read_whole(string name, bool clean)
    {
        using var directory = new TemporaryDirectory();
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Fixtures", name + ".zip"), directory.Path);
        // Soon after it was written: its producers are not forgotten yet.
        var clock = new FakeTimeProvider(new DateTimeOffset(2026, 11, 23, 16, 0, 0, TimeSpan.Zero));
        var context = new StorageContext(clock, new Random(3));

        using LogManager manager = LogManager.Open(new LogManagerOptions { LogDirectories = [directory.Path], Context = context });

        Assert.Equal(clean, manager.HadCleanShutdown);
        PartitionLog log = manager.Get(new TopicPartition("mixed", 0))!;
        Assert.Equal((0L, clean), (log.LogStartOffset, log.Recovery is null));
        Assert.Equal(0, log.Recovery?.BytesTruncated ?? 0);
        List<(long Offset, string Value)> records = LogFixture.ReadAll(log);
        Assert.Equal(Enumerable.Range(0, records.Count).Select(i => (long)i), records.Select(record => record.Offset));
        Assert.Equal(Enumerable.Range(0, 300).Select(i => $"plain-{i}"), records.Select(record => record.Value).Where(value => value.StartsWith("plain-", StringComparison.Ordinal)));
        foreach (string codec in new[] { "gzip", "snappy", "lz4", "zstd" })
        {
            Assert.Equal(100, records.Count(record => record.Value.StartsWith(codec + "-", StringComparison.Ordinal)));
        }

        Assert.NotEmpty(log.ActiveProducers());
        Assert.Equal(0, log.Epochs.LatestEpoch);
        Assert.NotEqual(Guid.Empty, log.TopicId);
        Assert.Equal(clean ? 700 : 600, manager.HighWatermarks[log.TopicPartition]);
        Assert.Equal(log.LogEndOffset, log.AppendAsLeader(Batch.Of(1), 1).BaseOffset);
        manager.Shutdown(1);
    }
}
