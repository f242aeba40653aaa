using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Network.Sasl;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Brokers;

/// <summary>The settings of a <see cref="BrokerLink"/>, with the defaults of Kafka's clients. Immutable.</summary>
internal sealed record BrokerLinkOptions
{
    /// <summary>Appears in the broker's logs, and selects the quotas of the owner.</summary>
    public required string ClientId { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Opens the connections. All links of an owner share it.</summary>
    public required IBrokerDialer Dialer { get; init; }

    /// <summary>Logs in on each connection; null without SASL.</summary>
    public SaslLogin? Login { get; init; }

    /// <summary>Null if any broker may answer at the address.</summary>
    public ClusterCheck? Check { get; init; }

    /// <summary>
    /// Returns true if a response says that another node is in charge, false if it shows that this one is, and null if it
    /// does neither. If such refusals last, the link connects anew, because a stale name may have led to the wrong node.
    /// </summary>
    public Func<IResponse, bool?>? IsMisdirected { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>The log level for each failed connection attempt. An owner that reports unreachable brokers itself chooses a low one.</summary>
    public LogLevel FailureLevel { get; init; } = LogLevel.Warning;

    /// <summary>The log level for a rejected login or TLS handshake, which is logged once until the reason changes.</summary>
    public LogLevel RefusalLevel { get; init; } = LogLevel.Warning;

    /// <summary>
    /// The limits of each connection. Its <see cref="KafkaConnectionOptions.ConnectTimeout"/> doubles after each failure, up to <see cref="ConnectTimeoutMaxMs"/>.
    /// </summary>
    public KafkaConnectionOptions Connection { get; init; } = new();

    /// <summary>The maximum connection timeout.</summary>
    public int ConnectTimeoutMaxMs { get; init; } = 30_000;

    /// <summary>The backoff after the first failed connection. It doubles up to <see cref="ReconnectBackoffMaxMs"/>, with 20% jitter.</summary>
    public int ReconnectBackoffMs { get; init; } = 50;

    /// <summary>The maximum backoff between connection attempts.</summary>
    public int ReconnectBackoffMaxMs { get; init; } = 1000;

    /// <summary>A connection that has been idle for longer is closed instead of reused; never if negative.</summary>
    public long MaxIdleMs { get; init; } = 540_000;

    /// <summary>Called for each connection that is ready for requests.</summary>
    public Action? Connected { get; init; }

    /// <summary>Gets the reason why connecting failed. If it returns a better message, logging that is up to the owner.</summary>
    public Func<string, string?>? ExplainFailure { get; init; }

    /// <summary>Creates the exceptions of the link, so that a client can throw its own type. The arguments are the error code, the message and the cause.</summary>
    public Func<ErrorCode, string, Exception?, Exception> Failure { get; init; } = static (code, message, cause) => new BrokerLinkException(code, message, cause);
}
