using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Directories;

/// <summary>Two log directories have a partition of the same name, from topics with different ids.</summary>
public sealed class NamesakesTests : IDisposable
{
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly TemporaryDirectory _root = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Current_log_keeps_its_own_high_watermark_and_the_other_is_set_aside(int current)
    {
        foreach (int number in new[] { 1, 2 })
        {
            LogManager alone = Open($"{number}");
            PartitionLog log = alone.GetOrCreate(Partition, IdOf(number), LogConfig.Default);
            for (int i = 0; i < 5; i++)
            {
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);
            }

            log.UpdateHighWatermark(number);
            alone.Shutdown(1);
        }

        // A start that ends before the metadata is known changes nothing.
        Open("1", "2").Shutdown(1);
        using LogManager manager = Open("1", "2");

        var (stray, path) = Assert.Single(manager.Namesakes.KeepCurrent(log => log.TopicId == IdOf(current)));

        Assert.Equal((IdOf(3 - current), true), (stray.TopicId, Directory.Exists(path)));
        Assert.Equal((IdOf(current), current), (manager.Get(Partition)!.TopicId, manager.Get(Partition)!.HighWatermark));
        Assert.Empty(manager.HighWatermarks);
    }

    [Theory]
    [InlineData("blank", "full")]
    [InlineData("full", "blank")]
    public void Empty_log_that_has_lost_its_id_does_not_stop_the_start_or_replace_records(string first, string second)
    {
        Create("blank", Guid.Empty, records: 0);
        Create("full", IdOf(1), records: 1);
        using LogManager manager = Open(first, second);

        Assert.Single(manager.Namesakes.KeepCurrent(static log => log.TopicId == IdOf(1)));

        Assert.Equal(1, manager.Get(Partition)!.LogEndOffset);
    }

    [Fact]
    public void Records_without_an_id_beside_an_empty_log_are_left_to_the_operator()
    {
        Create("blank", Guid.Empty, records: 0);
        Create("old", Guid.Empty, records: 1);

        Assert.Contains("two log directories", Assert.Throws<IOException>(() => Open("blank", "old")).Message);
    }

    private void Create(string directory, Guid topicId, int records)
    {
        LogManager alone = Open(directory);
        PartitionLog log = alone.GetOrCreate(Partition, topicId, LogConfig.Default);
        for (int i = 0; i < records; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        }

        alone.Shutdown(1);
    }

    private static Guid IdOf(int number) => new(number, 1, 1, new byte[8]);

    private LogManager Open(params string[] names) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [.. names.Select(name => _root.Combine(name))],
        Context = new StorageContext(_clock, new Random(7)) { Background = static work => work() },
    });
}
