using System.Net;
using System.Text.Json;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Access;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Groups;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Topics;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Serving;

/// <summary>Serves the web app and routes the calls of its JSON API. Thread-safe.</summary>
internal sealed class ConsoleSite(HttpAddress address, HttpsLayer? tls, BrokerConfiguration configuration, Func<KafkaBroker?> broker, TimeProvider time) : IAsyncDisposable
{
    private readonly SessionTable _sessions = new(address.HasTls, time);
    private readonly ReadBudget _budget = new(time);

    public async Task ServeAsync(HttpContext http)
    {
        SiteRules.Protect(http.Response);
        try
        {
            SiteRules.CheckHost(http.Request, host => host.Equals(address.Host, StringComparison.OrdinalIgnoreCase) || tls?.Covers(host) == true);
            var image = broker()?.Image ?? throw new Refusal("The node is starting. Try again in a moment.", HttpStatusCode.ServiceUnavailable);
            var entrance = Entrance.Choose(configuration, image.Cluster);
            SiteRules.CheckPeer(http, entrance.HasLogin, address.HasTls);
            if (!http.Request.Path.StartsWithSegments("/api", out var path))
            {
                await ServeFileAsync(http);
                return;
            }

            SiteRules.CheckCaller(http.Request);
            if (path == "/session")
            {
                await WriteAsync(http, await _sessions.ServeAsync(http, entrance));
                return;
            }

            var session = _sessions.Require(http, entrance);
            HostAcls.Check(image.Acls, session.User, SiteRules.PeerOf(http));
            await WriteAsync(http, await AnswerAsync($"{http.Request.Method} {path}", new(http, session)));
        }
        catch (Exception e) when (!http.Response.HasStarted && StatusOf(e) is { } status)
        {
            http.Response.StatusCode = (int)status;
            await WriteAsync(http, new { error = e.Message });
        }
    }

    public ValueTask DisposeAsync() => _sessions.DisposeAsync();

    private Task<object> AnswerAsync(string route, ApiCall call) => route switch
    {
        "GET /topics" => TopicApi.ListAsync(call),
        "GET /topic" => TopicApi.DescribeAsync(call),
        "POST /topic" => ChangeAsync(call, TopicApi.CreateAsync),
        "DELETE /topic" => ChangeAsync(call, TopicApi.DeleteAsync),
        "PUT /topic/partitions" => ChangeAsync(call, TopicApi.GrowAsync),
        "GET /topic/config" => TopicApi.DescribeConfigAsync(call),
        "PUT /topic/config" => ChangeAsync(call, TopicApi.AlterConfigAsync),
        "POST /records/search" => RecordApi.SearchAsync(call, _budget),
        "POST /records" => RecordApi.ProduceAsync(call, time),
        "GET /groups" => GroupApi.ListAsync(call),
        "GET /group" => GroupApi.DescribeAsync(call),
        "DELETE /group" => ChangeAsync(call, GroupApi.DeleteAsync),
        "POST /group/preview" => OffsetReset.PreviewAsync(call),
        "PUT /group/offsets" => ChangeAsync(call, OffsetReset.ApplyAsync),
        "GET /acls" => AccessApi.ListAclsAsync(call),
        "POST /acls" => ChangeAsync(call, AccessApi.AddAclAsync),
        "DELETE /acls" => ChangeAsync(call, AccessApi.RemoveAclAsync),
        "GET /users" => AccessApi.ListUsersAsync(call),
        "PUT /users" => ChangeAsync(call, AccessApi.AlterUserAsync),
        "GET /quotas" => AccessApi.ListQuotasAsync(call),
        "PUT /quotas" => ChangeAsync(call, AccessApi.AlterQuotaAsync),
        "GET /cluster" => ClusterApi.DescribeAsync(call),
        "GET /cluster/drain" => ClusterApi.PlanDrainAsync(call),
        "POST /cluster/moves" => ChangeAsync(call, ClusterApi.MoveAsync),
        "GET /why" => WhyApi.AskAsync(call),
        _ => throw new Refusal($"The API has no {route}.", HttpStatusCode.NotFound),
    };

    private static async Task<object> ChangeAsync(ApiCall call, Func<ApiCall, Task> change)
    {
        await change(call);
        call.Session.Surveys.Outdate();
        return new { };
    }

    private static HttpStatusCode? StatusOf(Exception failure) => failure switch
    {
        Refusal refusal => refusal.Status,
        BadHttpRequestException bad => (HttpStatusCode)bad.StatusCode,
        JsonException or ArgumentException => HttpStatusCode.BadRequest,
        KafkaException { Code: ErrorCode.SaslAuthenticationFailed } => HttpStatusCode.Unauthorized,
        KafkaException { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed } => HttpStatusCode.Forbidden,
        KafkaException { Code: ErrorCode.ClusterAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed } => HttpStatusCode.Forbidden,
        KafkaException { Code: ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound } => HttpStatusCode.NotFound,
        KafkaException kafka => kafka.IsRetriable ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.BadRequest,
        _ => null,
    };

    private static Task WriteAsync(HttpContext http, object answer)
    {
        http.Response.ContentType = "application/json; charset=utf-8";
        return JsonSerializer.SerializeAsync(http.Response.Body, answer, ApiCall.Json, http.RequestAborted);
    }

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
        await file.CopyToAsync(http.Response.Body, http.RequestAborted);
    }
}
