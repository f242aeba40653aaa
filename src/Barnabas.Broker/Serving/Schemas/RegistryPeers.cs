using Barnabas.Broker.Background;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Sends the registry's queries to any broker, this one included. Responses on a connection come in order, and a write waits for reads, and a read for probes.
/// So each kind has its own connections, which are opened on first use. Thread-safe.
/// </summary>
internal sealed class RegistryPeers : IAsyncDisposable
{
    private readonly NodeContext _node;
    private readonly Func<MetadataImage> _image;
    private readonly Func<RegistryQuery, Task<RegistryReply>> _local;
    private readonly CancellationToken _stopping;
    private readonly PeerLinks[] _links;
    private readonly LeaderMoves _leaders;

    public RegistryPeers(NodeContext node, NodeLinks links, Func<MetadataImage> image, Func<RegistryQuery, Task<RegistryReply>> local, NodeTasks tasks)
    {
        (_node, _image, _local, _stopping) = (node, image, local, tasks.Stopping);
        string listener = node.Configuration.InterBrokerListenerName;
        var options = links.To(listener, $"broker-{node.Id}-schemas", node.Logging.CreateLogger(RegistryLog.Name)) with { FailureLevel = LogLevel.Debug };
        _leaders = links.Leaders;
        _links = [Links(), Links(), Links(), Links()];

        PeerLinks Links() => new(listener, options, tasks, new Random(node.Options.Seed));
    }

    /// <summary>Never throws: a query without a response has the error NETWORK_EXCEPTION, and may still take effect.</summary>
    public Task<RegistryReply> AskAsync(int brokerId, RegistryQuery query) =>
        brokerId == _node.Id ? _local(query) : AskAsync(brokerId, query.Kind, query.ToRequest(), RegistryReply.Of);

    /// <summary>Sends one of Kafka's own requests in place of a query, to a broker that ignores those.</summary>
    public async Task<RegistryReply> AskAsync<TResponse>(int brokerId, RegistryQueryKind kind, IRequest<TResponse> request, Func<TResponse, RegistryReply> read)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        MetadataImage seen = _image();
        if (_links[(int)kind].To(brokerId, seen.Cluster) is not { } link)
        {
            return new(ErrorCode.BrokerNotAvailable, $"broker {brokerId} is not registered");
        }

        var limit = RegistryTimeouts.Of(kind);
        using var timeout = new CancellationTokenSource(limit, _node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping);
        try
        {
            using var answer = await _leaders.AskAsync(
                brokerId,
                seen,
                [new TopicPartition(SchemasTopic.Name, 0)],
                ending => link.AskAsync(request.ApiKey, _ => request, ending, timeout: limit),
                either.Token).ConfigureAwait(false);
            return read(answer.Response);
        }
        catch (Exception failure) when (failure is BrokerLinkException or OperationCanceledException or ObjectDisposedException or ProtocolException)
        {
            return new(ErrorCode.NetworkException, $"broker {brokerId} does not respond{(failure is BrokerLinkException ? $" ({failure.Message.TrimEnd('.')})" : "")}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var links in _links)
        {
            await links.DisposeAsync().ConfigureAwait(false);
        }
    }
}
