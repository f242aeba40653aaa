using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Barnabas.Broker;
using Barnabas.Broker.Auditing;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Rest;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.SignIn;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Signs users in and out, and finds their sessions by cookie. Thread-safe.</summary>
internal sealed partial class SessionTable : IAsyncDisposable
{
    public const int MaxLoginBytes = 8192;
    public const string Revoked = "Your session has ended, because your password was changed or your user was removed.";

    private const int MaxSessions = 64, MaxSessionsPerUser = 8, MaxLoginsAtOnce = 2;
    private const string AnonymousToken = "";

    private static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(30), MaxLife = TimeSpan.FromHours(12), SweepInterval = TimeSpan.FromMinutes(1);

    /// <summary>Applies once somebody has used an identity provider, because a broker keeps a connection open after its token has expired.</summary>
    private static readonly TimeSpan SweepIntervalWithTokens = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Session> _sessions = [];

    /// <summary>The cookies of the latest sessions that were closed with their credential, so that their pages can say why.</summary>
    private readonly Queue<string> _revoked = [];
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _logins = new(MaxLoginsAtOnce);
    private readonly CookieOptions _cookie;
    private readonly Func<KafkaBroker?> _node;
    private readonly TimeProvider _time;
    private readonly PeriodicTimer _sweeps;
    private readonly Task _sweeping;

