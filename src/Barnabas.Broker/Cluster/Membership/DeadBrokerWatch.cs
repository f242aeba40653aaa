using System.Net.Sockets;
using Barnabas.Broker.Background;
using Barnabas.Broker.Publishing;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Detects that another broker's process has exited, long before its session expires. Each controller keeps an idle connection to every broker. If it closes
/// and the port refuses the next one, the broker is gone, and the active controller can fence it. A false alarm is safe: a live broker is unfenced by its next
/// heartbeat. A broker that is frozen or cut off keeps its session. <c>fence</c> fences a broker in the given epoch if this node is the active controller, and
/// returns whether it is. Used by the controller loop.
/// </summary>
internal sealed partial class DeadBrokerWatch(
    int nodeId, string listenerName, IBrokerDialer dialer, Func<int, long, Task<bool>> fence, NodeTasks tasks, ILogger logger) : IMetadataPublisher
{
    /// <summary>A proxy in front of a dead broker accepts every connection and closes it.</summary>
    private const int MaxShortConnections = 3;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    /// <summary>The dead broker may have been the active controller too, and this node may be about to succeed it.</summary>
    private static readonly TimeSpan BackoffAfterRefusal = TimeSpan.FromMilliseconds(100);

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
                var ending = CancellationTokenSource.CreateLinkedTokenSource(tasks.Stopping);
                CancellationToken ended = ending.Token;
                _watched.Add(broker.Id, (broker.Epoch, ending));
                tasks.StartLoop($"watching broker {broker.Id}", () => WatchAsync(broker.Id, broker.Epoch, endpoint, ended));
            }
        }

        foreach (int gone in _watched.Keys.Where(id => change.Image.Cluster.Broker(id) is null).ToArray())
        {
            End(gone);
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

    private async Task WatchAsync(int brokerId, long epoch, Endpoint endpoint, CancellationToken ending)
    {
        // A refusal means nothing if the address has never been reachable from here.
        bool hasWorked = false;
        int shortInARow = 0;
        while (!ending.IsCancellationRequested)
        {
            TimeSpan backoff = Backoff;
            try
            {
                var connection = await dialer.ConnectAsync(endpoint.Host, endpoint.Port, new() { Threads = tasks.Threads }, ending).ConfigureAwait(false);
                await using (connection.ConfigureAwait(false))
                {
                    hasWorked = true;
                    long connected = tasks.Time.GetTimestamp();
                    await connection.Ended.WaitAsync(ending).ConfigureAwait(false);
                    shortInARow = tasks.Time.GetElapsedTime(connected) < Backoff ? shortInARow + 1 : 0;
                }

                if (shortInARow <= MaxShortConnections)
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

                backoff = BackoffAfterRefusal;
            }
            catch (IOException)
            {
                // It may be cut off or slow; the session timeout handles that.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await tasks.Threads.Delay(backoff, tasks.Time, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Broker {Broker} has exited: {Host}:{Port} refuses connections. The broker is fenced, "
            + "and other brokers lead its partitions")]
    private partial void LogFenced(int broker, string host, int port);
}
