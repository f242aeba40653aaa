using Barnabas.Broker.Listeners;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>
/// Broker 1 stops. Broker 2 is in sync in the first partition, but not in the second. The test plays it and the controller.
/// Unless a test says otherwise, acks=1 has Kafka's meaning.
/// </summary>
public sealed class CleanHandoverTests : IDisposable
{
    private const short ProduceVersion = 9;
    private const short AcksNone = 0;
    private const short AcksLeader = 1;
    private const short AcksAll = -1;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Check = TimeSpan.FromMilliseconds(2);

    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WriteHold _hold = new(Threads.System);
    private readonly CleanHandover _handover;
    private readonly LocalRequests _requests;
    private readonly Partition _shared;
    private readonly Partition _alone;
    private TaskCompletionSource? _diskThread;
    private Action? _onHurry;
    private long _heartbeats;

    public CleanHandoverTests()
    {
        var context = StandaloneReplication.Of(1, _time, Threads.System) with { Hold = _hold };
        _shared = Lead(0, isr: [1, 2], context);
        _alone = Lead(1, isr: [1], context);
        var table = new PartitionTable();
        table.Put("t", Guid.Empty, [_shared, _alone], []);
        _handover = new CleanHandover(table, _hold, context.Tasks, NullLogger.Instance)
        {
            HurryFollowers = () => _onHurry?.Invoke(),
            Heartbeats = () => Volatile.Read(ref _heartbeats),
        };
        var handler = new ProduceHandler(
            table,
            _hold,
            static (_, _) => throw new InvalidOperationException("There are no transactions."),
            static (_, _, _) => throw new InvalidOperationException("There are no schemas."),
            new LeaderHints(static () => MetadataImage.Empty),
            new StalledAppends(Threads.System, _time, queuedRequests: int.MaxValue, queuedBytes: -1),
            new RefusedSequences(MemoryBudget.Unlimited()),
            static (_, _) => true);
        _requests = new LocalRequests(new HandlerTable([handler]), new DiskThreads(new OneThread(RunOnDiskThread), "disk", static () => 1));
    }

    public void Dispose()
    {
        _shared.Log.Close();
        _alone.Log.Close();
    }

