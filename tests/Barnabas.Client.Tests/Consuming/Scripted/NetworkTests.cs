using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Connections that are lost, brokers that are slow, silent or gone, clocks that jump.</summary>
public sealed class NetworkTests : ScriptedConsumers
{
    [Fact]
    public async Task Lost_requests_answers_and_connections_lose_no_record_and_repeat_none()
    {
        Write(Partition, Numbers(0, 20));
        await using var consumer = Reader(static options => options with { MaxPollRecords = 3 });
        List<string?> read = await ReadAsync(consumer, 5);
        Cluster.Next(ApiKey.Fetch, FakeReply.Drop);
        Write(Partition, Numbers(20, 20));
        read.AddRange(await ReadAsync(consumer, 25));
        Cluster.Next(ApiKey.Fetch, FakeReply.LoseAnswer);
        Write(Partition, Numbers(40, 20));
        read.AddRange(await ReadAsync(consumer, 20));
        await Cluster.Broker(1).DropConnectionsAsync();
        Write(Partition, Numbers(60, 20));
        read.AddRange(await ReadAsync(consumer, 80 - read.Count));

        Assert.Equal(Numbers(0, 80), read);
    }

    [Fact]
    public async Task Broker_that_comes_back_is_read_on()
    {
        Write(Partition, "a");
        await using var consumer = Reader();
        await ReadAsync(consumer, 1);
        await Cluster.Broker(1).StopAsync();
        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(5)));

        Cluster.Broker(1).Start();
        Write(Partition, "b");

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Fetch_that_nobody_answers_is_sent_again_after_request_timeout()
    {
        Write(Partition, "a");
        await using var consumer = Reader();
        await ReadAsync(consumer, 1);
        TaskCompletionSource lost = new();
        Cluster.Next(ApiKey.Fetch, _ =>
        {
            lost.SetResult();
            return FakeReply.Never;
        });
        var poll = consumer.PollAsync(LongPoll, TestContext.Current.CancellationToken).AsTask();
        await Time.RunAsync(lost.Task);
        TimeSpan before = Time.Elapsed;
        Write(Partition, "b");

        await PassUntilAsync(() => (Time.Elapsed - before).TotalSeconds > 30);

        Assert.Equal(["b"], (await Time.RunAsync(poll)).Select(static record => record.Value));
    }

    [Fact]
    public async Task Partition_without_a_leader_keeps_no_other_waiting()
    {
        Cluster.AddTopic("u");
        Cluster.Partition("u", 0).MoveTo(-1);
        Write(Partition, "a");
        await using var consumer = Consumer();
        consumer.Assign([T0, new("u", 0)]);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Cluster.Partition("u", 0).MoveTo(2);
        Write(Cluster.Partition("u", 0), "x");

        Assert.Equal(["x"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Broker_that_does_not_answer_keeps_no_partition_of_another_waiting()
    {
        Cluster.AddTopic("u");
        Cluster.Partition("u", 0).MoveTo(2);
        Cluster.Broker(2).On(ApiKey.ListOffsets, FakeReply.Never);
        Write(Partition, "a");
        await using var consumer = Consumer();
        consumer.Assign([T0, new("u", 0)]);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Throttled_broker_is_left_in_peace_as_long_as_it_says()
    {
        Write(Partition, "a");
        Cluster.Next(ApiKey.Fetch, FakeReply.Change<FetchResponse>(static response => response.ThrottleTimeMs = 1500));
        await using var consumer = Reader();
        await ReadAsync(consumer, 1);

        Write(Partition, "b");
        await ReadAsync(consumer, 1);

        TimeSpan[] fetches = [.. Cluster.Requests.Where(static request => request.Key == ApiKey.Fetch).Select(static request => request.At)];
        Assert.True(fetches[1] - fetches[0] >= TimeSpan.FromMilliseconds(1500), $"It was asked again after {fetches[1] - fetches[0]}.");
    }

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public async Task Clock_that_jumps_changes_nothing(int days)
    {
        Cluster.AddTopic("u");
        var log = new RebalanceLog();
        await using var consumer = Consumer("g", static options => options with { EnableAutoCommit = true });
        consumer.Subscribe(["t"], log);
        Write(Partition, "a");
        await ReadAsync(consumer, 1);

        Time.ShiftClock(TimeSpan.FromDays(days));
        Write(Partition, "b");

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        await PollUntilAsync(consumer, () => Cluster.Group("g").Offsets.TryGetValue(("t", 0), out FakeOffset? committed) && committed.Offset == 2);
        Assert.Equal(["assigned t-0"], log.Told);
    }

    [Fact]
    public async Task Consumer_starts_again_from_the_bootstrap_addresses_when_all_it_knew_are_gone()
    {
        Write(Partition, "a");
        await using var consumer = Reader(options => options with { BootstrapServers = "fake-1:9092,fake-3:9092" });
        await ReadAsync(consumer, 1);
        Cluster.AddBroker(3);
        Partition.MoveTo(3);
        await Cluster.RemoveBrokerAsync(1);
        await Cluster.RemoveBrokerAsync(2);

        Write(Partition, "b");

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(GroupProtocol.Auto)]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Poll_without_any_broker_ends_in_time_and_so_does_close(GroupProtocol? protocol)
    {
        await StopAllAsync();
        var consumer = Consumer("g", options => options with { GroupProtocol = protocol ?? GroupProtocol.Auto, EnableAutoCommit = true });
        if (protocol is null)
        {
            consumer.Assign([T0]);
        }
        else
        {
            consumer.Subscribe(["t"]);
        }

        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(3)));
        Assert.InRange(Time.Elapsed.TotalSeconds, 3, 1800);
        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(5)), TimeSpan.FromSeconds(6));
        Assert.InRange(Time.Elapsed.TotalSeconds, 3, 3600);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, true)]
    [InlineData(GroupProtocol.Classic, false)]
    [InlineData(GroupProtocol.Consumer, true)]
    [InlineData(GroupProtocol.Consumer, false)]
    public async Task Member_closes_in_its_time_though_no_broker_answers_and_the_listener_hears_of_it(GroupProtocol protocol, bool isSilent)
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        var consumer = Consumer("g", options => options with { GroupProtocol = protocol, EnableAutoCommit = true });
        consumer.Subscribe(["t"], log);
        await ReadAsync(consumer, 1);
        if (isSilent)
        {
            foreach (ApiKey key in Enum.GetValues<ApiKey>())
            {
                Cluster.On(key, FakeReply.Never);
            }
        }
        else
        {
            await StopAllAsync();
        }

        TimeSpan before = Time.Elapsed;

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(5)), TimeSpan.FromSeconds(6));

        Assert.InRange((Time.Elapsed - before).TotalSeconds, 0, 1800);
        Assert.Equal("assigned t-0", log.Told[0]);
        Assert.Equal(2, log.Told.Count);
    }

    [Fact]
    public async Task Call_that_no_broker_answers_says_why()
    {
        await StopAllAsync();
        await using var consumer = Consumer("g", static options => options with { DefaultApiTimeoutMs = 5000 });
        Task called = consumer.PartitionsForAsync("t", TestContext.Current.CancellationToken);

        var late = await Assert.ThrowsAsync<KafkaTimeoutException>(() => Time.RunAsync(called, TimeSpan.FromSeconds(6)));

        Assert.StartsWith("The call had not completed after 5000 ms: No ", late.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_that_no_broker_answers_fail_after_default_api_timeout()
    {
        await StopAllAsync();
        await using var consumer = Consumer("g", static options => options with { DefaultApiTimeoutMs = 5000 });
        consumer.Assign([T0]);
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [T0] = new(1) };
        Func<CancellationToken, Task>[] calls =
        [
            async cancellation => await consumer.PositionAsync(T0, cancellation),
            cancellation => consumer.CommittedAsync([T0], cancellation),
            cancellation => consumer.CommitAsync(offsets, cancellation),
            cancellation => consumer.EndOffsetsAsync([T0], cancellation),
            cancellation => consumer.PartitionsForAsync("t", cancellation),
        ];
        foreach (var call in calls)
        {
            TimeSpan before = Time.Elapsed;
            await Assert.ThrowsAsync<KafkaTimeoutException>(() => Time.RunAsync(call(TestContext.Current.CancellationToken), TimeSpan.FromSeconds(6)));
            Assert.InRange((Time.Elapsed - before).TotalSeconds, 5, 6);
        }

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(1)));
    }

    private static IEnumerable<string> Numbers(int from, int count) => Enumerable.Range(from, count).Select(static i => $"{i}");

    private async Task StopAllAsync()
    {
        foreach (FakeBroker broker in Cluster.Brokers)
        {
            await broker.StopAsync();
        }
    }
}
