using System.Text.RegularExpressions;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class DeadLetterKindsTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    [Theory]
    [InlineData(CompressionCodec.None, 10, false)]
    [InlineData(CompressionCodec.Gzip, 2_000_000, false)]
    [InlineData(CompressionCodec.Zstd, 2_000_000, true)]
    public async Task A_dead_letter_keeps_its_codec_and_its_header_bytes(CompressionCodec codec, int size, bool isTransactional)
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, string>(new ProducerOptions { CompressionType = codec, MaxRequestSize = 3_000_000 });
        await producer.SendAsync(new(topic, null, null, "key", new string('x', size), new Headers().Set("step", "1")));
        await using var service = new Instance(_kafka, _group) { Transactions = isTransactional ? static options => options : null };
        await service.StartAsync(Instance.Reading(topic) with { DeadLetters = true, Retries = 1 }, static (record, _) =>
        {
            record.Headers[0].Value![0]++;
            throw new IOException("down");
        });
        await _kafka.CommittedIsAsync(_group, topic, 1);

        var letter = Assert.Single(await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1));
        Assert.Equal((codec, size, "1"), (letter.Codec, letter.Value.Length, letter.Headers.GetText("step")));
    }

    [Fact]
    public async Task A_producer_that_has_failed_for_good_is_replaced()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);

        // The producer's loop logs this error, and does not survive a logger that throws.
        kafka.Replies.Next<InitProducerIdRequest>(static _ => new InitProducerIdResponse { ErrorCode = ErrorCode.ClusterAuthorizationFailed });
        await using var service = new Instance(kafka, _group)
        {
            OnLog = static logged => ArgumentOutOfRangeException.ThrowIfEqual(logged.Name, "NoProducerId"),
        };
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));

        await kafka.CommittedIsAsync(_group, "orders", 1);
        Assert.Single(await kafka.ReadAsync<string>($"orders.{_group}.dead-letter", 1));
        Assert.Contains(service.Log, static line => line.Contains("The producer has failed, and is replaced: "));
    }

    [Fact]
    public async Task A_repeated_batch_has_its_own_header_bytes()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, null, null, "key", "value", new Headers().Set("step", "1")));
        List<byte> seen = [];
        await using var service = new Instance(_kafka, _group);
        await service.StartBatchesAsync(
            Instance.Reading(topic),
            (records, _) =>
            {
                seen.Add(records[0].Headers[0].Value![0]++);
                return seen.Count < 3 ? throw new IOException("down") : Task.CompletedTask;
            },
            static _ => AfterFailure.Retry);
        await _kafka.CommittedIsAsync(_group, topic, 1);
        Assert.Equal("111"u8.ToArray(), seen);
    }

    [Fact]
    public async Task An_exactly_once_service_commits_either_the_results_of_a_record_or_its_dead_letter()
    {
        string from = await cluster.NewTopicAsync(), to = await cluster.NewTopicAsync();
        await _kafka.FillAsync(from, 12);
        await using var service = new Instance(_kafka, _group) { Transactions = static options => options };
        await service.StartAsync(Instance.Reading(from) with { DeadLetters = true, Retries = 1 }, async (record, cancellation) =>
        {
            await service.Producer.SendAsync(new(to, record.Key, record.Value), cancellation);
            ArgumentOutOfRangeException.ThrowIfEqual(record.Number() % 5, 3);
        });
        await _kafka.CommittedIsAsync(_group, from, 12);

        var letters = await _kafka.ReadAsync<string>($"{from}.{_group}.dead-letter", 2);
        Assert.Equal([3, 8], letters.Select(Topics.Number));
        Assert.Equal(Enumerable.Range(0, 12).Except([3, 8]), (await _kafka.ReadAsync<string>(to, 10)).Select(Topics.Number));
    }

    [Fact]
    public async Task A_pattern_gets_failure_topics_and_does_not_match_them()
    {
        string prefix = cluster.NewName("pattern"), topic = $"{prefix}.orders", others = $"{topic}.other.dead-letter";
        await _kafka.CreateTopicAsync(topic);
        await _kafka.CreateTopicAsync(others);
        await _kafka.FillAsync(topic, 1);
        await _kafka.FillAsync(others, 1, first: 1);
        Ledger ledger = new();
        ConsumerServiceOptions reading = Instance.Reading(topic) with
        {
            Topics = [],
            Pattern = new Regex($@"^{prefix}\."),
            DeadLetters = true,
            RetryTopicDelays = [TimeSpan.Zero],
        };
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(reading, async (record, _) =>
        {
            await ledger.Add(service, record);
            throw new IOException("down");
        });
        await _kafka.CommittedIsAsync(_group, $"{topic}.{_group}.retry-1", 1);

        Assert.Equal("2", Assert.Single(await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1)).Headers.GetText("barnabas-attempts"));
        Assert.Equal([topic, topic], ledger.Of(service).Select(static record => record.Topic));
    }
}
