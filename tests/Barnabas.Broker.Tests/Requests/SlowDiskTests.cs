using Barnabas.Broker.Fetching;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Coordination.Transactions;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>While the disk is busy, the threads that serve connections go on: a request that needs the disk is answered later, the others at once.</summary>
public sealed class SlowDiskTests : IDisposable
{
    private const short ProduceVersion = 9;
    private const short FetchVersion = 12;

    private readonly SlowDisk _disk = new();
    private readonly ProduceHandler _produce;
    private readonly FetchHandler _fetch;

    public SlowDiskTests()
    {
        var hints = new LeaderHints(static () => MetadataImage.Empty);
        _produce = new(
            _disk.Partitions,
            new WriteHold(Threads.System),
            static (_, _) => Task.FromResult(PartitionsAnswer.Refused(ErrorCode.InvalidTxnState)),
            static (_, _, _) => throw new InvalidOperationException("No topic has a schema."),
            hints,
            new StalledAppends(Threads.System, TimeProvider.System, queuedRequests: int.MaxValue, queuedBytes: -1),
            new RefusedSequences(MemoryBudget.Unlimited()),
            static (_, _) => true);
        _fetch = new(
            _disk.Partitions,
            new FetchSessionCache(10, MemoryBudget.Unlimited(), TimeProvider.System, new Random(1)),
            new FetchDownConverter(NullLogger<FetchDownConverter>.Instance),
            new FollowerPolls(static _ => null),
            new ReplicationThrottle(new SampledRate(samples: 11, sampleMs: 1000), TimeProvider.System),
            hints,
            int.MaxValue,
            TimeProvider.System);
    }

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task Produce_that_has_to_be_flushed_holds_up_nobody_and_is_read_after_the_flush()
    {
        var flushed = _disk.Add("flushed", static config => config with { FlushMessages = 1 });
        _disk.Add("plain");
        await ProducedAsync("flushed");
        await ProducedAsync("plain");

        _disk.Disk.Stall();
        var waiting = await AskToProduceAsync("flushed");
        Assert.Equal(1, await ProducedAsync("plain"));
        Assert.False(waiting.IsCompleted);
        Assert.Equal(1, flushed.HighWatermark);

        _disk.Disk.Resume();
        Assert.Equal(1, OffsetOf(await SlowDisk.AnswerAsync<ProduceResponse>(waiting)));
        Assert.Equal(2, flushed.HighWatermark);
    }

    [Fact]
    public async Task Requests_that_wait_for_a_flush_share_the_next_one()
    {
        _disk.Add("flushed", static config => config with { FlushMessages = 1 });
        await ProducedAsync("flushed");
        int before = _disk.Disk.Flushes;

        _disk.Disk.Stall();
        List<Task<IResponse?>> waiting = [];
        for (int i = 0; i < 20; i++)
        {
            waiting.Add(await AskToProduceAsync("flushed"));
        }

        _disk.Disk.Resume();
        await Task.WhenAll(waiting).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.InRange(_disk.Disk.Flushes - before, 1, 2);
    }

    [Fact]
    public async Task Produce_that_begins_a_segment_holds_up_nobody()
    {
        var rolled = _disk.Add("rolled", static config => config with { SegmentBytes = 1000 });
        _disk.Add("plain");
        await ProducedAsync("rolled", 800);
        await ProducedAsync("plain");

        _disk.Disk.Stall();
        var waiting = await AskToProduceAsync("rolled", 800);
        Assert.Equal(1, await ProducedAsync("plain"));
        Assert.False(waiting.IsCompleted);

        _disk.Disk.Resume();
        Assert.Equal(1, OffsetOf(await SlowDisk.AnswerAsync<ProduceResponse>(waiting)));
        Assert.Equal(2, rolled.Log.SegmentCount);
    }

    [Fact]
    public async Task Once_a_write_was_held_up_the_next_ones_hold_up_nobody()
    {
        _disk.Add("plain");
        await ProducedAsync("plain");
        _disk.Disk.OnWrite = () => _disk.Time.Advance(TimeSpan.FromMilliseconds(100));
        await ProducedAsync("plain");

        using var writes = new ManualResetEventSlim();
        _disk.Disk.OnWrite = writes.Wait;
        var waiting = await AskToProduceAsync("plain");
        Assert.False(waiting.IsCompleted);

        writes.Set();
        Assert.Equal(2, OffsetOf(await SlowDisk.AnswerAsync<ProduceResponse>(waiting)));
        _disk.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.True((await AskToProduceAsync("plain")).IsCompleted);
    }

