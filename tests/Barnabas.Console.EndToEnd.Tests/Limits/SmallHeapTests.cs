using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

public sealed class SmallHeapTests(ITestOutputHelper output)
{
    /// <summary>All clients have the same address, so the ordinary ones have no share of their own.</summary>
    [Fact]
    public async Task Ordinary_clients_are_served_in_256_MiB_while_others_send_the_largest_requests_and_do_not_read()
    {
        await using var node = new LimitedNode(256 << 20, ("socket.send.buffer.bytes", "65536"), ("group.initial.rebalance.delay.ms", "0"));
        await node.StartAsync();
        await node.CreateTopicAsync("orders", 1);
        await node.RegisterAsync("large", 1_500_000);
        try
        {
            Task load = Task.Run(() => LoadAsync(node));
            await BeOrdinaryAsync(node, load);
            await load;
        }
        finally
        {
            node.RequireEnoughMemory();
        }

        Assert.Contains("memory budget has no room", node.Process.Log);
        await Poll.UntilAsync(
            "all work has returned its memory", Bound, async () => (await node.BudgetAsync()).Contains("""barnabas_memory_used_bytes{pool="work"} 0"""));
    }

    [Fact]
    public async Task A_large_installation_fits_in_1_GiB()
    {
        const int Topics = 100, Partitions = 100, Connections = 5000, Groups = 1000, Schemas = 10_000;
        Storm.Require();
        await using var node = new LimitedNode(1 << 30, ("group.initial.rebalance.delay.ms", "0"));
        await node.StartAsync();
        await Parallel.ForAsync(0, Topics, async (topic, _) => await node.CreateTopicAsync($"topic-{topic}", Partitions));
        await Parallel.ForAsync(0, Schemas, async (schema, _) => await node.RegisterAsync($"topic-{schema}-value", 2000));
        List<KafkaConnection> connections = [];
        try
        {
            while (connections.Count < Connections)
            {
                connections.Add(await node.ConnectAsync());
                await CallAsync(connections[^1], new ApiVersionsRequest(), 0);
            }

            await Task.WhenAll(Enumerable.Range(0, Topics * Partitions).Select(
                i => ProduceAsync(connections[i % Connections], Produce($"topic-{i / Partitions}", i % Partitions, 1000))));
            await Task.WhenAll(Enumerable.Range(0, Groups).Select(i => ConsumeAsync(connections[i], $"group-{i}", $"topic-{i % Topics}", Partitions)));
            var metadata = await CallAsync(connections[0], new MetadataRequest { Topics = null }, 12);
            Assert.True(metadata.Topics.Sum(static topic => topic.Partitions.Count) >= Topics * Partitions);

            string[] budget = await node.BudgetAsync();
            output.WriteLine($"{node.Process.ResidentBytes >> 20} MiB resident\n{string.Join('\n', budget)}");
            Assert.Contains("barnabas_memory_refusals_total 0", budget);
        }
        finally
        {
            await Task.WhenAll(connections.Select(static connection => connection.DisposeAsync().AsTask()));
            node.RequireEnoughMemory();
        }
    }

    /// <summary>Stored state may take most of the heap, so its estimates must be close.</summary>
    [Theory]
    [InlineData("offsets")]
    [InlineData("groups")]
    [InlineData("members")]
    [InlineData("transactional ids")]
    public async Task Stored_state_is_refused_before_it_fills_128_MiB(string kind)
    {
        Storm.Require();
        await using var node = new LimitedNode(128 << 20, ("group.consumer.session.timeout.ms", "600000"), ("group.consumer.max.session.timeout.ms", "600000"));
        await node.StartAsync();
        await using var clients = new HonestClients(node);
        await clients.CreateAsync("orders", kind == "offsets" ? 100 : 1);
        await clients.FindCoordinatorAsync(ofTransactions: kind == "transactional ids");
        int count = 0;
        try
        {
            await clients.RunAsync(50, 50, async (connection, _) =>
            {
                ErrorCode error;
                do
                {
                    error = await AddAsync(connection, Interlocked.Increment(ref count));
                    Assert.True(error == ErrorCode.None || error.IsRetriable, $"{error}");
                }
                while (error != ErrorCode.CoordinatorNotAvailable || !node.Process.Log.Contains("memory budget has no room"));
            });
            output.WriteLine($"{count} requests, {node.Process.ResidentBytes >> 20} MiB resident\n{string.Join('\n', await node.BudgetAsync())}");
            await clients.RunAsync(40, 40, static (connection, _) => ProduceAsync(connection, Produce("orders", 0, 1_000_000)));
        }
        finally
        {
            node.RequireEnoughMemory();
        }

        async Task<ErrorCode> AddAsync(KafkaConnection connection, int i) => kind switch
        {
            "members" => (await CallAsync(connection, StateLoads.JoinOf($"group-{i}", "member"), 1)).ErrorCode,
            "transactional ids" => (await CallAsync(connection, StateLoads.StartOf(i), 4)).ErrorCode,
            _ => (await CallAsync(connection, StateLoads.CommitOf(i, kind == "offsets" ? 100 : 1), 9)).Topics[0].Partitions[0].ErrorCode,
        };
    }

    private static async Task ProduceAsync(KafkaConnection connection, ProduceRequest request) =>
        Assert.Equal(ErrorCode.None, (await CallAsync(connection, request, 9)).Responses[0].PartitionResponses[0].ErrorCode);

