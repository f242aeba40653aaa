using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.Tests;

/// <summary>An OAuth identity provider on loopback. It publishes one key, and issues a token to any client id that comes with <see cref="Secret"/>.</summary>
public sealed class IdentityProvider : IDisposable
{
    public const string Issuer = "https://issuer.test";
    public const string Audience = "kafka";
    public const string Secret = "client-hunter2";

    private readonly HttpListener _listener = new();
    private readonly string _root = $"http://127.0.0.1:{Ports.Next()}/";
    private volatile ECDsa _key = NewKey();
    private int _keyRequests;
    private int _tokenRequests;

    public IdentityProvider()
    {
        _listener.Prefixes.Add(_root);
        _listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public bool IsDown { get; set; }

    /// <summary>Runs before each response, and may delay it.</summary>
    public Func<HttpListenerRequest, Task> OnRequest { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Served instead of the real keys, unless null.</summary>
    public string? KeySet { get; set; }

    public string KeysUrl => $"{_root}keys";

    public string TokenUrl => $"{_root}token";

    public int KeyRequests => _keyRequests;

    public int TokenRequests => _tokenRequests;

    private string KeyId => Convert.ToHexString(_key.ExportParameters(false).Q.X!)[..8];

    public static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    public void ReplaceKey() => _key = NewKey();

    /// <summary>Signs a token that is valid for an hour.</summary>
    public string Issue(string subject, Action<JsonObject>? change = null)
    {
        long now = Time.GetUtcNow().ToUnixTimeSeconds();
        JsonObject claims = new() { ["sub"] = subject, ["iss"] = Issuer, ["aud"] = Audience, ["iat"] = now, ["exp"] = now + 3600 };
        change?.Invoke(claims);
        string content = $"{Encode($$"""{"alg":"ES256","kid":"{{KeyId}}"}""")}.{Encode(claims.ToJsonString())}";
        return $"{content}.{Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256))}";
    }

    public void Dispose() => _listener.Close();

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            HttpListenerContext context = await _listener.GetContextAsync();
            string form = await new StreamReader(context.Request.InputStream).ReadToEndAsync();
            await OnRequest(context.Request);
            (context.Response.StatusCode, string body) = IsDown ? (503, "") : context.Request.RawUrl == "/keys" ? Keys() : Token(context.Request.Headers["Authorization"], form);
            context.Response.ContentType = "application/json";
            context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
        }
    }

    private (int, string) Keys()
    {
        Interlocked.Increment(ref _keyRequests);
        ECPoint point = _key.ExportParameters(false).Q;
        return (200, KeySet ?? $$"""{"keys":[{"kty":"EC","crv":"P-256","use":"sig","kid":"{{KeyId}}","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}]}""");
    }

    private (int, string) Token(string? authorization, string form)
    {
        Interlocked.Increment(ref _tokenRequests);
        return authorization?.Split(' ') is ["Basic", var basic]
            && Encoding.UTF8.GetString(Convert.FromBase64String(basic)).Split(':') is [var client, Secret]
            && form.Split('&').Contains("grant_type=client_credentials")
                ? (200, $$"""{"access_token":"{{Issue(client)}}","token_type":"Bearer","expires_in":3600}""")
                : (401, """{"error":"invalid_client"}""");
    }
}
