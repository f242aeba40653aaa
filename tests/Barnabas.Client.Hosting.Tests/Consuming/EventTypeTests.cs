using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Tests.Telemetry;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class EventTypeTests(Cluster cluster)
{
    private readonly ConcurrentQueue<object> _handled = [];
    private readonly string _group = cluster.NewName("group");

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_header_chooses_the_type_and_unknown_ones_are_skipped_on_request(bool isTransactional, bool hasDeadLetters)
    {
        string topic = await SendAsync(("Placed", """{"item":"pen"}"""), ("Lost", "{}"), ("Lost", "{}"), ("Paid", """{"cents":5}"""));
        using var counts = new Counts(_group);
        await using var service = new Instance(cluster.Kafka, _group) { Transactions = isTransactional ? static options => options : null };

        await service.StartAsync<object>(
            Instance.Reading(topic) with { DeadLetters = hasDeadLetters },
            all => all.TypesByHeader("type").Handle<Placed>(NoteAsync).Handle<Paid>(NoteAsync).SkipUnknownTypes());

        await cluster.Kafka.CommittedIsAsync(_group, topic, 4);
        Assert.Equal<object>([new Placed("pen"), new Paid(5)], _handled);
        Assert.Equal(2, counts.Of("unknown_type", "skipped"));
        Assert.Single(service.Log, static line => line.Contains("type Lost have no handler"));
    }

    [Fact]
    public async Task A_name_matches_with_any_assembly()
    {
        string topic = await SendAsync(("Shop.Paid, Shop, Version=2.0.0.0", """{"cents":5}"""), ("Shop.Paid", """{"cents":6}"""));
        await using var service = new Instance(cluster.Kafka, _group);

        await service.StartAsync<object>(
            Instance.Reading(topic),
            all => all.TypesByHeader("type", static type => $"Shop.{type.Name}, Shop, Version=1.0.0.0").Handle<Paid>(NoteAsync));

        await cluster.Kafka.CommittedIsAsync(_group, topic, 2);
        Assert.Equal<object>([new Paid(5), new Paid(6)], _handled);
    }

    [Fact]
    public async Task An_unknown_type_is_counted_and_fails()
    {
        string topic = await SendAsync(("LOST", "{}"), ("PAID", """{"cents":5}"""));
        using var counts = new Counts(_group);
        await using var service = new Instance(cluster.Kafka, _group);

        await service.StartAsync<OrderEvent>(
            Instance.Reading(topic) with { DeadLetters = true },
            all => all.TypesByHeader("type", static type => type.Name.ToUpperInvariant()).Handle<Paid>(NoteAsync));

        await cluster.Kafka.CommittedIsAsync(_group, topic, 2);
        var dead = Assert.Single(await cluster.Kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1));
        Assert.StartsWith("Its type 'LOST' is not one of PAID.", dead.Headers.GetText("barnabas-exception-message"));
        Assert.Equal(new Paid(5), Assert.Single(_handled));
        Assert.Equal(1, counts.Of("unknown_type", "failed"));
    }

    [Fact]
    public async Task Skipping_covers_discriminators_but_no_malformed_record()
    {
        string[] malformed = ["""{"$type":"paid","cents":"x"}""", "{", """{"cents":5}"""];
        string[] values = ["""{"$type":"lost"}""", """{"$type":"placed","item":"pen"}""", .. malformed, """{"$type":"paid","cents":5}"""];
        string topic = await SendAsync([.. values.Select(static value => ((string?)null, value))]);
        await using var service = new Instance(cluster.Kafka, _group)
        {
            Consumer = static options => options with { ValueDeserializer = Deserializers.Json<OrderEvent>() },
        };

        await service.StartAsync<OrderEvent>(
            Instance.Reading(topic) with { DeadLetters = true }, all => all.TypesByHeader("type").Handle<Paid>(NoteAsync).SkipUnknownTypes());

        await cluster.Kafka.CommittedIsAsync(_group, topic, values.Length);
        Assert.Equal(malformed, (await cluster.Kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 3)).Select(static dead => dead.Value));
        Assert.Equal(new Paid(5), Assert.Single(_handled));
    }

    [Fact]
    public async Task Two_types_of_one_name_stop_the_start()
    {
        await using var service = new Instance(cluster.Kafka, _group);

        var refusal = await Assert.ThrowsAsync<ClientConfigurationException>(() => service.StartAsync<object>(
            Instance.Reading("any"), all => all.TypesByHeader("type", static _ => "event").Handle<Placed>(NoteAsync).Handle<Paid>(NoteAsync)));

        Assert.Contains("both have the name 'event'", refusal.Message);
    }

    private Task NoteAsync<T>(ConsumerRecord<string, T> record, IServiceProvider services, CancellationToken cancellation)
    {
        _handled.Enqueue(record.Value!);
        return Task.CompletedTask;
    }

    private async Task<string> SendAsync(params (string? Type, string Json)[] records)
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        foreach (var (type, json) in records)
        {
            await producer.SendAsync(new(topic, "key", json) { Headers = type is null ? null : new Headers { { "type", type } } });
        }

        return topic;
    }

    [JsonDerivedType(typeof(Placed), "placed")]
    [JsonDerivedType(typeof(Paid), "paid")]
    private abstract record OrderEvent;

    private sealed record Placed(string Item) : OrderEvent;

    private sealed record Paid(int Cents) : OrderEvent;
}
