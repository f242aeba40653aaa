using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Status;

/// <summary>Sends single requests with a short timeout and few retries, because a failure is a finding. Thread-safe.</summary>
internal sealed class StatusCalls(ClusterClient cluster, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
{
    private const int MaxAttempts = 4;
    private const int MaxPrepared = 5;
    private const int AllTopicsTimeoutFactor = 8;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(130);

    public Task<Attempt<T>> AskAsync<T>(int broker, IRequest<T> request)
        where T : class, IResponse, IMessageType<T>, new() => AskAsync<T, T>(broker, request.ApiKey, _ => request, static response => response);

    /// <summary><paramref name="read"/> runs while the response's bytes are still valid.</summary>
    public Task<Attempt<T>> AskAsync<TResponse, T>(
        int broker, ApiKey key, Func<short, IRequest<TResponse>> request, Func<TResponse, T?> read, short highestVersion = short.MaxValue)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
        where T : class => AskAsync(broker, key, request, read, highestVersion, longerTimeout: null);

    /// <summary>
    /// Describing a million partitions takes seconds, so this waits longer. It is meant for a broker that has just
    /// responded, and holds up the later requests to that broker.
    /// </summary>
    public Task<Attempt<MetadataResponse>> AllTopicsAsync(int broker) => AskAsync<MetadataResponse, MetadataResponse>(
        broker,
        ApiKey.Metadata,
        static version => TopicMetadata.RequestFor(null, version),
        static response => response,
        short.MaxValue,
        AllTopicsTimeoutFactor * timeout);

    /// <summary>
    /// Opens the connections for requests that may be held, before it is known which broker gets them. In a large cluster
    /// that would waste too many, so only the lowest ids are prepared, which are preferred among equals.
    /// </summary>
    public void PrepareHeldRequests()
    {
        foreach (BrokerNode broker in cluster.View.Brokers.Values.OrderBy(static broker => broker.Id).Take(MaxPrepared))
        {
            cluster.BeginConnectingForCoordination(broker);
        }
    }

    /// <summary>Allows for bootstrap addresses that do not respond.</summary>
    public Task<Attempt<ClusterView>> ConnectAsync() =>
        TryAsync<ClusterView>(3 * timeout, async limit => await cluster.RequireBrokersAsync(limit).ConfigureAwait(false));

    public Task<Attempt<BrokerVersions>> VersionsAsync(int broker) =>
        TryAsync<BrokerVersions>(timeout, async limit => await cluster.VersionsAsync(broker, limit).ConfigureAwait(false));

    private Task<Attempt<T>> AskAsync<TResponse, T>(
        int broker, ApiKey key, Func<short, IRequest<TResponse>> request, Func<TResponse, T?> read, short highestVersion, TimeSpan? longerTimeout)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
        where T : class => TryAsync(longerTimeout ?? timeout, async limit =>
        {
            if (!cluster.View.Brokers.ContainsKey(broker))
            {
                await cluster.RefreshAsync(limit).ConfigureAwait(false);
            }

            // A broker holds these while there is no controller, and with them all later requests on their connection.
            bool mayBeHeld = key is ApiKey.DescribeQuorum or ApiKey.ListPartitionReassignments;
            using var answer = await cluster.AskAsync(broker, key, request, limit, highestVersion, longerTimeout, isCoordination: mayBeHeld)
                .ConfigureAwait(false);
            return read(answer.Response);
        });

    /// <summary>For some seconds after losing the quorum, a broker keeps closing its clients' connections.</summary>
    private async Task<T> ReconnectingAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken limit)
    {
        // Later failures may only say that the connection is backing off.
        KafkaException? first = null;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            try
            {
                await Task.Delay(attempt == 0 ? TimeSpan.Zero : Backoff, time, limit).ConfigureAwait(false);
                return await call(limit).ConfigureAwait(false);
            }
            catch (KafkaException failure) when (failure.Code == ErrorCode.NetworkException)
            {
                first ??= failure;
            }
        }

        throw first!;
    }

    private async Task<Attempt<T>> TryAsync<T>(TimeSpan wait, Func<CancellationToken, Task<T?>> call)
        where T : class
    {
        using var timer = new CancellationTokenSource(wait, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return new Attempt<T>(await ReconnectingAsync(call, limit.Token).ConfigureAwait(false), null);
        }
        catch (KafkaException failure)
        {
            return new Attempt<T>(null, failure);
        }
        catch (ProtocolException failure)
        {
            return new Attempt<T>(null, new KafkaException(ErrorCode.CorruptMessage, failure.Message));
        }
        catch (OperationCanceledException failure) when (!cancellation.IsCancellationRequested)
        {
            cluster.RequestUpdate();
            string message = $"The broker did not respond within {wait.TotalSeconds} s. {cluster.LastMetadataError}".TrimEnd();
            return new Attempt<T>(null, new KafkaTimeoutException(message, failure));
        }
    }
}

/// <summary>The result of one request, or its failure.</summary>
internal readonly record struct Attempt<T>(T? Value, KafkaException? Failure)
    where T : class
{
    /// <summary>A broker that is too old for a request has still shown that it is running.</summary>
    public bool HasResponded => Failure is null or { Code: ErrorCode.UnsupportedVersion };

    public T Require() => Value ?? throw Failure!;
}
