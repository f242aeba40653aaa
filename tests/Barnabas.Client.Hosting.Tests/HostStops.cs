using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Tests;

internal static class HostStops
{
    /// <summary>Stops a host at the end of a test. The host throws a service's failure again, which that test has checked.</summary>
    public static async Task StopDespiteFailureAsync(this IHost host, CancellationToken cancellation = default)
    {
        try
        {
            await host.StopAsync(cancellation);
        }
        catch (Exception failure)
        {
            var services = host.Services.GetServices<IHostedService>().OfType<BackgroundService>();
            if (!services.Any(service => service.ExecuteTask?.Exception?.InnerException == failure))
            {
                throw;
            }
        }
    }
}
