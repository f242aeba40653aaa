using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class SingleRecordHandlerTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    public static TheoryData<string> Refusals() => [.. Refused.Keys];

    private static Dictionary<string, ConsumerServiceOptions> Refused { get; } = new()
    {
        ["Concurrency is 0"] = new() { Topics = ["a"], Concurrency = 0 },
        ["Retries is -1"] = new() { Topics = ["a"], Retries = -1 },
        ["RetryTopicDelays needs DeadLetters"] = new() { Topics = ["a"], RetryTopicDelays = [TimeSpan.Zero] },
        ["not a valid name"] = new() { Topics = [new('a', 240)], DeadLetters = true },
        ["Concurrency cannot be combined"] = new() { Topics = ["a"], Concurrency = 2, TransactionalProducer = static _ => null! },
        ["RetryTopicDelays cannot be combined"] =
            new() { Topics = ["a"], RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true, TransactionalProducer = static _ => null! },
    };

    [Fact]
    public async Task Each_record_goes_to_the_first_handler_of_its_type_also_after_a_kill()
    {
        string topic = await SendAsync(new Placed(1), new Cancelled(2), new Shipped(3), null, new Placed(4));
        ConcurrentQueue<string> seen = [];
        await using Instance first = NewInstance(), second = NewInstance();
        Task StartAsync(Instance instance) => instance.StartAsync<OrderEvent?>(
            Instance.Reading(topic),
            handlers => handlers
                .Handle<Placed, PlacedHandler>()
                .Handle<Cancelled>((record, _, _) => Note(seen, $"cancelled {record.Value.Id}"))
                .Handle((record, _, cancellation) => instance == first ? Task.Delay(Timeout.Infinite, cancellation) : Note(seen, $"other {record.Value?.Id}")),
            services => services.AddSingleton(seen));
        await StartAsync(first);
        await _kafka.CommittedIsAsync(_group, topic, 2);
        await first.KillAsync();
        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(["placed 1", "disposed", "cancelled 2", "other 3", "other ", "placed 4", "disposed"], seen);
    }

    [Fact]
    public async Task A_record_without_a_handler_stops_the_service_and_is_not_committed()
    {
        string topic = await SendAsync(new Cancelled(1), new Shipped(2), new Cancelled(3));
        await using Instance service = NewInstance();
        await service.StartAsync<OrderEvent>(Instance.Reading(topic), static handlers => handlers.Handle<Cancelled>(static (_, _, _) => Task.CompletedTask));

        Assert.StartsWith("There is no handler for Shipped.", (await Assert.ThrowsAsync<InvalidOperationException>(() => service.Ended)).Message);
        Assert.Equal(1, await _kafka.CommittedAsync(_group, topic));
    }

    [Fact]
    public async Task A_record_that_cannot_be_deserialized_stops_the_service_with_the_ways_out()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using Instance service = NewInstance();
        await service.StartAsync<OrderEvent>(Instance.Reading(topic), static handlers => handlers.Handle(static (_, _, _) => Task.CompletedTask));

        Assert.Contains("set DeadLetters, or change the group's offset", (await Assert.ThrowsAsync<KafkaException>(() => service.Ended)).Message);
    }

    [Fact]
    public async Task With_transactions_each_result_is_written_once_despite_a_retry_and_a_kill()
    {
        string topic = await cluster.NewTopicAsync(), copies = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 60);
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Instance New() => new(_kafka, _group) { Transactions = static options => options with { LingerMs = 0 } };
        await using Instance first = New(), second = New();
        int failures = 0;
        Task StartAsync(Instance instance) => instance.StartAsync(Instance.Reading(topic) with { Retries = 1 }, async (record, cancellation) =>
        {
            await instance.Producer.SendAsync(new(copies, record.Key, record.Value), cancellation);
            Assert.False(record.Offset == 5 && failures++ == 0);
            if (record.Offset == 30 && hangs.TrySetResult())
            {
                await Task.Delay(Timeout.Infinite, cancellation);
            }
        });
        await StartAsync(first);
        await hangs.Task.WaitAsync(Cluster.Bound);
        await first.KillAsync();
        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, 60), (await _kafka.ReadAsync<string>(copies, 60)).Select(Topics.Number));
    }

    [Theory]
    [MemberData(nameof(Refusals))]
    public Task Options_that_cannot_work_keep_the_host_from_starting(string message) =>
        AssertRefusedAsync(message, service => service.StartAsync(Refused[message], static (_, _) => Task.CompletedTask));

    [Fact]
    public async Task Handlers_that_cannot_work_keep_the_host_from_starting()
    {
        ConsumerServiceOptions options = Instance.Reading("any");
        static Task IgnoreAsync(object record, IServiceProvider services, CancellationToken cancellation) => Task.CompletedTask;
        await AssertRefusedAsync("has no handler", service => service.StartAsync<string>(options, static _ => { }));
        await AssertRefusedAsync(
            "Placed would never be called",
            service => service.StartAsync<OrderEvent>(options, static all => all.Handle(IgnoreAsync).Handle<Placed>(IgnoreAsync)));
        await AssertRefusedAsync(
            "DeadLetters needs a handler of single records",
            service => service.StartBatchesAsync(options with { DeadLetters = true }, static (_, _) => Task.CompletedTask));
        await AssertRefusedAsync("Give each a name of its own", service => service.StartAsync<string>(
            options, static all => all.Handle(IgnoreAsync), services => services.AddKafkaConsumerService<string, string>(options, static same => same)));
    }

    private static Task Note(ConcurrentQueue<string> seen, string text)
    {
        seen.Enqueue(text);
        return Task.CompletedTask;
    }

    private async Task AssertRefusedAsync(string message, Func<Instance, Task> start)
    {
        await using var service = new Instance(_kafka, _group);
        Assert.Contains(message, (await Assert.ThrowsAsync<ClientConfigurationException>(() => start(service))).Message);
    }

    private Instance NewInstance() =>
        new(_kafka, _group) { Consumer = static options => options with { ValueDeserializer = Deserializers.Json<OrderEvent>() } };

    private async Task<string> SendAsync(params OrderEvent?[] events)
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, OrderEvent?>(new() { ValueSerializer = Serializers.Json<OrderEvent>() });
        await Task.WhenAll(events.Select(value => producer.SendAsync(new(topic, "key", value))));
        return topic;
    }

    [JsonDerivedType(typeof(Placed), "placed")]
    [JsonDerivedType(typeof(Cancelled), "cancelled")]
    [JsonDerivedType(typeof(Shipped), "shipped")]
    private abstract record OrderEvent(int Id);

    private sealed record Placed(int Id) : OrderEvent(Id);

    private sealed record Cancelled(int Id) : OrderEvent(Id);

    private sealed record Shipped(int Id) : OrderEvent(Id);

    private sealed class PlacedHandler(ConcurrentQueue<string> seen) : ISingleRecordHandler<string, Placed>, IDisposable
    {
        public Task HandleAsync(ConsumerRecord<string, Placed> record, CancellationToken cancellation) => Note(seen, $"placed {record.Value.Id}");

        public void Dispose() => seen.Enqueue("disposed");
    }
}
