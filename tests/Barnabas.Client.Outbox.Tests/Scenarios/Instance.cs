using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>A running instance of an application with an outbox.</summary>
public sealed class Instance(IHost host) : IAsyncDisposable
{
    public IHost Host => host;

    public async Task<HealthReportEntry> HealthAsync() =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["kafka-outbox"];

    public Task BecomesAsync(HealthStatus status, string saying = "") => Poll.UntilAsync(
        $"the outbox is {status}: {saying}",
        OutboxFixture.Bound,
        async () => await HealthAsync() is var health && health.Status == status && health.Description!.Contains(saying, StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await host.StopDespiteFailureAsync();
        host.Dispose();
    }
}
