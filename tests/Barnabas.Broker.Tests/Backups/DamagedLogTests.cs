using Barnabas.Broker.Background;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Tests.Tiering;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Backups;

/// <summary>Restore points while the disk of a leader is damaged, or hangs.</summary>
[Slow]
public sealed class DamagedLogTests
{
    private const string Topic = "orders";
    private const int SecondBatch = 270;

    [Theory]
    [InlineData(130, 2)] // a record
    [InlineData(16, 3)] // the magic, without which the rest of the segment cannot be found
    public async Task Points_go_on_around_a_damaged_batch_and_get_it_when_it_is_intact_again(int position, long gapEnd)
    {
        await using var site = await StartWithUnsavedRecordsAsync(brokers: 1);
        FlipByte(site, SecondBatch + position);
        site.Store.Heal();

        PointList list = await site.UntilPointAsync(static list => list.CopyOf(Topic)?.End == 5);
        Assert.Equal(new CopyGap(1, gapEnd), list.CopyOf(Topic)!.Gap);
        Assert.Equal([(0, 1), (gapEnd, 5)], RangesOf(site, list));
        await UntilAsync(() => site.Broker.Monitor.Impairment?.Contains("restore point fails (unreadable data)") == true);

        FlipByte(site, SecondBatch + position);
        list = await site.UntilPointAsync(static list => list.CopyOf(Topic) is { Gap: null, End: 5 });
        Assert.Equal([(0, 5)], RangesOf(site, list));
        await UntilAsync(() => site.Broker.Monitor.Impairment is null);
    }

    [Fact]
    public async Task Damaged_batch_comes_from_a_replica_that_has_it_intact()
    {
        await using var site = await StartWithUnsavedRecordsAsync(brokers: 2);
        FlipByte(site, SecondBatch + 130);
        site.Store.Heal();

        PointList list = await site.UntilPointAsync(static list => list.CopyOf(Topic) is { Gap: null, End: 5 });

        Assert.Equal([(0, 5)], RangesOf(site, list));
    }

    [Fact]
    public async Task Read_from_a_disk_that_hangs_is_given_up()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic);
        await site.ProduceAsync(Topic, 1);
        var replica = site.Broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!;
        var time = new FakeTimeProvider();
        await using var tasks = new NodeTasks(Threads.System, time, NullLogger.Instance);
        var disk = new DiskThreads(Threads.System, "hung", static () => 1);
        using var response = new ManualResetEventSlim();
        Task hung = disk.Run(() => response.Wait(Timeout.Infinite));

        Task<LogPage> reading = new PageReader(disk, tasks).ReadAsync(new MarkedLog(replica, replica.Role), 0);
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(ErrorCode.RequestTimedOut, (await reading).Error);
        response.Set();
        await hung;
    }

    private static async Task<TieredSite> StartWithUnsavedRecordsAsync(int brokers)
    {
        TieredSite site = await SavingSite.StartAsync(brokers);
        site.FailRounds();
        await site.CreateTopicAsync(Topic, "remote.storage.enable=false");
        await site.ProduceAsync(Topic, 5);
        await UntilAsync(() => site.LogOf(Topic, brokers)?.HighWatermark == 5);

        // A round that has read the list may still be under way, and must not count either.
        await UntilAsync(() => Enumerable.Range(1, brokers).Any(id => site[id].Monitor.Impairment?.Contains("restore point") == true));
        return site;
    }

    private static IEnumerable<(long, long)> RangesOf(TieredSite site, PointList list) =>
        from name in list.Indexes
        let key = site.Store.Keys.Single(key => key.EndsWith($"/{name}", StringComparison.Ordinal))
        from pack in BackupJson.Parse(site.Store[key], BackupJson.Default.PackIndex).Packs
        from range in pack.Ranges
        where range.TopicId == site.Broker.Image.Topics.Find(Topic)!.Id && list.CopyOf(Topic)!.Needs(range)
        select (range.Start, range.End);

    private static void FlipByte(TieredSite site, int position)
    {
        using IDiskFile file = site.DiskOf(1).Open(Path.Combine(site.LogOf(Topic, 1)!.DirectoryPath, $"{0:D20}.log"), create: false);
        byte[] bytes = new byte[1];
        file.Read(bytes, position);
        bytes[0] ^= 1;
        file.Write(bytes, position);
    }
}
