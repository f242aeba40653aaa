using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;

namespace Barnabas.TotalsComparison;

/// <summary>A topic of payments, and the totals that follow from them.</summary>
internal sealed class Backlog(string servers, AdminClient admin, int keys)
{
    private const int Partitions = 6;

    private readonly Dictionary<string, Total> _expected = [];
    private Dictionary<TopicPartition, long> _ends = [];

    public string Topic { get; } = $"payments-{keys}";

    /// <summary>The keys take turns, in a random order.</summary>
    public async Task FillAsync(int records)
    {
        (await admin.CreateTopicsAsync([new NewTopic(Topic, Partitions)])).EnsureSuccess();
        var random = new Random(1);
        string[] merchants = [.. Enumerable.Range(0, keys).Select(static number => $"merchant-{number}")];
        random.Shuffle(merchants);
        await using var producer = new KafkaProducer<string, Payment>(
            new ProducerOptions { BootstrapServers = servers, ValueSerializer = Serializers.Json<Payment>() });
        for (int i = 0; i < records; i++)
        {
            string merchant = merchants[i % keys];
            var payment = new Payment(random.Next(1, 100_000));
            _expected[merchant] = _expected.GetValueOrDefault(merchant, Total.Zero).Add(payment);
            producer.Send(new(Topic, merchant, payment));
        }

        await producer.FlushAsync();
        _ends = await EndsAsync(Topic);
    }

    public async Task CreateOutputAsync(Job job) =>
        (await admin.CreateTopicsAsync([new NewTopic(job.Output, Partitions) { Configs = [new("cleanup.policy", "compact")] }])).EnsureSuccess();

    public async Task<bool> IsCommittedAsync(Job job)
    {
        var committed = await admin.ListConsumerGroupOffsetsAsync(job.Group, [.. _ends.Keys]);
        return _ends.All(end => end.Value == 0 || (committed[end.Key] is { IsSuccess: true, Value: { } found } && found.Offset == end.Value));
    }

    /// <exception cref="InvalidDataException">The committed totals differ from the input.</exception>
    public async Task CheckAsync(Job job)
    {
        await using var reader = new KafkaConsumer<string, Total>(new ConsumerOptions
        {
            BootstrapServers = servers,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
            ValueDeserializer = Deserializers.Json<Total>(),
        });
        Dictionary<string, Total> totals = [];
        foreach (var (partition, end) in await EndsAsync(job.Output))
        {
            reader.Assign([partition]);
            while (await reader.PositionAsync(partition) < end)
            {
                foreach (var record in await reader.PollAsync(TimeSpan.FromMilliseconds(100)))
                {
                    totals[record.Key] = record.Value;
                }
            }
        }

        int wrong = _expected.Count(pair => totals.GetValueOrDefault(pair.Key) != pair.Value);
        if (wrong > 0 || totals.Count != _expected.Count)
        {
            throw new InvalidDataException($"{job.Output} has {totals.Count} keys, and {wrong} of the {_expected.Count} totals are wrong.");
        }
    }

    private async Task<Dictionary<TopicPartition, long>> EndsAsync(string topic)
    {
        var latest = Enumerable.Range(0, Partitions).ToDictionary(partition => new TopicPartition(topic, partition), static _ => OffsetSpec.Latest);
        return (await admin.ListOffsetsAsync(latest)).EnsureSuccess().ToDictionary(static end => end.Key, static end => end.Value.Offset);
    }
}
