using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

internal static class WebConsole
{
    /// <summary>The app, its API, the metrics and a health check.</summary>
    public static async Task AssertServesAsync(BrokerProcess broker, int port)
    {
        const string Topic = "listed";
        await using var topics = new Topics(broker);
        await topics.CreateAsync(Topic);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Platform.Bound };
        await Poll.UntilAsync("the node is ready", Platform.Bound, async () =>
        {
            try
            {
                using var response = await http.GetAsync("/health/ready");
                return response.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                // The HTTP port may open after the broker's.
                return false;
            }
        });
        Assert.Contains("<title>Barnabas</title>", await http.GetStringAsync("/"));
        await http.GetStringAsync("/api/session");
        Assert.Contains($"\"{Topic}\"", await http.GetStringAsync("/api/topics"));
        Assert.Contains("# TYPE kafka_", await http.GetStringAsync("/metrics"));
    }
}
