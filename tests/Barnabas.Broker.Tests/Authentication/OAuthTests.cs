using Barnabas.Broker.Configuration;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;

namespace Barnabas.Broker.Tests.Authentication;

/// <summary>Logins with the tokens of an identity provider.</summary>
[Slow]
public sealed class OAuthTests : IAsyncLifetime
{
    private const string Own = "listener.name.sasl_plaintext.oauthbearer.";
    private const string Package = "org.apache.kafka.common.security.oauthbearer.";

    private readonly SaslNode _node = new();
    private readonly IdentityProvider _provider;

    public OAuthTests() => _provider = new() { Time = _node.Time };

    public async ValueTask InitializeAsync() => await _node.StartAsync(
        ("sasl.enabled.mechanisms", "OAUTHBEARER"),
        ("sasl.oauthbearer.jwks.endpoint.url", _provider.KeysUrl),
        ("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", "300000"),
        ("sasl.oauthbearer.expected.issuer", IdentityProvider.Issuer),
        ("sasl.oauthbearer.expected.audience", $"other,{IdentityProvider.Audience}"));

    public ValueTask DisposeAsync()
    {
        _provider.Dispose();
        return _node.DisposeAsync();
    }

    [Fact]
    public async Task Only_a_token_with_the_right_signature_issuer_audience_and_times_is_accepted()
    {
        long now = _node.Time.GetUtcNow().ToUnixTimeSeconds();
        string[] good = _provider.Issue("alice").Split('.');
        string none = IdentityProvider.Encode("""{"alg":"none"}""");
        (string Token, string Reason)[] cases =
        [
            (_provider.Issue("alice", static claims => claims["iss"] = "https://other.test"), "sasl.oauthbearer.expected.issuer"),
            (_provider.Issue("alice", static claims => claims.Remove("iss")), "sasl.oauthbearer.expected.issuer"),
            (_provider.Issue("alice", static claims => claims["aud"] = "billing"), "sasl.oauthbearer.expected.audience"),
            (_provider.Issue("alice", static claims => claims.Remove("aud")), "sasl.oauthbearer.expected.audience"),
            (_provider.Issue("alice", claims => claims["exp"] = now - 31), "if a clock is off, set it right or raise sasl.oauthbearer.clock.skew.seconds"),
            (_provider.Issue("alice", claims => claims["nbf"] = now + 900), "is valid from"),
            (_provider.Issue("alice", static claims => claims.Remove("exp")), "no exp claim"),
            (_provider.Issue(" "), "no sub claim"),
            ($"{good[0]}.{_provider.Issue("admin").Split('.')[1]}.{good[2]}", "not signed by a key"),
            ($"{none}.{good[1]}.{good[2]}", "algorithm is 'none'"),
            ($"{none}.{good[1]}.", "not a signed JSON Web Token"),
            ("a.b.c", "not a signed JSON Web Token"),
        ];

        Assert.Equal("User:alice", await _node.LogInAsync(With(string.Join('.', good))));
        foreach (var (token, reason) in cases)
        {
            Assert.Contains(reason, await _node.RefusalAsync(With(token)));
        }
    }

    [Theory]
    [InlineData("true", "", true)]
    [InlineData("false", "", false)]
    [InlineData("true", IdentityProvider.Audience, false)]
    public async Task Any_audience_passes_only_if_that_is_allowed_and_none_is_expected(string allows, string expected, bool passes)
    {
        await using var node = new SaslNode();
        await node.StartAsync(
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ("sasl.oauthbearer.jwks.endpoint.url", _provider.KeysUrl),
            ("sasl.oauthbearer.allow.unverified.issuer", "true"),
            ("sasl.oauthbearer.allow.unverified.audience", allows),
            ("sasl.oauthbearer.expected.audience", expected));
        var login = With(_provider.Issue("alice", static claims => (claims["aud"], claims["iss"]) = ("billing", "https://other.test")));

        Assert.Contains(passes ? "User:alice" : "sasl.oauthbearer.expected.audience", await (passes ? node.LogInAsync(login) : node.RefusalAsync(login)));
    }

    [Fact]
    public async Task Validating_handler_without_keys_stops_the_start()
    {
        await using var node = new SaslNode();

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => node.StartAsync(
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ($"{Own}sasl.jaas.config", $"{Package}OAuthBearerLoginModule required;"),
            ($"{Own}sasl.server.callback.handler.class", $"{Package}OAuthBearerValidatorCallbackHandler")));

