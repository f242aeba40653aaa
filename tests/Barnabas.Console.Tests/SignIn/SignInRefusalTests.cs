using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Broker.Configuration;
using Barnabas.WebConsole.SignIn;

namespace Barnabas.WebConsole.Tests.SignIn;

public sealed class SignInRefusalTests
{
    private const string UnknownState = "The state of this sign-in is unknown";

    [Fact]
    public async Task A_state_counts_only_unchanged_and_in_the_browser_that_began()
    {
        await using var bench = await SignInBench.StartAsync();
        string callback = await bench.AuthorizeAsync();

        Assert.Contains(UnknownState, await bench.RefusalOfAsync(callback.Replace("state=", "state=AAAA")));
        Assert.Contains(UnknownState, await bench.RefusalOfAsync(callback.Split("&state=")[0]));
        using var otherBrowser = new HttpClient(new HttpClientHandler { UseProxy = false });
        using var elsewhere = await otherBrowser.GetAsync(callback);
        Assert.Contains(UnknownState, await elsewhere.Content.ReadAsStringAsync());
        Assert.DoesNotContain("/token", bench.Provider.Requests);

        await bench.SignInAsync(callback);
    }

    [Fact]
    public async Task A_code_works_once_and_only_in_its_own_sign_in()
    {
        await using var bench = await SignInBench.StartAsync();
        string used = await bench.AuthorizeAsync();
        await bench.SignInAsync(used);
        await bench.Site.CallAsync("DELETE session");

        Assert.Contains(UnknownState, await bench.RefusalOfAsync(used));
        Assert.Contains("invalid_grant", await bench.RefusalOfAsync(WithCodeOf(used, await bench.AuthorizeAsync())));
        Assert.Contains("invalid_grant", await bench.RefusalOfAsync(WithCodeOf(await bench.AuthorizeAsync("admin"), await bench.AuthorizeAsync())));

        static string WithCodeOf(string source, string callback) => $"{source.Split('&')[0]}&{callback.Split('&')[1]}";
    }

