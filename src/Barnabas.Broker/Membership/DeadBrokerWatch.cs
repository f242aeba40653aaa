using System.Net.Sockets;
using Barnabas.Broker.Metadata;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Images;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Notices at once when the process of another broker has ended, long before its session does. Each controller keeps an idle connection to every broker. When it
/// closes, and the port refuses the next one, nobody is there any more, and the active controller can fence the broker. That is safe even if it is wrong: a broker
/// that lives has itself unfenced with its next heartbeat. A broker that is frozen or cut off keeps its session. Used by the metadata loop, until disposed.
/// </summary>
/// <param name="nodeId">This node, which watches only others.</param>
/// <param name="listenerName">By which brokers reach each other.</param>
/// <param name="dialer">Opens the connections.</param>
/// <param name="fence">Fences a broker in the given epoch, if this node is the active controller. Returns whether it is.</param>
/// <param name="threads">For the connections.</param>
/// <param name="time">For pauses.</param>
/// <param name="logger">For what it finds.</param>
internal sealed partial class DeadBrokerWatch(
    int nodeId, string listenerName, IBrokerDialer dialer, Func<int, long, Task<bool>> fence, Threads threads, TimeProvider time, ILogger logger)
    : IMetadataPublisher, IDisposable
{
    /// <summary>A proxy in front of a dead broker accepts every connection and closes it.</summary>
    private const int MostShortConnections = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>The dead broker may have been the active controller too, and this node may be about to succeed it.</summary>
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    private readonly Dictionary<int, (long Epoch, CancellationTokenSource Ending)> _watched = [];

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Cluster is null)
        {
            return;
        }

        foreach (var broker in change.Image.Cluster.Brokers.Values)
        {
            bool isWatched = _watched.TryGetValue(broker.Id, out var watch);
            if (isWatched && (broker.Fenced || watch.Epoch != broker.Epoch))
            {
                End(broker.Id);
                isWatched = false;
            }

            if (!isWatched && !broker.Fenced && broker.Id != nodeId && EndpointOf(broker) is { } endpoint)
            {
                var ending = new CancellationTokenSource();
                _watched.Add(broker.Id, (broker.Epoch, ending));
                _ = KeepWatchingAsync(broker.Id, broker.Epoch, endpoint, ending.Token);
            }
        }

        foreach (int gone in _watched.Keys.Where(id => change.Image.Cluster.Broker(id) is null).ToArray())
        {
            End(gone);
        }
    }

    public void Dispose()
    {
        foreach (int id in _watched.Keys.ToArray())
        {
            End(id);
        }
    }

    /// <summary>A node that is only a controller need not know the name of the brokers' listener.</summary>
    private Endpoint? EndpointOf(BrokerRegistration broker) => broker.Endpoint(listenerName) ?? (broker.Endpoints is [var only] ? only : null);

    private void End(int brokerId)
    {
        if (_watched.Remove(brokerId, out var watch))
        {
            watch.Ending.Cancel();
            watch.Ending.Dispose();
        }
    }

    private async Task KeepWatchingAsync(int brokerId, long epoch, Endpoint endpoint, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await WatchAsync(brokerId, epoch, endpoint, ending).ConfigureAwait(false);
                return;
            }
            catch (Exception failure)
            {
                LogFailed(failure, brokerId);
                await threads.Delay(PauseAfterFailure, time, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task WatchAsync(int brokerId, long epoch, Endpoint endpoint, CancellationToken ending)
    {
        // An address that never worked from here says nothing by refusing.
        bool hasWorked = false;
        int shortInARow = 0;
        while (!ending.IsCancellationRequested)
        {
            TimeSpan pause = Pause;
            try
            {
                var connection = await dialer.ConnectAsync(endpoint.Host, endpoint.Port, new() { Threads = threads }, ending).ConfigureAwait(false);
                await using (connection.ConfigureAwait(false))
                {
                    hasWorked = true;
                    long connected = time.GetTimestamp();
                    await connection.Ended.WaitAsync(ending).ConfigureAwait(false);
                    shortInARow = time.GetElapsedTime(connected) < Pause ? shortInARow + 1 : 0;
                }

                if (shortInARow <= MostShortConnections)
                {
                    continue;
                }
            }
            catch (IOException refusal) when (hasWorked && refusal.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
            {
                if (await fence(brokerId, epoch).ConfigureAwait(false))
                {
                    LogFenced(brokerId, endpoint.Host, endpoint.Port);
                    return;
                }

                pause = PauseAfterRefusal;
            }
            catch (IOException)
            {
                // It may be cut off or slow, which its session is for.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await threads.Delay(pause, time, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Broker {Broker} cannot be watched for now. If it dies, it is fenced only at the end of its session")]
    private partial void LogFailed(Exception failure, int broker);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Broker {Broker} has ended: {Host}:{Port} refuses connections. It is fenced, and others lead its partitions")]
    private partial void LogFenced(int broker, string host, int port);
}
