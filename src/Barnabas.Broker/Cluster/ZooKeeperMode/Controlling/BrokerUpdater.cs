using System.Collections.Immutable;
using Barnabas.Broker.Background;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>
/// Keeps one incarnation of a broker up to date with the controller. It stores only the last acknowledged state and the latest one, so a slow broker does not
/// use up memory. Thread-safe.
/// </summary>
internal sealed class BrokerUpdater(
    BrokerRegistration broker,
    Func<BrokerRegistration, IRequest, CancellationToken, Task<IResponse>> send,
    Action delivered,
    BrokerOptions options,
    NodeTasks tasks,
    ILogger logger) : IDisposable
{
    /// <summary>Failed attempts that are not logged, because the broker may just be starting or stopping.</summary>
    private const int SilentAttempts = 20;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _ended = new();
    private readonly Lock _gate = new();
    private MetadataUpdate? _next;
    private bool _isSending;
    private bool _mustRepeat;
    private volatile MetadataUpdate? _told;
    private volatile ImmutableSortedSet<(Guid TopicId, int Partition)> _lost = [];

    public BrokerRegistration Broker => broker;

    /// <summary>The state that the broker has acknowledged.</summary>
    public MetadataUpdate? Told => _told;

    /// <summary>The replicas that the broker cannot serve, because their disk has failed.</summary>
    public IEnumerable<(Guid TopicId, int Partition)> Lost => _lost;

    public void Send(MetadataUpdate update)
    {
        lock (_gate)
        {
            _next = update;
            if (!_isSending && (_mustRepeat || update != _told))
            {
                _isSending = true;
                tasks.StartLoop($"sending the metadata to broker {broker.Id}", () => options.Threads.Run(SendAllAsync));
            }
        }
    }

    public void Repeat()
    {
        lock (_gate)
        {
            _mustRepeat = true;
        }
    }

    public void Dispose() => _ended.Cancel();

    private async Task SendAllAsync()
    {
        while (TakeNext() is var (next, repeats))
        {
            try
            {
                await SendAsync(next, repeats).ConfigureAwait(false);
            }
            catch
            {
                // The broker may have received only some of the requests.
                Repeat();
                throw;
            }
        }
    }

    private async Task SendAsync(MetadataUpdate next, bool repeats)
    {
        string listener = options.Configuration.InterBrokerListenerName;
        List<IRequest> requests = [.. new ControlRequests(broker, _told, next, listener).Create(), .. repeats ? new ControlRequests(broker, null, next, listener).Create() : []];
        foreach (IRequest request in requests)
        {
            await DeliverAsync(request).ConfigureAwait(false);
        }

        _told = next;
        if (requests.Count > 0)
        {
            delivered();
        }
    }

    private (MetadataUpdate Next, bool Repeats)? TakeNext()
    {
        lock (_gate)
        {
            _isSending = !_ended.IsCancellationRequested && (_mustRepeat || _next != _told);
            (bool repeats, _mustRepeat) = (_mustRepeat, false);
            return _isSending ? (_next!, repeats) : null;
        }
    }

    private async Task DeliverAsync(IRequest request)
    {
        for (int attempt = 1; !_ended.IsCancellationRequested && await TryAsync(request).ConfigureAwait(false) is { } reason; attempt++)
        {
            if (attempt == SilentAttempts)
            {
                logger.NotDelivered(broker.Id, request.ApiKey, reason);
            }

            await options.Threads.Delay(RetryBackoff, options.Time, _ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns why the request has to be sent again, or null.</summary>
    private async Task<string?> TryAsync(IRequest request)
    {
        try
        {
            ErrorCode error = await send(broker, request, _ended.Token).ConfigureAwait(false) switch
            {
                LeaderAndIsrResponse roles => NoteLost(roles),
                StopReplicaResponse stops => stops.ErrorCode,
                var news => ((UpdateMetadataResponse)news).ErrorCode,
            };
            return error == ErrorCode.None ? null : error.KafkaName;
        }
        catch (Exception failure)
        {
            return failure.Message;
        }
    }

    private ErrorCode NoteLost(LeaderAndIsrResponse response)
    {
        // A replica recovers if it is moved away and then back to a healthy disk of this broker.
        _lost = _lost.Except(Answered(ErrorCode.None)).Union(Answered(ErrorCode.KafkaStorageError));
        return response.ErrorCode;

        IEnumerable<(Guid, int)> Answered(ErrorCode error) =>
            from topic in response.Topics
            from partition in topic.PartitionErrors
            where partition.ErrorCode == error
            select (topic.TopicId, partition.PartitionIndex);
    }
}