    private static async Task ConsumeAsync(KafkaConnection connection, string group, string topic, int partitions)
    {
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "member",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [topic],
            TopicPartitions = [],
        };
        var joined = await CallAsync(connection, join, 1);
        Assert.Equal(ErrorCode.None, joined.ErrorCode);

        FetchRequest fetch = Fetch(topic, Enumerable.Range(0, partitions), 0);
        fetch.SessionEpoch = 0;
        var fetched = await CallAsync(connection, fetch, 12);
        Assert.NotEqual(0, fetched.SessionId);
        Assert.Equal(partitions, fetched.Responses[0].Partitions.Count(static partition => partition.Records.Length > 0));

        var offsets = Enumerable.Range(0, partitions)
            .Select(static index => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = index, CommittedOffset = 1 });
        var commit = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = "member",
            GenerationIdOrMemberEpoch = joined.MemberEpoch,
            Topics = [new() { Name = topic, Partitions = [.. offsets] }],
        };
        Assert.Equal(ErrorCode.None, (await CallAsync(connection, commit, 9)).Topics[0].Partitions[0].ErrorCode);
    }

    /// <summary>Neither connection may be closed, and the batches are too large for a connection's allowance.</summary>
    private static async Task BeOrdinaryAsync(LimitedNode node, Task load)
    {
        await using KafkaConnection producer = await node.ConnectAsync(), consumer = await node.ConnectAsync();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (long offset = 0; !load.IsCompleted; offset++)
        {
            await RoundAsync(offset).WaitAsync(TimeSpan.FromSeconds(30));
            await pace.WaitForNextTickAsync();
        }

        async Task RoundAsync(long offset)
        {
            await ProduceAsync(producer, Produce("orders", 0, 50_000));
            Assert.True((await CallAsync(consumer, Fetch("orders", [0], offset), 12)).Responses[0].Partitions[0].Records.Length > 50_000);
            Assert.Equal("ok\n", await node.Http.GetStringAsync("/health/live"));
        }
    }

    private async Task LoadAsync(LimitedNode node)
    {
        // Few connections stay open at first, so that the requests reach their handlers.
        using var kafka = new StalledClients(node.Process.Port) { MaxOpen = 4 };
        using var controller = new StalledClients(node.Process.ControllerPort) { MaxOpen = 4 };
        foreach (ApiFacts api in ApiTable.All)
        {
            List<int> answered = [];
            foreach (byte[] request in LargeRequests.Of(api))
            {
                answered.Add(await (api.Listeners == ApiListeners.Controller ? controller : kafka).SendAsync(request, Storm.IsOn ? 8 : 2));
            }

            Report($"{api.Key}", string.Join(' ', answered));
        }

        await SendCompressedAsync(node, kafka);
        kafka.MaxOpen = 500;
        byte[] largest = LargeRequests.Encode(Produce("orders", 1, 99 << 20), 9);
        Assert.Equal(0, await kafka.SendAsync(largest, 20));
        Assert.NotEqual(0, await kafka.SendAsync(LargeRequests.Encode(Produce("orders", 1, 40 << 20), 9), 8));

        using var http = new StalledClients(node.HttpPort) { MaxOpen = 12 };
        foreach (byte[] request in LargeRequests.OfHttp("large"))
        {
            await http.SendAsync(request, Storm.IsOn ? 8 : 3);
        }

        Report("HTTP", "all");

        // Otherwise each join would wait for the node to close a stalled reader.
        kafka.MaxOpen = 4;
        await FillStateAsync(kafka);
        kafka.MaxOpen = 500;

        // Together, these responses are larger than the heap. Each size has a pool of idle buffers of its own.
        foreach (int names in new[] { 60, 30, 15, 7 })
        {
            var topics = Enumerable.Range(0, names).Select(static i => new MetadataRequest.MetadataRequestTopic { Name = $"{i}".PadRight(32_000) });
            byte[] echoed = LargeRequests.Encode(new MetadataRequest { Topics = [.. topics] }, 12);
            for (int i = 0; i < 600 / names; i++)
            {
                await kafka.SendAsync(echoed, 4);
            }
        }

        await Poll.UntilAsync("stalled readers are closed", Bound, () => node.Process.Log.Contains("has stopped sending or reading"));
    }

    private async Task SendCompressedAsync(LimitedNode node, StalledClients clients)
    {
        ProduceRequest request = Produce("", 0, 200 << 20, CompressionCodec.Zstd);
        foreach ((string name, string value) in new[]
        {
            ("cleanup.policy", "compact"), ("compression.type", "lz4"), ("confluent.value.schema.validation", "true"),
            ("max.decompressed.message.bytes", "500000000"),
        })
        {
            await node.CreateTopicAsync(name, 1, (name, value));
            request.TopicData[0].Name = name;
            Assert.Equal(8, await clients.SendAsync(LargeRequests.Encode(request, 9), 8));
            Report(name, "8");
        }
    }

    private async Task FillStateAsync(StalledClients clients)
    {
        byte[] metadata = new byte[900_000];
        for (int group = 0; group < 300; group++)
        {
            var join = new JoinGroupRequest
            {
                GroupId = $"large-{group}",
                SessionTimeoutMs = 600_000,
                RebalanceTimeoutMs = 600_000,
                ProtocolType = "large",
                Protocols = [new() { Name = "large", Metadata = metadata }],
            };
            await clients.SendAsync(LargeRequests.Encode(join, 3), 1);
        }

        Report("members", "300");
    }

    private void Report(string what, string answered) => output.WriteLine($"{TimeProvider.System.GetUtcNow():mm:ss.f} {what}: {answered} answered");
}
