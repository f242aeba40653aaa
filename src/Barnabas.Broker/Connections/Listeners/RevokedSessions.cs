using Barnabas.Broker.Authentication;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Listeners;

/// <summary>
/// Closes the connections whose password or delegation token has been deleted or changed. It visits the connections
/// only after such a change, so requests pay nothing.
/// </summary>
internal sealed partial class RevokedSessions(NodeContext node, params ListenersPart[] listeners)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<BrokerSasl>())), IMetadataPublisher
{
    /// <summary>How long requests in progress may take. Their responses spare a producer the retry of a stored record.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(3);

    private readonly ILogger _logger = node.Logging.CreateLogger<BrokerSasl>();
    private MetadataImage _seen = MetadataImage.Empty;

    /// <summary>The changes that no finished sweep has covered.</summary>
    private int _changes;

    public override IEnumerable<IMetadataPublisher> Subscribers => [this];

    public void OnMetadataChange(MetadataChange change)
    {
        bool isSame = ReferenceEquals(change.Image.Scram, _seen.Scram) && ReferenceEquals(change.Image.DelegationTokens, _seen.DelegationTokens);
        _seen = change.Image;

        // The users of PLAIN are in the brokers' settings, which the listeners have read before this part hears of the change.
        bool changesListeners = change.Delta.Configurations?.ReconfiguresBrokers == true;
        if ((!isSame || changesListeners) && Interlocked.Increment(ref _changes) == 1)
        {
            Tasks.Threads.Post(SweepUntilCurrent);
        }
    }

    private void SweepUntilCurrent()
    {
        int covered;
        do
        {
            covered = Volatile.Read(ref _changes);
            foreach (SocketServer server in listeners.Select(static listener => listener.Server).OfType<SocketServer>())
            {
                Tasks.Start("ending the sessions of changed credentials", () => SweepAsync(server));
            }
        }
        while (Interlocked.Add(ref _changes, -covered) > 0);
    }

    /// <summary>Has visited all connections before it first waits.</summary>
    private async Task SweepAsync(SocketServer server)
    {
        var closing = server.CloseWhenAnsweredAsync(static connection => connection.Login is SaslSession { IsRevoked: true }, DrainTimeout);
        ConnectionContext[] closed = await Tasks.UntilStopping(closing).ConfigureAwait(false);
        foreach (var (principal, count) in closed.CountBy(static connection => connection.Principal.ToString()))
        {
            LogEnded(count, SaslSession.Shortened(principal));
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Closed {Count} connections of {Principal}, whose credential has been deleted or changed")]
    private partial void LogEnded(int count, string principal);
}
