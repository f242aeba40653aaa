using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;

namespace Barnabas.Network.Tests.Sasl;

public sealed class ProviderProxyTests
{
    [Fact]
    public async Task A_provider_on_loopback_is_called_directly()
    {
        using var proxy = new CompanyProxy();
        using var provider = new IdentityProvider();

        await new ProviderEndpoint(SettingsOf(provider.KeysUrl), "url").GetAsync(default);

        Assert.Equal(1, provider.KeyRequests);
        Assert.Empty(proxy.Requests);
    }

    [Theory]
    [InlineData("http://provider.invalid/", 503)]
    [InlineData("http://provider.invalid/", 403)]
    [InlineData("https://provider.invalid/", 407)]
    public async Task Errors_for_keys_and_tokens_name_the_proxy_without_its_password(string url, int status)
    {
        using var proxy = new CompanyProxy { Response = (status, "") };
        SaslSettings settings = SettingsOf(url);
        var endpoint = new ProviderEndpoint(settings, "url");
        var grant = new ClientCredentialsGrant(settings, endpoint);

        proxy.AssertIsNamedIn($"{await Record.ExceptionAsync(() => endpoint.GetAsync(default))}");
        proxy.AssertIsNamedIn($"{await Record.ExceptionAsync(() => grant.RequestAsync(default))}");
    }

    private static SaslSettings SettingsOf(string url) => new()
    {
        Mechanism = SaslMechanisms.OAuthBearer,
        MechanismKey = "sasl.mechanism",
        Jaas = new JaasEntry("module", new Dictionary<string, string>(), "the entry"),
        Values = key => key == "url" ? url : "60000",
        Properties = new(JavaOptions.Parse("")),
        Time = TimeProvider.System,
    };
}
