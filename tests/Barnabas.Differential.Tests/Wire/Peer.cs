using Barnabas.Differential.Tests.Access;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>
/// A broker as a scenario sees it: what it asks by <see cref="AskAsync"/> is written to the
/// <see cref="Transcript"/>, what it only needs to get there is not. Used by one scenario at a time.
/// </summary>
/// <param name="port">Of 127.0.0.1.</param>
/// <param name="account">Logs in, unless it is null or anonymous.</param>
/// <param name="requests">Gets the requests, if the answers are compared with a recording.</param>
internal sealed class Peer(int port, Account? account = null, RequestDigest? requests = null) : IAsyncDisposable
{
    /// <summary>Thousands of topics are waited for.</summary>
    private const int PollMilliseconds = 2;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, Guid> _ids = [];
    private WireConnection? _connection;
    private WireConnection? _preparing;
    private string _prefix = "";
    private int _topics;
    private int _brokers;

    /// <summary>The timestamp of the first record in a batch: 1 January 2025. It is fixed, because recordings contain it.</summary>
    public static long T0 => 1_735_689_600_000;

    public Transcript Transcript { get; private set; } = new();

    /// <summary>How long an answer is waited for, if not as long as usual.</summary>
    public TimeSpan? Patience { get; set; }

    /// <summary>Starts a transcript; topic names begin with <paramref name="prefix"/> from here on.</summary>
    public async Task BeginAsync(string prefix)
    {
        await ReconnectAsync();
        Transcript = new Transcript();
        _prefix = prefix;
        _topics = _brokers = 0;
    }

    /// <summary>Returns what was written down so far, and starts anew on the same connection.</summary>
    public Transcript TakeTranscript()
    {
        (var taken, Transcript) = (Transcript, new());
        return taken;
    }

    /// <summary>
    /// Waits until the broker has applied all earlier changes of the metadata. It applies them in order, but shows each before it has finished with it, so this
    /// waits for two more.
    /// </summary>
    public async Task SettleAsync()
    {
        foreach (bool removes in (bool[])[false, true])
        {
            List<AlterClientQuotasRequest.OpData> change = [new() { Key = "producer_byte_rate", Value = 1, Remove = removes }];
            await SendAsync(new AlterClientQuotasRequest { Entries = [new() { Entity = [new() { EntityType = "user", EntityName = "marker" }], Ops = change }] }, 1);
            var describe = new DescribeClientQuotasRequest { Components = [new() { EntityType = "user", Match = "marker" }] };
            await Poll.UntilAsync("the metadata is applied", Bound, async () => (await SendAsync(describe, 1)).Entries is [] == removes, PollMilliseconds);
        }
    }

    /// <summary>A name of a topic that only this scenario uses, the same on every broker.</summary>
    public string Name(string what = "t") => $"{_prefix}-{what}";

    /// <summary>A broker id that only this scenario uses, whatever ran before it.</summary>
    public int NewBrokerId() => 1000 + (Convert.ToInt32(RequestDigest.Hash(_prefix)[..7], 16) / 2 * 10) + _brokers++;

    /// <summary>The id of a topic of <see cref="NewTopicAsync"/>.</summary>
    public Guid IdOf(string topic) => _ids[topic];

    public async Task<string> NewTopicAsync(int partitions = 1, params string[] configs)
    {
        string name = Name($"{++_topics}");
        NoteTopic(name, partitions, configs);
        await CreateAsync(name, partitions, configs);
        return name;
    }

    /// <summary>Waits until the broker's metadata has the topic with all its leaders.</summary>
    public Task AwaitTopicAsync(string name, int partitions = 1) => Poll.UntilAsync($"topic {name} is there", Bound, async () =>
    {
        var metadata = await SendAsync(new MetadataRequest { Topics = [new() { Name = name }], AllowAutoTopicCreation = false }, 12);
        var topic = metadata.Topics[0];
        _ids[name] = topic.TopicId;
        return topic.ErrorCode == ErrorCode.None && topic.Partitions.Count == partitions && topic.Partitions.All(p => p.LeaderId >= 0 && p.ErrorCode == ErrorCode.None)
            && await AreServedAsync(name, partitions);
    }, PollMilliseconds);

    public Task AwaitNoTopicAsync(string name) => Poll.UntilAsync($"topic {name} is gone", Bound, async () =>
    {
        var metadata = await SendAsync(new MetadataRequest { Topics = [new() { Name = name }], AllowAutoTopicCreation = false }, 12);
        return metadata.Topics[0].ErrorCode == ErrorCode.UnknownTopicOrPartition;
    }, PollMilliseconds);

    /// <summary>A topic with one partition that holds these batches.</summary>
    public async Task<string> NewTopicWithAsync(params byte[][] batches)
    {
        string topic = await NewTopicAsync();
        foreach (byte[] batch in batches)
        {
            await ProduceAsync(topic, batch);
        }

        return topic;
    }

    /// <summary>Like <see cref="NewTopicWithAsync"/>, but the same topic for all scenarios, which must only read it.</summary>
    public Task<string> SharedTopicAsync(string name, params byte[][] batches) => SharedTopicAsync(name, [], batches);