    public SessionTable(bool hasTls, Func<KafkaBroker?> node, TimeProvider time, ILogger logger)
    {
        (_node, _time) = (node, time);
        _cookie = new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = hasTls };
        _sweeps = new PeriodicTimer(SweepInterval, time);
        _sweeping = KeepSweepingAsync(logger);
    }

    /// <summary>POST signs in and DELETE signs out. Every method returns the current session, if any.</summary>
    public async Task<Session?> ServeAsync(HttpContext http, ConsoleListener listener)
    {
        var session = Find(http, listener);
        if (listener.HasLogin && http.Request.Method is "POST" or "DELETE")
        {
            await CloseAsync(other => other == session);
            session = http.Request.Method == "POST" ? await SignInAsync(http, listener) : null;
        }

        return session;
    }

    /// <summary>Begins a session that owns the grant, if a broker accepts its token.</summary>
    public async Task SignInAsync(HttpContext http, ConsoleListener listener, TokenGrant grant, bool isHttps)
    {
        Session? session = null;
        try
        {
            session = new Session(grant.User, listener.NodeId, listener.OptionsOf(SaslOptions.OAuthBearer(grant.CurrentAsync), _time)) { Grant = grant };
            session.Registry = WhileLoggedIn(session.Brokers, RegistryOf(KafkaPrincipal.User(grant.User), SiteRules.PeerOf(http)));
            await session.Brokers.ConnectAsync();
        }
        catch
        {
            AuditLogin(SiteRules.PeerOf(http), user: null, "OpenID");
            await (session?.DisposeAsync() ?? grant.DisposeAsync());
            throw;
        }

        AuditLogin(SiteRules.PeerOf(http), grant.User, "OpenID");
        var former = Find(http, listener);
        await AddAsync(http, listener, session, new CookieOptions(_cookie) { Secure = isHttps });
        await CloseAsync(other => other == former);

        // Setting the period restarts it, so frequent sign-ins would put off every sweep.
        if (_sweeps.Period != SweepIntervalWithTokens)
        {
            _sweeps.Period = SweepIntervalWithTokens;
        }
    }

    public Session Require(HttpContext http, ConsoleListener listener) =>
        Find(http, listener) ?? throw new Refusal(IsRevoked(http, listener) ? Revoked : "Sign in first.", HttpStatusCode.Unauthorized);

    /// <summary>Whether the request's session has ended with its credential.</summary>
    public bool IsRevoked(HttpContext http, ConsoleListener listener)
    {
        lock (_gate)
        {
            return http.Request.Cookies[CookieOf(http, listener)] is { } token
                && (_revoked.Contains(token) || _sessions.GetValueOrDefault(token)?.IsRevoked?.Invoke() == true);
        }
    }

    public void Prefetch(HttpContext http, ConsoleListener listener) => Find(http, listener)?.Prefetch();

    public async ValueTask DisposeAsync()
    {
        _sweeps.Dispose();
        await _sweeping;
        await CloseAsync(static _ => true);
    }

    /// <summary>Browsers share cookies between ports, and one machine may run several nodes, or tunnels to several clusters.</summary>
    private static string CookieOf(HttpContext http, ConsoleListener listener) => $"barnabas-{listener.NodeId}-{http.Request.Host.Port}";

    /// <summary>The registry is called in this process, so a request to a broker must first show that the user's login still holds.</summary>
    private static RegistryCall? WhileLoggedIn(BrokerCalls brokers, RegistryCall? registry) => registry is null ? null : async (request, cancellation) =>
    {
        await brokers.MetadataAsync([]).WaitAsync(cancellation);
        return await registry(request, cancellation);
    };

    private bool IsIdle(Session session) => _time.GetElapsedTime(session.LastUsed) > MaxIdle;

    private bool IsOver(Session session) =>
        (session.User is not null && _time.GetElapsedTime(session.Began) > MaxLife)
        || session.Grant is { HasEnded: true }
        || session.IsRevoked?.Invoke() == true;

    /// <summary>Compares the keys, as the brokers do for their connections. A new password always has a new salt.</summary>
    private Func<bool>? RevocationOf(string user, SaslOptions login, ConsoleListener listener)
    {
        if (login.Mechanism == SaslMechanisms.Plain)
        {
            return _node()?.Sasl.PlainUsersOf(listener.ListenerName)?.RevocationOf(user);
        }

        sbyte mechanism = (sbyte)ScramNames.Parse(login.Mechanism);
        ReadOnlyMemory<byte>? KeyNow() => _node()?.Image.Scram.Credentials.TryGetValue((user, mechanism), out var found) == true
            ? found.StoredKey
            : default(ReadOnlyMemory<byte>?);
        return KeyNow() is { } key ? () => KeyNow() is not { } now || !now.Span.SequenceEqual(key.Span) : null;
    }

    private Session? Find(HttpContext http, ConsoleListener listener)
    {
        lock (_gate)
        {
            var session = !listener.HasLogin
                ? _sessions.GetValueOrDefault(AnonymousToken) ?? (_sessions[AnonymousToken] = OpenAnonymous(listener))
                : http.Request.Cookies[CookieOf(http, listener)] is { Length: > 0 } token ? _sessions.GetValueOrDefault(token) : null;
            session = session is { User: not null } && (IsIdle(session) || IsOver(session)) ? null : session;
            session?.LastUsed = _time.GetTimestamp();
            return session;
        }
    }

    private Session OpenAnonymous(ConsoleListener listener) => new(null, listener.NodeId, listener.OptionsOf(null, _time), new(_node, listener.ListenerName))
    {
        Registry = RegistryOf(KafkaPrincipal.Anonymous, IPAddress.Loopback),
    };

    private RegistryCall? RegistryOf(KafkaPrincipal principal, IPAddress browser) =>
        _node()?.Schemas is { IsEnabled: true } schemas ? (request, cancellation) => schemas.ServeAsync(request, principal, browser, cancellation) : null;

    private async Task<Session> SignInAsync(HttpContext http, ConsoleListener listener)
    {
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = MaxLoginBytes;
        var session = await OpenAsync(await ApiCall.ReadAsync<Credentials>(http), listener, SiteRules.PeerOf(http), http.RequestAborted);
        await AddAsync(http, listener, session, _cookie);
        return session;
    }

    private async Task AddAsync(HttpContext http, ConsoleListener listener, Session session, CookieOptions cookie)
    {
        string token = RandomNumberGenerator.GetHexString(64);
        Session? evicted = null;
        lock (_gate)
        {
            string[] own = [.. _sessions.Keys.Where(key => _sessions[key].User == session.User)];
            string[] crowded = own.Length >= MaxSessionsPerUser ? own : _sessions.Count >= MaxSessions ? [.. _sessions.Keys] : [];
            if (crowded.MinBy(key => (_sessions[key].IsNeededByJob, _sessions[key].LastUsed)) is { } oldest)
            {
                // Within the lock, or two sign-ins could evict the same session, and the table would grow.
                _sessions.Remove(oldest, out evicted);
            }

            _sessions[token] = session;
        }

        await (evicted?.DisposeAsync() ?? default);
        http.Response.Cookies.Append(CookieOf(http, listener), token, cookie);
        // The page that follows needs it.
        session.Prefetch();
    }

    /// <summary>A broker checks the password. Few logins run at once, because each costs this node a SCRAM hash.</summary>
    private async Task<Session> OpenAsync(Credentials credentials, ConsoleListener listener, IPAddress browser, CancellationToken cancellation)
    {
        await _logins.WaitAsync(cancellation);
        try
        {
            foreach (var login in listener.LoginsOf(credentials.User, credentials.Password))
            {
                var session = new Session(credentials.User, listener.NodeId, listener.OptionsOf(login, _time));
                session.Registry = WhileLoggedIn(session.Brokers, RegistryOf(KafkaPrincipal.User(credentials.User), browser));
                try
                {
                    await session.Brokers.ConnectAsync();
                    session.IsRevoked = RevocationOf(credentials.User, login, listener);
                    AuditLogin(browser, credentials.User, "Password");
                    return session;
                }
                catch (KafkaException e)
                {
                    await session.DisposeAsync();
                    if (e.Code is not (ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism))
                    {
                        throw;
                    }
                }
            }

            AuditLogin(browser, user: null, "Password");
            throw new Refusal("The user name or the password is wrong.", HttpStatusCode.Unauthorized);
        }
        finally
        {
            _logins.Release();
        }
    }

    /// <summary>The user is null if the login has failed.</summary>
    private void AuditLogin(IPAddress browser, string? user, string mechanism) => _node()?.Audit?.NoteLogin(
        AccessAudit.Console, new IPEndPoint(browser, 0), user is null ? null : KafkaPrincipal.User(user), mechanism);

    private async Task KeepSweepingAsync(ILogger logger)
    {
        while (await _sweeps.WaitForNextTickAsync())
        {
            await SweepAsync(logger);
        }
    }

    private async Task SweepAsync(ILogger logger)
    {
        try
        {
            lock (_gate)
            {
                foreach (var session in _sessions.Values)
                {
                    session.Surveys.ForgetIfUnused();
                }
            }

            // An idle session's cookie no longer counts, but its drain goes on.
            await CloseAsync(session => IsOver(session) || (IsIdle(session) && !session.IsNeededByJob));
        }
        catch (Exception failure)
        {
            LogSweepFailed(logger, failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Expired sessions of the console could not be closed; the next sweep is within a minute")]
    private static partial void LogSweepFailed(ILogger logger, Exception failure);

    private async Task CloseAsync(Func<Session, bool> ends)
    {
        KeyValuePair<string, Session>[] ended;
        lock (_gate)
        {
            ended = [.. _sessions.Where(pair => ends(pair.Value))];
            Array.ForEach(ended, pair => _sessions.Remove(pair.Key));
            foreach (var (token, _) in ended.Where(static pair => pair.Value.IsRevoked?.Invoke() == true))
            {
                _revoked.Enqueue(token);
                if (_revoked.Count > MaxSessions)
                {
                    _revoked.Dequeue();
                }
            }
        }

        await Task.WhenAll(ended.Select(static pair => pair.Value.DisposeAsync().AsTask()));
    }

    internal sealed class Credentials
    {
        [JsonRequired]
        public string User { get; set; } = "";

        [JsonRequired]
        public string Password { get; set; } = "";
    }
}
