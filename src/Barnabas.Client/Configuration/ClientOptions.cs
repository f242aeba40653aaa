using System.Text;
using Barnabas.Client.Clusters;
using Barnabas.Client.Configuration;
using Barnabas.Client.Configuration.Security;
using Barnabas.Client.Security;
using Barnabas.Network.Brokers;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client;

/// <summary>
/// The settings that every client needs to reach a cluster. Defaults are Kafka's, except that the operating system sizes the socket buffers. Immutable.
/// </summary>
public abstract record ClientOptions
{
    /// <summary>
    /// <c>bootstrap.servers</c>: <c>host:port</c> of one or more brokers, separated by commas. The client learns the other brokers from them.
    /// </summary>
    public string BootstrapServers { get; init; } = "";

    /// <summary><c>client.id</c>: appears in the broker's logs, and selects the client's quotas.</summary>
    /// <remarks>If it is empty, a producer is named <c>producer</c>, and a consumer <c>consumer-</c> and the name of its machine.</remarks>
    public string ClientId { get; init; } = "";

    /// <summary><c>security.protocol</c>: whether connections use TLS, SASL, both or neither. It must be that of the brokers' listener.</summary>
    /// <remarks>Settings of TLS or SASL without a <c>security.protocol</c> are an error.</remarks>
    public SecurityProtocol SecurityProtocol { get; init; }

    /// <summary>The <c>ssl.*</c> keys. The defaults suit brokers whose certificates the system trusts.</summary>
    public TlsOptions Tls { get; init; } = TlsOptions.Default;

    /// <summary>The <c>sasl.*</c> keys: the mechanism and credentials, for a <see cref="SecurityProtocol"/> with SASL.</summary>
    public SaslOptions? Sasl { get; init; }

    /// <summary><c>client.rack</c>: lets a consumer fetch from a replica in the same rack.</summary>
    public string ClientRack { get; init; } = "";

    /// <summary><c>request.timeout.ms</c>: how long to wait for the response to a request.</summary>
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary><c>retry.backoff.ms</c>: the first retry back-off; it doubles up to <see cref="RetryBackoffMaxMs"/>, with 20% jitter.</summary>
    public int RetryBackoffMs { get; init; } = 100;

    /// <summary><c>retry.backoff.max.ms</c>: the longest retry back-off.</summary>
    public int RetryBackoffMaxMs { get; init; } = 1000;

    /// <summary>
    /// <c>reconnect.backoff.ms</c>: the back-off after the first failed connection; it doubles up to <see cref="ReconnectBackoffMaxMs"/>, with 20% jitter.
    /// </summary>
    public int ReconnectBackoffMs { get; init; } = 50;

    /// <summary><c>reconnect.backoff.max.ms</c>: the longest back-off between attempts to connect.</summary>
    public int ReconnectBackoffMaxMs { get; init; } = 1000;

    /// <summary>
    /// <c>socket.connection.setup.timeout.ms</c>: how long connecting may take; doubles after each failure, up to
    /// <see cref="SocketConnectionSetupTimeoutMaxMs"/>.
    /// </summary>
    public int SocketConnectionSetupTimeoutMs { get; init; } = 10_000;

    /// <summary><c>socket.connection.setup.timeout.max.ms</c>: the limit for the growth of <see cref="SocketConnectionSetupTimeoutMs"/>.</summary>
    public int SocketConnectionSetupTimeoutMaxMs { get; init; } = 30_000;

    /// <summary><c>connections.max.idle.ms</c>: a connection that has been idle for longer is closed instead of reused; never if negative.</summary>
    public long ConnectionsMaxIdleMs { get; init; } = 540_000;

    /// <summary><c>metadata.max.age.ms</c>: metadata is refreshed after this time even if nothing seems to have changed.</summary>
    public long MetadataMaxAgeMs { get; init; } = 300_000;

    /// <summary><c>metadata.recovery.strategy</c>: whether to fall back to <see cref="BootstrapServers"/> if no known broker responds.</summary>
    public MetadataRecoveryStrategy MetadataRecoveryStrategy { get; init; } = MetadataRecoveryStrategy.Rebootstrap;

    /// <summary>
    /// <c>metadata.cluster.check.enable</c>: whether brokers are asked to confirm their cluster and id on each new connection (KIP-1242). If an address
    /// leads to another broker, the client falls back to <see cref="BootstrapServers"/>. Needs <see cref="MetadataRecoveryStrategy.Rebootstrap"/>.
    /// </summary>
    public bool MetadataClusterCheckEnable { get; init; } = true;

