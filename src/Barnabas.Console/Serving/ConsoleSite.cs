using System.Net;
using System.Text.Json;
using Barnabas.Client.Errors;
using Barnabas.Memory;
using Barnabas.Operations;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Sessions;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Serving;

/// <summary>Serves the web app and its JSON API. Thread-safe.</summary>
internal sealed class ConsoleSite(SessionSource sessions, TimeProvider time, bool isThrottled = true) : IAsyncDisposable
{
    private static readonly TimeSpan PageInterval = TimeSpan.FromSeconds(2), TailInterval = TimeSpan.FromSeconds(0.5);

    private readonly EventStreams _streams = new(time);
    private readonly ApiRoutes _routes = new(time, isThrottled);

    public async Task ServeAsync(HttpContext http)
    {
        SiteRules.Protect(http.Response);
        try
        {
            if (!sessions.Admit(http) || await sessions.TryServeSignInAsync(http))
            {
                return;
            }

            if (!http.Request.Path.StartsWithSegments("/api", out var path))
            {
                await ServeFileAsync(http);
                if (http.Request.Headers["Sec-Fetch-Dest"] == "document" && SiteRules.IsOwn(http.Request))
                {
                    sessions.Prefetch(http);
                }

                return;
            }

            SiteRules.CheckCaller(http.Request);
            if (path == "/session")
            {
                var state = await sessions.ServeAsync(http);
                state.IsReadOnly = sessions.ReadOnlySetting is not null;
                await WriteAsync(http, state);
                return;
            }

            await ServeCallAsync(http, $"{http.Request.Method} {path}");
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, which is how most streams end.
        }
        catch (Exception e) when (EventStreams.HasBegun(http.Response) && StatusOf(e) is { } status)
        {
            AuditRefusal(http, status);
            await EventStreams.SendAsync(http, "error", new Fields { ["error"] = e.Message, ["status"] = (int)status });
        }
        catch (Exception e) when (!http.Response.HasStarted && StatusOf(e) is { } status)
        {
            AuditRefusal(http, status);
            http.Response.StatusCode = (int)status;
            await WriteAsync(http, e is PlanChangedException changed
                ? new Fields { ["error"] = e.Message, ["plan"] = changed.Plan }
                : new Fields { ["error"] = e.Message });
        }
    }

    public static Task WriteAsync(HttpContext http, object answer)
    {
        http.Response.ContentType = "application/json; charset=utf-8";
        return http.Response.WriteJsonAsync(answer);
    }

    public async ValueTask DisposeAsync()
    {
        await _routes.DisposeAsync();
        await sessions.DisposeAsync();
    }

    private async Task ServeCallAsync(HttpContext http, string route)
    {
        if (sessions.ReadOnlySetting is { } setting && !ApiRoutes.OnlyReads(route))
        {
            throw new Refusal($"This console is read-only, because it runs with {setting}. Nothing was changed.", HttpStatusCode.Forbidden);
        }

        var tail = route == "POST /records/tail" ? _routes.BeginTail() : null;
        bool mayRepeat = tail is not null || HttpMethods.IsGet(http.Request.Method);
        if (!mayRepeat || !await _streams.TryServeAsync(http, tail is null ? PageInterval : TailInterval, AskAsync))
        {
            await WriteAsync(http, await AskAsync());
        }

        async Task<object> AskAsync()
        {
            var call = sessions.BeginCall(http);
            HttpTransfer.Of(http).Owner = call.Owner;
            try
            {
                return await (tail?.NextAsync(call) ?? _routes.AnswerAsync(route, call));
            }
            catch (KafkaException e) when (e.Code == ErrorCode.SaslAuthenticationFailed && call.Session is { User: not null, Grant: null })
            {
                // The metadata does not hold every password, and another broker may be ahead of this node.
                call.Session.IsRevoked = static () => true;
                throw new Refusal(SessionTable.Revoked, HttpStatusCode.Unauthorized);
            }
            catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException or KafkaException && call.Session.HasEnded)
            {
                throw new Refusal("The session has ended. Sign in again.", HttpStatusCode.Unauthorized);
            }
        }
    }

    private void AuditRefusal(HttpContext http, HttpStatusCode status)
    {
        if (status == HttpStatusCode.Forbidden)
        {
            sessions.OnForbidden(http);
        }
    }

    private HttpStatusCode? StatusOf(Exception failure) => failure switch
    {
        Refusal refusal => refusal.Status,
        OperationException refused => refused.IsConflict ? HttpStatusCode.Conflict : HttpStatusCode.BadRequest,
        BadHttpRequestException bad => (HttpStatusCode)bad.StatusCode,
        MemoryLimitException => HttpStatusCode.ServiceUnavailable,
        JsonException or ArgumentException => HttpStatusCode.BadRequest,
        KafkaException { Code: ErrorCode.SaslAuthenticationFailed } => sessions.HasSignIn ? HttpStatusCode.Unauthorized : HttpStatusCode.Forbidden,
        KafkaException { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed } => HttpStatusCode.Forbidden,
        KafkaException { Code: ErrorCode.ClusterAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed } => HttpStatusCode.Forbidden,
        KafkaException { Code: ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound } => HttpStatusCode.NotFound,
        KafkaException kafka => kafka.IsRetriable ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.BadRequest,
        _ => null,
    };

    private static async Task ServeFileAsync(HttpContext http)
    {
        string name = http.Request.Path.Value is { Length: > 1 } path ? path : "/index.html";
        await using var file = typeof(ConsoleSite).Assembly.GetManifestResourceStream(name) ?? throw new Refusal("There is no such page.", HttpStatusCode.NotFound);
        http.Response.ContentLength = file.Length;
        http.Response.ContentType = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "text/plain; charset=utf-8",
        };
        await file.CopyToAsync(http.Response.Body, HttpTransfer.PieceBytes, http.RequestAborted);
    }
}
