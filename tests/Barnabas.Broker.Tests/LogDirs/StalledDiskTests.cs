using System.Collections.Immutable;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Producing;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>Broker 1 has topic "cold" on a disk that hangs, and topic "warm" on another.</summary>
[Slow]
public sealed class StalledDiskTests : IAsyncLifetime
{
    private const string Warm = "warm";
    private const string Cold = "cold";

    /// <summary>Long enough that no follower leaves the ISR for its lag.</summary>
    private const string LongLag = "replica.lag.time.max.ms=600000";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly FreezableDisk _disk = FreezableDisk.Create();
    private readonly List<KafkaConnection> _connections = [];
    private QuorumSite _site = null!;
    private KafkaBroker _broker = null!;

    public async ValueTask InitializeAsync() => _site = await QuorumSite.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _disk.Thaw();
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }

        await _site.DisposeAsync();
    }

    [Fact]
    public async Task Producers_wait_in_order_while_the_disk_is_named_and_the_other_is_served()
    {
        await StartAsync([1], "num.io.threads=1");
        await QuorumSite.CreateTopicAsync(_broker, "fresh", 1);
        await QuorumSite.UntilAsync(() => LogOf("fresh") is not null);
        var connection = await ConnectAsync();
        var other = await ConnectAsync();

        _disk.Freeze();
        var first = ProduceAsync(connection, Cold);
        var second = ProduceAsync(connection, Cold);
        var beside = ProduceAsync(other, Cold);
        await QuorumSite.UntilAsync(() => _broker.Monitor.DiskError is not null);

        // The first append to a log needs a disk thread.
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(_broker, "fresh").WaitAsync(Patience));
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(_broker, Warm).WaitAsync(Patience));
        var described = await ZooKeeperSite.CallAsync(_broker, new DescribeLogDirsRequest { Topics = null }, 4).WaitAsync(Patience);
        Assert.Equal(2, described.Results.Count);
        Assert.Matches($"the disk of .*{Cold} is stalled", _broker.Monitor.DiskError);
        Assert.Null(_broker.Monitor.WhyNotReady);
        Assert.EndsWith(Cold, Assert.Single(await Task.Run(StalledByMetric).WaitAsync(Patience)), StringComparison.Ordinal);
        Assert.Contains("is stalled", Assert.Single(await WhyAsync(Cold)).Text, StringComparison.Ordinal);
        Assert.Empty(await WhyAsync(Warm));
        Assert.DoesNotContain([first, second, beside], static produced => produced.IsCompleted);

        _disk.Thaw();
        var responses = await Task.WhenAll(first, second, beside).WaitAsync(Patience);
        Assert.All(responses, static response => Assert.Equal(ErrorCode.None, response.ErrorCode));
        Assert.Equal([1L, 2, 3], responses.Select(static response => response.BaseOffset).Order());
        Assert.True(responses[0].BaseOffset < responses[1].BaseOffset);
        await Wait.UntilAsync(async () => (await WhyAsync(Cold)).Single().Text.Contains("answers again", StringComparison.Ordinal));
        Assert.Null(_broker.Monitor.DiskError);
    }

    [Fact]
    public async Task Waiting_producers_take_only_half_of_the_request_queue_and_no_longer_than_their_timeout()
    {
        await StartAsync([1], "queued.max.requests=6");
        _disk.Freeze();
        var stuck = ProduceAsync(await ConnectAsync(), Cold);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.WritesHang);

        var impatient = await ProduceAsync(await ConnectAsync(), Cold, timeoutMs: 1).WaitAsync(Patience);
        Assert.Equal(ErrorCode.RequestTimedOut, impatient.ErrorCode);

        List<Task<ProduceResponse.PartitionProduceResponse>> waiting = [];
        for (int i = 0; i < 10; i++)
        {
            waiting.Add(ProduceAsync(await ConnectAsync(), Cold));
        }

        await QuorumSite.UntilAsync(() => waiting.Count(static produced => produced.IsCompleted) == 7);
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(_broker, Warm).WaitAsync(Patience));
        _disk.Thaw();
        var responses = await Task.WhenAll([stuck, .. waiting]).WaitAsync(Patience);
        Assert.Equal(7, responses.Count(static response => response.ErrorCode == ErrorCode.KafkaStorageError));
        Assert.Equal(1 + 4, LogOf(Cold)!.LogEndOffset);
    }

    [Fact]
    public async Task A_first_batch_that_timed_out_is_not_overtaken()
    {
        await StartAsync([1]);
        var connection = await ConnectAsync();
        _disk.Freeze();
        var stuck = ProduceAsync(await ConnectAsync(), Cold);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.WritesHang);
        Assert.Equal(ErrorCode.RequestTimedOut, await SendAsync(0, timeoutMs: 1));

        _disk.Thaw();
        await stuck.WaitAsync(Patience);
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync(1));
        Assert.Equal(ErrorCode.None, await SendAsync(0));
        Assert.Equal(ErrorCode.None, await SendAsync(1));

        async Task<ErrorCode> SendAsync(int sequence, int timeoutMs = 600_000)
        {
            var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence };
            var request = EmbeddedBroker.ProduceRequestOf(Cold, 0, options, "x");
            request.TimeoutMs = timeoutMs;
            return (await EmbeddedBroker.CallAsync(connection, request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }

    [Fact]
    public async Task Producers_that_wait_for_a_flush_have_the_same_limits_and_new_logs_avoid_that_disk()
    {
        await StartAsync([1], "queued.max.requests=4");
        _disk.HoldSyncs();
        var patient = ProduceAsync(await ConnectAsync(), Cold);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.IsOverdue);
        Assert.Equal(ErrorCode.RequestTimedOut, (await ProduceAsync(await ConnectAsync(), Cold, timeoutMs: 1)).ErrorCode);

        var connection = await ConnectAsync();
        var admitted = ProduceAsync(connection, Cold);
        var refused = ProduceAsync(connection, Cold);
        await QuorumSite.CreateTopicAsync(_broker, "one", 1);
        await QuorumSite.CreateTopicAsync(_broker, "two", 1);
        await QuorumSite.UntilWrittenAsync(_broker, "one");
        await QuorumSite.UntilWrittenAsync(_broker, "two");

        _disk.Thaw();
        var responses = await Task.WhenAll(patient, admitted, refused);
        Assert.Equal([ErrorCode.None, ErrorCode.None, ErrorCode.KafkaStorageError], responses.Select(static response => response.ErrorCode));
    }

    [Fact]
    public async Task Compaction_goes_on_while_one_hangs_on_the_other_disk()
    {
        await StartAsync([1], "log.cleaner.backoff.ms=20");
        PartitionLog cold = LogOf(Cold)!;
        PartitionLog warm = LogOf(Warm)!;
        Assert.All([cold.Roll(), cold.Flush(), warm.Roll(), warm.Flush()], static error => Assert.Equal(ErrorCode.None, error));
        LogConfig compacted = cold.Config with { CleanupPolicy = CleanupPolicy.Compact };

        _disk.HoldSyncs();
        cold.UpdateConfig(compacted);
        await QuorumSite.UntilAsync(() => cold.Activity.IsOverdue);
        warm.UpdateConfig(compacted);

        await QuorumSite.UntilAsync(() => warm.CleanedUpTo == 1);
        _disk.Thaw();
        await QuorumSite.UntilAsync(() => cold.CleanedUpTo == 1);
    }

    [Fact]
    public async Task Follower_goes_on_replicating_to_its_other_disk()
    {
        var leader = await _site.StartBrokerAsync(2, settings: LongLag);
        await StartAsync([2, 1], leader);

        _disk.Freeze();
        var waiting = QuorumSite.ProduceAsync(leader, Cold);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.WritesHang);
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(leader, Warm).WaitAsync(Patience));
        Assert.Equal(2, LogOf(Warm)!.LogEndOffset);

        _disk.Thaw();
        await waiting.WaitAsync(Patience);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.LogEndOffset == 2);
    }

    [Fact]
    public async Task Topics_come_and_go_while_an_idle_disk_is_frozen()
    {
        await StartAsync([1]);

        _disk.Freeze();
        await using var admin = ZooKeeperSite.AdminOf(_broker);
        (await admin.DeleteTopicsAsync([Cold])).EnsureSuccess();
        await QuorumSite.CreateTopicAsync(_broker, Cold, 1);
        await QuorumSite.CreateTopicAsync(_broker, "one", 1);
        await QuorumSite.CreateTopicAsync(_broker, "two", 1);
        await QuorumSite.UntilWrittenAsync(_broker, "one");
        await QuorumSite.UntilWrittenAsync(_broker, "two");

        _disk.Thaw();
        await QuorumSite.UntilWrittenAsync(_broker, Cold);
        Assert.Equal(1, LogOf(Cold)!.LogEndOffset);
    }

    [Fact]
    public async Task New_leader_of_a_stalled_partition_does_not_stop_the_metadata()
    {
        var other = await _site.StartBrokerAsync(2, settings: [LongLag, "barnabas.replicate.before.ack=false"]);
        await StartAsync([2, 1], other);
        _disk.Freeze();
        var request = EmbeddedBroker.ProduceRequestOf(Cold, 0, "x");
        request.Acks = 1;
        await ZooKeeperSite.CallAsync(other, request, 9);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.WritesHang);

        await other.StopAsync();
        await QuorumSite.UntilWrittenAsync(_broker, Warm);
        await QuorumSite.CreateTopicAsync(_broker, "later", 1);
        await QuorumSite.UntilWrittenAsync(_broker, "later");

        _disk.Thaw();
        await QuorumSite.UntilWrittenAsync(_broker, Cold);
        Assert.InRange(LogOf(Cold)!.LogEndOffset, 2, 3);
    }

    [Fact]
    public async Task Fetch_leaves_out_what_it_would_have_to_read_from_a_disk_whose_reads_hang()
    {
        await StartAsync([1]);
        _disk.ColdDisk.DropCaches();
        _disk.ColdDisk.Stall();
        var stuck = EmbeddedBroker.CallAsync(await ConnectAsync(), EmbeddedBroker.FetchRequestOf(Cold, 0), 11);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.ReadsHang);

        var both = EmbeddedBroker.FetchRequestOf(Cold, 0);
        both.Topics.AddRange(EmbeddedBroker.FetchRequestOf(Warm, 0).Topics);
        var fetched = await EmbeddedBroker.CallAsync(await ConnectAsync(), both, 11).WaitAsync(Patience);
        Assert.Equal(ErrorCode.KafkaStorageError, fetched.Responses[0].Partitions[0].ErrorCode);
        Assert.NotEqual(0, fetched.Responses[1].Partitions[0].Records.Length);

        _disk.Thaw();
        Assert.Equal(["x"], EmbeddedBroker.ValuesOf(await stuck.WaitAsync(Patience)));
    }

    [Fact]
    public async Task Follower_at_the_end_does_not_wait_for_a_disk_whose_reads_hang()
    {
        await StartAsync([1]);

        // If the first epoch begins above the log start, only the first batch tells whether a follower has diverged.
        LogOf(Cold)!.Epochs.Replace([new EpochEntry(Epoch: 1, StartOffset: 1)]);
        _disk.ColdDisk.DropCaches();
        _disk.ColdDisk.Stall();
        var stuck = EmbeddedBroker.CallAsync(await ConnectAsync(), EmbeddedBroker.FetchRequestOf(Cold, 0), 11);
        await QuorumSite.UntilAsync(() => LogOf(Cold)!.Activity.ReadsHang);

        var request = EmbeddedBroker.FetchRequestOf(Cold, 1);
        request.ReplicaId = 2;
        request.Topics[0].Partitions[0].LastFetchedEpoch = 0;
        var fetched = await EmbeddedBroker.CallAsync(await ConnectAsync(), request, 12).WaitAsync(Patience);
        Assert.Equal(ErrorCode.KafkaStorageError, fetched.Responses[0].Partitions[0].ErrorCode);

        _disk.Thaw();
        await stuck.WaitAsync(Patience);
    }

    [Fact]
    public async Task Marker_that_hangs_holds_up_no_other_transaction_of_its_coordinator()
    {
        await StartAsync([1], "transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1");
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        var options = new ProducerOptions { BootstrapServers = $"127.0.0.1:{_broker.Listeners[0].Port}" };
        await using var stuck = new KafkaProducer<string, string>(options with { TransactionalId = Cold });
        await using var other = new KafkaProducer<string, string>(options with { TransactionalId = Warm });
        await Task.WhenAll(stuck.InitTransactionsAsync(cancellation), other.InitTransactionsAsync(cancellation));
        Assert.EndsWith(Warm, LogOf("__transaction_state")!.Activity.Directory, StringComparison.Ordinal);
        await using var hanging = stuck.BeginTransaction();
        await stuck.SendAsync(new(Cold, "key", "value"), cancellation);

        _disk.Freeze();
        await hanging.CommitAsync(cancellation).WaitAsync(Patience, cancellation);
        await using var transaction = other.BeginTransaction();
        await other.SendAsync(new(Warm, "key", "value"), cancellation).WaitAsync(Patience, cancellation);
        await transaction.CommitAsync(cancellation).WaitAsync(Patience, cancellation);

        await QuorumSite.UntilAsync(() => LogOf(Warm)!.LastStableOffset == 3);
    }

    private static async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(KafkaConnection connection, string topic, int timeoutMs = 600_000)
    {
        var request = EmbeddedBroker.ProduceRequestOf(topic, 0, "x");
        request.TimeoutMs = timeoutMs;
        return (await EmbeddedBroker.CallAsync(connection, request, 9)).Responses[0].PartitionResponses[0];
    }

    private Task StartAsync(ImmutableArray<int> replicas, params string[] settings) => StartAsync(replicas, leader: null, settings);

    /// <summary>Each topic has one record afterwards.</summary>
    private async Task StartAsync(ImmutableArray<int> replicas, KafkaBroker? leader, params string[] settings)
    {
        string[] all = [$"log.dirs={FreezableDisk.Warm},{FreezableDisk.Cold}", .. settings];
        _broker = await _site.StartBrokerAsync(1, adjust: options => options with { Disk = _disk.Disk }, settings: all);
        foreach (string topic in new[] { Warm, Cold })
        {
            await QuorumSite.CreateTopicAsync(_broker, topic, replicas);
            await QuorumSite.UntilWrittenAsync(leader ?? _broker, topic);
            await QuorumSite.UntilAsync(() => LogOf(topic)?.LogEndOffset == 1);
            Assert.EndsWith(topic, LogOf(topic)!.Activity.Directory, StringComparison.Ordinal);
        }
    }

    private PartitionLog? LogOf(string topic) => _broker.Partitions.FindReplica(topic, 0, out var partition) == ErrorCode.None ? partition!.Log : null;

    private async Task<KafkaConnection> ConnectAsync()
    {
        var options = new KafkaConnectionOptions { RequestTimeout = TimeSpan.FromMinutes(5) };
        var connection = await KafkaConnection.ConnectAsync("127.0.0.1", _broker.Listeners[0].Port, options, TimeProvider.System);
        _connections.Add(connection);
        return connection;
    }

    private Task<IEnumerable<HistoryEvent>> WhyAsync(string topic) => _broker.Monitor.History.FindPendingAsync(new HistoryQuery(HistoryKind.Topic, topic));

    private List<string> StalledByMetric()
    {
        // All of them, because none may wait for the disk.
        return [.. MeterReadings.Observe(instrument => _broker.Monitor.Instruments.Owns(instrument.Meter))
            .Where(static one => one is { Instrument: "barnabas.log.directory.stalled.seconds", Value: > 0 })
            .Select(static one => one.Labels[0])];
    }
}
