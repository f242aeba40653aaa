using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>
/// A connection that is ready for requests: the API versions are known, and the client is logged in and re-authenticates as needed. Thread-safe.
/// </summary>
internal sealed class BrokerSession
{
    private readonly BrokerNode _node;
    private readonly BrokerLinkOptions _options;
    private readonly CancellationToken _closing;

    /// <summary>Null if the session does not expire.</summary>
    private SessionRenewal? _renewal;

    /// <summary>The longest request timeout so far. A login gets as long, because its responses queue behind any request that the broker is holding.</summary>
    private TimeSpan _loginTimeout;

    private BrokerSession(BrokerNode node, KafkaConnection connection, SupportedVersions versions, BrokerLinkOptions options, CancellationToken closing)
    {
        (_node, Connection, Versions, _options, _closing) = (node, connection, versions, options, closing);
        _loginTimeout = options.Connection.RequestTimeout;
    }

    public KafkaConnection Connection { get; }

    public SupportedVersions Versions { get; }

    /// <param name="node">The broker to connect to.</param>
    /// <param name="options">How to connect and log in.</param>
    /// <param name="connectTime">How long connecting may take.</param>
    /// <param name="suspectsSasl">Whether a client without credentials should check whether the listener requires a login.</param>
    /// <param name="closing">Cancels this login and later ones.</param>
    public static async Task<BrokerSession> OpenAsync(BrokerNode node, BrokerLinkOptions options, TimeSpan connectTime, bool suspectsSasl, CancellationToken closing)
    {
        KafkaConnection connection = await options.Dialer.ConnectAsync(node.Host, node.Port, options.Connection with { ConnectTimeout = connectTime }, closing).ConfigureAwait(false);
        try
        {
            SupportedVersions versions = await VersionNegotiation.RunAsync(connection, node.Id, options, closing).ConfigureAwait(false);
            BrokerSession session = new(node, connection, versions, options, closing);
            if (options.Login is not null)
            {
                long lifetimeMs = await session.Converse().LogInAsync().ConfigureAwait(false);
                session._renewal = lifetimeMs > 0 ? new(lifetimeMs, session.LogInAgainAsync, options.Time, options.Connection.Threads) : null;
            }
            else if (suspectsSasl)
            {
                await session.Converse().RequireOpenListenerAsync().ConfigureAwait(false);
            }

            return session;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc cref="KafkaConnection.Send"/>
    public void Send(MessageWriter request, IResponseReceiver receiver)
    {
        if (_renewal is null)
        {
            Connection.Send(request, receiver);
        }
        else
        {
            SendWhenLoggedIn(request, receiver);
        }
    }

    /// <inheritdoc cref="KafkaConnection.SendAsync(MessageWriter, TimeSpan, CancellationToken)"/>
    public Task<ResponseFrame> SendAsync(MessageWriter request, TimeSpan timeout, CancellationToken cancellation) =>
        _renewal is null ? Connection.SendAsync(request, timeout, cancellation) : AskWhenLoggedInAsync(request, timeout, cancellation);

    /// <inheritdoc cref="KafkaConnection.SendWithoutResponseAsync"/>
    public Task SendWithoutResponseAsync(MessageWriter request, CancellationToken cancellation) =>
        _renewal is null ? Connection.SendWithoutResponseAsync(request, cancellation) : TellWhenLoggedInAsync(request, mayRenew: true, cancellation);

    /// <summary>Like <see cref="SendWithoutResponseAsync"/>, but starts no login, whose responses would queue behind a held request.</summary>
    public Task SendBesideHeldAsync(MessageWriter request) =>
        _renewal is null ? Connection.SendWithoutResponseAsync(request) : TellWhenLoggedInAsync(request, mayRenew: false, CancellationToken.None);

    // These three are separate methods so that sessions that never expire allocate no closures.
    private void SendWhenLoggedIn(MessageWriter request, IResponseReceiver receiver) => _renewal!.Pass(() => Connection.Send(request, receiver));

    private Task<ResponseFrame> AskWhenLoggedInAsync(MessageWriter request, TimeSpan timeout, CancellationToken cancellation)
    {
        _loginTimeout = timeout > _loginTimeout ? timeout : _loginTimeout;
        return WhenLoggedInAsync(() => Connection.SendAsync(request, timeout, cancellation), mayRenew: true, cancellation).Unwrap();
    }

    private Task TellWhenLoggedInAsync(MessageWriter request, bool mayRenew, CancellationToken cancellation) =>
        WhenLoggedInAsync(() => Connection.SendWithoutResponseAsync(request, cancellation), mayRenew, cancellation).Unwrap();

    private Task<T> WhenLoggedInAsync<T>(Func<T> send, bool mayRenew, CancellationToken cancellation)
    {
        Completion<T> sent = new(_options.Connection.Threads);
        _renewal!.Pass(() => sent.Complete(send()), mayRenew);
        return sent.Task.WaitAsync(cancellation);
    }

    private LoginConversation Converse() => new(_node, Connection, Versions, _options, _loginTimeout, _closing);

    private async Task<long> LogInAgainAsync()
    {
        try
        {
            return await Converse().LogInAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Waiting requests fail as after any lost connection. If the credentials are at fault, the login of the next connection reports it.
            BrokerLinkLog.NotRenewed(_options.Logger, _node, e.Message);
            await Connection.DisposeAsync().ConfigureAwait(false);
            return 0;
        }
    }
}
