using Aspire.Hosting.ApplicationModel;
using Barnabas.Proxies;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Aspire.Hosting;

/// <summary>Asks a broker whether it serves clients. Aspire's own HTTP check would send the request to <c>HTTP_PROXY</c>.</summary>
internal sealed class ReadinessCheck(BarnabasResource broker) : IHealthCheck
{
    public const string Path = "/health/ready";

    private static readonly HttpClient Http = new(new ProxyRule()) { Timeout = TimeSpan.FromSeconds(10) };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var url = new Uri($"http://127.0.0.1:{broker.ConsoleEndpoint.Port}{Path}");
        try
        {
            using HttpResponseMessage response = await Http.GetAsync(url, cancellationToken).ConfigureAwait(false);
            return response.IsSuccessStatusCode
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Unhealthy($"{url} responded with HTTP status {(int)response.StatusCode}.");
        }
        catch (Exception failure) when (failure is HttpRequestException or { InnerException: TimeoutException })
        {
            return HealthCheckResult.Unhealthy($"{url} cannot be reached.", failure);
        }
    }
}
