using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Memory;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>Producers that a log does not know yet, or any more.</summary>
[Slow]
public sealed class UnknownProducerTests : IAsyncLifetime
{
    /// <summary>It has room for 672 producers.</summary>
    private const int HeapBytes = 1 << 20;

    private QuorumSite _site = null!;
    private KafkaBroker _broker = null!;
    private KafkaConnection _connection = null!;

    public async ValueTask InitializeAsync()
    {
        _site = await QuorumSite.StartAsync();
        _broker = await StartAsync(1);
        await ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        await _site.DisposeAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(70)] // The topic was recreated.
    [InlineData(int.MaxValue)]
    public async Task A_batch_that_came_before_its_partition_is_not_overtaken(int first)
    {
        int[] sequences = [first, Sequence.Add(first, 1), Sequence.Add(first, 2)];
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await SendAsync("orders", 7, first));
        await CreateAsync("orders", 1);
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, sequences[1]));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, sequences[2]));
        foreach (int sequence in sequences)
        {
            Assert.Equal(ErrorCode.None, await SendAsync("orders", 7, sequence));
        }
    }

    [Fact]
    public async Task Without_room_to_note_a_refusal_the_producer_starts_over_on_a_new_connection()
    {
        const int Last = RefusedSequences.FreeNotes;
        using MemoryLease others = _broker.Memory.Open("others", MemoryUse.Producers);
        others.ForceGrow(_broker.Memory.LimitOf(BudgetPool.State));
        for (int id = 0; id <= Last; id++)
        {
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, await SendAsync("orders", id, 70));
        }

        await CreateAsync("orders", 1);
        Assert.Equal(ErrorCode.None, await SendAsync("orders", Last + 1, 0));
        await Assert.ThrowsAnyAsync<IOException>(() => SendAsync("orders", Last, 71));

        await _connection.DisposeAsync();
        await ConnectAsync();
        Assert.Equal(ErrorCode.None, await SendAsync("orders", Last, 70));
        Assert.Equal(ErrorCode.None, await SendAsync("orders", Last, 71));
    }

    [Fact]
    public async Task A_batch_that_lacked_replicas_holds_back_the_next_only_once()
    {
        KafkaBroker follower = await StartAsync(2);
        await CreateAsync("orders", 1, 2);
        await follower.StopAsync();
        Partition partition = PartitionOf(_broker, "orders");
        await QuorumSite.UntilAsync(() => !partition.IsInSync(2));
        partition.Configure(partition.Log.Config, minInSyncReplicas: 2);
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 0, acks: -1));

        // The producer has given the first batch up, or written it to another leader.
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 1));
        Assert.Equal(ErrorCode.None, await SendAsync("orders", 7, 1));
    }

    [Fact]
    public async Task A_known_producer_is_told_to_retry_the_batches_behind_a_refused_one()
    {
        KafkaBroker follower = await StartAsync(2);
        await CreateAsync("orders", 1, 2);
        Assert.Equal(ErrorCode.None, await SendAsync("orders", 7, 0));
        await follower.StopAsync();
        Partition partition = PartitionOf(_broker, "orders");
        await QuorumSite.UntilAsync(() => !partition.IsInSync(2));
        partition.Configure(partition.Log.Config, minInSyncReplicas: 2);

        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 1, acks: -1));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 2));
        Assert.Equal(ErrorCode.None, await SendAsync("orders", 7, 1));

        // An outdated note delays no batch that is in order, and hides a real gap only once.
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 1, acks: -1));
        Assert.Equal(ErrorCode.None, await SendAsync("orders", 7, 2));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 3, acks: -1));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 4));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await SendAsync("orders", 7, 4));
    }

    [Fact]
    public async Task A_batch_that_grows_when_it_is_recompressed_waits_for_room_and_is_not_overtaken()
    {
        await CreateAsync("orders", 1);
        using MemoryLease others = _broker.Memory.Open("others", MemoryUse.Responses);
        others.ForceGrow(_broker.Memory.LimitOf(BudgetPool.Work) - 50_000);
        Assert.Equal(ErrorCode.RequestTimedOut, await SendLargeAsync(timeoutMs: 1));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync("orders", 7, 1));

        long refusals = _broker.Memory.Refusals;
        Task<ErrorCode> waiting = SendLargeAsync(timeoutMs: 600_000);
        Task<ErrorCode> next = SendAsync("orders", 7, 1);
        await QuorumSite.UntilAsync(() => waiting.IsCompleted || _broker.Memory.Refusals > refusals + 2);
        others.Dispose();

        Assert.Equal([ErrorCode.None, ErrorCode.None], await Task.WhenAll(waiting, next));
        Assert.DoesNotContain(_broker.Memory.Holdings(), static held => held.Use == MemoryUse.Decompression);

        async Task<ErrorCode> SendLargeAsync(int timeoutMs)
        {
            RecordBatchOptions gzip = OptionsOf(7, 0) with { Codec = CompressionCodec.Gzip };
            var request = EmbeddedBroker.ProduceRequestOf("orders", 0, gzip, new string('x', 100_000));
            request.TimeoutMs = timeoutMs;
            return (await EmbeddedBroker.CallAsync(_connection, request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }

    [Fact]
    public async Task Leader_and_follower_evict_the_longest_idle_producers_of_the_crowded_topic()
    {
        const int Steady = 5000;
        KafkaBroker follower = await StartAsync(2);
        await CreateAsync("quiet", 1);
        await CreateAsync("jobs", 1, 2);
        Assert.Equal(ErrorCode.None, await SendAsync("quiet", Steady, 0));
        for (int id = 0; id < 800; id++)
        {
            await Wait.UntilAsync(async () => await SendAsync("jobs", id, 0) == ErrorCode.None);
            if (id % 100 == 0)
            {
                Assert.Equal(ErrorCode.None, await SendAsync("jobs", Steady, id / 100));
            }
        }

        foreach (Partition replica in new[] { PartitionOf(_broker, "jobs"), PartitionOf(follower, "jobs") })
        {
            await QuorumSite.UntilAsync(() => replica.ActiveProducers() is { Count: < 700 } all && all.Any(static one => one.ProducerId == 799));
            Assert.Contains(replica.ActiveProducers(), static producer => producer.ProducerId == Steady);
            Assert.DoesNotContain(replica.ActiveProducers(), static producer => producer.ProducerId == 0);
        }

        Assert.Single(PartitionOf(_broker, "quiet").ActiveProducers());
        await Wait.UntilAsync(async () => await SendAsync("jobs", 0, 1) == ErrorCode.None);
    }

    [Fact]
    public async Task Open_transactions_stay_and_keep_only_new_producers_of_their_topic_waiting()
    {
        await CreateAsync("quiet", 1);
        await CreateAsync("open", 1);
        Partition partition = PartitionOf(_broker, "open");
        for (int id = 0; id < 900; id++)
        {
            using var builder = new RecordBatchBuilder(OptionsOf(id, 0) with { IsTransactional = true });
            builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), new byte[1], new byte[1]);
            Assert.Equal(ErrorCode.None, (await partition.AppendAsync(builder.ToArray())).ErrorCode);
        }

        int next = 1000;
        await Wait.UntilAsync(async () => await SendAsync("open", next++, 0) == ErrorCode.NotEnoughReplicas);
        Assert.Equal(ErrorCode.None, await SendAsync("quiet", next, 0));
        Assert.Equal(900, partition.ActiveProducers().Count(static producer => producer.ProducerId < 900));
    }

    private static RecordBatchOptions OptionsOf(long producer, int sequence) =>
        new() { ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence };

    private static Partition PartitionOf(KafkaBroker broker, string topic)
    {
        Assert.Equal(ErrorCode.None, broker.Partitions.FindReplica(topic, 0, out Partition? partition));
        return partition!;
    }

    /// <summary>With the opt-out, a test chooses by its acks whether a batch is refused for lack of replicas.</summary>
    private Task<KafkaBroker> StartAsync(int id) => _site.StartBrokerAsync(
        id,
        adjust: static options => options with { HeapBytes = HeapBytes },
        settings: ["compression.type=uncompressed", "barnabas.replicate.before.ack=false"]);

    private async Task ConnectAsync() =>
        _connection = await KafkaConnection.ConnectAsync("127.0.0.1", _broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);

    private async Task CreateAsync(string topic, params ImmutableArray<int> replicas)
    {
        await QuorumSite.CreateTopicAsync(_broker, topic, replicas);
        await QuorumSite.UntilWrittenAsync(_broker, topic);
    }

    private async Task<ErrorCode> SendAsync(string topic, long producer, int sequence, short acks = 1)
    {
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var request = EmbeddedBroker.ProduceRequestOf(topic, now, OptionsOf(producer, sequence), "a");
        request.Acks = acks;
        return (await EmbeddedBroker.CallAsync(_connection, request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
    }
}