    /// <summary>
    /// <c>metadata.recovery.rebootstrap.trigger.ms</c>: how long metadata requests must have failed before the client falls back to
    /// <see cref="BootstrapServers"/>.
    /// </summary>
    public long MetadataRecoveryRebootstrapTriggerMs { get; init; } = 300_000;

    /// <summary><c>send.buffer.bytes</c>; -1 leaves the size to the operating system.</summary>
    public int SendBufferBytes { get; init; } = -1;

    /// <summary><c>receive.buffer.bytes</c>; -1 leaves the size to the operating system.</summary>
    public int ReceiveBufferBytes { get; init; } = -1;

    /// <summary>
    /// <c>enable.metrics.push</c>: whether the client sends its metrics to the brokers if the cluster has a subscription for them (KIP-714). An admin client
    /// does not by default.
    /// </summary>
    /// <remarks>
    /// The client pushes over an existing connection, and logs its instance id at Information. Closing waits up to a
    /// second for the last push.
    /// </remarks>
    public bool EnableMetricsPush { get; init; } = true;

    /// <summary>The clock of all timeouts and timestamps. Tests can replace it.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Creates the client's loggers. The default writes only errors, to standard error;
    /// <see cref="Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory"/> silences the client.
    /// </summary>
    /// <remarks>When a client starts, it logs the settings that differ from the defaults, without secrets.</remarks>
    public ILoggerFactory Logging { get; init; } = DefaultLogging.Instance;

    /// <summary>Opens the connections to brokers; null for TCP.</summary>
    public IBrokerDialer? Dialer { get; init; }

    /// <summary>Whether the client talks to brokers constantly, so that dedicated threads save more CPU time than they cost.</summary>
    internal virtual bool IsBusy => true;

    /// <summary>Whether the client may send heartbeats, which must not wait for the thread pool.</summary>
    internal virtual bool JoinsGroups => false;

    /// <summary>
    /// How long a response may be overdue before other brokers are asked. A test's clock may jump by seconds while a
    /// response is on its way, so on such a clock the limit follows the timeout that the test has chosen. It also stays
    /// above the two seconds that a manual clock skips by itself.
    /// </summary>
    internal int SuspectAfterMs => HasRealTimers ? 750 : Math.Max(2_100, RequestTimeoutMs / 2);

    /// <summary>Whether the application creates a topic itself, so that a metadata request must not create it with the defaults.</summary>
    internal Func<ClientOptions, string, bool>? IsDeclaredTopic { get; init; }

    /// <summary>Also true for a clock that only changes the date.</summary>
    private bool HasRealTimers => Time == TimeProvider.System
        || new Func<TimerCallback, object?, TimeSpan, TimeSpan, ITimer>(Time.CreateTimer).Method.DeclaringType == typeof(TimeProvider);

    /// <summary>Creates what opens this client's connections.</summary>
    internal IBrokerDialer CreateDialer() => ClientTls.Protect(Dialer ?? new SocketDialer(Time), this);

    /// <summary>Returns the options of another client, with this client's address, login and surroundings.</summary>
    internal T Connect<T>(T other)
        where T : ClientOptions => (T)((ClientOptions)other with
        {
            BootstrapServers = BootstrapServers,
            ClientId = ClientId,
            SecurityProtocol = SecurityProtocol,
            Tls = Tls,
            Sasl = Sasl,
            RequestTimeoutMs = RequestTimeoutMs,
            SocketConnectionSetupTimeoutMs = SocketConnectionSetupTimeoutMs,
            SocketConnectionSetupTimeoutMaxMs = SocketConnectionSetupTimeoutMaxMs,
            MetadataRecoveryStrategy = MetadataRecoveryStrategy,
            MetadataClusterCheckEnable = MetadataClusterCheckEnable,
            EnableMetricsPush = EnableMetricsPush,
            Dialer = Dialer,
            Time = Time,
            Logging = Logging,
        });

    /// <summary>Writes the properties that <c>ToString</c> shows: enough to identify the client, and nothing that could be a secret.</summary>
    protected virtual bool PrintMembers(StringBuilder builder)
    {
        builder.Append("bootstrap.servers = ").Append(BootstrapServers).Append(", client.id = ").Append(ClientId);
        return true;
    }
}
