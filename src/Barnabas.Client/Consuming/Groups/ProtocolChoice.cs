using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Chooses the protocol by which a consumer joins its group (<c>group.protocol</c>). That may need a slow request to a broker, so this happens in the
/// background while polls check for the result. For the application's thread.
/// </summary>
internal sealed class ProtocolChoice(ConsumerOptions options, ClusterClient cluster, LoopSignal poll) : IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private Task? _asking;
    private volatile Task<bool>? _answer;

    /// <summary>
    /// The protocol that the options ask for. Without <c>group.protocol</c>, a broker-side assignor or pattern makes it <see cref="GroupProtocol.Auto"/>,
    /// because only the consumer protocol has them.
    /// </summary>
    public GroupProtocol Wanted(GroupSubscription subscription) =>
        options.ChosenProtocol ?? (options.GroupRemoteAssignor is not null || subscription.Pattern is not null ? GroupProtocol.Auto : GroupProtocol.Classic);

    /// <summary>Whether to use the consumer protocol; null while that is not known. The poll is woken when it is.</summary>
    /// <exception cref="KafkaException">No broker could be reached; the next call retries.</exception>
    public bool? IsConsumerProtocol(GroupSubscription subscription)
    {
        GroupProtocol wanted = Wanted(subscription);
        if (wanted != GroupProtocol.Auto)
        {
            return wanted == GroupProtocol.Consumer;
        }

        _asking ??= AskAsync();
        if (_answer is not { } answer)
        {
            return null;
        }

        _answer = null;
        _asking = null;
        return answer.GetAwaiter().GetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        if (_asking is not null)
        {
            await _asking.ConfigureAwait(false);
        }

        _closing.Dispose();
    }

    /// <summary>Queries a broker in the background. Stores the response before it wakes the poll, because nothing would wake the poll a second time.</summary>
    private async Task AskAsync()
    {
        Task<bool> answer = HasConsumerProtocolAsync();
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _answer = answer;
        poll.Signal();
    }

    private async Task<bool> HasConsumerProtocolAsync()
    {
        ClusterView view = await cluster.RequireBrokersAsync(_closing.Token).ConfigureAwait(false);
        while (true)
        {
            foreach (int broker in view.Brokers.Keys)
            {
                try
                {
                    BrokerVersions versions = await cluster.VersionsAsync(broker, _closing.Token).ConfigureAwait(false);
                    return versions.Find(ApiKey.ConsumerGroupHeartbeat) is not null;
                }
                catch (KafkaException e) when (e.IsRetriable)
                {
                    // Try the next broker.
                }
            }

            view = await cluster.RefreshAsync(_closing.Token).ConfigureAwait(false);
        }
    }
}
