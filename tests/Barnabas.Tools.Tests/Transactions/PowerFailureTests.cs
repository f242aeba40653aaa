using System.Text.RegularExpressions;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Transactions;

/// <summary>Follows docs/operate/power-failures.md.</summary>
[Slow]
public sealed class PowerFailureTests
{
    private const string Topic = "payments";

    [Fact]
    public async Task The_status_names_a_topic_for_as_long_as_it_opts_out()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("clicks", 1, ("flush.messages", "1000"));
        Assert.Empty((await person.SeesNoProblemAsync())["notices"]!.AsArray());

        await person.RunAsync(StepOf("topics set"));
        await person.ReadsAsync("cluster status", "NOTICE topics-unflushed", "flushed first: clicks.", "No problems.");

        await person.RunAsync("topics set clicks barnabas.flush.before.ack=default");
        await person.UntilAsync(0, static status => status["notices"]!.AsArray() is []);
    }

    [Fact]
    public async Task The_status_names_the_topics_of_one_broker_that_opts_out()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        var person = new OnCall(cluster.BootstrapServers);
        await person.RunAsync("topics --create --topic first --replica-assignment 1");
        await person.RunAsync("topics --create --topic second --replica-assignment 1:2");

        await person.RunAsync("configs --alter --broker 2 --add-config barnabas.flush.before.ack=false");

        await person.ReadsAsync("cluster status", "NOTICE topics-unflushed", "flushed first: second.", "No problems.");
    }

    [Theory]
    [InlineData("CompleteCommit")]
    [InlineData("Ongoing")]
    public async Task A_transaction_that_its_coordinator_has_lost_is_aborted_and_a_new_id_continues(string stateOfEarlierOne)
    {
        await using var cluster = await StartUnflushedAsync();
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

    private static async Task<KafkaCluster> StartUnflushedAsync()
    {
        Dictionary<string, string> settings = new() { ["transaction.state.log.num.partitions"] = "1", ["barnabas.flush.before.ack"] = "false" };
        var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Configuration = settings });
        await cluster.CreateTopicAsync(Topic, 1);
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
