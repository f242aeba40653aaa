using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Transactions;

public sealed class TransactionsToolTests
{
    private const string Topic = "payments";

    [Fact]
    public async Task An_open_transaction_is_shown_and_terminated()
    {
        await using var cluster = await StartAsync();
        await using var producer = await BeginAsync(cluster);

        await SameAsync(cluster, "list", "list --transactional-id-pattern bill.*");
        await SameAsync(cluster, "list-none", "list --duration-filter 3600000");
        await SameAsync(cluster, "describe", "describe --transactional-id billing");
        Assert.Single((await RunAsync(cluster, "list --transactional-id-pattern other.*")).Succeeded().Lines);
        var json = JsonDocument.Parse((await RunAsync(cluster, "describe --transactional-id billing --output json")).Succeeded().Out).RootElement[0];
        Assert.Equal("payments-0", json.GetProperty("topicPartitions")[0].GetString());
        Assert.StartsWith("nobody: ", (await RunAsync(cluster, "describe --transactional-id nobody")).Failed().Error);

        (await RunAsync(cluster, "force-terminate --transactional-id billing")).Succeeded();

        Assert.True((await Assert.ThrowsAsync<TransactionException>(() => producer.CommitTransactionAsync())).IsFatal);
        await SameAsync(cluster, "describe-empty", "describe --transactional-id billing");
        await SameAsync(cluster, "terminate", "forceTerminateTransaction --transactionalId billing");
    }

    [Fact]
    public async Task Hanging_transactions_are_found_and_aborted_and_readers_go_on()
    {
        await using var cluster = await StartAsync();
        await HangAsync(cluster, producerId: 7);
        await using var producer = await BeginAsync(cluster);

        await SameAsync(cluster, "producers", $"describe-producers --topic {Topic} --partition 0");
        await SameAsync(cluster, "hanging", "find-hanging --broker-id 1");
        Assert.Single((await RunAsync(cluster, $"find-hanging --topic {Topic} --max-transaction-timeout {int.MaxValue}")).Succeeded().Lines);
        Assert.Contains("No open transaction starts at offset 5", (await RunAsync(cluster, $"abort --topic {Topic} --partition 0 --start-offset 5")).Failed().Error);
        Assert.Contains("There is no partition payments-3", (await RunAsync(cluster, $"describe-producers --topic {Topic} --partition 3")).Failed().Error);

        await HangAsync(cluster, producerId: 8);
        await producer.CommitTransactionAsync();
        (await RunAsync(cluster, $"abort --topic {Topic} --partition 0 --start-offset 0")).Succeeded();
        (await RunAsync(cluster, $"abort --topic {Topic} --partition 0 --producer-id 8 --producer-epoch 0 --coordinator-epoch -1")).Succeeded();

        var read = await OurTool.RunAsync("console-consumer", $"--bootstrap-server {cluster.BootstrapServers} --topic {Topic} --from-beginning --max-messages 1 --isolation-level read_committed");
        Assert.Equal("paid\n", read.Succeeded().Out);
        Assert.Single((await RunAsync(cluster, $"find-hanging --topic {Topic}")).Succeeded().Lines);
    }

    [Fact]
    [Slow]
    public async Task The_status_reports_a_hanging_transaction_but_not_one_with_old_timestamps()
    {
        await using var cluster = await StartAsync();
        await HangAsync(cluster, producerId: 7);
        await using var producer = await BeginAsync(cluster);
        var person = new OnCall(cluster.BootstrapServers);

        var stuck = await person.SeesAsync("transaction-stuck");
        Assert.EndsWith("starts at offset 0.", $"{Assert.Single(stuck["details"]!.AsArray())}");
        await person.FixAsync(stuck, ("TOPIC", Topic), ("N", "0"), ("OFFSET", "0"));
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData("", "Specify a command: list, describe,")]
    [InlineData("find-hanging", "Specify where to search")]
    [InlineData("find-hanging --broker-id 1 --partition 0", "--partition needs --topic")]
    [InlineData("abort --topic t --partition 0", "Exactly one of --start-offset, --producer-id")]
    [InlineData("abort --topic t --partition 0 --producer-id 1 --producer-epoch 0", "--coordinator-epoch is missing")]
    [InlineData("abort --topic t --partition 0 --producer-id 1 --producer-epoch 65536", "between 0 and 32767")]
    public async Task Wrong_flags_are_refused(string arguments, string sentence) => Assert.Contains(sentence, (await OurTool.RunAsync("transactions", arguments)).Failed().Error);

    private static async Task<ToolsCluster> StartAsync()
    {
        var cluster = ToolsCluster.Empty(("transaction.partition.verification.enable", "false"));
        await cluster.InitializeAsync();
        await cluster.CreateTopicAsync(Topic);
        return cluster;
    }

    /// <summary>A transaction that its coordinator knows, with a record as old as the hanging ones.</summary>
    private static async Task<KafkaProducer<string?, string>> BeginAsync(ToolsCluster cluster)
    {
        var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = cluster.BootstrapServers, TransactionalId = "billing", TransactionTimeoutMs = 900_000 });
        await producer.InitTransactionsAsync();
        _ = producer.BeginTransaction();
        await producer.SendAsync(new(Topic, 0, ToolsCluster.FirstTimestamp, null, "paid"));
        return producer;
    }

    /// <summary>Writes like an old client whose batch arrives after its transaction has ended.</summary>
    private static async Task HangAsync(ToolsCluster cluster, long producerId)
    {
        using var batch = new RecordBatchBuilder(new() { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        batch.Append(ToolsCluster.FirstTimestamp, null, "late"u8.ToArray());
        var request = new ProduceRequest { TransactionalId = "gone", Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = Topic, PartitionData = [new() { Records = new(batch.Build()) }] }] };
        await using var client = new ClusterClient(new AdminOptions { BootstrapServers = cluster.BootstrapServers }, new Random(1));
        await client.RequireBrokersAsync(default);
        using var answer = await client.AskAsync(1, ApiKey.Produce, _ => request, default, highestVersion: 9);
        Assert.Equal(ErrorCode.None, answer.Response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    /// <summary>A duration follows a time, and grows between two runs.</summary>
    private static Task<ToolResult> SameAsync(ToolsCluster cluster, string name, string arguments) => Comparison.SameAsync(
        cluster, $"transactions-{name}", "transactions", arguments, shape: static text => text.Contains("Duration") ? Regex.Replace(text, @"(?<=\{number\}\t)\d+ *", "{duration}") : text);

    private static Task<ToolResult> RunAsync(ToolsCluster cluster, string arguments) => OurTool.RunAsync("transactions", $"--bootstrap-server {cluster.BootstrapServers} {arguments}");
}
