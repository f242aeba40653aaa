using System.Net;
using System.Text.Json;
using Barnabas.Schemas.Rest;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Subjects;

/// <summary>Calls the schema registry as the user of one API call, and turns its errors into refusals.</summary>
internal sealed class UserRegistry(ApiCall call)
{
    private readonly RegistryCall _registry = call.Registry ?? throw new Refusal("This console has no schema registry.", HttpStatusCode.NotFound);

    /// <summary>A subject as one segment of a path. An empty name or dots would address another resource, such as the level of all subjects.</summary>
    public static string Segment(string subject) =>
        subject is "" or "." or ".." ? throw new Refusal("A subject's name cannot be empty, or only one or two dots.") : Uri.EscapeDataString(subject);

    public async Task<T> SendAsync<T>(string method, string target, object? body = null) => Read<T>(await CallAsync(method, target, body));

    public Task<T> GetAsync<T>(string target) => SendAsync<T>("GET", target);

    /// <summary>Null if there is no such thing, or if the user may not see it.</summary>
    public async Task<T?> FindAsync<T>(string target)
        where T : class => Found<T>(await CallAsync("GET", target, null));

    /// <summary>The same for a level or a mode, which many users who may see the subjects are refused.</summary>
    public async Task<T?> FindSettingAsync<T>(string target)
        where T : class => Found<T>(await call.Session.Brokers.Refusals.CallAsync(
            $"registry {target}", () => CallAsync("GET", target, null), static response => response.Status == 403));

    private static T? Found<T>(RegistryResponse response)
        where T : class => response.Status is 403 or 404 ? null : Read<T>(response);

    private static T Read<T>(RegistryResponse response)
    {
        try
        {
            return response.Status is >= 200 and < 300
                ? Parse<T>(response)
                : throw new Refusal(Parse<Error>(response).Message ?? throw new JsonException(), StatusOf(response.Status));
        }
        catch (JsonException)
        {
            throw new Refusal($"The schema registry's response, with status {response.Status}, is not in the format of its API.", HttpStatusCode.BadGateway);
        }
    }

    private static T Parse<T>(RegistryResponse response) =>
        JsonSerializer.Deserialize(response.Body.Span, ApiJson.Of<T>(ApiJson.Lenient)) ?? throw new JsonException();

    /// <summary>Never 401, on which the page would end the user's session with the console.</summary>
    private static HttpStatusCode StatusOf(int status) => status switch
    {
        401 or 403 => HttpStatusCode.Forbidden,
        404 or 409 => (HttpStatusCode)status,
        >= 400 and < 500 => HttpStatusCode.BadRequest,
        _ => HttpStatusCode.ServiceUnavailable,
    };

    private Task<RegistryResponse> CallAsync(string method, string target, object? body) =>
        _registry(new(method, target, body is null ? default : ToJson(body)), call.Aborted);

    private static byte[] ToJson(object body) => JsonSerializer.SerializeToUtf8Bytes(body, ApiJson.Of<object>(ApiJson.Lenient));

    internal sealed record Error(string? Message);
}
