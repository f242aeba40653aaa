using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>The producer against brokers that do what the test says, in the test's time.</summary>
[Collection<OnManualClock>]
public sealed class ScriptedClusterTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;

    public ScriptedClusterTests()
    {
        _cluster = new(_time, brokers: 2);
        _cluster.AddTopic("t");
    }

    private FakePartition Partition => _cluster.Partition("t", 0);

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Leader_that_the_refusal_names_is_tried_without_a_pause_and_without_metadata()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        int asked = _cluster.Count(ApiKey.Metadata);
        TimeSpan before = _time.Elapsed;
        // Metadata would tell it too: it must not be needed.
        _cluster.On(ApiKey.Metadata, StaleMetadata.Of(Partition));
        Partition.MoveTo(2);

        RecordMetadata moved = await producer.SendAsync(new("t", "k", "2")).WaitAsync(Bound);

        Assert.Equal(1, moved.Offset);
        Assert.Equal(before, _time.Elapsed);
        Assert.Equal(1, _cluster.Broker(2).Count(ApiKey.Produce));
        Assert.True(_cluster.Count(ApiKey.Metadata) <= asked + 1);
    }

    [Fact]
    public async Task Leader_that_an_old_broker_does_not_name_is_found_by_metadata()
    {
        foreach (FakeBroker broker in _cluster.Brokers)
        {
            broker.Support(ApiKey.Produce, 0, 9);
        }

        await using var producer = Producer();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        Partition.MoveTo(2);

        Assert.Equal(1, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);
    }

    [Fact]
    public async Task Answer_that_was_lost_does_not_write_twice()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.Produce, FakeReply.LoseAnswer);

        RecordMetadata second = await _time.RunAsync(producer.SendAsync(new("t", "k", "2")));
        RecordMetadata third = await _time.RunAsync(producer.SendAsync(new("t", "k", "3")));

        Assert.Equal((1L, 2L), (second.Offset, third.Offset));
        Assert.Equal(3, Partition.EndOffset);
    }

    [Fact]
    public async Task Request_that_nobody_answers_is_sent_again_after_request_timeout()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.Produce, FakeReply.Never);
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "2"));
        await _cluster.AskedAsync(ApiKey.Produce, 2).WaitAsync(Bound);

        await _time.PassAsync(TimeSpan.FromSeconds(25), TimeSpan.FromSeconds(31));

        Assert.Equal(1, (await _time.RunAsync(sent)).Offset);
        Assert.InRange(_time.Elapsed.TotalSeconds, 30, 40);
    }

    [Fact]
    public async Task Record_that_cannot_be_delivered_fails_after_delivery_timeout_and_says_so()
    {
        await using var producer = Producer(options => options with { DeliveryTimeoutMs = 40_000 });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.On(ApiKey.Produce, FakeReply.Change<ProduceResponse>(Refuse(ErrorCode.NotEnoughReplicas)));
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "2"));

        var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(sent));

        Assert.Contains("t-0", timeout.Message, StringComparison.Ordinal);
        Assert.Contains("delivery.timeout.ms", timeout.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.NotEnoughReplicas, Assert.IsType<KafkaException>(timeout.InnerException).Code);
        Assert.InRange(_time.Elapsed.TotalSeconds, 40, 45);
    }

    [Fact]
    public async Task Error_that_does_not_pass_fails_the_record_at_once()
    {
        await using var producer = Producer();
        _cluster.Next(ApiKey.Produce, FakeReply.Change<ProduceResponse>(Refuse(ErrorCode.InvalidRecord)));

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => _time.RunAsync(producer.SendAsync(new("t", "k", "1"))));

        Assert.Equal(ErrorCode.InvalidRecord, refusal.Code);
        Assert.Equal(1, _cluster.Count(ApiKey.Produce));
    }

    [Fact]
    public async Task Throttled_broker_is_left_in_peace_as_long_as_it_says()
    {
        await using var producer = Producer();
        _cluster.Next(ApiKey.Produce, FakeReply.Change<ProduceResponse>(static response => response.ThrottleTimeMs = 1500));
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        TimeSpan before = _time.Elapsed;

        await _time.RunAsync(producer.SendAsync(new("t", "k", "2")));

        Assert.InRange((_time.Elapsed - before).TotalMilliseconds, 1400, 2000);
    }

    [Fact]
    public async Task Broker_that_comes_back_gets_what_waited_for_it()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        await _cluster.Broker(1).StopAsync();
        Task<RecordMetadata>[] sent = [.. Enumerable.Range(0, 20).Select(i => producer.SendAsync(new("t", "k", "x" + i)))];
        await _time.PassAsync(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2));

        _cluster.Broker(1).Start();

        RecordMetadata[] delivered = await _time.RunAsync(Task.WhenAll(sent));
        Assert.Equal(Enumerable.Range(1, 20).Select(static offset => (long)offset), delivered.Select(static metadata => metadata.Offset));
    }

    [Fact]
    public async Task Idle_connection_is_not_trusted_with_a_record_and_costs_none_of_its_retries()
    {
        await using var producer = Producer(static options => options with { Acks = Acks.Leader, Retries = 0, ConnectionsMaxIdleMs = 60_000, MetadataMaxAgeMs = long.MaxValue });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        int before = _cluster.Broker(1).ConnectionCount;
        _time.Advance(TimeSpan.FromSeconds(61));

        Assert.Equal(1, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);

        Assert.Equal(before + 1, _cluster.Broker(1).ConnectionCount);
    }

    [Fact]
    public async Task Clock_that_jumps_does_not_expire_records()
    {
        await using var producer = Producer(options => options with { LingerMs = 100 });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "2"));

        _time.ShiftClock(TimeSpan.FromDays(365));

        Assert.Equal(1, (await _time.RunAsync(sent)).Offset);
    }

    [Fact]
    public async Task Topic_that_nothing_was_sent_to_for_metadata_max_idle_is_not_asked_of_any_more()
    {
        _cluster.AddTopic("busy");
        await using var producer = Producer(options => options with { MetadataMaxIdleMs = 10_000, MetadataMaxAgeMs = 8_000 });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        for (int i = 0; i < 3; i++)
        {
            await _time.RunAsync(producer.SendAsync(new("busy", "k", "1")));
            Task asked = _cluster.AskedAsync(ApiKey.Metadata, _cluster.Count(ApiKey.Metadata) + 1);
            await _time.PassAsync(TimeSpan.FromSeconds(7), TimeSpan.FromSeconds(8));
            await _time.RunAsync(asked);
        }

        Assert.Equal(["busy"], _cluster.Received<MetadataRequest>()[^1].Topics!.Select(static topic => topic.Name));
        Assert.Equal(1, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);
        Assert.Single(await _time.RunAsync(producer.PartitionsForAsync("t")));
    }

    [Fact]
    public async Task Topic_that_is_let_go_in_the_moment_in_which_a_record_for_it_comes_is_asked_of_again()
    {
        await using var producer = Producer(static options => options with { LingerMs = 20_000, MetadataMaxIdleMs = 5_000, MetadataMaxAgeMs = 8_000 });
        producer.Send(new("t", "k", "1"));
        await _time.RunAsync(producer.FlushAsync());
        TaskCompletionSource letGo = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource answer = new();
        _cluster.On<MetadataRequest>(request =>
        {
            if (request.Topics!.Count > 0)
            {
                return FakeReply.Default;
            }

            letGo.TrySetResult();
            return FakeReply.When(answer.Task);
        });
        await _time.RunAsync(letGo.Task, TimeSpan.FromSeconds(8));

        // Taken in by what is known before the answer, and sent after it.
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "2"));
        answer.SetResult();

        Assert.Equal(1, (await _time.RunAsync(sent, TimeSpan.FromSeconds(21))).Offset);
    }

    [Fact]
    public async Task Send_without_any_broker_fails_after_max_block()
    {
        foreach (FakeBroker broker in _cluster.Brokers)
        {
            await broker.StopAsync();
        }

        await using var producer = Producer(static options => options with { MaxBlockMs = 5000 });

        var sent = producer.SendAsync(new("t", "k", "1"));
        var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(sent, TimeSpan.FromSeconds(10)));

        Assert.StartsWith("t is not in the metadata within max.block.ms, which is 5000: No connection to ", timeout.Message, StringComparison.Ordinal);
        Assert.EndsWith("refused.", timeout.Message, StringComparison.Ordinal);
        Assert.InRange(_time.Elapsed.TotalSeconds, 5, 6);
    }

    [Fact]
    public async Task Record_that_was_never_sent_says_why()
    {
        await using var producer = Producer(static options => options with { MaxBlockMs = 3000, DeliveryTimeoutMs = 5000, RequestTimeoutMs = 2000 });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        foreach (FakeBroker broker in _cluster.Brokers)
        {
            await broker.StopAsync();
        }

        // Has the producer look for its brokers, before the time of the record that it could send runs out.
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(producer.SendAsync(new("other", "k", "1")), TimeSpan.FromSeconds(10)));

        var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(producer.SendAsync(new("t", "k", "2")), TimeSpan.FromSeconds(10)));

        Assert.Matches(@"within delivery\.timeout\.ms: .* after [01] attempts\. The last error: .+\.$", timeout.Message);
    }

    [Fact]
    public async Task Record_of_a_producer_that_gets_no_id_says_why()
    {
        _cluster.On(ApiKey.InitProducerId, FakeReply.Change<InitProducerIdResponse>(static answer => answer.ErrorCode = ErrorCode.CoordinatorLoadInProgress));
        await using var producer = Producer();
        var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(producer.SendAsync(new("t", "k", "1"))));

        Assert.Contains("after 0 attempts. The last error: No producer id: ", timeout.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, Assert.IsType<KafkaException>(timeout.InnerException).Code);
    }

    [Theory]
    [InlineData("none", -1, "none is not in the metadata within max.block.ms, which is 5000: the topic does not exist; create it, or let the brokers do it (auto.create.topics.enable).")]
    [InlineData("t", 17, "Partition 17 of t is not in the metadata within max.block.ms, which is 5000: the last one is 0.")]
    public async Task Send_to_what_does_not_exist_says_so(string topic, int partition, string message)
    {
        await using var producer = Producer(static options => options with { MaxBlockMs = 5000 });

        var sent = producer.SendAsync(new(topic, partition < 0 ? null : partition, null, "k", "1"));
        var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(sent, TimeSpan.FromSeconds(10)));

        Assert.Equal(message, timeout.Message);
    }

    [Fact]
    public async Task Topic_that_is_deleted_and_made_again_gets_what_comes_after_that_once_and_in_order()
    {
        await using var producer = Producer();
        await _time.RunAsync(Task.WhenAll(Enumerable.Range(0, 10).Select(i => producer.SendAsync(new("t", "k", $"old {i}")))));
        _cluster.RemoveTopic("t");
        Task<RecordMetadata>[] sent = [.. Enumerable.Range(0, 10).Select(i => producer.SendAsync(new("t", "k", $"new {i}")))];
        await _cluster.AskedAsync(ApiKey.Produce, _cluster.Count(ApiKey.Produce)).WaitAsync(Bound);
        _cluster.AddTopic("t");

        RecordMetadata[] written = await _time.RunAsync(Task.WhenAll(sent));

        Assert.Equal(Enumerable.Range(0, 10).Select(static offset => (long)offset), written.Select(static metadata => metadata.Offset));
        Assert.Equal(10, Partition.EndOffset);
    }

    [Fact]
    public async Task Partition_that_is_added_is_found_by_a_record_for_it_and_used_by_the_partitioner()
    {
        await using var producer = Producer(static options => options with { Partitioner = new RoundRobinPartitioner() });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        Task<RecordMetadata> early = producer.SendAsync(new("t", 2, null, "k", "2"));
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.Metadata, _cluster.Count(ApiKey.Metadata) + 3));
        _cluster.RemoveTopic("t");
        _cluster.AddTopic("t", partitions: 3);

        Assert.Equal(2, (await _time.RunAsync(early)).Partition);

        var next = await _time.RunAsync(Task.WhenAll(Enumerable.Range(0, 3).Select(i => producer.SendAsync(new("t", "k", $"{i}")))));
        Assert.Equal([0, 1, 2], next.Select(static metadata => metadata.Partition).Order());
    }

    [Fact]
    public async Task Time_to_close_may_be_without_end_but_not_negative()
    {
        var producer = Producer();
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "1"));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => producer.CloseAsync(TimeSpan.FromSeconds(-5)));

        await _time.RunAsync(producer.CloseAsync(TimeSpan.MaxValue));

        Assert.Equal(0, (await sent).Offset);
    }

    [Fact]
    public async Task Records_without_a_key_are_sent_with_a_batch_size_of_zero()
    {
        _cluster.AddTopic("wide", partitions: 3);
        await using var producer = Producer(static options => options with { BatchSize = 0 });

        await _time.RunAsync(Task.WhenAll(Enumerable.Range(0, 10).Select(i => producer.SendAsync(new("wide", null!, $"{i}")))));

        Assert.Equal(10, _cluster.FindTopic("wide")!.Partitions.Sum(static partition => partition.EndOffset));
    }

    [Fact]
    public async Task Producer_that_was_refused_an_id_asks_again_for_the_next_record()
    {
        _cluster.Next(ApiKey.InitProducerId, FakeReply.Answer(new InitProducerIdResponse { ErrorCode = ErrorCode.ClusterAuthorizationFailed }));
        await using var producer = Producer();
        await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(producer.SendAsync(new("t", "k", "1"))));

        Assert.Equal(0, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);
    }

    [Fact]
    public async Task Forced_close_fails_sends_that_wait_for_metadata_or_a_producer_id()
    {
        _cluster.On(ApiKey.InitProducerId, FakeReply.Never);
        var producer = Producer(static options => options with { MaxBlockMs = int.MaxValue });
        Task withoutId = producer.SendAsync(new("t", "k", "1"));
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.InitProducerId));
        Task withoutTopic = producer.SendAsync(new("missing", "k", "2"));

        await _time.RunAsync(producer.CloseAsync(TimeSpan.FromSeconds(1)));

        await Assert.ThrowsAsync<KafkaException>(() => withoutId.WaitAsync(Bound));
        await Assert.ThrowsAsync<KafkaException>(() => withoutTopic.WaitAsync(Bound));
    }

    private static Action<ProduceResponse> Refuse(ErrorCode code) => response =>
    {
        foreach (var partition in response.Responses.SelectMany(static topic => topic.PartitionResponses))
        {
            partition.ErrorCode = code;
            partition.BaseOffset = -1;
        }
    };

    private KafkaProducer<string, string> Producer(Func<ProducerOptions, ProducerOptions>? change = null)
    {
        var options = new ProducerOptions { BootstrapServers = _cluster.BootstrapServers, Dialer = _cluster.Dialer, Time = _time, LingerMs = 0 };
        return new(change is null ? options : change(options));
    }
}
