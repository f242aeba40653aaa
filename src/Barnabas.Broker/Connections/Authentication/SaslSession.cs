using Barnabas.Broker.Auditing;
using Barnabas.Broker.Requests;
using Barnabas.Network.Brokers;
using Barnabas.Network.Sasl;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// The login of one connection, and its re-authentications (KIP-368). Owned by the connection's receive loop, which reads no further request while a step of a
/// login is in progress.
/// </summary>
internal sealed class SaslSession(SaslListener listener, ConnectionContext connection, AccessAudit? audit)
{
    /// <summary>A client may have to try a few times to find a version of ApiVersions that the broker knows.</summary>
    private const int MaxVersionRequests = 3;
    private const long ShortestRenewalIntervalMs = 1000;

    private Stage _stage;
    private int _versionRequests;
    private OfferedMechanism? _mechanism;
    private ILoginExchange? _exchange;
    private long _loggedInMs;

    /// <summary>0 if the session does not expire.</summary>
    private long _lifetimeMs;

    /// <summary>When the latest re-authentication began; null until there is one.</summary>
    private long? _renewalMs;

    private Func<bool>? _isRevoked;

    private enum Stage
    {
        Handshake,

        /// <summary>The mechanism's messages come in SaslAuthenticate requests.</summary>
        Messages,

        /// <summary>The mechanism's messages come without a header, after a version 0 handshake.</summary>
        BareMessages,
        LoggedIn,
        Ended,
    }

    /// <summary>Whether the credential of the latest login has been deleted or changed. Any thread may ask.</summary>
    public bool IsRevoked => Volatile.Read(ref _isRevoked)?.Invoke() == true;

    private long Now => listener.Time.MonotonicMs;

    /// <summary>Returns true if the request may go on to its handler. Otherwise this session completes it.</summary>
    public bool Admits(InboundRequest request)
    {
        if (_stage == Stage.LoggedIn && _lifetimeMs == 0)
        {
            return true;
        }

        ApiKey? key = LoginFrames.KeyOf(request.Frame.Span);
        switch (_stage)
        {
            case Stage.LoggedIn when key == ApiKey.SaslHandshake && (_renewalMs is null || Now - _renewalMs >= ShortestRenewalIntervalMs):
                (_stage, _renewalMs) = (Stage.Handshake, Now);
                break;
            case Stage.LoggedIn when Now - _loggedInMs <= _lifetimeMs:
            case Stage.Handshake when key == ApiKey.ApiVersions && ++_versionRequests <= MaxVersionRequests:
                return true;
            case Stage.LoggedIn:
                _stage = Stage.Ended;
                listener.Metrics.Expired();
                request.CloseConnection(Shortened($"the SASL session of {connection.Principal} has expired (connections.max.reauth.ms, or the end of its token)"));
                return false;
            case Stage.Ended:
                request.CloseConnection("the SASL session has ended");
                return false;
        }

        // The dispatcher does not see the login, whose steps would count as a single round trip.
        (connection.State as ClientConnection)?.OnRequest(key, listener.Time);
        if (StepAsync(request, key) is { IsCompleted: false } step)
        {
            request.HoldNextUntil(step);
        }

        return false;
    }

    /// <summary>Keeps client-supplied text from flooding the log.</summary>
    public static string Shortened(string text) => PrintableText.Truncate(text, 500);

    private async Task StepAsync(InboundRequest request, ApiKey? key)
    {
        try
        {
            await ((_stage, key) switch
            {
                // The listener applies this limit only to the first login.
                _ when request.Frame.Length > listener.MaxFrame => FailAsync(request, null, "a request exceeds sasl.server.max.receive.size"),
                (Stage.Handshake, ApiKey.SaslHandshake) => ShakeHandsAsync(request),
                (Stage.Messages, ApiKey.SaslAuthenticate) => AuthenticateAsync(request),
                (Stage.BareMessages, _) => ExchangeAsync(request, null, request.Frame.ToArray()),
                (Stage.Handshake, _) => FailAsync(request, null, $"request {key} came before a login; set the client's security.protocol to {ProtocolName()}, and give it credentials"),
                _ => FailAsync(request, null, $"request {key} came in the middle of the login"),
            }).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ProtocolException or InvalidDataException or IOException or OperationCanceledException)
        {
            // Without a response the client retries, which is right if the identity provider is only down.
            await FailAsync(request, null, e.Message).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            AuthenticationLog.LoginBroke(listener.Logger, e, connection.Id);
            await FailAsync(request, null, e.GetType().Name).ConfigureAwait(false);
        }
    }

    private Task ShakeHandsAsync(InboundRequest request)
    {
        var (header, handshake) = LoginFrames.Decode<SaslHandshakeRequest>(request.Frame);
        SaslHandshakeResponse response = new() { Mechanisms = [.. listener.Mechanisms.Select(static offered => offered.Name)] };
        if (listener.Mechanisms.FirstOrDefault(offered => offered.Name == handshake.Mechanism) is not { } mechanism)
        {
            response.ErrorCode = ErrorCode.UnsupportedSaslMechanism;
            return FailAsync(request, LoginFrames.Encode(header, response), $"sasl.enabled.mechanisms has {string.Join(',', response.Mechanisms)}, but the client asks for '{handshake.Mechanism}'");
        }

        if (_mechanism is not null && _mechanism.Name != mechanism.Name)
        {
            return FailAsync(request, LoginFrames.Encode(header, response), $"a re-authentication cannot change the mechanism to {mechanism.Name}");
        }

        _mechanism = mechanism;
        _exchange = mechanism.Begin();
        _stage = header.RequestApiVersion == 0 ? Stage.BareMessages : Stage.Messages;
        request.Complete(LoginFrames.Encode(header, response));
        return Task.CompletedTask;
    }