    public async Task<string> SharedTopicAsync(string name, string[] configs, byte[][] batches)
    {
        NoteTopic(name, 1, configs);
        Array.ForEach(batches, NoteBatch);
        if (_ids.ContainsKey(name))
        {
            return name;
        }

        await CreateAsync(name, 1, configs);
        foreach (byte[] batch in batches)
        {
            await AppendAsync(name, batch);
        }

        return name;
    }

    /// <summary>
    /// A topic that is created by the first call with its name, for scenarios that do not mind what earlier ones did to it. Creating topics is most of what
    /// Apache Kafka does here, and each costs more than the one before.
    /// </summary>
    public async Task<string> ReusedTopicAsync(string name, int partitions, params string[] configs)
    {
        NoteTopic(name, partitions, configs);
        if (!_ids.ContainsKey(name))
        {
            await CreateAsync(name, partitions, configs);
        }

        return name;
    }

    public Task ProduceAsync(string topic, byte[] batch)
    {
        NoteBatch(batch);
        return AppendAsync(topic, batch);
    }

    public async Task<long> NewProducerIdAsync()
    {
        // The first one needs a block of ids from the controller: until it is there, the broker asks to try again.
        long id = -1;
        await Poll.UntilAsync("a producer id", Bound, async () =>
        {
            id = (await SendAsync(new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = 60_000 }, 4)).ProducerId;
            return id >= 0;
        });
        return id;
    }

    /// <summary>Asks and writes the answer down, or that the broker closed the connection, or that the version cannot say it.</summary>
    /// <param name="request">To send.</param>
    /// <param name="version">Of the request.</param>
    /// <param name="bodyVersion">Where the body is written in another version than its header says.</param>
    /// <param name="reduce">Takes out of the answer what other scenarios left behind.</param>
    public async Task<TResponse?> AskAsync<TResponse>(IRequest<TResponse> request, short version, short? bodyVersion = null, Action<TResponse>? reduce = null)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        string name = $"{request.ApiKey} v{version}";
        requests?.Add($"{requests.Describe(request, version)}{bodyVersion}");
        try
        {
            var response = await _connection!.AskAsync(request, version, bodyVersion, Patience);
            reduce?.Invoke(response);
            Transcript.Add(name, response);
            return response;
        }
        catch (EndOfStreamException)
        {
            Transcript.Add(name, "the connection was closed");
        }
        catch (TimeoutException)
        {
            Transcript.Add(name, "no answer");
        }
        catch (ProtocolException e) when (e.Position < 0)
        {
            Transcript.Add(name, "cannot be said");
        }
        catch (Exception e) when (e is ProtocolException or InvalidDataException)
        {
            Transcript.Add(name, $"an answer that cannot be read: {e.Message}");
        }

        await ReconnectAsync();
        return null;
    }

    /// <summary>Sends a request that gets no answer, such as a produce with acks=0.</summary>
    public Task TellAsync(IRequest request, short version)
    {
        requests?.Add(requests.Describe(request, version));
        return _connection!.TellAsync(request, version);
    }

    /// <summary>Asks without writing it down.</summary>
    public Task<TResponse> PrepareAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        requests?.AddPreparation(request, version);
        return SendAsync(request, version);
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }

        if (_preparing is not null)
        {
            await _preparing.DisposeAsync();
        }
    }

    /// <summary>Asks without a trace in the digest, because whether a shared topic must be created depends on the scenarios before.</summary>
    private async Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        _preparing ??= await ConnectAsync();
        return await _preparing.AskAsync(request, version);
    }

    private void NoteTopic(string name, int partitions, string[] configs) => requests?.Add($"topic {name} {partitions} {string.Join(' ', configs)}");

    private void NoteBatch(byte[] batch) => requests?.Add(RequestDigest.Describe(new RecordData(batch)));

    private async Task AppendAsync(string topic, byte[] batch)
    {
        var produced = await SendAsync(Batches.Request(topic, batch), 9);
        Assert.Equal(ErrorCode.None, produced.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task CreateAsync(string name, int partitions, string[] configs)
    {
        var created = await SendAsync(
            new CreateTopicsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = name,
                        NumPartitions = partitions,
                        ReplicationFactor = 1,
                        Configs = [.. configs.Select(c => c.Split('=', 2)).Select(c => new CreateTopicsRequest.CreatableTopicConfig { Name = c[0], Value = c[1] })],
                    },
                ],
            }, 7);
        Assert.Equal(ErrorCode.None, created.Topics[0].ErrorCode);
        await AwaitTopicAsync(name, partitions);
    }

    /// <summary>The metadata may have a leader whose log is not there yet.</summary>
    private async Task<bool> AreServedAsync(string topic, int partitions)
    {
        const long Latest = -1;
        var all = Enumerable.Range(0, partitions).Select(i => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = i, Timestamp = Latest });
        var listed = await SendAsync(new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic, Partitions = [.. all] }] }, 5);
        return listed.Topics[0].Partitions.All(p => p.ErrorCode == ErrorCode.None);
    }

    private async Task<WireConnection> ConnectAsync()
    {
        var connection = await WireConnection.ConnectAsync(port);
        if (account is { IsAnonymous: false })
        {
            await connection.LogInAsync(account.Name, account.Password);
        }

        return connection;
    }

    public async Task ReconnectAsync()
    {
        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }

        _connection = await ConnectAsync();
    }
}