    [Fact]
    public async Task An_id_token_must_be_for_this_sign_in()
    {
        await using var bench = await SignInBench.StartAsync();
        long now = bench.Time.GetUtcNow().ToUnixTimeSeconds();
        (string Claim, JsonNode? Value, string Words)[] faults =
        [
            ("nonce", "another", "nonce does not belong"),
            ("nonce", null, "nonce does not belong"),
            ("iss", "https://other.invalid", "another issuer"),
            ("aud", "another", "audience is not console"),
            ("exp", now - 3600, "Correct the clock"),
            ("nbf", now + 500, "Correct the clock"),
        ];
        foreach (var (claim, value, words) in faults)
        {
            bench.Provider.ChangeIdToken = claims => Set(claims, claim, value);
            Assert.Contains(words, await bench.RefusalOfAsync());
        }

        bench.Provider.ChangeIdToken = null;
        Assert.Contains("another issuer", await bench.RefusalOfAsync($"{await bench.AuthorizeAsync()}&iss=https://other.invalid"));
        bench.Provider.ChangeResponse = tokens => tokens["id_token"] = $"{IdentityProvider.Encode("""{"alg":"none"}""")}.{Part(tokens["id_token"], 1)}.";
        Assert.Contains("not signed", await bench.RefusalOfAsync());
        bench.Provider.ChangeResponse = tokens => tokens["id_token"] = $"{Part(tokens["id_token"], 0)}.{Part(tokens["id_token"], 1)}.{Part(tokens["access_token"], 2)}";
        Assert.Contains("not signed", await bench.RefusalOfAsync());

        static string Part(JsonNode? token, int index) => ((string)token!).Split('.')[index];
    }

    [Fact]
    public async Task A_provider_that_promises_to_name_itself_in_each_response_must_do_so()
    {
        await using var bench = await SignInBench.StartAsync();
        bench.Provider.ChangeMetadata = static metadata => metadata["authorization_response_iss_parameter_supported"] = true;
        string callback = await bench.AuthorizeAsync();

        Assert.Contains("lacks the parameter iss", await bench.RefusalOfAsync(callback));
        Assert.DoesNotContain("/token", bench.Provider.Requests);
        await bench.SignInAsync($"{callback}&iss={bench.Provider.Issuer}");
    }

    [Fact]
    public async Task Sign_ins_beyond_the_limit_take_turns()
    {
        await using var bench = await SignInBench.StartAsync();
        await bench.BeginAsync();
        bench.Provider.Requests.Clear();
        var release = new TaskCompletionSource();
        bench.Provider.Delay = release.Task;
        Task<string>[] begun = [.. Enumerable.Range(0, ProviderSignIn.MaxStepsAtOnce + 4).Select(_ => bench.BeginAsync())];
        await Wait.UntilAsync(() => Task.FromResult(bench.Provider.Requests.Count >= ProviderSignIn.MaxStepsAtOnce));
        await bench.Site.CallAsync("GET session");
        Assert.Equal(ProviderSignIn.MaxStepsAtOnce, bench.Provider.Requests.Count);

        release.SetResult();

        Assert.All(await Task.WhenAll(begun), url => Assert.StartsWith(bench.Provider.Issuer, url));
    }

    [Fact]
    public async Task An_access_token_that_the_listener_refuses_is_explained()
    {
        await using var bench = await SignInBench.StartAsync();
        (string Claim, JsonNode? Value, string Words)[] faults =
        [
            ("aud", "account", "audience 'account' is not in the broker's sasl.oauthbearer.expected.audience"),
            ("iss", "https://other.invalid", "sasl.oauthbearer.expected.issuer"),
            ("iat", bench.Time.GetUtcNow().ToUnixTimeSeconds() + 500, "sasl.oauthbearer.clock.skew.seconds"),
            ("sub", null, "no sub claim"),
        ];
        foreach (var (claim, value, words) in faults)
        {
            bench.Provider.ChangeAccessToken = claims => Set(claims, claim, value);
            Assert.Contains(words, await bench.RefusalOfAsync());
        }

        bench.Provider.ChangeResponse = static tokens => tokens["access_token"] = "opaque";
        Assert.Contains("opaque access token", await bench.RefusalOfAsync());
    }

    [Fact]
    public async Task A_sign_in_returns_only_to_the_console()
    {
        await using var bench = await SignInBench.StartAsync();
        var site = bench.Site;
        foreach (string address in (string[])["https://other.invalid/", "//other.invalid/", $"{site.Url}@other.invalid/", $"{site.Url}/other/", ""])
        {
            var refusal = await site.CallAsync("POST session/oidc", new { address }, HttpStatusCode.BadRequest);
            Assert.Contains("barnabas.console.public.url", (string?)refusal["error"]);
        }

        using var foreign = new HttpRequestMessage(HttpMethod.Post, $"{site.Url}/api/session/oidc")
        {
            Headers = { { "Sec-Fetch-Site", "cross-site" } },
            Content = JsonContent.Create(new { address = $"{site.Url}/" }),
        };
        Assert.Equal(HttpStatusCode.Forbidden, (await site.Http.SendAsync(foreign)).StatusCode);
        Assert.Empty(bench.Provider.Requests);

        await bench.SignInAsync($"{await bench.AuthorizeAsync()}&ReturnUrl={site.Url}/other&redirect_uri={site.Url}/other");
    }

    [Fact]
    public async Task The_providers_error_is_shown_as_text()
    {
        await using var bench = await SignInBench.StartAsync(("barnabas.console.oidc.client.secret", "mistyped"));

        Assert.Contains("invalid_client. Check barnabas.console.oidc.client.id and barnabas.console.oidc.client.secret", await bench.RefusalOfAsync());
        string denied = (await bench.AuthorizeAsync()).Replace("?code=", "?error=access_denied&error_description=<b>no</b>&other=");
        Assert.Contains("access_denied (&lt;b&gt;no&lt;/b&gt;)", await bench.RefusalOfAsync(denied));
        string unknown = (await bench.AuthorizeAsync()).Replace("?code=", "?error=invalid_request&error_description=Authentication+failed.&other=");
        Assert.Contains("Check barnabas.console.oidc.client.id", await bench.RefusalOfAsync(unknown));
    }

    [Fact]
    public async Task A_provider_must_be_the_configured_one_and_name_usable_endpoints()
    {
        await using var bench = await SignInBench.StartAsync();
        (string Field, string? Value, string Words)[] faults =
        [
            ("issuer", $"{bench.Provider.Issuer}/", "The two must be equal"),
            ("authorization_endpoint", "javascript:void(0)", "no https:// URL"),
            ("token_endpoint", "http://other.invalid/token", "no https:// URL"),
            ("token_endpoint", null, "no https:// URL"),
            ("padding", new string('x', 200_000), "cannot reach"),
        ];
        foreach (var (field, value, words) in faults)
        {
            bench.Provider.ChangeMetadata = metadata => Set(metadata, field, value);
            Assert.Contains(words, await bench.BeginAsync(HttpStatusCode.BadGateway));
        }
    }

    [Fact]
    [Slow]
    public async Task A_provider_that_hangs_holds_up_neither_the_start_nor_passwords()
    {
        await using var bench = await SignInBench.StartAsync();
        Assert.Empty(bench.Provider.Requests);
        var recovery = new TaskCompletionSource();
        bench.Provider.Delay = recovery.Task;
        Task<string>[] waiting = [.. Enumerable.Range(0, ProviderSignIn.MaxStepsAtOnce).Select(_ => bench.BeginAsync(HttpStatusCode.BadGateway))];
        await Wait.UntilAsync(() => Task.FromResult(bench.Provider.Requests.Count == waiting.Length));

        Assert.Contains("Too many sign-ins", await bench.BeginAsync(HttpStatusCode.ServiceUnavailable));
        Assert.Equal("alice", (string?)(await bench.Site.CallAsync("POST session", new { user = "alice", password = "alice-secret" }))["user"]);
        Assert.All(await Task.WhenAll(waiting), error => Assert.Contains($"cannot reach the identity provider at {bench.Provider.Issuer}", error));

        recovery.SetResult();
        await bench.SignInAsync();
    }

    [Fact]
    public async Task A_cluster_without_a_listener_for_tokens_says_so()
    {
        await using var bench = await SignInBench.StartAsync(("sasl.enabled.mechanisms", "PLAIN"));

        Assert.Contains("Add OAUTHBEARER", await bench.BeginAsync(HttpStatusCode.Forbidden));
    }

    [Theory]
    [InlineData("oidc.issuer", "", "also needs barnabas.console.oidc.issuer")]
    [InlineData("oidc.client.id", "", "also needs barnabas.console.oidc.client.id")]
    [InlineData("public.url", "", "also needs barnabas.console.public.url")]
    [InlineData("oidc.issuer", "http://login.invalid", "barnabas.console.oidc.issuer must begin with https://")]
    [InlineData("public.url", "console.invalid", "barnabas.console.public.url must begin with https://")]
    [InlineData("public.url", "https://console.invalid/#/topics", "no user, query or fragment")]
    public void A_mistake_in_the_keys_stops_the_start(string key, string value, string words)
    {
        Dictionary<string, string> settings = new()
        {
            ["node.id"] = "1",
            ["barnabas.console.oidc.issuer"] = "https://login.invalid",
            ["barnabas.console.oidc.client.id"] = "console",
            ["barnabas.console.public.url"] = "https://console.invalid",
            [$"barnabas.console.{key}"] = value,
        };

        Assert.Contains(words, Assert.Throws<ConfigurationException>(() => BrokerConfiguration.Parse(settings)).Message);
    }

    private static void Set(JsonObject members, string name, JsonNode? value)
    {
        members.Remove(name);
        if (value is not null)
        {
            members[name] = value;
        }
    }
}