    [Fact]
    public async Task Fetch_of_what_has_left_the_memory_holds_up_nobody()
    {
        _disk.Add("old");
        _disk.Add("new");
        await ProducedAsync("old");
        await ProducedAsync("new");
        _disk.Disk.DropCaches();
        await ProducedAsync("new");

        _disk.Disk.Stall();
        var waiting = await _disk.AskAsync(_fetch, FetchVersion, Fetch("old", 0));
        var recent = await SlowDisk.AnswerAsync<FetchResponse>(await _disk.AskAsync(_fetch, FetchVersion, Fetch("new", 1)));
        Assert.Equal(1, BaseOffsetIn(recent));
        Assert.False(waiting.IsCompleted);

        _disk.Disk.Resume();
        Assert.Equal(0, BaseOffsetIn(await SlowDisk.AnswerAsync<FetchResponse>(waiting)));
    }

    [Fact]
    public async Task Search_by_time_on_the_disk_holds_up_nobody()
    {
        _disk.Add("old");
        await ProducedAsync("old");
        _disk.Disk.DropCaches();
        var handler = new ListOffsetsHandler(_disk.Partitions);

        _disk.Disk.Stall();
        var waiting = await _disk.AskAsync(handler, 7, ListOffsets(1));
        var latest = await SlowDisk.AnswerAsync<ListOffsetsResponse>(await _disk.AskAsync(handler, 7, ListOffsets(-1)));
        Assert.Equal(1, latest.Topics[0].Partitions[0].Offset);
        Assert.False(waiting.IsCompleted);

        _disk.Disk.Resume();
        Assert.Equal(0, (await SlowDisk.AnswerAsync<ListOffsetsResponse>(waiting)).Topics[0].Partitions[0].Offset);
    }

    [Fact]
    public async Task Coordinator_goes_on_while_its_records_are_flushed_and_they_are_committed_after_that()
    {
        var offsets = _disk.Add("offsets", static config => config with { FlushMessages = 1 });
        await ProducedAsync("offsets");
        var moved = new TaskCompletionSource();
        offsets.HighWatermarkMoved += moved.SetResult;

        _disk.Disk.Stall();
        var appended = await Task.Run(() => offsets.AppendAsCoordinator(SlowDisk.Batch(), 0)).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((ErrorCode.None, 1L), (appended.ErrorCode, appended.BaseOffset));
        Assert.Equal(1, offsets.HighWatermark);

        _disk.Disk.Resume();
        await moved.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(2, offsets.HighWatermark);
    }

    private Task<Task<IResponse?>> AskToProduceAsync(string topic, int valueBytes = 10) =>
        _disk.AskAsync(_produce, ProduceVersion, SlowDisk.Produce(topic, SlowDisk.Batch(valueBytes)));

    private async Task<long> ProducedAsync(string topic, int valueBytes = 10) =>
        OffsetOf(await SlowDisk.AnswerAsync<ProduceResponse>(await AskToProduceAsync(topic, valueBytes)));

    private static long OffsetOf(ProduceResponse response)
    {
        var partition = response.Responses[0].PartitionResponses[0];
        Assert.Equal(ErrorCode.None, partition.ErrorCode);
        return partition.BaseOffset;
    }

    private static long BaseOffsetIn(FetchResponse response)
    {
        using var records = Assert.IsType<FileRegionSource>(response.Responses[0].Partitions[0].Records.Source, exactMatch: false);
        byte[] bytes = new byte[records.Length];
        Assert.Equal(bytes.Length, records.Read(0, bytes));
        return new RecordBatchHeader(bytes).BaseOffset;
    }

    private static FetchRequest Fetch(string topic, long offset) => new()
    {
        MaxWaitMs = 0,
        MinBytes = 1,
        MaxBytes = int.MaxValue,
        SessionEpoch = -1,
        Topics = [new() { Topic = topic, Partitions = [new() { Partition = 0, FetchOffset = offset, PartitionMaxBytes = int.MaxValue, CurrentLeaderEpoch = -1, LastFetchedEpoch = -1 }] }],
    };

    private static ListOffsetsRequest ListOffsets(long timestamp) => new()
    {
        ReplicaId = -1,
        Topics = [new() { Name = "old", Partitions = [new() { PartitionIndex = 0, Timestamp = timestamp, CurrentLeaderEpoch = -1 }] }],
    };
}
