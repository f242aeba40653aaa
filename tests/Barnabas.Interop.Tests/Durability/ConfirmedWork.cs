using System.Collections.Concurrent;
using System.Security.Cryptography;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>Clients that write, commit and read, and remember all that a cluster has confirmed or shown to them.</summary>
internal sealed class ConfirmedWork(string bootstrap, int partitions)
{
    public const string Orders = "orders";
    public const string Payments = "payments";

    private const int Senders = 12;
    private const int LargeBytes = 300 << 10;

    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<(int Partition, long Offset, long Number)> _acknowledged = [];
    private readonly ConcurrentQueue<(int Partition, long Offset, long Number)> _read = [];
    private readonly ConcurrentQueue<long> _transactions = [];
    private long _lastNumber;
    private long _committedOffset;

    /// <summary>Whether all records of one partition, and some of another, are too large for the journal.</summary>
    public bool HasLargeRecords { get; init; }

    /// <summary>How often the slowest kind of client has succeeded.</summary>
    public long Progress => new[] { _acknowledged.Count, _read.Count, _transactions.Count, Volatile.Read(ref _committedOffset) }.Min();

    public override string ToString() =>
        $"{_acknowledged.Count} records acknowledged, {_read.Count} read, {_transactions.Count} transactions, {_committedOffset} commits";

    /// <summary>Runs until it is cancelled. Its clients send nothing afterwards, so no retry can hide a loss.</summary>
    public Task[] Start(CancellationToken stop) => [SendAsync(stop), TransactAsync(stop), CommitAsync(stop), ReadAsync(stop)];

    public async Task AssertNothingIsLostAsync()
    {
        using var bound = new CancellationTokenSource(Bound);
        await using (var successor = NewProducer("billing"))
        {
            // Ends the transaction that was open.
            await successor.InitTransactionsAsync(bound.Token);
        }

        var orders = await ReadAllAsync(Orders, bound.Token);
        Assert.Empty(_acknowledged.Except(orders));
        Assert.Empty(_read.Except(orders));

        var parts = (await ReadAllAsync(Payments, bound.Token)).CountBy(static record => record.Number).ToDictionary();
        Assert.Empty(_transactions.Except(parts.Keys));
        Assert.DoesNotContain(parts, transaction => transaction.Value != partitions);

        await using var consumer = NewConsumer();
        var committed = await consumer.CommittedAsync([new TopicPartition(Orders, 0)], bound.Token);
        Assert.InRange(Assert.Single(committed).Value.Offset, _committedOffset, _committedOffset + 1);
    }

    private TopicPartition[] PartitionsOf(string topic) =>
        [.. Enumerable.Range(0, partitions).Select(index => new TopicPartition(topic, index))];

    private Task SendAsync(CancellationToken stop) => WithProducerAsync(null, producer => Task.WhenAll(
        Enumerable.Range(0, Senders).Select(async sender =>
        {
            // Random bytes stay large after compression.
            byte[] large = RandomNumberGenerator.GetBytes(LargeBytes);
            for (int count = 0; ; count++)
            {
                long number = Interlocked.Increment(ref _lastNumber);
                byte[]? key = HasLargeRecords && (sender == 0 || (sender == 1 && count % 3 == 0)) ? large : null;
                var sent = await producer.SendAsync(new(Orders, key, number) { Partition = sender % partitions }, stop);
                _acknowledged.Enqueue((sent.Partition, sent.Offset, number));
            }
        })));

    private Task TransactAsync(CancellationToken stop) => WithProducerAsync("billing", async producer =>
    {
        await producer.InitTransactionsAsync(stop);
        while (true)
        {
            long number = Interlocked.Increment(ref _lastNumber);
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(0, partitions)
                .Select(index => producer.SendAsync(new(Payments, null, number) { Partition = index }, stop)));
            await producer.CommitTransactionAsync(stop);
            _transactions.Enqueue(number);
        }
    });

    private async Task CommitAsync(CancellationToken stop)
    {
        await using var consumer = NewConsumer();
        while (true)
        {
            var next = new OffsetAndMetadata(_committedOffset + 1);
            await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Orders, 0)] = next }, stop);
            Interlocked.Increment(ref _committedOffset);
        }
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        await using var consumer = NewConsumer();
        consumer.Assign(PartitionsOf(Orders));
        consumer.SeekToEnd(PartitionsOf(Orders));
        while (true)
        {
            foreach (var record in await consumer.PollAsync(PollTime, stop))
            {
                _read.Enqueue((record.Partition, record.Offset, record.Value));
            }
        }
    }

    private async Task<List<(int Partition, long Offset, long Number)>> ReadAllAsync(string topic, CancellationToken bound)
    {
        await using var uncommitted = new KafkaConsumer<byte[]?, long>(
            new ConsumerOptions { BootstrapServers = bootstrap, IsolationLevel = IsolationLevel.ReadUncommitted });
        await using var consumer = NewConsumer();
        consumer.Assign(PartitionsOf(topic));
        consumer.SeekToBeginning(PartitionsOf(topic));
        List<(int, long, long)> records = [];
        foreach (var (partition, end) in await uncommitted.EndOffsetsAsync(PartitionsOf(topic), bound))
        {
            while (await consumer.PositionAsync(partition, bound) < end)
            {
                var polled = await consumer.PollAsync(PollTime, bound);
                records.AddRange(polled.Select(static record => (record.Partition, record.Offset, record.Value)));
            }
        }

        return records;
    }

    private async Task WithProducerAsync(string? transactionalId, Func<KafkaProducer<byte[]?, long>, Task> work)
    {
        var producer = NewProducer(transactionalId);
        try
        {
            await work(producer);
        }
        finally
        {
            await producer.CloseAsync(TimeSpan.Zero);
        }
    }

    private KafkaProducer<byte[]?, long> NewProducer(string? transactionalId) =>
        new(new ProducerOptions { BootstrapServers = bootstrap, TransactionalId = transactionalId });

    private KafkaConsumer<byte[]?, long> NewConsumer() => new(new ConsumerOptions
    {
        BootstrapServers = bootstrap,
        GroupId = "shipping",
        EnableAutoCommit = false,
        IsolationLevel = IsolationLevel.ReadCommitted,
    });
}
