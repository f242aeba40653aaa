using System.Net;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Monitoring;

public sealed class ChosenPortTests(Shop shop)
{
    [Theory]
    [InlineData("/metrics", "rebound.example", "User-Agent", "Mozilla/5.0", false)]
    [InlineData("/metrics", "rebound.example", "Accept-Language", "en", false)]
    [InlineData("/metrics", "localhost", "User-Agent", "Mozilla/5.0", true)]
    [InlineData("/metrics", "alias.example", "User-Agent", "Prometheus/3.0", true)]
    [InlineData("/health/live", "alias.example", "User-Agent", "Mozilla/5.0", true)]
    public async Task A_browser_gets_metrics_on_loopback_only_by_a_name_of_the_node(string path, string host, string header, string value, bool isServed)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, shop.Site.Url + path) { Headers = { { "Host", host }, { header, value } } };

        using var response = await shop.Site.Http.SendAsync(request);

        Assert.Equal(isServed ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest, response.StatusCode);
    }
}