    [Theory]
    [InlineData(AcksLeader)]
    [InlineData(AcksAll)]
    public async Task Appended_records_commit_before_the_controller_is_asked_and_later_ones_are_refused_unwritten(short acks)
    {
        Task<ErrorCode> early = ProduceAsync(_shared, acks);
        Task stopping = StopAsync();
        Task<ErrorCode> late = ProduceAsync(_shared, acks);
        await _time.PassAsync(Check, Check);
        await _time.WaitForTimerAsync(Check, Check);
        Assert.False(_asked.Task.IsCompleted);

        Fetch(offset: 1);
        Assert.Equal(ErrorCode.None, await early);
        await _time.PassAsync(Check, Check);
        await _asked.Task.WaitAsync(Bound);
        Assert.False(late.IsCompleted);

        _shared.Follow(Registration(isr: [2]) with { Leader = 2, LeaderEpoch = 1 });
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await late);
        Assert.Equal(1, _shared.Log.LogEndOffset);
        _left.SetResult();
        await stopping;
    }

    [Fact]
    public async Task Write_that_waits_for_a_disk_thread_commits_before_the_controller_is_asked()
    {
        await ProduceAsync(_shared, AcksLeader);
        Fetch(offset: 1);
        _shared.Configure(_shared.Log.Config with { SegmentBytes = 100 }, minInSyncReplicas: 1);
        _diskThread = new TaskCompletionSource();
        Task<ErrorCode> rolling = ProduceAsync(_shared, AcksAll);
        Assert.Equal(1, _shared.Log.LogEndOffset);

        Task stopping = StopAsync();
        Assert.False(_asked.Task.IsCompleted);

        _diskThread.SetResult();
        await Poll.UntilAsync("the record is written", Bound, () => !_hold.HasSlowAppends);
        await _time.PassAsync(Check, Check);
        await _time.WaitForTimerAsync(Check, Check);
        Assert.False(_asked.Task.IsCompleted);

        Fetch(offset: 2);
        _left.SetResult();
        await _time.RunAsync(stopping, Check);
        Assert.Equal(ErrorCode.None, await rolling);
    }

    [Fact]
    public async Task Dead_follower_delays_the_request_to_the_controller_by_a_second()
    {
        Task<ErrorCode> early = ProduceAsync(_shared, AcksAll);
        _left.SetResult();

        await _time.RunAsync(StopAsync(), Check);

        Assert.Equal(TimeSpan.FromSeconds(1), _time.Elapsed);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await early);
    }

    /// <summary>The follower copies one record every 600 ms, until it has as many as the second number says.</summary>
    [Theory]
    [InlineData(4, 4, 2400)]
    [InlineData(4, 2, 2200)]
    [InlineData(20, 20, 5000)]
    public async Task Backlog_is_awaited_while_the_follower_makes_progress_but_for_five_seconds_at_most(int written, int copied, int askedAtMs)
    {
        for (int i = 0; i < written; i++)
        {
            Assert.Equal(ErrorCode.None, await ProduceAsync(_shared, AcksLeader));
        }

        _onHurry = () => Fetch(offset: Math.Min(copied, (long)_time.Elapsed.TotalMilliseconds / 600));
        _left.SetResult();

        await _time.RunAsync(StopAsync(), Check);

        Assert.Equal(TimeSpan.FromMilliseconds(askedAtMs), _time.Elapsed);
    }

    [Fact]
    public async Task Hold_ends_after_a_second_without_a_controller_and_then_acks_1_waits_for_the_commit()
    {
        Task stopping = StopAsync();
        Task<ErrorCode> held = ProduceAsync(_shared, AcksLeader);
        Assert.Equal(0, _shared.Log.LogEndOffset);

        await PassOneSecondAsync();
        await _time.WaitForTimerAsync(TimeSpan.Zero, TimeSpan.FromMilliseconds(10));
        Assert.Equal(1, _shared.Log.LogEndOffset);
        Assert.False(held.IsCompleted);

        Fetch(offset: 1);
        Assert.Equal(ErrorCode.None, await held);
        _left.SetResult();
        await stopping;
    }

    [Fact]
    public async Task Hold_lasts_while_the_controller_responds_and_its_writes_are_refused_even_without_the_new_role()
    {
        Task stopping = StopAsync();
        Task<ErrorCode> held = ProduceAsync(_shared, AcksLeader);
        _heartbeats++;
        await PassOneSecondAsync();
        await _time.WaitForTimerAsync(CleanHandover.MaxWait, 2 * CleanHandover.MaxWait);

        _left.SetResult();
        await stopping;

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await held);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await ProduceAsync(_shared, AcksLeader));
        Assert.Equal(0, _shared.Log.LogEndOffset);
    }

    [Theory]
    [InlineData(0, 5000)]
    [InlineData(8000, 8000)]
    public async Task Acks_1_waits_at_least_five_seconds_for_a_follower(int timeoutMs, int waitMs)
    {
        _shared.ReplicatesBeforeAck = true;
        ProduceRequest request = RequestOf(_shared, AcksLeader, producerId: -1);
        request.TimeoutMs = timeoutMs;

        var asking = _requests.AskAsync("PLAINTEXT", request, ProduceVersion);
        await _time.PassAsync(TimeSpan.FromMilliseconds(waitMs), TimeSpan.FromMilliseconds(waitMs));

        var response = (ProduceResponse)await asking.WaitAsync(Bound);
        Assert.Equal(ErrorCode.RequestTimedOut, response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    [Fact]
    public async Task Partition_without_a_successor_holds_nothing()
    {
        Task stopping = StopAsync();

        Assert.Equal(ErrorCode.None, await ProduceAsync(_alone, AcksAll));
        _left.SetResult();
        await stopping;
        Assert.Equal(ErrorCode.None, await ProduceAsync(_alone, AcksAll));
    }

    [Theory]
    [InlineData(AcksNone, -1)]
    [InlineData(AcksAll, 7)]
    public async Task Write_that_no_retry_can_double_is_not_held(short acks, long producerId)
    {
        Task stopping = StopAsync();

        Task asking = _requests.AskAsync("PLAINTEXT", RequestOf(_shared, acks, producerId), ProduceVersion);

        Assert.Equal(1, _shared.Log.LogEndOffset);
        _left.SetResult();
        await Task.WhenAll(stopping, asking).WaitAsync(Bound);
    }

    private static PartitionRegistration Registration(int[] isr) => new()
    {
        Replicas = [1, 2],
        Directories = [Guid.Empty, Guid.Empty],
        Isr = [.. isr],
        Leader = 1,
        LeaderEpoch = 0,
        PartitionEpoch = 0,
    };

    private static ProduceRequest RequestOf(Partition partition, short acks, long producerId)
    {
        var options = producerId < 0 ? RecordBatchOptions.Default : new() { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0 };
        using var batch = new RecordBatchBuilder(options);
        batch.Append(1, null, new byte[10]);
        var data = new ProduceRequest.PartitionProduceData { Index = partition.Id.Partition, Records = new RecordData(batch.ToArray()) };
        return new() { Acks = acks, TimeoutMs = 30_000, TopicData = [new() { Name = "t", PartitionData = [data] }] };
    }

    private Partition Lead(int index, int[] isr, ReplicationContext context)
    {
        var log = PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new("t", index),
            Directory = $"/logs/t-{index}",
            Context = new(_time, new Random(1)) { Disk = new MemoryDisk(_time), Background = static work => work() },
        });
        var partition = new Partition(log.TopicPartition, Guid.Empty, log, 0, context);
        partition.Lead(Registration(isr));
        return partition;
    }

    private void RunOnDiskThread(Action work)
    {
        if (_diskThread is { } busy)
        {
            busy.Task.ConfigureAwait(false).GetAwaiter().OnCompleted(work);
        }
        else
        {
            work();
        }
    }

    private Task StopAsync() => _handover.RunAsync(() =>
    {
        _asked.SetResult();
        return _left.Task;
    }).WaitAsync(Bound);

    private Task PassOneSecondAsync() => _time.PassAsync(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.001));

    private void Fetch(long offset) =>
        _shared.OnFollowerFetch(new FollowerFetch(BrokerId: 2, BrokerEpoch: -1, offset, LogStart: 0), _shared.Log.LogEndOffset);

    private async Task<ErrorCode> ProduceAsync(Partition partition, short acks)
    {
        var response = await _requests.AskAsync("PLAINTEXT", RequestOf(partition, acks, producerId: -1), ProduceVersion).WaitAsync(Bound);
        return ((ProduceResponse)response).Responses[0].PartitionResponses[0].ErrorCode;
    }
}
