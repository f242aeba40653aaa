using System.Collections;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Generator.Schemas;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>The requests come from the definitions in protocol/, so a new API or array is tested without a change here.</summary>
[Slow]
public sealed class RepeatedNamesTests
{
    private const string Topic = RepeatingRequest.Name;
    private const int Times = 2 * RepeatedNames.MaxMentions;

    /// <summary>Enough for names and a few numbers. Everything that the test stores is larger.</summary>
    private const int MaxBytesPerMention = 100;

    private static readonly string Large = new('x', 10 * MaxBytesPerMention);
    private static readonly string[] Groups = ["classic", "consumer", "share", "streams"];
    private static readonly SchemaFile[] Apis =
        [.. SchemaFile.ReadAll(Path.Combine(Repository.Root, "protocol")).Where(static file => file.Api is not null)];

    /// <summary>The APIs whose results have lists, and whose handlers deal with repeated names themselves.</summary>
    private static readonly Dictionary<string, string> SelfLimiting = new()
    {
        ["DeleteAcls"] = "refuses filters once they have matched too often",
        ["DescribeClientQuotas"] = "its array is one filter",
        ["DescribeDelegationToken"] = "its array is one filter",
        ["DescribeLogDirs"] = "its arrays are one filter",
        ["DescribeQuorum"] = "answers only for a single partition",
        ["DescribeTopicPartitions"] = "one result for each topic",
        ["DescribeUserScramCredentials"] = "a repeated user is an error",
        ["Fetch"] = "one result for each partition",
        ["Metadata"] = "one result for each topic",
        ["Produce"] = "lists only faults of the request's own records",
        ["ShareGroupHeartbeat"] = "its array is one subscription",
        ["StreamsGroupDescribe"] = "one result for each group",
    };

