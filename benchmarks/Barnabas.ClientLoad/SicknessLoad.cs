using System.Diagnostics;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.ClientLoad;

/// <summary>The six clients of benchmarks/sick.sh. sick/load.py describes their output, and ends the process.</summary>
internal sealed class SicknessLoad(string servers, string prefix, int rate, int busyRate)
{
    private const int Partitions = 3;
    private const string AcksAll = "acks-all";
    private const string Transactions = "transactions";

    /// <summary>A transaction is open most of the time, so that a trouble begins between its records and its commit.</summary>
    private static readonly TimeSpan OpenTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(500);

    private readonly ProducerOptions _sending = new() { BootstrapServers = servers };
    private readonly ConsumerOptions _reading = new()
    {
        BootstrapServers = servers,
        EnableAutoCommit = false,
        AutoOffsetReset = AutoOffsetReset.Earliest,
    };

    /// <summary>The monotonic clock, which all processes of a machine share.</summary>
    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    public Task RunAsync(string rack, string[] groups, string[] transactionalIds)
    {
        Task stop = Task.Factory.StartNew(
            Console.In.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Task[] clients =
        [
            ProduceAsync(AcksAll, rate, _sending, stop),
            ProduceAsync("acks-1", rate, _sending with { Acks = Acks.Leader }, stop),
            ProduceAsync("busy", busyRate, _sending with { EnableIdempotence = false, LingerMs = 0 }, stop),
            .. transactionalIds.Select((id, index) => TransactAsync(id, index, transactionalIds.Length, stop)),
            ConsumeAsync(Transactions, Transactions, _reading with { IsolationLevel = IsolationLevel.ReadCommitted }),
            ConsumeAsync("rack", AcksAll, _reading with { ClientRack = rack }),
            .. groups.Select((group, index) => ConsumeAndCommitAsync($"group-{index}", group)),
        ];
        return Task.WhenAll(clients.Select(ReportFailureAsync));
    }

    /// <summary>The other clients go on, and the records of this one count as still waiting.</summary>
    private static async Task ReportFailureAsync(Task client)
    {
        try
        {
            await client;
        }
        catch (Exception failure)
        {
            await Console.Error.WriteLineAsync($"A client has ended with {failure.GetType().Name}: {failure.Message}");
        }
    }

    private static void Note(string what, string stream, string number, TimeSpan? moment = null) => Console.WriteLine(
        string.Create(CultureInfo.InvariantCulture, $"{what} {stream} {number} {(moment ?? Now).TotalSeconds:0.0000}"));

    private static async Task DelayUntilAsync(TimeSpan moment)
    {
        while (moment - Now is { Ticks: > 0 } early)
        {
            await Task.Delay((int)Math.Ceiling(early.TotalMilliseconds));
        }
    }

    private ProducerRecord<string?, string> Record(string stream, int number) =>
        new($"{prefix}-{stream}", number % Partitions, null, null, $"{number}");

    private async Task ProduceAsync(string stream, int perSecond, ProducerOptions options, Task stop)
    {
        await using var producer = new KafkaProducer<string?, string>(options);

        // Without the metadata, the first send would block a thread of the pool that the other clients share.
        await producer.PartitionsForAsync($"{prefix}-{stream}");
        TimeSpan began = Now;
        for (int number = 0; !stop.IsCompleted; number++)
        {
            TimeSpan due = began + TimeSpan.FromSeconds((double)number / perSecond);
            await DelayUntilAsync(due);
            var record = Record(stream, number);
            Note("due", stream, record.Value, due);
            producer.Send(record, (_, error) => Note(error is null ? "acknowledged" : "failed", stream, record.Value));
        }
    }

    private async Task TransactAsync(string id, int index, int producers, Task stop)
    {
        await using var producer = new KafkaProducer<string?, string>(_sending with { TransactionalId = id });
        await producer.PartitionsForAsync($"{prefix}-{Transactions}");
        await producer.InitTransactionsAsync();
        for (int first = index * Partitions; !stop.IsCompleted; first += producers * Partitions)
        {
            var records = Enumerable.Range(first, Partitions).Select(number => Record(Transactions, number)).ToList();
            TimeSpan due = Now + OpenTime;
            records.ForEach(record => Note("due", Transactions, record.Value, due));
            while (!await TryTransactionAsync(producer, records, due))
            {
                await Task.Delay(CommitInterval);
            }

            records.ForEach(static record => Note("acknowledged", Transactions, record.Value));
        }
    }

    /// <summary>A commit that times out may still succeed, so that ends the client instead of being repeated.</summary>
    private static async Task<bool> TryTransactionAsync(
        KafkaProducer<string?, string> producer, List<ProducerRecord<string?, string>> records, TimeSpan due)
    {
        await using var transaction = producer.BeginTransaction();
        try
        {
            records.ForEach(record => producer.Send(record));
            await DelayUntilAsync(due);
            await transaction.CommitAsync();
            return true;
        }
        catch (KafkaException failure) when (failure is not KafkaTimeoutException && !failure.IsFatal)
        {
            await Console.Error.WriteLineAsync($"{Transactions}: {failure.Message}");
            return false;
        }
    }

    private async Task ConsumeAsync(string stream, string source, ConsumerOptions options)
    {
        await using var consumer = new KafkaConsumer<string?, string>(options);
        consumer.Assign([.. Enumerable.Range(0, Partitions).Select(index => new TopicPartition($"{prefix}-{source}", index))]);
        await foreach (var record in consumer.ReadAllAsync())
        {
            Note("read", stream, record.Value);
        }
    }

    private async Task ConsumeAndCommitAsync(string stream, string group)
    {
        await using var consumer = new KafkaConsumer<string?, string>(_reading with { GroupId = group });
        consumer.Subscribe([$"{prefix}-{AcksAll}"]);
        List<string> uncommitted = [];
        while (true)
        {
            TimeSpan due = Now + CommitInterval;
            while (due - Now is { Ticks: > 0 } left)
            {
                foreach (var record in await consumer.PollAsync(left))
                {
                    Note("read", stream, record.Value);
                    uncommitted.Add(record.Value);
                }
            }

            try
            {
                await consumer.CommitAsync();
                uncommitted.ForEach(number => Note("committed", stream, number));
                uncommitted.Clear();
            }
            catch (KafkaException failure) when (!failure.IsFatal)
            {
                await Console.Error.WriteLineAsync($"{stream}: {failure.Message}");
            }
        }
    }
}