        Assert.Contains("sasl.oauthbearer.jwks.endpoint.url", refusal.Message);
    }

    [Theory]
    [InlineData("sasl.oauthbearer.expected.audience", IdentityProvider.Audience)]
    [InlineData("sasl.oauthbearer.expected.issuer", " ")]
    [InlineData("sasl.oauthbearer.allow.unverified.issuer", "false")]
    public async Task Keys_without_an_issuer_stop_the_start(string key, string value)
    {
        await using var node = new SaslNode();

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => node.StartAsync(
            ("sasl.enabled.mechanisms", "OAUTHBEARER"), ("sasl.oauthbearer.jwks.endpoint.url", _provider.KeysUrl), (key, value)));

        Assert.Contains("set sasl.oauthbearer.expected.issuer", refusal.Message);
    }

    [Fact]
    public async Task Missing_audience_is_warned_of()
    {
        await using var node = new SaslNode();

        await node.StartAsync(
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ("sasl.oauthbearer.jwks.endpoint.url", _provider.KeysUrl),
            ("sasl.oauthbearer.expected.issuer", IdentityProvider.Issuer));

        Assert.Matches("WARN .*sasl.oauthbearer.expected.audience", node.Log);
    }

    [Theory]
    [InlineData("")]
    [InlineData("clientId=broker clientSecret=secret")]
    public async Task Entry_that_does_not_ask_for_unsigned_tokens_stops_the_start(string options)
    {
        await using var node = new SaslNode();

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => node.StartAsync(
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ($"{Own}sasl.jaas.config", $"{Package}OAuthBearerLoginModule required {options};")));

        Assert.Contains("nothing checks tokens", refusal.Message);
    }

    [Theory]
    [InlineData("unsecuredValidatorPrincipalClaimName=\"sub\"", null)]
    [InlineData("unsecuredLoginStringClaim_sub=broker", null)]
    [InlineData("", "OAuthBearerUnsecuredValidatorCallbackHandler")]
    public async Task Unsigned_tokens_are_accepted_on_request(string options, string? handler)
    {
        await using var node = new SaslNode();
        await node.StartAsync(
        [
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ($"{Own}sasl.jaas.config", $"{Package}OAuthBearerLoginModule required {options};"),
            .. handler is null ? [] : new[] { ($"{Own}sasl.server.callback.handler.class", Package + handler) },
        ]);
        Dictionary<string, string> client = new()
        {
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "OAUTHBEARER",
            ["sasl.jaas.config"] = $"{Package}OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=alice;",
        };

        Assert.Equal("User:alice", await node.LogInAsync(AdminOptions.FromProperties(client).Sasl!));
    }

    [Fact]
    public async Task New_keys_are_fetched_but_not_for_every_login_and_old_ones_outlast_an_outage()
    {
        string old = _provider.Issue("alice");
        await _node.LogInAsync(With(old));
        _provider.ReplaceKey();
        await _node.RefusalAsync(With(_provider.Issue("alice")));
        Assert.Equal(1, _provider.KeyRequests);

        _node.Time.Skip(300);
        await _node.LogInAsync(With(_provider.Issue("alice")));
        await _node.RefusalAsync(With(old));

        _provider.IsDown = true;
        _node.Time.Skip(3600);
        await _node.LogInAsync(With(_provider.Issue("alice")));
        Assert.Contains("responded with HTTP status 503", _node.Log);
    }

    [Fact]
    public async Task A_client_keeps_its_token_while_it_is_young_or_the_provider_is_down()
    {
        await using AdminClient admin = _node.Admin(Credentials(IdentityProvider.Secret));
        await admin.ListTopicsAsync();
        _node.Broker.Disconnect();
        await admin.ListTopicsAsync();
        Assert.Equal(1, _provider.TokenRequests);

        _provider.IsDown = true;
        _node.Time.Skip(3100);
        await admin.ListTopicsAsync();

        _provider.IsDown = false;
        _node.Time.Skip(501);
        await admin.ListTopicsAsync();
        Assert.Equal(2, _provider.TokenRequests);
    }

    [Fact]
    public async Task A_client_replaces_its_token_in_time_though_its_wall_clock_was_set_back()
    {
        SteppedWallClock clock = new(_node.Time);
        await using AdminClient admin = new(_node.Client(new AdminOptions(), Credentials(IdentityProvider.Secret)) with { Time = clock });
        await admin.ListTopicsAsync();

        clock.Step(TimeSpan.FromDays(-1));
        _node.Time.Skip(3700);
        await admin.ListTopicsAsync();

        Assert.Equal(2, _provider.TokenRequests);
    }

    [Theory]
    [InlineData("""{"keys":[{"kty":"RSA","x5c":[null]}],"keys":1}""")]
    [InlineData("""{"\ud800":1}""")]
    public async Task A_malformed_key_set_leaves_the_old_keys_in_use(string keySet)
    {
        await _node.LogInAsync(With(_provider.Issue("alice")));
        _provider.KeySet = keySet;
        _node.Time.Skip(3600);

        Assert.Equal("User:alice", await _node.LogInAsync(With(_provider.Issue("alice"))));
        Assert.Contains("holds no key set", _node.Log);
    }

    [Fact]
    public async Task A_client_without_a_token_says_why()
    {
        Assert.Contains("(invalid_client): check sasl.oauthbearer.client.credentials.client.id", await _node.RefusalAsync(Credentials("not-hunter2")));
        var failing = SaslOptions.OAuthBearer(static _ => throw new InvalidOperationException("The vault is sealed."));
        Assert.Contains("The vault is sealed.", await TimeoutAsync(failing));
        _provider.IsDown = true;
        Assert.Contains($"sasl.oauthbearer.token.endpoint.url ({_provider.TokenUrl})", await TimeoutAsync(Credentials(IdentityProvider.Secret)));

        async Task<string> TimeoutAsync(SaslOptions login)
        {
            await using AdminClient admin = new(_node.Client(new AdminOptions { RequestTimeoutMs = 3000, DefaultApiTimeoutMs = 3000 }, login));
            return (await Assert.ThrowsAsync<KafkaTimeoutException>(() => admin.ListTopicsAsync())).Message;
        }
    }

    [Fact]
    public async Task The_first_request_for_a_token_is_retried_and_every_request_names_the_product()
    {
        List<string?> agents = [];
        _provider.OnRequest = request =>
        {
            agents.Add(request.UserAgent);
            _provider.IsDown = agents.Count < 3;
            return Task.CompletedTask;
        };

        Assert.Equal("User:billing", await _node.LogInAsync(Credentials(IdentityProvider.Secret)));
        Assert.Equal(1, _provider.KeyRequests);
        Assert.All(agents, static agent => Assert.Matches(@"^Barnabas/\d+\.\d+\S*$", agent));
    }

    [Fact]
    public async Task A_renewal_that_hangs_holds_up_no_login_with_a_valid_token()
    {
        TaskCompletionSource<OAuthToken> renewal = new();
        int requests = 0;
        await using AdminClient admin = _node.Admin(SaslOptions.OAuthBearer(_ => Interlocked.Increment(ref requests) > 1
            ? renewal.Task
            : Task.FromResult(new OAuthToken(_provider.Issue("alice"), _node.Time.GetUtcNow().AddHours(1)))));
        await admin.ListTopicsAsync();

        _node.Time.Skip(3000);
        for (int login = 0; login < 2; login++)
        {
            _node.Broker.Disconnect();
            await admin.ListTopicsAsync().WaitAsync(TimeSpan.FromSeconds(20));
        }

        await Poll.UntilAsync("one renewal has begun", TimeSpan.FromSeconds(20), () => Volatile.Read(ref requests) == 2);
    }

    [Fact]
    public async Task A_token_can_come_from_a_file()
    {
        string file = Path.Combine(_node.Directory, "token");
        File.WriteAllText(file, $"{_provider.Issue("pod")}\n");
        Dictionary<string, string> properties = new() { ["security.protocol"] = "SASL_PLAINTEXT", ["sasl.mechanism"] = "OAUTHBEARER", ["sasl.oauthbearer.token.endpoint.url"] = $"file:{file}" };

        Assert.Equal("User:pod", await _node.LogInAsync(AdminOptions.FromProperties(properties).Sasl!));
    }

    private static SaslOptions With(string token) => SaslOptions.OAuthBearer(_ => Task.FromResult(new OAuthToken(token, DateTimeOffset.MaxValue)));

    private SaslOptions Credentials(string secret) => SaslOptions.OAuthClientCredentials(new(_provider.TokenUrl), "billing", secret, "kafka");
}
