using System.Threading.Channels;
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

/// <summary>Fetches race with appends on real threads. The clock stands still, so no long poll times out, and one missed wake-up stops the test.</summary>
[Slow]
public sealed class ConcurrentFetchTests : IDisposable
{
    private const int Leader = 1, Consumer = -1;
    private const int PartitionCount = 6, Producers = 3, Rounds = 1000, MaxWaitMs = 60_000;

    private static readonly Guid TopicId = Guid.NewGuid();

    private readonly FakeTimeProvider _time = new();
    private readonly Channel<int> _consumed = Channel.CreateUnbounded<int>();
    private readonly LogManager _logs;
    private readonly FetchHandler _handler;
    private readonly Partition[] _partitions;
    private readonly byte[] _batch;
    private volatile bool _isOver;

    public ConcurrentFetchTests()
    {
        _logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(_time, new Random(1)) { Disk = new MemoryDisk(_time) } });
        var context = StandaloneReplication.Of(Leader, _time, Threads.System) with { ActiveEpochOf = static _ => 1, Checks = new() };
        var registration = new PartitionRegistration
        {
            Replicas = [Leader, 2, 3],
            Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
            Isr = [Leader, 2, 3],
            Leader = Leader,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };
        _partitions = [.. Enumerable.Range(0, PartitionCount).Select(static index => new TopicPartition("orders", index))
            .Select(id => new Partition(id, TopicId, _logs.GetOrCreate(id, TopicId, LogConfig.Default), 0, context))];
        Array.ForEach(_partitions, partition => partition.Lead(registration));
        var table = new PartitionTable();
        table.Put("orders", TopicId, _partitions, []);

        var converter = new FetchDownConverter(NullLogger<FetchDownConverter>.Instance);
        var throttle = new ReplicationThrottle(new(samples: 11, sampleMs: 1000), _time);
        _handler = new(
            table, new(10, MemoryBudget.Unlimited(), _time, new Random(1)), converter, new(static _ => 1), throttle, new(static () => MetadataImage.Empty), int.MaxValue, _time);

        using var batch = new RecordBatchBuilder(new());
        batch.Append(_time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[10]);
        _batch = batch.ToArray();
    }

    [Fact]
    public async Task Every_record_reaches_followers_and_consumers_without_a_timeout()
    {
        const int Consumers = 2;
        var cancellation = TestContext.Current.CancellationToken;
        Task<long[]>[] fetchers =
        [
            FetchAsync(2, hasSession: true), FetchAsync(3, hasSession: true), FetchAsync(Consumer, hasSession: true), FetchAsync(Consumer, hasSession: false),
        ];
        var random = new Random(1);
        for (int round = 0; round < Rounds; round++)
        {
            int[][] bursts = [.. Enumerable.Range(0, Producers).Select(_ => random.GetItems<int>([.. Enumerable.Range(0, PartitionCount)], random.Next(1, 4)))];
            await Task.WhenAll(bursts.Select(burst => Task.Run(() => Append(burst), cancellation)));

            // A later append would make up for a missed wake-up, so each round is delivered before the next begins.
            for (int missing = Consumers * bursts.Sum(static burst => burst.Length); missing > 0;)
            {
                missing -= await _consumed.Reader.ReadAsync(cancellation).AsTask().WaitAsync(TimeSpan.FromSeconds(60), cancellation);
            }
        }

        _isOver = true;
        await Wait.UntilEndAsync(Task.WhenAll(fetchers), () => _time.Advance(TimeSpan.FromMilliseconds(MaxWaitMs)));
        Assert.All(await Task.WhenAll(fetchers), offsets => Assert.Equal(_partitions.Select(static partition => partition.Log.LogEndOffset), offsets));
    }

    public void Dispose() => _logs.Dispose();

    /// <summary>Appends as a connection does, which wakes the long polls after a burst.</summary>
    private void Append(int[] indexes)
    {
        var wakeUps = new WakeUps();
        using (wakeUps.Gather())
        {
            Array.ForEach(indexes, index => Assert.Equal(ErrorCode.None, _partitions[index].Append(_batch.ToArray()).ErrorCode));
        }

        wakeUps.Release();
    }

    /// <summary>Fetches until the test is over, and returns the offsets that it has reached.</summary>
    private async Task<long[]> FetchAsync(int fetcher, bool hasSession)
    {
        long[] offsets = new long[PartitionCount];
        List<int> named = [.. Enumerable.Range(0, PartitionCount)];
        try
        {
            for (int sessionId = 0, epoch = 0; !_isOver; epoch++)
            {
                var response = await AskAsync(new()
                {
                    ReplicaState = new() { ReplicaId = fetcher, ReplicaEpoch = fetcher == Consumer ? -1 : 1 },
                    MaxWaitMs = MaxWaitMs,
                    MinBytes = 1,
                    MaxBytes = 100_000,
                    SessionId = sessionId,
                    SessionEpoch = hasSession ? epoch : FetchSession.FinalEpoch,
                    Topics = [new() { TopicId = TopicId, Partitions = [.. named.Select(Ask)] }],
                });
                sessionId = response.SessionId;
                var answered = response.Responses.SelectMany(static topic => topic.Partitions).ToList();
                answered.ForEach(Take);
                named = hasSession ? [.. answered.Where(static data => data.Records.Length > 0).Select(static data => data.PartitionIndex)] : named;
            }
        }
        catch (Exception failure)
        {
            _consumed.Writer.TryComplete(failure);
            throw;
        }

        return offsets;

        FetchRequest.FetchPartition Ask(int index) => new() { Partition = index, FetchOffset = offsets[index], PartitionMaxBytes = 10_000 };

        void Take(FetchResponse.PartitionData data)
        {
            Assert.Equal(ErrorCode.None, data.ErrorCode);
            int records = data.Records.Length / _batch.Length;
            (data.Records.Source as IDisposable)?.Dispose();
            offsets[data.PartitionIndex] += records;
            if (fetcher == Consumer && records > 0)
            {
                Assert.InRange(offsets[data.PartitionIndex], 0, data.HighWatermark);
                _consumed.Writer.TryWrite(records);
            }
        }
    }

    /// <summary>Continues on the thread pool, not on the thread that appended, so that the next request races with the appends.</summary>
    private async Task<FetchResponse> AskAsync(FetchRequest request)
    {
        using var body = new MessageWriter();
        request.Encode(body, _handler.HighestVersion);
        var context = new RequestContext(_handler.Key, _handler.HighestVersion, 1, "test", new("PLAINTEXT", null), origin: null, HandlerCalls.Threads);
        var response = Assert.IsType<FetchResponse>(await _handler.HandleAsync(context, body.WrittenMemory.ToArray()));
        await Task.Yield();
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response;
    }
}
