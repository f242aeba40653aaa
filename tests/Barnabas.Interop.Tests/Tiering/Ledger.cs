using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;

namespace Barnabas.Interop.Tests.Tiering;

/// <summary>A tiered topic that is written in transactions, and what a reader of committed records must find in it. Owned by one test.</summary>
internal sealed class Ledger(string bootstrap, int partitions) : IAsyncDisposable
{
    public const string Topic = "ledger";

    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private const int ValueLength = 20_000;

    private readonly List<Transaction> _transactions = [];
    private KafkaProducer<string?, string>? _producer;

    private enum Outcome
    {
        Aborted,
        Committed,
        Unknown,
    }

    public AdminClient Admin { get; } = new(new() { BootstrapServers = bootstrap });

    public TopicPartition[] Partitions { get; } = [.. Enumerable.Range(0, partitions).Select(static index => new TopicPartition(Topic, index))];

    public async Task CreateAsync(short replicas)
    {
        var configs = new Dictionary<string, string>
        {
            ["remote.storage.enable"] = "true",
            ["segment.bytes"] = "1048576",
            ["local.retention.ms"] = "1000",
            ["file.delete.delay.ms"] = "100",
        };
        var created = await Admin.CreateTopicsAsync([new NewTopic(Topic, partitions, replicas) { Configs = configs.ToImmutableDictionary() }]);
        Assert.DoesNotContain(created.Failures, static failure => failure.Value.Code != ErrorCode.TopicAlreadyExists);
    }

    /// <summary>Writes one transaction. With more than 52 records for each partition, its marker lies in a later segment than its start.</summary>
    /// <param name="recordsEach">For each partition.</param>
    /// <param name="commits">False to abort it.</param>
    /// <param name="beforeEnd">Runs while the transaction is open.</param>
    /// <returns>False if it failed, as it may when a node is killed.</returns>
    public async Task<bool> WriteAsync(int recordsEach, bool commits, Func<Task>? beforeEnd = null)
    {
        var transaction = new Transaction($"{_transactions.Count}");
        _transactions.Add(transaction);
        try
        {
            if (_producer is null)
            {
                _producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = bootstrap, TransactionalId = Topic });
                await _producer.InitTransactionsAsync();
            }

            _producer.BeginTransaction();
            transaction.Records = await Task.WhenAll(Enumerable.Range(0, recordsEach * partitions).Select(index => SendAsync(transaction, index)));
            await (beforeEnd?.Invoke() ?? Task.CompletedTask);
            transaction.Outcome = commits ? Outcome.Unknown : Outcome.Aborted;
            await (commits ? _producer.CommitTransactionAsync() : _producer.AbortTransactionAsync());
            transaction.Outcome = commits ? Outcome.Committed : Outcome.Aborted;
            return true;
        }
        catch (KafkaException failure)
        {
            // The next producer ends the transaction.
            TestContext.Current.TestOutputHelper!.WriteLine($"Transaction {transaction.Name} failed: {failure.Message}");
            await _producer!.DisposeAsync();
            _producer = null;
            return false;
        }
    }

    /// <summary>Waits until the leaders have every record that was written only in the store.</summary>
    public async Task UntilRemoteAsync()
    {
        long[] ends = [.. Partitions.Select(partition => LastOffset(_transactions.SelectMany(static written => written.Records), partition))];
        await Poll.UntilAsync(
            $"the local logs begin after {string.Join(", ", ends)}",
            Bound,
            async () => (await OffsetsAsync(OffsetSpec.EarliestLocal)).Zip(ends).All(static pair => pair.First > pair.Second),
            100);
    }

    /// <summary>Reads everything from the current leaders, and looks up an offset by its time.</summary>
    public async Task VerifyAsync()
    {
        Assert.All(await OffsetsAsync(OffsetSpec.Earliest), static start => Assert.Equal(0, start));
        List<Entry> read = await ReadAsync();
        HashSet<string> seen = [.. read.Select(static entry => entry.Name.Split('.')[0])];
        Entry[] expected =
        [
            .. _transactions
                .Where(written => written.Outcome == Outcome.Committed || (written.Outcome == Outcome.Unknown && seen.Contains(written.Name)))
                .SelectMany(static written => written.Records),
        ];
        Assert.NotEmpty(expected);
        Assert.Equal(expected.OrderBy(static entry => (entry.Partition, entry.Offset)), read.OrderBy(static entry => entry.Partition));

        // The records of earlier transactions are older than the first one of this transaction.
        foreach (Transaction written in _transactions.Where(static written => written.Records.Length > 0).Where(static (_, index) => index % 3 == 1).Take(10))
        {
            Entry first = written.Records[0];
            long found = (await OffsetsAsync(OffsetSpec.ForTimestamp(first.Time)))[first.Partition];

            // The marker before it may have the same time.
            Assert.InRange(found, first.Offset - 1, first.Offset);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Admin.DisposeAsync();
        if (_producer is not null)
        {
            await _producer.DisposeAsync();
        }
    }

    private static long LastOffset(IEnumerable<Entry> entries, TopicPartition partition) =>
        entries.Where(entry => entry.Partition == partition.Partition).Max(static entry => entry.Offset);

    private async Task<long[]> OffsetsAsync(OffsetSpec spec)
    {
        var offsets = (await Admin.ListOffsetsAsync(Partitions.ToDictionary(static partition => partition, _ => spec))).EnsureSuccess();
        return [.. Partitions.Select(partition => offsets[partition].Offset)];
    }

    private async Task<Entry> SendAsync(Transaction transaction, int index)
    {
        string name = $"{transaction.Name}.{index}";
        var sent = await _producer!.SendAsync(new(Topic, index % partitions, null, null, name.PadRight(ValueLength)));
        return new Entry(sent.Partition, sent.Offset, sent.Timestamp, name);
    }

    private async Task<List<Entry>> ReadAsync()
    {
        long[] ends = await OffsetsAsync(OffsetSpec.Latest);
        using var deadline = new CancellationTokenSource(Bound);

        // Without a reset, an offset that is out of range fails the test.
        await using var consumer = new KafkaConsumer<string?, string>(new ConsumerOptions
        {
            BootstrapServers = bootstrap,
            IsolationLevel = IsolationLevel.ReadCommitted,
            AutoOffsetReset = AutoOffsetReset.None,
        });
        consumer.Assign(Partitions);
        Array.ForEach(Partitions, partition => consumer.Seek(partition, 0));
        List<Entry> read = [];
        foreach (TopicPartition partition in Partitions)
        {
            while (await consumer.PositionAsync(partition, deadline.Token) < ends[partition.Partition])
            {
                foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), deadline.Token))
                {
                    Assert.Equal(ValueLength, record.Value.Length);
                    read.Add(new Entry(record.Partition, record.Offset, record.Timestamp, record.Value.TrimEnd()));
                }
            }
        }

        return read;
    }

    private sealed record Entry(int Partition, long Offset, long Time, string Name);

    private sealed class Transaction(string name)
    {
        public string Name => name;

        public Entry[] Records { get; set; } = [];

        public Outcome Outcome { get; set; }
    }
}
