using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Network.Sasl;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Brokers;

/// <summary>The SaslHandshake and SaslAuthenticate requests of one login. Nothing else may be sent on the connection meanwhile. Used once.</summary>
internal sealed class LoginConversation(
    BrokerNode node, KafkaConnection connection, SupportedVersions versions, BrokerLinkOptions options, TimeSpan timeout, CancellationToken cancellation) : ISaslChannel
{
    private long _lifetimeMs;

    public string Host => node.Host;

    private SaslLogin Login => options.Login!;

    /// <summary>Logs in, and returns the lifetime of the session in milliseconds; 0 if it does not expire.</summary>
    /// <exception cref="SaslException">The broker refuses the login.</exception>
    /// <exception cref="IOException">The connection was lost.</exception>
    public async Task<long> LogInAsync()
    {
        if (versions.Find(ApiKey.SaslAuthenticate) is null)
        {
            throw new SaslException($"{node} does not support SASL as Kafka 1.0 and later do: upgrade it, or use a security.protocol without SASL.", ErrorCode.IllegalSaslState);
        }

        SaslSettings settings = Login.Settings;
        SaslHandshakeResponse response = await AskAsync(new SaslHandshakeRequest { Mechanism = settings.Mechanism }).ConfigureAwait(false);
        if (response.ErrorCode != ErrorCode.None)
        {
            throw new SaslException(
                response.ErrorCode == ErrorCode.UnsupportedSaslMechanism
                    ? $"{node} has not enabled {settings.Mechanism}: set {settings.MechanismKey} to {string.Join(" or ", response.Mechanisms)}, or add it to the broker's sasl.enabled.mechanisms."
                    : $"{node} does not use SASL on this port: connect to the port of a SASL listener, or set security.protocol to PLAINTEXT or SSL.",
                response.ErrorCode);
        }

        await Login.RunAsync(this, cancellation).ConfigureAwait(false);
        return _lifetimeMs;
    }

    /// <summary>
    /// Checks that the listener does not require a login. One that does would silently disconnect on other requests, but it responds to a handshake with its
    /// mechanisms.
    /// </summary>
    /// <exception cref="SaslException">The listener requires a login.</exception>
    public async Task RequireOpenListenerAsync()
    {
        if (versions.Find(ApiKey.SaslHandshake) is not null
            && await AskAsync(new SaslHandshakeRequest()).ConfigureAwait(false) is { ErrorCode: ErrorCode.UnsupportedSaslMechanism, Mechanisms: var offered })
        {
            throw new SaslException(
                $"{node} requires a SASL login: set security.protocol to SASL_PLAINTEXT (SASL_SSL with TLS), sasl.mechanism to {string.Join(" or ", offered)}, and your credentials in sasl.jaas.config.",
                ErrorCode.IllegalSaslState);
        }
    }

    public async Task<byte[]> ExchangeAsync(byte[] message)
    {
        SaslAuthenticateResponse response = await AskAsync(new SaslAuthenticateRequest { AuthBytes = message }).ConfigureAwait(false);
        if (response.ErrorCode != ErrorCode.None)
        {
            string reason = response.ErrorMessage is { Length: > 0 } given ? given.TrimEnd('.') : response.ErrorCode.KafkaName;
            throw new SaslException($"{node} refused the {Login.Settings.Mechanism} login ({reason}): {Login.Remedy}.", response.ErrorCode);
        }

        _lifetimeMs = response.SessionLifetimeMs;
        return response.AuthBytes.ToArray();
    }

    private async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        short version = versions.Choose(request.ApiKey, short.MaxValue, options.Failure);
        using ResponseFrame frame = await connection.SendAsync(RequestFrame.Encode(request, version, options.ClientId), timeout, cancellation).ConfigureAwait(false);
        // Copied, because the response's byte fields outlive the pooled frame.
        return ResponseBody.Decode<TResponse>(frame.Bytes.ToArray(), request.ApiKey, version);
    }
}
