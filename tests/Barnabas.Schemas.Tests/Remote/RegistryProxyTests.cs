using System.Net;
using Barnabas.Proxies;
using Barnabas.Schemas.Remote;

namespace Barnabas.Schemas.Tests.Remote;

/// <summary>One of the tests replaces the proxy of the whole process.</summary>
[Collection<Alone>]
public sealed class RegistryProxyTests
{
    private const string Version = """{"subject":"orders-value","id":7,"version":1,"schema":"x"}""";

    [Theory]
    [InlineData("localhost")]
    [InlineData("127.0.0.1")]
    public async Task A_registry_on_loopback_is_called_directly(string host)
    {
        using var proxy = new CompanyProxy();
        string url = $"http://{host}:{Ports.Next()}/";
        using HttpListener registry = new() { Prefixes = { url } };
        registry.Start();

        Task call = CallAsync(url);
        Task<HttpListenerContext> arrival = registry.GetContextAsync();
        await Task.WhenAny(call, arrival);

        Assert.Empty(proxy.Requests);
        (await arrival).Response.Close(System.Text.Encoding.UTF8.GetBytes(Version), willBlock: true);
        await call;
    }

    [Fact]
    public async Task Another_registry_in_the_same_list_is_called_through_the_proxy()
    {
        using var proxy = new CompanyProxy { Response = (200, Version) };

        await CallAsync($"http://127.0.0.1:{Ports.Next()},http://registry.invalid");

        Assert.Equal(["GET http://registry.invalid/subjects/orders-value/versions/1"], proxy.Requests);
    }

    [Fact]
    public async Task A_proxy_that_the_program_has_set_gets_the_calls_to_loopback_unless_it_bypasses_them()
    {
        using var tunnel = new CompanyProxy { Response = (200, Version) };
        string url = $"http://localhost:{Ports.Next()}";
        IWebProxy system = HttpClient.DefaultProxy;
        var own = new WebProxy(system.GetProxy(new Uri(url)));
        HttpClient.DefaultProxy = own;
        try
        {
            await CallAsync(url);
            tunnel.AssertIsNamedIn(ProxyRule.AdviceFor(new Uri(url)));
            own.BypassProxyOnLocal = true;
            var failure = await Assert.ThrowsAsync<RegistryException>(() => CallAsync(url));

            Assert.DoesNotContain("proxy", failure.Message);
            Assert.Equal([$"GET {url}/subjects/orders-value/versions/1"], tunnel.Requests);
        }
        finally
        {
            HttpClient.DefaultProxy = system;
        }
    }

    [Theory]
    [InlineData("http://registry.invalid", 503)]
    [InlineData("http://registry.invalid", 407)]
    [InlineData("http://registry.invalid", 200)]
    [InlineData("https://registry.invalid", 403)]
    public async Task An_error_names_the_proxy_without_its_password(string url, int status)
    {
        using var proxy = new CompanyProxy { Response = (status, "<html>Ask your administrator</html>") };

        var failure = await Assert.ThrowsAsync<RegistryException>(() => CallAsync(url));

        proxy.AssertIsNamedIn(failure.ToString());
    }

    [Fact]
    public async Task An_error_on_loopback_names_no_proxy()
    {
        using var proxy = new CompanyProxy();

        var failure = await Assert.ThrowsAsync<RegistryException>(() => CallAsync($"http://127.0.0.1:{Ports.Next()}"));

        Assert.StartsWith("Cannot reach the schema registry", failure.Message);
        Assert.DoesNotContain("proxy", failure.Message);
    }

    private static async Task CallAsync(string urls)
    {
        using var http = new HttpRegistry(new RegistrySettings { Urls = urls, MaxRetries = 0 }, TimeProvider.System);
        await new RegistryClient(http.CallAsync).GetVersionAsync("orders-value", 1, default);
    }
}
