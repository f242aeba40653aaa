using Barnabas.Broker.Controllers;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Threading;

namespace Barnabas.Broker.Peers;

/// <summary>
/// Sends requests to the active controller, which this node knows from the metadata quorum or from ZooKeeper. <c>activeController</c> returns its id, or -1
/// during an election, and its address. No attempt begins after <c>timeout</c>. Thread-safe.
/// </summary>
internal sealed class ControllerChannel(
    QuorumLinks links, Func<(int Id, NodeAddress? Address)> activeController, TimeSpan timeout, Threads threads, TimeProvider time) : IControllerChannel
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Carries clients' requests, if they get more time than heartbeats. A request that is given up may still take effect,
    /// and its repetition then fails, for example because the topic exists.
    /// </summary>
    public QuorumLinks? Forwarding { get; init; }

    public async Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        QuorumLinks route = MayWaitForDisks(key) ? Forwarding ?? links : links;
        long began = time.GetTimestamp();
        string reason = "none is elected";
        while (!links.IsDisposed && time.GetElapsedTime(began) < timeout)
        {
            (int controller, NodeAddress? address) = activeController();
            if (controller >= 0)
            {
                // A controller that is frozen or cut off does not close its connections, and the request would wait for it long after another has taken over.
                CancellationTokenSource replaced = new();
                using ITimer watch = time.CreateTimer(_ => CancelIfReplaced(controller, replaced), null, WatchInterval, WatchInterval);
                try
                {
                    return await route.AskAsync(controller, address, key, request, Detach, replaced.Token).ConfigureAwait(false);
                }
                catch (BrokerLinkException failure)
                {
                    reason = failure.Message;
                }
            }

            await threads.Delay(RetryBackoff, time, cancellation).ConfigureAwait(false);
        }

        throw new ControllerUnavailableException(links.IsDisposed
            ? "This node is stopping."
            : $"No active controller has answered {key} within {timeout.TotalSeconds} s: {reason}");
    }

    /// <summary>The controller's node applies these before it responds, so no heartbeat may queue behind them.</summary>
    private static bool MayWaitForDisks(ApiKey key) => key
        is ApiKey.Envelope or ApiKey.CreateTopics or ApiKey.IncrementalAlterConfigs
        or ApiKey.AlterPartitionReassignments or ApiKey.ElectLeaders;

    /// <summary>The content of an envelope is a slice of the connection's buffer, which is about to be reused.</summary>
    private static TResponse Detach<TResponse>(TResponse response)
    {
        if (response is EnvelopeResponse { ResponseData: { } content } envelope)
        {
            envelope.ResponseData = content.ToArray();
        }

        return response;
    }

    private void CancelIfReplaced(int asked, CancellationTokenSource request)
    {
        if (activeController().Id is >= 0 and var active && active != asked)
        {
            request.Cancel();
        }
    }
}
