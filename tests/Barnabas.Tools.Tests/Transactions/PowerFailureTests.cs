using System.Text.RegularExpressions;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Transactions;

/// <summary>Follows docs/operate/power-failures.md.</summary>
[Slow]
public sealed class PowerFailureTests
{
    private const string Topic = "payments";

    [Fact]
    public async Task Transactions_in_a_flushed_topic_are_reported_until_the_brokers_flush_everything()
    {
        await using var cluster = await StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("unflushed", 1);
        await using var plain = cluster.CreateProducer<string, string>();
        await plain.SendAsync(new ProducerRecord<string, string>(Topic, "key", "plain"));
        await using var producer = await TransactionalAsync(cluster, "billing");
        await CommitAsync(producer, "unflushed", "debit");
        await person.SeesNoProblemAsync();

        await CommitAsync(producer, Topic, "debit");
        var problem = await person.SeesAsync("transactions-unflushed");
        Assert.Contains(Topic, $"{problem}");
        await person.FixAsync(problem);

        await person.SeesNoProblemAsync();
        var state = cluster.Broker.Partitions.FindTopic("__transaction_state", Guid.Empty)!.Find(0)!.Log;
        await Until.ReachedAsync("the open log has the setting", () => Task.FromResult(state.Config.FlushMessages == 1));
    }

    [Theory]
    [InlineData("CompleteCommit")]
    [InlineData("Ongoing")]
    public async Task A_transaction_that_its_coordinator_has_lost_is_aborted_and_a_new_id_continues(string stateOfEarlierOne)
    {
        await using var cluster = await StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        string segment = Path.Combine(cluster.DataDirectory, "__transaction_state-0", $"{0:D20}.log");
        var lost = await TransactionalAsync(cluster, "billing");
        lost.BeginTransaction();
        await lost.SendAsync(new ProducerRecord<string, string>(Topic, "key", "debit 1"));
        await lost.SendAsync(new ProducerRecord<string, string>(Topic, "key", "credit 1"));
        long whileOngoing = cluster.Disk.FileLength(segment);
        await lost.CommitTransactionAsync();
        await person.ReadsAsync("transactions describe --transactional-id billing", "CompleteCommit");
        long flushed = stateOfEarlierOne == "Ongoing" ? whileOngoing : cluster.Disk.FileLength(segment);
        lost.BeginTransaction();
        await lost.SendAsync(new ProducerRecord<string, string>(Topic, "key", "debit 2"));

        await cluster.Node(1).KillAsync();
        await lost.CloseAsync(TimeSpan.Zero);
        using (var file = cluster.Disk.Open(segment, create: false))
        {
            file.SetLength(flushed);
        }

        await cluster.Node(1).StartAgainAsync();

        await person.ReadsAsync("transactions describe --transactional-id billing", stateOfEarlierOne);
        await person.ReadsAsync(StepOf("find-hanging"), Topic);
        Assert.Equal("debit 2\n", await person.RunAsync(StepOf("console-consumer").Replace("--timeout-ms 5000", "--max-messages 1")));
        await person.RunAsync(StepOf("abort"));
        await using var renamed = await TransactionalAsync(cluster, "billing-2");
        await CommitAsync(renamed, Topic, "debit 3", "credit 3");
        string read = await person.RunAsync($"console-consumer --topic {Topic} --from-beginning --max-messages 4 --isolation-level read_committed");
        Assert.Equal("debit 1\ncredit 1\ndebit 3\ncredit 3\n", read);
    }

    private static string StepOf(string verb)
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operate", "power-failures.md"));
        string command = Regex.Match(page, $@"(?m)^    barnabas (.*\b{verb} [^\r\n]+)").Groups[1].Value;
        return command.Replace(" --bootstrap-server localhost:9092", "");
    }

    private static async Task<KafkaCluster> StartAsync()
    {
        Dictionary<string, string> settings = new() { ["transaction.state.log.num.partitions"] = "1" };
        var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Configuration = settings });
        await cluster.CreateTopicAsync(Topic, 1, ("flush.messages", "1"));
        return cluster;
    }

    private static async Task<KafkaProducer<string, string>> TransactionalAsync(KafkaCluster cluster, string id)
    {
        var producer = cluster.CreateProducer<string, string>(new ProducerOptions { TransactionalId = id, TransactionTimeoutMs = 600_000 });
        await producer.InitTransactionsAsync();
        return producer;
    }

    private static async Task CommitAsync(KafkaProducer<string, string> producer, string topic, params string[] values)
    {
        producer.BeginTransaction();
        foreach (string value in values)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(topic, "key", value));
        }

        await producer.CommitTransactionAsync();
    }
}
