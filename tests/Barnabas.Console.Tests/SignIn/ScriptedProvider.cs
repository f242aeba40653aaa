using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;

namespace Barnabas.WebConsole.Tests.SignIn;

/// <summary>An OpenID Connect provider on loopback whose responses a test can spoil. Its tokens last ten minutes, and its refresh tokens work once.</summary>
internal sealed class ScriptedProvider : IDisposable
{
    public const string ClientId = "console";

    private readonly HttpListener _listener = new();
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<string, (string User, NameValueCollection Request)> _grants = [];

    public ScriptedProvider(TimeProvider time)
    {
        _time = time;
        _listener.Prefixes.Add($"{Issuer}/");
        _listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public string Issuer { get; } = $"http://127.0.0.1:{Ports.Next()}";

    public IdentityProvider Signer { get; } = new();

    /// <summary>Every code and token that has been issued.</summary>
    public ConcurrentQueue<string> Secrets { get; } = [];

    /// <summary>The paths that have been requested.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Responses wait for it.</summary>
    public Task Delay { get; set; } = Task.CompletedTask;

    public bool IsDown { get; set; }

    public Action<JsonObject>? ChangeMetadata { get; set; }

    public Action<JsonObject>? ChangeIdToken { get; set; }

    public Action<JsonObject>? ChangeAccessToken { get; set; }

    public Action<JsonObject>? ChangeResponse { get; set; }

    /// <summary>Gets the scopes of a refresh, which may be null.</summary>
    public Predicate<string?> AcceptsRefresh { get; set; } = static _ => true;

    /// <summary>Returns the URL to which a browser would be sent back once the user has agreed.</summary>
    public string Authorize(string url, string user)
    {
        Assert.StartsWith($"{Issuer}/authorize?", url);
        var request = HttpUtility.ParseQueryString(new Uri(url).Query);
        Assert.Equal(("code", "S256", "openid kafka"), (request["response_type"], request["code_challenge_method"], request["scope"]));
        return $"{request["redirect_uri"]}?code={NewGrant(user, request)}&state={request["state"]}";
    }

    public void RevokeAll() => _grants.Clear();

    public void Dispose()
    {
        _listener.Close();
        Signer.Dispose();
    }

    private static (int, JsonObject) Refuse(string error) => (400, new() { ["error"] = error });

    private string NewGrant(string user, NameValueCollection request)
    {
        string secret = RandomNumberGenerator.GetHexString(32);
        _grants[secret] = (user, request);
        Secrets.Enqueue(secret);
        return secret;
    }

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            _ = RespondAsync(await _listener.GetContextAsync());
        }
    }

    private async Task RespondAsync(HttpListenerContext context)
    {
        var form = HttpUtility.ParseQueryString(await new StreamReader(context.Request.InputStream).ReadToEndAsync());
        Requests.Enqueue(context.Request.RawUrl!);
        await Delay;
        (context.Response.StatusCode, var body) = IsDown ? (503, []) : context.Request.RawUrl == "/token" ? Redeem(form) : Describe();
        context.Response.ContentType = "application/json";
        context.Response.Close(Encoding.UTF8.GetBytes(body.ToJsonString()), willBlock: false);
    }

    private (int, JsonObject) Describe()
    {
        JsonObject metadata = new()
        {
            ["issuer"] = Issuer,
            ["authorization_endpoint"] = $"{Issuer}/authorize",
            ["token_endpoint"] = $"{Issuer}/token",
            ["jwks_uri"] = Signer.KeysUrl,
        };
        ChangeMetadata?.Invoke(metadata);
        return (200, metadata);
    }

    private (int, JsonObject) Redeem(NameValueCollection form)
    {
        if (form["client_id"] != ClientId || form["client_secret"] is not (null or IdentityProvider.Secret))
        {
            return Refuse("invalid_client");
        }

        if (form["grant_type"] == "refresh_token" && !AcceptsRefresh(form["scope"]))
        {
            return Refuse("invalid_request");
        }

        if (!_grants.TryRemove(form["code"] ?? form["refresh_token"]!, out var grant))
        {
            return Refuse("invalid_grant");
        }

        string challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"] ?? "")));
        if (form["grant_type"] != "refresh_token" && (challenge != grant.Request["code_challenge"] || form["redirect_uri"] != grant.Request["redirect_uri"]))
        {
            return Refuse("invalid_grant");
        }

        JsonObject response = new()
        {
            ["token_type"] = "Bearer",
            ["access_token"] = Sign(grant.User, ChangeAccessToken),
            ["refresh_token"] = NewGrant(grant.User, grant.Request),
            ["id_token"] = Sign(grant.User, claims =>
            {
                claims["aud"] = ClientId;
                claims["nonce"] = grant.Request["nonce"];
                ChangeIdToken?.Invoke(claims);
            }),
        };
        ChangeResponse?.Invoke(response);
        return (200, response);
    }

    private string Sign(string user, Action<JsonObject>? change)
    {
        string token = Signer.Issue(user, claims =>
        {
            claims["iss"] = Issuer;
            claims["exp"] = _time.GetUtcNow().AddMinutes(10).ToUnixTimeSeconds();
            change?.Invoke(claims);
        });
        Secrets.Enqueue(token.Split('.')[2]);
        return token;
    }
}
