using Barnabas.Broker;
using Barnabas.Broker.Http;
using Barnabas.Memory;
using Barnabas.Schemas.Rest;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Registry;

/// <summary>Serves the schema registry's REST API at the root of a node's HTTP port. Thread-safe.</summary>
internal sealed partial class RegistryPages(Func<KafkaBroker?> broker, Predicate<string> isNameOfServer, ILogger logger)
{
    /// <summary>The last three are not implemented, but their clients understand only the registry's form of a 404.</summary>
    private static readonly string[] Roots =
        ["subjects", "schemas", "config", "mode", "compatibility", "contexts", "v1", "associations", "dek-registry", "exporters", "catalog"];

    /// <summary>Does not load the registry, which most nodes never need.</summary>
    public static bool Serves(HttpContext http) => Roots.Contains(TargetOf(http).TrimStart('/').Split(['/', '?'], 2)[0]);

    public async Task ServeAsync(HttpContext http)
    {
        try
        {
            await WriteAsync(http, await AnswerAsync(http));
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected.
        }
        catch (MemoryLimitException refused) when (!http.Response.HasStarted)
        {
            // A client can safely repeat every call that returns a schema.
            await WriteAsync(http, RegistryErrors.Of(429, refused.Message));
        }
        catch (Exception failure) when (!http.Response.HasStarted)
        {
            LogFailed(logger, failure);
            await WriteAsync(http, RegistryErrors.Of(500, "The schema registry failed. The node's log says why."));
        }
    }

    /// <summary>Not the path that Kestrel has decoded and normalized: a subject may be called "a/b", "100%25" or "..".</summary>
    private static string TargetOf(HttpContext http)
    {
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;

        // A proxy may send the whole URL.
        return target.StartsWith('/') ? target : $"/{target.Split('/', 4).ElementAtOrDefault(3)}";
    }

    private static async Task WriteAsync(HttpContext http, RegistryResponse answer)
    {
        var response = http.Response;
        SiteRules.Protect(response);
        (response.StatusCode, response.ContentType, response.ContentLength) = (answer.Status, RegistryEndpoint.MediaType, answer.Body.Length);
        if (answer.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = RegistryEndpoint.Challenge;
        }

        await response.WriteInPiecesAsync(answer.Body);
    }

    private async Task<RegistryResponse> AnswerAsync(HttpContext http)
    {
        var secure = http.Features.Get<HttpsLayer.Handshake>();
        if (broker() is not { IsStopping: false } node || secure is { IsEarly: true })
        {
            // The handshake of the next connection can ask for the client's certificate.
            http.Response.Headers.Connection = "close";
            return RegistryErrors.Unavailable("The node is starting or stopping. Try again in a moment.");
        }

        // The endpoint has its own limit, and reports it in the registry's form.
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        HttpCall call = new()
        {
            Method = http.Request.Method,
            Target = TargetOf(http),
            Header = name => http.Request.Headers[name],
            Body = http.Request.Body,
            Peer = SiteRules.PeerOf(http),
            HasTls = secure is not null,
            Certified = secure?.Certified,
            IsNameOfServer = isNameOfServer,
            OnAuthenticated = user => HttpTransfer.Of(http).Owner = MemoryOwners.Of(user.ToString(), SiteRules.PeerOf(http)),
        };
        return await node.RegistryEndpoint.ServeAsync(call, http.RequestAborted);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A call of the schema registry failed")]
    private static partial void LogFailed(ILogger logger, Exception failure);
}
