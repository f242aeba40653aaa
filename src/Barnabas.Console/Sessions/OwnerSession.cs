using System.Net;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Memory;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Sessions;

/// <summary>
/// A cluster's session in a console that runs by itself, which calls the cluster with the credentials of whoever started it. If there are any, browsers must show
/// the token from the console's address, because other users of the machine can reach loopback too. Thread-safe.
/// </summary>
internal sealed class OwnerSession(Session session, SessionStatus status, string? token, MemoryBudget memory) : SessionSource
{
    public const string TokenParameter = "token";

    public override bool HasSignIn => false;

    public override string? ReadOnlySetting => status.IsReadOnly ? "--read-only" : null;

    public override bool Admit(HttpContext http)
    {
        var request = http.Request;
        if (!SiteRules.IsOwnHost(request, static _ => false))
        {
            throw new Refusal($"{request.Host.Host} is not a name of this console. Use localhost or its IP address.", HttpStatusCode.MisdirectedRequest);
        }

        if (!SiteRules.IsLocal(http))
        {
            throw new Refusal("This console has no login, so it answers only on loopback. Use an SSH tunnel.", HttpStatusCode.Forbidden);
        }

        if (request.Path == "/metrics")
        {
            throw new Refusal("This console is not part of a broker, so it has no metrics. Scrape the brokers themselves.", HttpStatusCode.NotFound);
        }

        // Browsers share cookies between ports, and one user may look at several clusters.
        string cookie = $"barnabas-console-{request.Host.Port}";
        if (token is not null && request.Path == "/" && IsToken(request.Query[TokenParameter]))
        {
            // The redirect keeps the token out of the links that the user shares. After a link in a web terminal, a strict cookie would not follow it.
            http.Response.Cookies.Append(cookie, token, new() { HttpOnly = true, SameSite = SameSiteMode.Lax });
            http.Response.Redirect($"{request.PathBase}/");
            return false;
        }

        return token is null || IsToken(request.Cookies[cookie]) || IsToken(request.Query[TokenParameter])
            ? true
            : throw new Refusal("This console holds credentials. Open the address that it has printed, with its token.", HttpStatusCode.Forbidden);
    }

    public override void Prefetch(HttpContext http) => session.Prefetch();

    public override Task<SessionStatus> ServeAsync(HttpContext http) => Task.FromResult(status);

    public override ApiCall BeginCall(HttpContext http) => new(http, session, null, memory);

    public override ValueTask DisposeAsync() => session.DisposeAsync();

    private bool IsToken(string? given) =>
        given is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(token!));
}
