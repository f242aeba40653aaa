using System.Buffers.Binary;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The connections of one load. None is opened again, so a load fails if the node closes one.</summary>
internal sealed class HonestClients(LimitedNode node) : IAsyncDisposable
{
    private readonly List<KafkaConnection> _connections = [];

    public LimitedNode Node => node;

    public static void RequireSuccess(ProduceResponse response) =>
        Assert.All(response.Responses[0].PartitionResponses, static partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));

    /// <summary>Retries as a client does, because a coordinator may be loading or slow.</summary>
    public static async Task<TResponse> RetryAsync<TResponse>(
        KafkaConnection connection, IRequest<TResponse> request, short version, Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        TResponse response = await CallAsync(connection, request, version);
        if (errorOf(response).IsRetriable)
        {
            await Poll.UntilAsync($"{request.ApiKey} gets past {errorOf(response)}", TimeSpan.FromMinutes(1), TryAgainAsync, 500);
        }

        Assert.Equal(ErrorCode.None, errorOf(response));
        return response;

        async Task<bool> TryAgainAsync()
        {
            response = await CallAsync(connection, request, version);
            return !errorOf(response).IsRetriable;
        }
    }

    /// <summary>Fetches until a batch arrives, which must have a megabyte.</summary>
    public static Task UntilLargeAsync(KafkaConnection connection, FetchRequest fetch, short version)
    {
        fetch.MinBytes = 1;
        fetch.MaxWaitMs = 500;
        fetch.MaxBytes = 1 << 20;
        return Poll.UntilAsync("the batch has arrived", Bound, async () =>
        {
            var fetched = (await CallAsync(connection, fetch, version)).Responses[0].Partitions[0];
            Assert.Equal(ErrorCode.None, fetched.ErrorCode);
            bool hasArrived = fetched.Records.Length > 0;
            Assert.True(!hasArrived || BinaryPrimitives.ReadInt32BigEndian(fetched.Records.Memory.Span[sizeof(long)..]) > 1_000_000);
            return hasArrived;
        });
    }

    public async Task<KafkaConnection> ConnectAsync()
    {
        _connections.Add(await node.ConnectAsync());
        return _connections[^1];
    }

    public async Task<KafkaConnection[]> ConnectAsync(int count)
    {
        var connections = new KafkaConnection[count];
        for (int i = 0; i < count; i++)
        {
            connections[i] = await ConnectAsync();
        }

        return connections;
    }

    /// <summary>Spreads numbered jobs over new connections, which all work at once.</summary>
    public async Task RunAsync(int jobs, int connections, Func<KafkaConnection, int, Task> run) =>
        await Task.WhenAll((await ConnectAsync(connections)).Select(async (connection, first) =>
        {
            for (int job = first; job < jobs; job += connections)
            {
                await run(connection, job);
            }
        }));

    /// <summary>Returns the topic's id. Every partition has one record afterwards.</summary>
    public async Task<Guid> CreateAsync(string topic, int partitions, params (string, string)[] configs)
    {
        await node.CreateTopicAsync(topic, partitions, configs);
        KafkaConnection connection = await ConnectAsync();
        for (int partition = 0; partition < partitions; partition++)
        {
            ProduceRequest first = Produce(topic, [partition], RecordBatchOptions.Default, new byte[1]);
            await RetryAsync(connection, first, 9, static response => response.Responses[0].PartitionResponses[0].ErrorCode);
        }

        return (await CallAsync(connection, new MetadataRequest { Topics = [new() { Name = topic }] }, 12)).Topics[0].TopicId;
    }

    public async Task<KafkaConnection> FindCoordinatorAsync(bool ofTransactions = false)
    {
        KafkaConnection connection = await ConnectAsync();
        var find = new FindCoordinatorRequest { Key = "any", KeyType = (sbyte)(ofTransactions ? 1 : 0) };
        await RetryAsync(connection, find, 3, static response => response.ErrorCode);
        return connection;
    }

    public async Task RestartNodeAsync()
    {
        await node.Process.StopAsync();
        await node.Process.StartAsync();
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_connections.Select(static connection => connection.DisposeAsync().AsTask()));
}
