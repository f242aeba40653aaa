using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Watching;

[Collection(SharedCluster.Name)]
[Slow]
public sealed class TopToolTests(ToolsCluster cluster)
{
    [Fact]
    public async Task What_goes_on_is_one_document_in_json()
    {
        var result = (await OurTool.RunAsync("top", $"--bootstrap-server {cluster.BootstrapServers} --interval 0.2 --rows 500 --include-internal --output json")).Succeeded();
        var view = JsonDocument.Parse(result.Out).RootElement[0];
        Assert.Equal(0, view.GetProperty("underReplicated").GetInt32());
        var topics = view.GetProperty("topics").EnumerateArray().ToDictionary(static topic => topic.GetProperty("topic").GetString()!);
        Assert.Equal(3, topics["orders"].GetProperty("partitions").GetInt32());
        Assert.True(topics["orders"].GetProperty("bytes").GetInt64() > 100);
        Assert.Contains("__consumer_offsets", topics.Keys);
        Assert.Equal(1, view.GetProperty("brokers")[0].GetProperty("broker").GetInt32());
        Assert.True(view.GetProperty("brokers")[0].GetProperty("freeBytes").GetInt64() > 0);
        Assert.Equal(2, view.GetProperty("groups").EnumerateArray().Single(static group => group.GetProperty("group").GetString() == "readers").GetProperty("lag").GetInt64());
    }

    [Fact]
    public async Task Connections_to_a_broker_of_this_machine_are_counted()
    {
        const int Count = 50;
        List<TcpClient> clients = [];
        try
        {
            var address = cluster.BootstrapServers.Split(':');
            for (int i = 0; i < Count; i++)
            {
                clients.Add(new(address[0], int.Parse(address[1], CultureInfo.InvariantCulture)));
            }

            var result = (await OurTool.RunAsync("top", $"--bootstrap-server {cluster.BootstrapServers} --interval 0.1 --output json")).Succeeded();
            Assert.True(JsonDocument.Parse(result.Out).RootElement[0].GetProperty("brokers")[0].GetProperty("connections").GetInt32() > Count);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    [Fact]
    public async Task The_controller_is_the_leader_of_the_quorum_whichever_broker_is_asked()
    {
        await using var three = await KafkaCluster.StartAsync(3);
        int leader = (await three.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        foreach (var node in three.Nodes)
        {
            Assert.Equal([leader], await ControllersAsync(node.Address));
        }

        three.Replies.On(ApiKey.DescribeQuorum, FakeReply.Answer(new DescribeQuorumResponse { ErrorCode = ErrorCode.ClusterAuthorizationFailed }));
        Assert.Empty(await ControllersAsync(three.BootstrapServers));

        static async Task<IEnumerable<int>> ControllersAsync(string address) =>
            JsonElement.Parse((await OurTool.RunAsync("top", $"--bootstrap-server {address} --interval 0.1 --output json")).Succeeded().Out)[0]
                .GetProperty("brokers").EnumerateArray()
                .Where(static broker => broker.GetProperty("controller").GetBoolean()).Select(static broker => broker.GetProperty("broker").GetInt32());
    }

    [Fact]
    public async Task A_lag_has_its_reasons_and_stays_known_in_part_while_a_broker_is_down()
    {
        await using var three = await KafkaCluster.StartAsync(3);
        await three.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1], [2], [3]] }]);
        await using var producer = three.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, 30).Select(number => producer.SendAsync(new("orders", "key", "value") { Partition = number % 3 })));
        await CommitAsync("behind", 4);
        await CommitAsync("ahead", 99);
        await using var unfinished = three.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "unfinished" });
        await unfinished.InitTransactionsAsync();
        unfinished.BeginTransaction();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(index => unfinished.SendAsync(new("orders", "key", "value") { Partition = index })));

        Assert.Equal(["behind 21 open transaction", "ahead 0 beyond the end"], await GroupsAsync());

        // A coordinator that takes over an unfinished commit writes its markers again, which would add to the lag.
        await unfinished.CommitTransactionAsync();
        await Wait.UntilAsync(async () =>
            (await three.Admin.DescribeTransactionsAsync(["unfinished"]))["unfinished"].Value.State == TransactionState.CompleteCommit);
        await three.Nodes[2].StopAsync();
        await Wait.UntilAsync(async () => await GroupsAsync() is ["behind 16 leader unavailable", _]);

        async Task CommitAsync(string group, long offset)
        {
            var offsets = Enumerable.Range(0, 3).ToDictionary(static index => new TopicPartition("orders", index), _ => new OffsetAndMetadata(offset));
            (await three.Admin.AlterConsumerGroupOffsetsAsync(group, offsets)).EnsureSuccess();
        }

        async Task<string[]> GroupsAsync()
        {
            var result = await OurTool.RunAsync("top", $"--bootstrap-server {three.BootstrapServers} --interval 0.1 --output json");
            var groups = JsonElement.Parse(result.Succeeded().Out)[0].GetProperty("groups").EnumerateArray();
            return [.. groups.Select(static group => $"{group.GetProperty("group")} {group.GetProperty("lag")} {group.GetProperty("reason")}")];
        }
    }

    [Theory]
    [InlineData("--interval 0", "--interval is from 0.1 to 3600 seconds.")]
    [InlineData("--rows -1", "--rows cannot be negative.")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) =>
        Assert.Contains(sentence, (await OurTool.RunAsync("top", $"--bootstrap-server {cluster.BootstrapServers} {arguments}")).Failed().Error);
}