    [Fact]
    public async Task No_response_grows_by_stored_state_when_a_name_is_repeated()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("group.initial.rebalance.delay.ms", "0"));
        await StoreStateAsync(broker);
        Guid topicId = broker.Broker.Image.Topics.Find(Topic)!.Id;
        var served = (await broker.CallAsync(new ApiVersionsRequest(), 0)).ApiKeys.ToDictionary(static api => api.ApiKey);
        await using var connection = await broker.ConnectAsync();
        List<string> faults = [];
        HashSet<string> withState = [];
        foreach (var api in Apis.Where(api => served.ContainsKey(api.Api!.Key)).OrderBy(static api => TurnOf(api.Api!.Name)))
        {
            var versions = served[api.Api!.Key];
            foreach (var request in RequestsOf(api, versions.MinVersion, versions.MaxVersion, topicId))
            {
                int size = await SizeOfResponseAsync(connection, api, request, Times);
                int growth = (await SizeOfResponseAsync(connection, api, request, 2 * Times) - size) / Times;
                if (growth > MaxBytesPerMention)
                {
                    faults.Add($"{request}: {growth} bytes for each mention");
                }

                if (size - (Times * growth) > 2 * MaxBytesPerMention)
                {
                    withState.Add(api.Api.Name);
                }
            }
        }

        Assert.True(faults is [], $"Add these to {nameof(RepeatedNames)}:\n{string.Join('\n', faults)}");
        string[] expected =
        [
            "ConsumerGroupDescribe", "DescribeConfigs", "DescribeGroups", "DescribeProducers", "DescribeShareGroupOffsets",
            "DescribeTransactions", "Fetch", "Metadata", "OffsetFetch", "ShareGroupDescribe", "StreamsGroupDescribe",
        ];
        Assert.Empty(expected.Except(withState));
    }

    /// <summary>Covers state that the broker of the other test lacks, and the APIs of controllers.</summary>
    [Fact]
    public void Every_request_whose_results_have_lists_of_their_own_is_limited()
    {
        var unlimited =
            from api in Apis
            let asked = DepthOf(api.Messages[0], api.Messages[0].Fields)
            where asked > 0 && DepthOf(api.Messages[1], api.Messages[1].Fields) > asked
            where !RequestsOf(api, api.Messages[0].Versions.Lowest, api.Messages[0].Versions.Highest, Guid.Empty).Any(IsLimited)
            select api.Api!.Name;

        Assert.Equal(SelfLimiting.Keys.Order(), unlimited.Order());

        static bool IsLimited(RepeatingRequest repeating)
        {
            var request = repeating.Build(Times);
            int before = SizeOf(request, repeating.Version);
            RepeatedNames.Limit(request);
            return SizeOf(request, repeating.Version) < before;
        }
    }

    [Fact]
    public void A_topic_may_be_named_again_for_each_of_its_partitions()
    {
        var request = new OffsetFetchRequest { Topics = [] };
        for (int partition = 0; partition < 100; partition++)
        {
            request.Topics.Add(new() { Name = Topic, PartitionIndexes = [partition] });
            request.Topics.Add(new() { Name = $"other-{partition}", PartitionIndexes = [0] });
        }

        RepeatedNames.Limit(request);

        Assert.Equal(200, request.Topics.Sum(static topic => topic.PartitionIndexes.Count));
    }

    [Fact]
    public void The_spellings_of_a_broker_count_together_and_none_of_their_keys_is_lost()
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(static number => $"key{number}")];
        var request = new DescribeConfigsRequest();
        foreach (var (zeros, key) in keys.Index())
        {
            request.Resources.Add(new() { ResourceType = 4, ResourceName = new string('0', zeros) + "1", ConfigurationKeys = [key] });
        }

        RepeatedNames.Limit(request);

        Assert.Equal(RepeatedNames.MaxMentions, request.Resources.Count);
        Assert.Equal(keys, request.Resources.SelectMany(static resource => resource.ConfigurationKeys!));
    }

    /// <summary>Requests that may destroy the state come after those that read it.</summary>
    private static int TurnOf(string api) => api switch
    {
        "DeleteTopics" => 3,
        _ when api.Contains("Delete") => 2,
        _ when api.Contains("Describe") || api.Contains("Fetch") || api.Contains("List") => 0,
        _ => 1,
    };

    private static int DepthOf(MessageDefinition message, IEnumerable<FieldDefinition> fields) => fields
        .Select(field => (field.Type.IsArray ? 1 : 0) + (field.Type.StructName is { } name ? DepthOf(message, message.Struct(name).Fields) : 0))
        .DefaultIfEmpty().Max();

    private static IEnumerable<RepeatingRequest> RequestsOf(SchemaFile api, int lowest, int highest, Guid topicId) =>
        from version in Enumerable.Range(lowest, highest - lowest + 1)
        let fields = RepeatingRequest.FieldsOf(api.Messages[0], (short)version).ToList()
        from array in fields.Where(static field => field.Type.IsArray)
        from asksForAll in new[] { false, fields.Exists(static field => field.Type.IsArray && !field.NullableVersions.IsEmpty) }.Distinct()
        from id in fields.Exists(static field => field.Name.Contains("Group")) ? Groups : [""]
        select new RepeatingRequest(api.Messages[0], (short)version, array, asksForAll, id, topicId);

    /// <summary>Without error messages, which are not stored state.</summary>
    private static async Task<int> SizeOfResponseAsync(KafkaConnection connection, SchemaFile api, RepeatingRequest request, int times)
    {
        using var frame = await connection.SendAsync(EmbeddedBroker.Encode(request.Build(times), request.Version));
        int header = HeaderVersions.OfResponse((ApiKey)api.Api!.Key, request.Version) >= 1 ? 5 : 4;
        var reader = new MessageReader(frame.Bytes[header..]);
        var response = RepeatingRequest.New(api.Messages[1]);
        response.Decode(ref reader, request.Version);
        return frame.Bytes.Length - LengthOfErrors(response);
    }

    private static int LengthOfErrors(object? part) => part switch
    {
        IList list => list.Cast<object>().Sum(LengthOfErrors),
        IMessage => part.GetType().GetProperties().Sum(property => property.GetValue(part) switch
        {
            string text when property.Name.EndsWith("ErrorMessage", StringComparison.Ordinal) => text.Length,
            var value => LengthOfErrors(value),
        }),
        _ => 0,
    };

    private static int SizeOf(IMessage message, short version)
    {
        using var writer = new MessageWriter();
        message.Encode(writer, version);
        return writer.WrittenSpan.Length;
    }

    private static async Task StoreStateAsync(EmbeddedBroker broker)
    {
        const int Partitions = 30;
        const int Timeout = 600_000;
        await broker.CreateTopicAsync(Topic, Partitions);
        for (int producer = 1000; producer < 1010; producer++)
        {
            var batch = new RecordBatchOptions { ProducerId = producer, ProducerEpoch = 0, BaseSequence = 0 };
            await SucceedAsync(EmbeddedBroker.ProduceRequestOf(Topic, broker.Time.GetUtcNow().ToUnixTimeMilliseconds(), batch, Large), 9);
        }

        await SucceedAsync(new FindCoordinatorRequest { Key = Topic, KeyType = 1 }, 1);
        var given = await SucceedAsync(new InitProducerIdRequest { TransactionalId = Topic, TransactionTimeoutMs = Timeout }, 1);
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = Topic,
            V3AndBelowProducerId = given.ProducerId,
            V3AndBelowProducerEpoch = given.ProducerEpoch,
            V3AndBelowTopics = [new() { Name = Topic, Partitions = [.. Enumerable.Range(0, Partitions)] }],
        };
        await SucceedAsync(add, 1);

        await SucceedAsync(new FindCoordinatorRequest { Key = "classic" }, 1);
        var commit = new OffsetCommitRequest { GroupId = "classic", Topics = [new() { Name = Topic, Partitions = [new() { CommittedMetadata = Large }] }] };
        await SucceedAsync(commit, 8);
        var join = new JoinGroupRequest { GroupId = "classic", SessionTimeoutMs = Timeout, ProtocolType = "test", Protocols = [new() { Name = "range" }] };
        await SucceedAsync(join, 0);
        var consumer = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "consumer",
            MemberId = "member",
            RebalanceTimeoutMs = Timeout,
            SubscribedTopicNames = [Topic],
            TopicPartitions = [],
        };
        await SucceedAsync(consumer, 1);
        var streams = new StreamsGroupHeartbeatRequest
        {
            GroupId = "streams",
            MemberId = "member",
            ProcessId = "process",
            RebalanceTimeoutMs = Timeout,
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [Topic] }] },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };
        await SucceedAsync(streams, 0);
        var share = new ShareGroupHeartbeatRequest { GroupId = "share", MemberId = "member", SubscribedTopicNames = [Topic] };
        await Wait.UntilAsync(async () => (await SucceedAsync(share, 1)).Assignment is { TopicPartitions.Count: > 0 });

        async Task<TResponse> SucceedAsync<TResponse>(IRequest<TResponse> request, short version)
            where TResponse : class, IResponse, IErrorSource, IMessageType<TResponse>, new()
        {
            TResponse response = new();
            await Wait.UntilAsync(async () =>
            {
                response = await broker.CallAsync(request, version, clientId: Large);
                List<ErrorCode>? errors = null;
                response.CollectErrors(ref errors);
                Assert.All(errors ?? [], static error => Assert.Contains("Coordinator", error.ToString()));
                return errors is null;
            });
            return response;
        }
    }
}