    private Task AuthenticateAsync(InboundRequest request)
    {
        var (header, body) = LoginFrames.Decode<SaslAuthenticateRequest>(request.Frame);
        return ExchangeAsync(request, header, body.AuthBytes.ToArray());
    }

    /// <summary>Passes a message to the mechanism, and responds in the form of the request: bare if it has no header.</summary>
    private async Task ExchangeAsync(InboundRequest request, RequestHeader? header, byte[] message)
    {
        // The buffer goes back to a pool, and may hold a password.
        request.Frame.Span.Clear();
        request.Release();
        LoginStep step = await _exchange!.AnswerAsync(message).ConfigureAwait(false);
        if (_renewalMs is not null && step is LoginStep.Accepted { Principal: var other } && other != connection.Principal)
        {
            step = LoginStep.Refused.Openly($"a re-authentication cannot change the principal from {connection.Principal} to {other}");
        }

        if (step is LoginStep.Accepted login && !TryAdopt(login))
        {
            step = LoginStep.Refused.Discreetly(_mechanism!.Name, $"the credential of {login.Principal.Name} changed during the login");
        }

        switch (step)
        {
            case LoginStep.Challenge challenge:
                Reply(challenge.Reply, 0);
                break;
            case LoginStep.Accepted accepted:
                Begin(accepted, canRenew: header?.RequestApiVersion > 0);
                Reply(accepted.Reply, _lifetimeMs);
                break;
            case LoginStep.Refused refused:
                SaslAuthenticateResponse response = new() { ErrorCode = ErrorCode.SaslAuthenticationFailed, ErrorMessage = Shortened(PrintableText.Line(refused.Message)) };
                await FailAsync(request, header is null ? null : LoginFrames.Encode(header, response), refused.Detail).ConfigureAwait(false);
                break;
        }

        void Reply(byte[] bytes, long lifetimeMs)
        {
            if (header is not null)
            {
                request.Complete(LoginFrames.Encode(header, new SaslAuthenticateResponse { AuthBytes = bytes, SessionLifetimeMs = header.RequestApiVersion > 0 ? lifetimeMs : 0 }));
            }
            else if (_stage == Stage.LoggedIn && _mechanism!.Name == SaslMechanisms.Gssapi)
            {
                // The other mechanisms end with a message from the broker, if only an empty one.
                request.CompleteWithoutResponse();
            }
            else
            {
                request.Complete(LoginFrames.Bare(bytes));
            }
        }
    }

    /// <summary>Publishes the login's credential before checking it, so that either this check or the next sweep sees a change.</summary>
    private bool TryAdopt(LoginStep.Accepted login)
    {
        Interlocked.Exchange(ref _isRevoked, login.IsRevoked);
        return !IsRevoked;
    }

    private void Begin(LoginStep.Accepted login, bool canRenew)
    {
        EndExchange(Stage.LoggedIn);
        _loggedInMs = Now;
        _lifetimeMs = _mechanism!.SessionMs(login.ExpiresAt - listener.Time.GetUtcNow());
        connection.Principal = login.Principal;
        connection.AwaitsLogin = false;
        audit?.NoteLogin(connection.Listener.Name, connection.RemoteEndPoint, login.Principal, _mechanism.Name);
        AuthenticationLog.LoggedIn(listener.Logger, login.Principal, _mechanism.Name, connection.Id);
        if (_renewalMs is { } began)
        {
            listener.Metrics.Renewed(_loggedInMs - began);
        }
        else
        {
            listener.Metrics.LoggedIn(canRenew);
        }
    }

    /// <summary>Sends the response, if any, and closes the connection. Both are delayed a moment, to slow down password guessing.</summary>
    private async Task FailAsync(InboundRequest request, MessageWriter? response, string detail)
    {
        EndExchange(Stage.Ended);
        audit?.NoteLogin(connection.Listener.Name, connection.RemoteEndPoint, principal: null, _mechanism?.Name ?? "SASL");
        listener.Metrics.Failed(isRenewal: _renewalMs is not null);
        request.Release();
        await listener.Threads.Delay(listener.FailureDelay, listener.Time, connection.Closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string reason = Shortened($"failed authentication with {_mechanism?.Name ?? "SASL"}: {detail}");
        if (response is null)
        {
            request.CloseConnection(reason);
        }
        else
        {
            request.CompleteAndClose(response, reason);
        }
    }

    private void EndExchange(Stage next)
    {
        (_exchange as IDisposable)?.Dispose();
        (_exchange, _stage) = (null, next);
    }

    private string ProtocolName() => connection.Listener.SecurityProtocol == SecurityProtocol.SaslSsl ? "SASL_SSL" : "SASL_PLAINTEXT";
}
