using System.Net;
using System.Text.Json.Nodes;

namespace Barnabas.WebConsole.Tests.SignIn;

public sealed class TokenSessionTests
{
    private static readonly TimeSpan MostOfALifetime = TimeSpan.FromMinutes(6);

    [Fact]
    public async Task The_user_is_the_principal_that_the_listener_finds_in_the_access_token()
    {
        await using var bench = await SignInBench.StartAsync(("sasl.oauthbearer.sub.claim.name", "login"), ("barnabas.console.oidc.client.secret", ""));
        await bench.Site.Cluster.CreateTopicAsync("orders");
        await bench.Site.Cluster.CreateTopicAsync("salaries");
        bench.Provider.ChangeAccessToken = static claims => claims["login"] = "alice";

        await bench.SignInAsync(await bench.AuthorizeAsync("admin"));

        Assert.Equal("alice", (string?)(await bench.Site.CallAsync("GET session"))["user"]);
        Assert.DoesNotContain("salaries", (await bench.Site.CallAsync("GET topics")).ToJsonString());
        await bench.Site.CallAsync("DELETE topic?topic=salaries", null, HttpStatusCode.Forbidden);
        await bench.Site.CallAsync("DELETE topic?topic=orders");
        Assert.Contains("\"User:alice\" at 127.0.0.1 (console) called \"DELETE /api/topic\"", bench.Log.Texts);
    }

    [Fact]
    public async Task Behind_a_proxy_the_public_url_decides_the_redirects_and_the_cookies()
    {
        const string Public = "https://console.invalid/kafka/";
        await using var bench = await SignInBench.StartAsync(("barnabas.console.public.url", Public.TrimEnd('/')));
        using var proxy = new HttpClient(new HttpClientHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
        proxy.DefaultRequestHeaders.Host = "console.invalid";

        using var begun = await proxy.PostAsJsonAsync($"{bench.Site.Url}/api/session/oidc", new { address = Public });
        string[] cookies = [.. begun.Headers.GetValues("Set-Cookie")];
        Assert.All(cookies, static cookie => Assert.EndsWith("; path=/kafka/oidc/callback; secure; samesite=lax; httponly", cookie));
        string callback = bench.Provider.Authorize((string)(await begun.Content.ReadFromJsonAsync<JsonNode>())!["url"]!, "alice");
        Assert.StartsWith($"{Public}oidc/callback?", callback);

        proxy.DefaultRequestHeaders.Add("Cookie", string.Join("; ", cookies.Select(static cookie => cookie.Split(';')[0])));
        using var finished = await proxy.GetAsync(callback.Replace(Public, $"{bench.Site.Url}/"));
        Assert.Equal(Public, finished.Headers.Location?.AbsoluteUri);
        Assert.Contains(finished.Headers.GetValues("Set-Cookie"), static cookie => cookie.EndsWith("; secure; samesite=strict; httponly", StringComparison.Ordinal));
        Assert.DoesNotContain(bench.Provider.Secrets, finished.Headers.ToString().Contains);

        // Even with copies of the cookies.
        using var replayed = await proxy.GetAsync(callback.Replace(Public, $"{bench.Site.Url}/"));
        Assert.Equal(HttpStatusCode.Forbidden, replayed.StatusCode);
    }

    [Fact]
    public async Task A_session_outlasts_its_tokens_and_the_providers_key()
    {
        await using var bench = await SignInBench.StartAsync();
        await bench.SignInAsync();

        // The sign-in starts requests, which the jump of the clock would time out.
        await bench.Site.CallAsync("GET topics");
        bench.Provider.Signer.ReplaceKey();

        bench.Time.Advance(MostOfALifetime);
        await bench.Log.LineAsync("has refreshed the token of User:alice");
        bench.Time.Advance(MostOfALifetime);

        // The first jump makes background requests due, and the second may time one out. Its connection then backs off.
        await Wait.UntilAsync(async () =>
        {
            using var response = await bench.Site.OpenAsync("GET topics");
            return response.StatusCode != HttpStatusCode.ServiceUnavailable;
        });
        await bench.Site.CallAsync("GET topics");
        await bench.SignInAsync();
    }

    [Theory]
    [InlineData(null, "openid kafka")]
    [InlineData("kafka", "kafka")]
    [InlineData("kafka", null)]
    public async Task A_token_is_refreshed_whether_the_provider_needs_the_granted_scopes_or_refuses_them(string? granted, string? accepted)
    {
        await using var bench = await SignInBench.StartAsync();
        bench.Provider.ChangeResponse = granted is null ? null : tokens => tokens["scope"] = granted;
        bench.Provider.AcceptsRefresh = scopes => scopes == accepted;
        await bench.SignInAsync();

        bench.Time.Advance(MostOfALifetime);

        await bench.Log.LineAsync("has refreshed the token of User:alice");
    }

    [Theory]
    [InlineData("signs out")]
    [InlineData("is revoked")]
    [InlineData("becomes another user")]
    [InlineData("has no refresh token")]
    [InlineData("loses the provider")]
    public async Task The_session_and_its_connections_end_when_the_user(string happening)
    {
        await using var bench = await SignInBench.StartAsync();
        await bench.Site.Cluster.CreateTopicAsync("orders");
        bench.Provider.ChangeResponse = happening == "has no refresh token" ? static tokens => tokens.Remove("refresh_token") : null;
        double others = bench.Connections;
        await bench.SignInAsync();
        await bench.Site.CallAsync("GET topics");
        Assert.True(bench.Connections > others);

        switch (happening)
        {
            case "signs out":
                await bench.Site.CallAsync("DELETE session");
                break;
            case "is revoked":
                bench.Provider.RevokeAll();
                bench.Time.Advance(MostOfALifetime);
                await bench.Log.LineAsync("refused the refresh with invalid_grant");
                break;
            case "becomes another user":
                bench.Provider.ChangeAccessToken = static claims => claims["sub"] = "admin";
                bench.Time.Advance(MostOfALifetime);
                await bench.Log.LineAsync("the new token names admin");
                break;
            default:
                bench.Provider.IsDown = true;
                bench.Time.Advance(MostOfALifetime);
                await bench.Log.LineAsync(happening == "loses the provider" ? "HTTP status 503" : "has issued no refresh token");
                await bench.Site.CallAsync("GET topics");
                bench.Time.Advance(MostOfALifetime);
                break;
        }

        await Wait.UntilAsync(() => Task.FromResult(bench.Connections <= others), () => bench.Time.Advance(TimeSpan.FromSeconds(1)), mostMoves: 5);
        await bench.Site.CallAsync("GET topics", null, HttpStatusCode.Unauthorized);
    }
}
