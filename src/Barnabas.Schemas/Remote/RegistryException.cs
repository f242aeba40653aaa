using System.Text.Json;
using Barnabas.Proxies;
using Barnabas.Schemas.Rest;

namespace Barnabas.Schemas.Remote;

/// <summary>A registry has refused a call, or cannot be reached.</summary>
internal sealed class RegistryException(int status, int errorCode, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The HTTP status.</summary>
    public int Status { get; } = status;

    /// <summary>The API's <c>error_code</c>, such as 40403. 0 if the response had none, and so came from a proxy or some other server.</summary>
    public int ErrorCode { get; } = errorCode;

    public bool IsRetriable => IsRetriableStatus(Status);

    /// <summary>Whether the registry itself says that the subject, the version or the schema does not exist.</summary>
    public bool IsNotFound => ErrorCode is 40401 or 40402 or 40403;

    /// <summary>Whether the fault lies with the schema or its id, and not with the registry, the way to it or the credentials.</summary>
    public bool IsAboutSchema => IsNotFound || (ErrorCode != 0 && Status is 409 or 413 or 422);

    /// <summary>Whether the subject lacks this text, or refuses it because it is incompatible or the subject is read-only.</summary>
    public bool IsAboutText => ErrorCode is 40403 or 409 or 40901 or 42205;

    public static bool IsRetriableStatus(int status) => status is 408 or 429 or 500 or 502 or 503 or 504;

    public static RegistryException From(RegistryResponse response)
    {
        var advice = response.Status switch
        {
            401 or 403 => "Check the credentials (basic.auth.user.info or bearer.auth.token) and their ACLs.",
            _ => $"Check that {RegistrySettings.UrlKey} is the URL of a schema registry.",
        };
        try
        {
            using var body = JsonDocument.Parse(response.Body);
            return body.RootElement is { ValueKind: JsonValueKind.Object } error
                && error.TryGetProperty("error_code", out var code) && code.ValueKind == JsonValueKind.Number && code.TryGetInt32(out var number)
                && error.TryGetProperty("message", out var message) && message.ValueKind == JsonValueKind.String
                ? new RegistryException(response.Status, number, message.GetString()!)
                : new RegistryException(response.Status, 0, Foreign());
        }
        catch (JsonException e)
        {
            return new RegistryException(response.Status, 0, Foreign(), e);
        }

        string Foreign() =>
            $"The schema registry responded with the HTTP status {response.Status}. {advice}{ProxyRule.AdviceFor(response.Url)}";
    }
}
