using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads. Broker 2 follows, and has a slow disk.</summary>
[Slow]
public sealed class FetchAheadTests : IAsyncLifetime
{
    private const string Topic = "orders";

    /// <summary>Shorter than the wait of the follower's fetches, so only a confirmation can commit a record in time.</summary>
    private const int CommitTimeoutMs = 20_000;

    private QuorumSite _site = null!;
    private KafkaBroker _leader = null!;
    private KafkaBroker _follower = null!;
    private TestDisk? _disk;

    public async ValueTask InitializeAsync() => _site = await QuorumSite.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _disk?.Resume();
        await _site.DisposeAsync();
    }

    [Fact]
    public async Task A_follower_copies_during_its_flush_and_confirms_beside_its_pending_fetch()
    {
        await StartAsync();
        long committed = ReplicaOn(_leader).HighWatermark;
        _disk!.Stall();

        Task<ErrorCode> first = await CopyAsync();
        Task<ErrorCode> second = await CopyAsync();

        await WaitInVainForRecordsAsync();
        Assert.Equal(committed, ReplicaOn(_leader).HighWatermark);
        _disk.Resume();
        Assert.Equal([ErrorCode.None, ErrorCode.None], await Task.WhenAll(first, second));
    }

    [Fact]
    public async Task A_follower_stops_copying_when_its_flushes_hang()
    {
        await StartAsync();
        _disk!.Stall();
        List<Task<ErrorCode>> writes = [];
        for (int response = 0; response <= FetcherFlushes.MaxAhead; response++)
        {
            writes.Add(await CopyAsync());
        }

        long copied = ReplicaOn(_follower).Log.LogEndOffset;
        writes.Add(WriteAsync());
        await WaitInVainForRecordsAsync();

        Assert.Equal(copied, ReplicaOn(_follower).Log.LogEndOffset);
        _disk.Resume();
        Assert.All(await Task.WhenAll(writes), static error => Assert.Equal(ErrorCode.None, error));
    }

    [Fact]
    public async Task A_leader_that_makes_no_offer_gets_no_fetch_during_a_flush()
    {
        const short VersionWithoutBrokerEpoch = 14;
        await StartAsync(Interceptor.Of(ApiKey.Fetch, static (real, context, body) => real.HandleAsync(context, body), VersionWithoutBrokerEpoch));
        _disk!.Stall();

        Task<ErrorCode> first = await CopyAsync();
        long copied = ReplicaOn(_follower).Log.LogEndOffset;
        Task<ErrorCode> second = WriteAsync();
        await WaitInVainForRecordsAsync();

        Assert.Equal(copied, ReplicaOn(_follower).Log.LogEndOffset);
        _disk.Resume();
        Assert.Equal([ErrorCode.None, ErrorCode.None], await Task.WhenAll(first, second));
    }

    private static Partition ReplicaOn(KafkaBroker broker) => broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!;

    private async Task StartAsync(Func<BrokerOptions, BrokerOptions>? adjustLeader = null)
    {
        var disk = DataDisk.Create(out _disk);

        // This is the time that a sync takes on that disk. No assertion depends on it.
        _disk.OnFlush = static () => Thread.Sleep(2 * SyncSpeed.SlowSync);
        _leader = await _site.StartBrokerAsync(1, adjust: adjustLeader);
        _follower = await _site.StartBrokerAsync(2, adjust: options => options with { Disk = disk }, settings: "replica.fetch.wait.max.ms=25000");
        await QuorumSite.CreateTopicAsync(_leader, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(_leader, Topic);

        // The follower learns from these that its flushes are slow.
        for (int i = 0; i < 40; i++)
        {
            Assert.Equal(ErrorCode.None, await WriteAsync());
        }
    }

    /// <summary>Writes a record, and waits until the follower has it. Returns the outcome of the write.</summary>
    private async Task<Task<ErrorCode>> CopyAsync()
    {
        long end = ReplicaOn(_follower).Log.LogEndOffset;
        Task<ErrorCode> written = WriteAsync();
        await QuorumSite.UntilAsync(() => ReplicaOn(_follower).Log.LogEndOffset > end);
        return written;
    }

    private async Task<ErrorCode> WriteAsync()
    {
        ProduceRequest request = EmbeddedBroker.ProduceRequestOf(Topic, 0, "record");
        request.TimeoutMs = CommitTimeoutMs;
        return (await ZooKeeperSite.CallAsync(_leader, request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    /// <summary>The long poll gives a wrong commit or a wrong fetch the time to show.</summary>
    private async Task WaitInVainForRecordsAsync()
    {
        FetchRequest request = EmbeddedBroker.FetchRequestOf(Topic, ReplicaOn(_leader).HighWatermark, maxWaitMs: 200);
        Assert.Empty(EmbeddedBroker.ValuesOf(await ZooKeeperSite.CallAsync(_leader, request, 11)));
    }
}
