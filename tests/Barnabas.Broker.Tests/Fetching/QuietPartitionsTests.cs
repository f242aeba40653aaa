using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Simulation.Replication;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Fetching;

/// <summary>A fetch session does not read the partitions that have not changed. That must save their cost, and must not show in any other way.</summary>
public sealed class QuietPartitionsTests : IDisposable
{
    private const int Leader = 1, Replica = 2, Consumer = -1;
    private const int Slots = 10;
    private const long MaxLagMs = 30_000;

    private static readonly Guid TopicId = Guid.NewGuid();

    private readonly FakeTimeProvider _time = new();
    private readonly PartitionTable _table = new();
    private readonly FollowerChecks _checks = new();
    private readonly List<IsrChange> _proposed = [];
    private readonly LogManager _logs;
    private readonly FetchHandler _handler;
    private Partition[] _partitions = [];
    private long? _replicaEpoch = 20;

    public QuietPartitionsTests()
    {
        _logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(_time, new Random(1)) { Disk = new MemoryDisk(_time) } });
        var converter = new FetchDownConverter(NullLogger<FetchDownConverter>.Instance);
        var throttle = new ReplicationThrottle(new(samples: 11, sampleMs: 1000), _time);
        _handler = new(_table, new(Slots, MemoryBudget.Unlimited(), _time, new Random(1)), converter, new(ActiveEpochOf), throttle, new(static () => MetadataImage.Empty), int.MaxValue, _time);
    }

    [Theory]
    [InlineData(Replica)]
    [InlineData(Consumer)]
    [Slow]
    public async Task Quiet_partitions_allocate_nothing(int fetcher)
    {
        Host(2000, replicas: fetcher == Replica ? [Leader, Replica] : [Leader]);

        long few = await BytesPerRoundAsync(partitions: 1), many = await BytesPerRoundAsync(partitions: 2000);

        Assert.True(many <= few + 100, $"A fetch allocates {many} bytes with 2,000 partitions, and {few} with one.");

        async Task<long> BytesPerRoundAsync(int partitions)
        {
            var session = await OpenAsync(fetcher, partitions);
            long least = long.MaxValue;
            for (int round = 0; round < 10; round++)
            {
                Append(0);
                var asking = session.Encode(session.Next(waitMs: 0, moved: 0));
                long before = GC.GetAllocatedBytesForCurrentThread();
                var response = session.AskAsync(asking);
                least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
                Assert.Equal([0], IndexesIn(await response));
            }

            return least;
        }
    }

    [Fact]
    public async Task Quiet_partitions_are_not_checked_for_slow_followers()
    {
        Host(100, replicas: [Leader, Replica]);
        await OpenAsync(Replica, 100);
        Check();
        Assert.Equal(0, _checks.Count);

        Append(7);
        Assert.Equal(1, _checks.Count);
    }

    [Fact]
    public async Task Follower_of_a_quiet_partition_was_caught_up_at_the_last_request_of_its_session()
    {
        Host(2, replicas: [Leader, Replica]);
        var session = await OpenAsync(Replica, 2);
        Pass(10 * MaxLagMs);
        await session.AskAsync(session.Next(waitMs: 0));

        Append(1);
        Pass(MaxLagMs);
        Assert.Empty(_proposed);

        // It goes on fetching, but never gets past this record.
        await session.AskAsync(session.Next(waitMs: 0));
        Pass(1);
        Assert.Equal([Leader], Assert.Single(_proposed).Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public async Task Session_does_not_vouch_for_a_partition_that_it_has_forgotten()
    {
        Host(2, replicas: [Leader, Replica]);
        var session = await OpenAsync(Replica, 2);
        var forgetting = session.Next(waitMs: 0);
        forgetting.ForgottenTopicsData = [new() { TopicId = TopicId, Partitions = [1] }];
        await session.AskAsync(forgetting);
        Pass(MaxLagMs + 1);
        await session.AskAsync(session.Next(waitMs: 0));

        Append(1);
        Check();

        Assert.Single(_proposed);
    }

    [Fact]
    public async Task Follower_of_a_quiet_partition_joins_the_isr_when_it_is_unfenced()
    {
        _replicaEpoch = null;
        Host(1, replicas: [Leader, Replica], isr: [Leader]);
        var session = await OpenAsync(Replica, 1);
        Assert.Empty(_proposed);

        _replicaEpoch = 20;
        await session.AskAsync(session.Next(waitMs: 0));

        Assert.Equal([Leader, Replica], Assert.Single(_proposed).Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public async Task Follower_that_another_process_has_replaced_is_refused_for_quiet_partitions_too()
    {
        Host(1, replicas: [Leader, Replica]);
        var session = await OpenAsync(Replica, 1);

        _replicaEpoch = 21;

        Assert.Equal(ErrorCode.NotLeaderOrFollower, Only(await session.AskAsync(session.Next(waitMs: 0))).ErrorCode);
    }

    [Fact]
    public async Task Late_request_of_an_abandoned_session_does_not_hold_back_the_high_watermark()
    {
        Host(1, replicas: [Leader, Replica, 3]);
        var abandoned = await OpenAsync(Replica, 1);
        Append(0);
        var current = await OpenAsync(Replica, 1);

        await abandoned.AskAsync(abandoned.Next(waitMs: 0));
        await OpenAsync(3, 1);
        await current.AskAsync(current.Next(waitMs: 0));

        Assert.Equal(1, _partitions[0].HighWatermark);
    }

    [Theory]
    [InlineData(Replica)]
    [InlineData(Consumer)]
    public async Task Session_hears_of_what_happens_to_the_log_of_a_quiet_partition(int fetcher)
    {
        Host(3, replicas: fetcher == Replica ? [Leader, Replica] : [Leader]);
        Append(1);
        var session = await OpenAsync(fetcher, 3);

        Assert.Equal(ErrorCode.None, _partitions[1].Log.DeleteRecords(1));
        Assert.Equal(1, Only(await session.AskAsync(session.Next(waitMs: 0))).LogStartOffset);

        _partitions[2].Log.GoOffline();
        Assert.Equal(ErrorCode.KafkaStorageError, Only(await session.AskAsync(session.Next(waitMs: 0))).ErrorCode);
    }

    [Fact]
    public async Task Long_poll_adds_up_the_bytes_of_its_partitions()
    {
        Host(3, replicas: [Leader]);
        var session = await OpenAsync(Consumer, 3);
        int size = Append(2);
        var request = session.Next(waitMs: 60_000);
        request.MinBytes = 3 * size;

        var response = session.AskAsync(request);
        Append(2);
        Assert.False(response.IsCompleted);
        Append(0);

        Assert.Equal([0, 2], IndexesIn(await response));
    }

    [Fact]
    public async Task Session_that_was_left_alone_for_a_while_is_woken_again()
    {
        Host(1, replicas: [Leader]);
        var session = await OpenAsync(Consumer, 1);
        Array.ForEach([0, 0, 0], index => Append(index));
        var request = session.Next(waitMs: 60_000, moved: 0);
        request.Topics[0].Partitions[0].FetchOffset = 3;

        var response = session.AskAsync(request);
        Assert.False(response.IsCompleted);
        int size = Append(0);

        Assert.Equal(size, Only(await response).Records.Length);
    }

    /// <summary>Nothing else would wake it, because the session no longer watches its partitions.</summary>
    [Fact]
    public async Task Long_poll_ends_when_its_session_is_evicted()
    {
        Host(2, replicas: [Leader]);
        var session = await OpenAsync(Consumer, 1);
        Pass(FetchSessionCache.EvictionMs + 1);
        for (int i = 1; i < Slots; i++)
        {
            await OpenAsync(Consumer, 2);
        }

        var response = session.AskAsync(session.Next(waitMs: 60_000));
        Assert.False(response.IsCompleted);

        await OpenAsync(Consumer, 2);

        await response.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Fetch_without_a_session_lists_its_quiet_partitions_in_order_after_a_wait()
    {
        Host(3, replicas: [Leader]);
        var session = new Session(this, Consumer);
        var request = session.Full(3, waitMs: 60_000);
        request.SessionEpoch = FetchSession.FinalEpoch;

        var response = session.AskAsync(request);
        int size = Append(1);

        Assert.Equal([(0, 0), (1, size), (2, 0)], (await response).Responses.Single().Partitions.Select(static data => (data.PartitionIndex, data.Records.Length)));
    }

    public void Dispose() => _logs.Dispose();

    private static List<int> IndexesIn(FetchResponse response) => [.. response.Responses.SelectMany(static topic => topic.Partitions, static (_, data) => data.PartitionIndex)];

    private static FetchResponse.PartitionData Only(FetchResponse response) => Assert.Single(Assert.Single(response.Responses).Partitions);

    private long? ActiveEpochOf(int broker) => broker == Replica ? _replicaEpoch : broker * 10;

    private void Host(int count, int[] replicas, int[]? isr = null)
    {
        var context = StandaloneReplication.Of(Leader, _time, Threads.System) with
        {
            MaxLagMs = MaxLagMs,
            ActiveEpochOf = ActiveEpochOf,
            Checks = _checks,
            Propose = (_, change) => _proposed.Add(change),
        };
        var registration = new PartitionRegistration
        {
            Replicas = [.. replicas],
            Directories = [.. replicas.Select(static _ => Guid.Empty)],
            Isr = [.. isr ?? replicas],
            Leader = Leader,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };
        _partitions = [.. Enumerable.Range(0, count).Select(static index => new TopicPartition("orders", index))
            .Select(id => new Partition(id, TopicId, _logs.GetOrCreate(id, TopicId, LogConfig.Default), 0, context))];
        Array.ForEach(_partitions, partition => partition.Lead(registration));
        _table.Put("orders", TopicId, _partitions, []);
    }

    private int Append(int index)
    {
        using var batch = new RecordBatchBuilder(new());
        batch.Append(_time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[10]);
        var appended = _partitions[index].Append(batch.ToArray());
        Assert.Equal(ErrorCode.None, appended.ErrorCode);
        return appended.SizeInBytes;
    }

    private void Check() => _checks.Run(static (_, failure) => throw failure);

    private void Pass(long ms)
    {
        _time.Advance(TimeSpan.FromMilliseconds(ms));
        Check();
    }

    /// <summary>Opens a session at the end of the first partitions, and fetches until they are all quiet.</summary>
    private async Task<Session> OpenAsync(int fetcher, int partitions)
    {
        var session = new Session(this, fetcher);
        await session.AskAsync(session.Full(partitions, waitMs: 0));
        Assert.Empty((await session.AskAsync(session.Next(waitMs: 0))).Responses);
        return session;
    }

    private sealed class Session(QuietPartitionsTests test, int fetcher)
    {
        private int _id;
        private int _epoch;

        public FetchRequest Full(int partitions, int waitMs) => Request(waitMs, [.. Enumerable.Range(0, partitions).Select(index => Ask(index, behind: 0))]);

        /// <summary>Names no partition, or one of which it lacks the last record.</summary>
        public FetchRequest Next(int waitMs, int? moved = null) => Request(waitMs, moved is { } index ? [Ask(index, behind: 1)] : []);

        public byte[] Encode(FetchRequest request)
        {
            using var body = new MessageWriter();
            request.Encode(body, test._handler.HighestVersion);
            return body.WrittenMemory.ToArray();
        }

        public Task<FetchResponse> AskAsync(FetchRequest request) => AskAsync(Encode(request));

        public async Task<FetchResponse> AskAsync(byte[] request)
        {
            var context = new RequestContext(test._handler.Key, test._handler.HighestVersion, 1, "test", new("PLAINTEXT", null), origin: null, HandlerCalls.Threads);
            var response = Assert.IsType<FetchResponse>(await test._handler.HandleAsync(context, request).ConfigureAwait(false));
            Assert.Equal(ErrorCode.None, response.ErrorCode);
            _id = response.SessionId;
            return response;
        }

        private FetchRequest.FetchPartition Ask(int index, int behind) =>
            new() { Partition = index, FetchOffset = test._partitions[index].Log.LogEndOffset - behind, PartitionMaxBytes = 1000 };

        private FetchRequest Request(int waitMs, List<FetchRequest.FetchPartition> partitions) => new()
        {
            ReplicaState = new() { ReplicaId = fetcher, ReplicaEpoch = fetcher < 0 ? -1 : fetcher * 10 },
            MaxWaitMs = waitMs,
            MinBytes = 1,
            MaxBytes = 100_000,
            SessionId = _id,
            SessionEpoch = _epoch++,
            Topics = partitions.Count == 0 ? [] : [new() { TopicId = TopicId, Partitions = partitions }],
        };
    }
}
