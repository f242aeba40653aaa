using System.Net;
using System.Text.Json.Serialization;
using Barnabas.Broker;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Diagnostics;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;

namespace Barnabas.WebConsole.SignIn;

/// <summary>The two routes of a sign-in at an identity provider. Nothing is loaded or fetched before the first sign-in. Thread-safe.</summary>
internal sealed partial class ProviderSignIn(OidcSettings settings, SessionTable sessions, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>Anybody can begin a sign-in, so this bounds the load on the provider.</summary>
    public const int MaxStepsAtOnce = 8;

    private const int MaxMessageLength = 1000;

    /// <summary>Further steps take turns, so that one busy client shuts nobody out. The wait is short, because a provider may hang.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private readonly Lazy<OidcClient> _client = new(() => new OidcClient(settings, time));
    private readonly SemaphoreSlim _steps = new(MaxStepsAtOnce);

    /// <summary>For text of which a part comes from the provider or the browser.</summary>
    public static string Printable(string message) => PrintableText.Truncate(PrintableText.Line(message), MaxMessageLength);

    public bool IsPublicName(string host) => host.Equals(settings.PublicUrl.Host, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns false for a request to any other route.</summary>
    public async Task<bool> TryServeAsync(HttpContext http, KafkaBroker node)
    {
        switch (http.Request.Method, http.Request.Path.Value)
        {
            case ("POST", "/api/session/oidc"):
                await BeginAsync(http, node);
                return true;
            case ("GET", OidcSettings.CallbackPath):
                await ServeCallbackAsync(http, node);
                return true;
            default:
                return false;
        }
    }

    public void Dispose()
    {
        if (_client.IsValueCreated)
        {
            _client.Value.Dispose();
        }
    }

    private static ConsoleListener ListenerFor(HttpContext http, KafkaBroker node) =>
        ConsoleListener.ChooseForTokens(node.Monitor.Configuration, node.Image.Cluster, SiteRules.PeerOf(http));

    private async Task BeginAsync(HttpContext http, KafkaBroker node)
    {
        SiteRules.CheckCaller(http.Request);
        http.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = SessionTable.MaxLoginBytes;
        var beginning = await ApiCall.ReadAsync<Beginning>(http);
        if (beginning.Address != settings.PublicUrl.AbsoluteUri)
        {
            throw new Refusal($"The identity provider returns you only to {settings.PublicUrl}. Open the console there, or correct {ConsolePublicUrl}.");
        }

        // A token that no listener takes is not worth the user's trip.
        _ = ListenerFor(http, node);
        await StepAsync(http, async () => await ConsoleSite.WriteAsync(http, new Fields { ["url"] = await _client.Value.BeginAsync(http) }));
    }

    private async Task ServeCallbackAsync(HttpContext http, KafkaBroker node)
    {
        try
        {
            await StepAsync(http, () => FinishAsync(http, node));
            // The app itself restores the page that the user had asked for, so no request can choose where this leads.
            http.Response.Redirect(settings.PublicUrl.AbsoluteUri);
        }
        catch (Refusal refusal)
        {
            http.Response.StatusCode = (int)refusal.Status;
            http.Response.ContentType = "text/html; charset=utf-8";
            await http.Response.WriteAsync(
                $"""
                <!doctype html>
                <html lang="en">
                <meta name="viewport" content="width=device-width, initial-scale=1">
                <title>Barnabas</title>
                <link rel="stylesheet" href="../style.css">
                <main><div class="card stack login">
                <h1>The sign-in failed</h1>
                <p role="alert">{WebUtility.HtmlEncode(Printable(refusal.Message))}</p>
                <a href="../">Back to the console</a>
                </div></main>
                </html>
                """,
                http.RequestAborted);
        }
    }

    private async Task FinishAsync(HttpContext http, KafkaBroker node)
    {
        var listener = ListenerFor(http, node);
        var tokens = await _client.Value.FinishAsync(http);
        var grant = new TokenGrant(await CheckAsync(tokens.Access), tokens, _client.Value, CheckAsync, time, logger);
        try
        {
            await sessions.SignInAsync(http, listener, grant, settings.IsHttps);
        }
        catch (KafkaException e)
        {
            throw new Refusal($"The console cannot log in at the listener {listener.ListenerName}: {e.Message}", HttpStatusCode.BadGateway);
        }

        Task<AcceptedToken> CheckAsync(string token) => AcceptedToken.CheckAsync(token, node, listener.ListenerName, time);
    }

    private async Task StepAsync(HttpContext http, Func<Task> step)
    {
        if (!await _steps.WaitAsync(TurnTimeout, http.RequestAborted))
        {
            throw new Refusal("Too many sign-ins are waiting for the identity provider. Try again in a moment.", HttpStatusCode.ServiceUnavailable);
        }

        try
        {
            await step();
        }
        catch (Refusal refusal)
        {
            LogFailed(logger, SiteRules.PeerOf(http), Printable(refusal.Message));
            throw;
        }
        finally
        {
            _steps.Release();
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "A sign-in to the console from {Peer} failed: {Reason}")]
    private static partial void LogFailed(ILogger logger, IPAddress peer, string reason);

    internal sealed class Beginning
    {
        /// <summary>Where the browser has opened the console. The cookies of a sign-in return only there.</summary>
        [JsonRequired]
        public string Address { get; set; } = "";
    }
}
