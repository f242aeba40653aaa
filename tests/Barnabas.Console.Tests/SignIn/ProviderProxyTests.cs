using Barnabas.Broker.Configuration;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.SignIn;

namespace Barnabas.WebConsole.Tests.SignIn;

public sealed class ProviderProxyTests
{
    [Fact]
    public async Task A_provider_on_loopback_is_called_directly()
    {
        using var proxy = new CompanyProxy();
        using var provider = new IdentityProvider();

        await CallAsync(provider.KeysUrl);

        Assert.Equal(1, provider.KeyRequests);
        Assert.Empty(proxy.Requests);
    }

    [Fact]
    public async Task An_error_names_the_proxy_without_its_password()
    {
        using var proxy = new CompanyProxy();

        var refusal = await Assert.ThrowsAsync<Refusal>(() => CallAsync("https://provider.invalid"));

        proxy.AssertIsNamedIn(refusal.Message);
    }

    private static async Task CallAsync(string issuer)
    {
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["barnabas.console.oidc.issuer"] = issuer,
            ["barnabas.console.oidc.client.id"] = "console",
            ["barnabas.console.public.url"] = "https://console.invalid",
        });
        using var http = new HttpClient(new ProviderChannel(new OidcSettings(configuration), TimeProvider.System));
        await http.GetStringAsync(issuer);
    }
}
