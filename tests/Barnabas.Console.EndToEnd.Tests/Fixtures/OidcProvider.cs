using System.Diagnostics;
using System.Text.Json.Nodes;
using Barnabas.Tests.Processes;

namespace Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

/// <summary>A certified OpenID Connect provider, npm's <c>oidc-provider</c>, as provider.mjs sets it up.</summary>
internal sealed class OidcProvider(Process process, int port) : IDisposable
{
    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });

    public string Issuer => $"http://127.0.0.1:{port}";

    public static async Task<OidcProvider> StartAsync(string redirectUri)
    {
        string package = Machine.InCheckout("artifacts/npm/oidc-provider/node_modules/oidc-provider");
        Assert.SkipUnless(Directory.Exists(package) && Tool.OnPath("node"), "oidc-provider is not installed");
        int port = Ports.Next();
        string script = Machine.InCheckout("tests/Barnabas.Console.EndToEnd.Tests/Fixtures/provider.mjs");
        var process = Process.Start(Tool.Describe("node", [script, package, $"{port}", redirectUri], null))!;
        var errors = process.StandardError.ReadToEndAsync();
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line == "ready")
            {
                _ = process.StandardOutput.ReadToEndAsync();
                return new OidcProvider(process, port);
            }
        }

        throw new InvalidOperationException($"oidc-provider did not start: {await errors}");
    }

    /// <summary>Returns the token endpoint's responses so far.</summary>
    public async Task<JsonNode[]> ChangeAsync(object changes)
    {
        using var response = await _http.PostAsJsonAsync($"{Issuer}/test", changes);
        return (await response.Content.ReadFromJsonAsync<JsonNode[]>())!;
    }

    public void Dispose()
    {
        _http.Dispose();
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
