using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>Writes the input, and adds it up without Kafka. For one caller at a time.</summary>
internal sealed class Payments(int partitions, Random random)
{
    public const string Topic = "payments";

    /// <summary>Few, so that most payments read what the last transaction, or the same one, has written.</summary>
    private const int AccountsPerPartition = 3;

    private readonly List<long> _receipts = [];
    private readonly Dictionary<string, long> _totals = [];
    private readonly Dictionary<TopicPartition, long> _ends = [];

    public int Partitions => partitions;

    public int Count => _receipts.Count;

    /// <summary>The account's total after each payment, by the payment's number.</summary>
    public IReadOnlyList<long> Receipts => _receipts;

    public IReadOnlyDictionary<string, long> Totals => _totals;

    /// <summary>The offset after each partition's last payment.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Ends => _ends;

    /// <summary>Sends a few payments to each partition.</summary>
    public async Task SendAsync(KafkaProducer<string, Payment> producer, bool failsOnce = false)
    {
        List<Task<RecordMetadata>> sends = [];
        for (int partition = 0; partition < partitions; partition++)
        {
            for (int left = random.Next(1, 6); left > 0; left--)
            {
                string account = $"account {partition}.{random.Next(AccountsPerPartition)}";
                var payment = new Payment(Count, random.Next(20) == 0 ? null : random.Next(1, 10_000), failsOnce && sends.Count == 0);
                Book(account, payment);
                sends.Add(producer.SendAsync(new ProducerRecord<string, Payment>(Topic, partition, null, account, payment)));
            }
        }

        foreach (RecordMetadata sent in await Task.WhenAll(sends))
        {
            _ends[sent.TopicPartition] = sent.Offset + 1;
        }
    }

    private void Book(string account, Payment payment)
    {
        if (payment.Cents is { } cents)
        {
            _totals[account] = _totals.GetValueOrDefault(account) + cents;
        }
        else
        {
            _totals.Remove(account);
        }

        _receipts.Add(_totals.GetValueOrDefault(account));
    }
}
