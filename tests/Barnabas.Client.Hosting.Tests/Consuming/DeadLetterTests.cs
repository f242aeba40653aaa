using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class DeadLetterTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Fact]
    public async Task Retries_in_place_keep_the_order_of_the_key_also_across_a_kill()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 10, keys: 2);
        await using Instance first = new(_kafka, _group), second = new(_kafka, _group);
        int failures = 0;
        Task StartAsync(Instance instance) => instance.StartAsync(
            Instance.Reading(topic) with { Concurrency = 2, Retries = int.MaxValue },
            (record, _) => record.Offset == 4 && (instance == first || ++failures < 3) ? throw new IOException("down") : _ledger.Add(instance, record));
        await StartAsync(first);
        await first.HealthIsAsync(HealthStatus.Degraded, $"times in a row at {topic}-0@4");
        await _ledger.HasAsync(7);
        await _kafka.CommittedIsAsync(_group, topic, 4);
        await first.KillAsync();
        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal([0, 1, 2, 3, 4, 5, 5, 6, 7, 7, 8, 9, 9], _ledger.Numbers.Order());
        _ledger.AssertOrder(static record => record.Key);
        await second.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_record_passes_the_retry_topics_with_their_delays_and_can_be_redriven_from_the_dead_letters()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, "key", "0"));
        long timestamp = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        await producer.SendAsync(new(topic, null, timestamp, "key", "1", new() { { "source", "web" }, { "barnabas-attempts", "99" } }));
        ConcurrentQueue<DateTimeOffset> attempts = [];
        await using var service = new Instance(_kafka, _group);
        TimeSpan[] delays = [TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(600)];
        await service.StartAsync(Instance.Reading(topic) with { Retries = 1, RetryTopicDelays = delays, DeadLetters = true }, (record, _) =>
        {
            if (record.Value == "1" && attempts.Count < 6)
            {
                attempts.Enqueue(DateTimeOffset.UtcNow);
                throw new IOException("The database is down.");
            }

            return _ledger.Add(service, record);
        });

        await _ledger.HasAsync(1);
        var dead = Assert.Single(await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1));
        DateTimeOffset[] times = [.. attempts];
        Assert.True(times[2] - times[1] >= delays[0] && times[4] - times[3] >= delays[1]);
        string failedAt = dead.Headers.GetText("barnabas-failed-at")!;
        Assert.InRange(DateTimeOffset.ParseExact(failedAt, "O", CultureInfo.InvariantCulture), times[5], DateTimeOffset.UtcNow);
        Assert.Equal(
            [
                "source=web", $"barnabas-original-topic={topic}", "barnabas-original-partition=0", "barnabas-original-offset=1",
                $"barnabas-original-timestamp={timestamp}", $"barnabas-group={_group}", "barnabas-reason=handler",
                "barnabas-exception-type=System.IO.IOException",
                "barnabas-exception-message=The database is down.", "barnabas-attempts=6", $"barnabas-failed-at={failedAt}",
                $"barnabas-redrive-topic={topic}.{_group}.redrive",
            ],
            dead.Headers.Where(static header => !header.Key.StartsWith("trace", StringComparison.Ordinal))
                .Select(static header => $"{header.Key}={header.Text}"));
        await _kafka.CommittedIsAsync(_group, $"{topic}.{_group}.retry-2", 1);

        await producer.SendAsync(new(dead.Headers.GetText("barnabas-redrive-topic")!, null, null, dead.Key, dead.Value, new(dead.Headers)));
        await _ledger.HasAsync(2);
        var again = _ledger.Of(service)[1];
        Assert.Equal((topic, 0, 1, timestamp, "key", "1"), (again.Topic, again.Partition, again.Offset, again.Timestamp, again.Key, again.Value));
    }

    [Fact]
    public async Task A_record_that_cannot_be_deserialized_takes_the_same_path_with_its_bytes()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, byte[]?>();
        await producer.SendAsync(new(topic, "key", [0xFF, 0, 0xFE]));
        await producer.SendAsync(new(topic, null!, null));
        await producer.SendAsync(new(topic, "key", [0, 0, 0, 7]));
        ConcurrentQueue<int> handled = [];
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync<int>(
            Instance.Reading(topic) with { RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true },
            handlers => handlers.Handle((record, _, cancellation) => Task.Run(() => handled.Enqueue(record.Value), cancellation)));

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        var dead = await _kafka.ReadAsync<byte[]?>($"{topic}.{_group}.dead-letter", 2);
        Assert.Equal([7], handled);
        Assert.Equal([0xFF, 0, 0xFE], dead[0].Value);
        Assert.Equal((null, null), (dead[1].Key, dead[1].Value));
        Assert.Equal(("deserialization", "2"), (dead[0].Headers.GetText("barnabas-reason"), dead[0].Headers.GetText("barnabas-attempts")));
    }

    [Fact]
    public async Task An_asynchronous_deserializer_is_retried_and_sees_the_original_topic_and_headers()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, null, null, "key", "0", new() { { "schema", "7" } }));
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { ValueDeserializer = new FlakyRegistry() } };
        await service.StartAsync(
            Instance.Reading(topic) with { Retries = 1, RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true }, (record, _) => _ledger.Add(service, record));

        await Poll.UntilAsync("the record is handled", Cluster.Bound, () => _ledger.Of(service).Length > 0);
        Assert.Equal($"schema 7 of {topic}", _ledger.Of(service)[0].Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lack_of_memory_in_the_deserializer_is_retried_and_makes_no_dead_letter(bool hasDeadLetters)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { ValueDeserializer = new ShortOfMemory() } };
        await service.StartAsync(Instance.Reading(topic) with { Retries = 0, DeadLetters = hasDeadLetters }, (record, _) => _ledger.Add(service, record));

        await _kafka.CommittedIsAsync(_group, topic, 1);
        Assert.Equal("read", Assert.Single(_ledger.Of(service)).Value);
    }

    [Fact]
    public async Task A_failure_that_is_not_worth_retrying_goes_straight_to_the_dead_letters()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Instance.Reading(topic) with { Retries = 5, RetryTopicDelays = [TimeSpan.FromHours(1)], DeadLetters = true, RetryIf = e => e is IOException },
            static (_, _) => throw new FormatException(new string('x', 5000)));

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        var dead = Assert.Single(await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1));
        Assert.Equal(("1", 1000), (dead.Headers.GetText("barnabas-attempts"), dead.Headers.GetText("barnabas-exception-message")!.Length));
    }

    [Fact]
    public async Task After_a_kill_each_record_is_handled_or_dead_including_those_that_waited_in_a_retry_topic()
    {
        string topic = await cluster.NewTopicAsync(), retries = $"{topic}.{_group}.retry-1";
        await _kafka.FillAsync(topic, 200, keys: 10);
        await using Instance first = new(_kafka, _group), second = new(_kafka, _group);
        Task StartAsync(Instance instance, TimeSpan delay) => instance.StartAsync(
            Instance.Reading(topic) with { Concurrency = 4, RetryTopicDelays = [delay], DeadLetters = true },
            (record, cancellation) => record.Offset switch
            {
                100 when instance == first => Task.Delay(Timeout.Infinite, cancellation),
                long offset when offset % 20 == 3 || (offset % 20 == 7 && record.Headers.GetText("barnabas-attempts") is null) => throw new IOException("down"),
                _ => _ledger.Add(instance, record),
            });
        await StartAsync(first, TimeSpan.FromHours(1));
        await _kafka.CommittedIsAsync(_group, topic, 100);
        await first.KillAsync();
        Assert.Equal(0, await _kafka.CommittedAsync(_group, retries) ?? 0);
        await StartAsync(second, TimeSpan.Zero);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        await _kafka.ConsumedAsync(_group, retries, Cluster.Bound);
        int[] dead = [.. (await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 10)).Select(Topics.Number)];
        Assert.Equal(Enumerable.Range(0, 10).Select(static i => (20 * i) + 3), dead.Distinct().Order());
        Assert.Equal(Enumerable.Range(0, 200).Except(dead), _ledger.Numbers.Distinct().Order());
        Assert.Equal(Enumerable.Range(0, 100), _ledger.Numbers.Concat(dead).Where(static number => number < 100).Order());
    }

    [Theory]
    [InlineData("latest", false)]
    [InlineData("none", false)]
    [InlineData("latest", true)]
    public async Task Retry_topics_are_read_from_their_beginning_whatever_auto_offset_reset_says(string reset, bool isOutOfRange)
    {
        string topic = await cluster.NewTopicAsync(), retries = $"{topic}.{_group}.retry-1";
        await _kafka.CreateTopicAsync(retries);
        await _kafka.FillAsync(retries, 2);
        await using (var consumer = _kafka.CreateConsumer<string, string>(_group))
        {
            await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new(topic, 0)] = new(0) });
            if (isOutOfRange)
            {
                await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new(retries, 0)] = new(50) });
            }
        }

        await using var service = new Instance(_kafka, _group) { Consumer = options => options with { AutoOffsetReset = AutoOffsetReset.Parse(reset) } };
        await service.StartAsync(
            Instance.Reading(topic) with { RetryTopicDelays = [TimeSpan.FromHours(1)], DeadLetters = true }, (record, _) => _ledger.Add(service, record));

        await _kafka.CommittedIsAsync(_group, retries, 2);
        Assert.Equal([0, 1], _ledger.Numbers);
    }

    [Fact]
    public async Task A_dead_letter_that_its_topic_refuses_stops_the_service_and_is_not_committed()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.CreateTopicAsync($"{topic}.{_group}.dead-letter", 1, ("max.message.bytes", "100"));
        await _kafka.FillAsync(topic, 1);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(Instance.Reading(topic) with { DeadLetters = true }, static (_, _) => throw new IOException("down"));

        Assert.Contains("cannot be moved to", (await Assert.ThrowsAsync<KafkaException>(() => service.Ended)).Message);
        Assert.Equal(0, await _kafka.CommittedAsync(_group, topic));
    }

    [Fact]
    public async Task A_service_that_may_not_create_its_topics_is_degraded_until_they_exist()
    {
        string[] topics = ["orders", "orders.billing.redrive", "orders.billing.dead-letter"];
        await using var kafka = await KafkaCluster.StartSecureAsync(new TestUser("bob").Reads(topics[0]).Reads(topics[1]).Writes(topics[2]));
        await kafka.CreateTopicAsync(topics[0]);
        await kafka.FillAsync(topics[0], 1);
        await using var service = new Instance(kafka, "billing") { Settings = kafka.ClientProperties("bob") };
        await service.StartAsync(Instance.Reading(topics[0]) with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await service.HealthIsAsync(HealthStatus.Degraded, "cannot create its retry and dead-letter topics");

        await kafka.CreateTopicAsync(topics[2]);
        await kafka.CreateTopicAsync(topics[1]);

        Assert.Single(await kafka.ReadAsync<string>(topics[2], 1));
    }

    [Fact]
    public async Task A_service_that_may_not_write_to_any_topic_is_degraded_until_it_may()
    {
        string[] topics = ["orders", "orders.billing.redrive", "orders.billing.dead-letter"];
        await using var kafka = await KafkaCluster.StartSecureAsync(new TestUser("bob").Reads(topics[0]).Reads(topics[1]).Reads(topics[2]));
        await Task.WhenAll(topics.Select(topic => kafka.CreateTopicAsync(topic)));
        await kafka.FillAsync(topics[0], 1);
        await using var service = new Instance(kafka, "billing") { Settings = kafka.ClientProperties("bob") };
        await service.StartAsync(Instance.Reading(topics[0]) with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await service.HealthIsAsync(HealthStatus.Degraded, $"cannot write to {topics[2]}");

        (await kafka.Admin.CreateAclsAsync([new(AclResourceType.Topic, topics[2], "User:bob", AclOperation.Write)])).EnsureSuccess();

        Assert.Single(await kafka.ReadAsync<string>(topics[2], 1));
    }

    [Fact]
    public async Task A_clean_stop_does_not_warn_of_lost_records()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(Instance.Reading(topic) with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await _kafka.CommittedIsAsync(_group, topic, 1);

        await service.StopAsync();

        Assert.DoesNotContain(service.Log, static line => line.Contains("could not send all records"));
    }

    private sealed class ShortOfMemory : IAsyncDeserializer<string>
    {
        private int _calls;

        public ValueTask<string> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context) =>
            ++_calls > 1 ? new("read") : throw new InsufficientMemoryException();
    }

    /// <summary>Fails twice, and takes its header away each time.</summary>
    private sealed class FlakyRegistry : IAsyncDeserializer<string>
    {
        private int _calls;

        public async ValueTask<string> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context)
        {
            string? schema = context.Headers!.GetText("schema");
            context.Headers!.Remove("schema");
            await Task.Yield();
            return ++_calls > 2 ? $"schema {schema} of {context.Topic}" : throw new IOException("The registry is down.");
        }
    }
}
