using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Producing;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Our broker starts on a data directory in which Apache Kafka has left transactions open.</summary>
public sealed class InheritedTransactionTests
{
    private const string Topic = "inherited";
    private const string Sweep = "transaction.abort.timed.out.transaction.cleanup.interval.ms";

    [Fact]
    public async Task An_open_transaction_is_aborted_at_its_time_out_and_readers_go_on()
    {
        ApacheKafka.Require();
        using TemporaryDirectory directory = new();
        (string, string)[] settings = [.. BrokerProcess.ShortSessions, ("transaction.state.log.num.partitions", "1")];
        await using (BrokerProcess apache = new(BrokerKind.Apache, directory.Path, [.. settings, (Sweep, "3600000")]))
        {
            await apache.StartAsync();
            await using var overdue = await BeginAsync(apache, "overdue", timeoutMs: 1000);
            await using var committed = await BeginAsync(apache, "committed", timeoutMs: 900_000);
            await committed.CommitTransactionAsync();
            await using var patient = await BeginAsync(apache, "patient", timeoutMs: 900_000);
            await apache.KillAsync();
            await Task.WhenAll(overdue.CloseAsync(TimeSpan.Zero), patient.CloseAsync(TimeSpan.Zero));
        }

        await using BrokerProcess ours = new(BrokerKind.Barnabas, directory.Path, [.. settings, (Sweep, "200")]);
        await ours.StartAsync();
        await using var admin = new AdminClient(new() { BootstrapServers = ours.Bootstrap });
        await using var reader = new CommittedReader(ours.Bootstrap, Topic, 1);
        await Poll.UntilAsync("the reader gets past the overdue transaction", CrashingCluster.Patience, () => reader.Count > 0);

        var open = (await admin.DescribeTransactionsAsync(["patient"]))["patient"].Value;
        Assert.Equal((TransactionState.Ongoing, new TopicPartition(Topic, 0)), (open.State, Assert.Single(open.Partitions)));
        await admin.ForceTerminateTransactionAsync("patient");
        Assert.Equal("committed", Assert.Single(await reader.FinishAsync()).Value);
    }

    /// <summary>A producer that has written its id in a transaction.</summary>
    private static async Task<KafkaProducer<string?, string>> BeginAsync(BrokerProcess broker, string id, int timeoutMs)
    {
        var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = broker.Bootstrap, TransactionalId = id, TransactionTimeoutMs = timeoutMs });
        await producer.InitTransactionsAsync();
        _ = producer.BeginTransaction();
        await producer.SendAsync(new(Topic, null, id));
        return producer;
    }
}
