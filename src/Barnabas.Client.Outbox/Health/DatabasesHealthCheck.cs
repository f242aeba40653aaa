using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Outbox.Health;

/// <summary>Reports the worst of the outboxes in a context's databases, and names each one that is not healthy. Thread-safe.</summary>
internal sealed class DatabasesHealthCheck((string Name, IHealthCheck Check)[] databases) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var checks = databases.Select(database => database.Check.CheckHealthAsync(context, cancellationToken));
        HealthCheckResult[] results = await Task.WhenAll(checks).ConfigureAwait(false);
        HealthCheckResult worst = results.DefaultIfEmpty(HealthCheckResult.Healthy("No database is listed.")).MinBy(static result => result.Status);
        var problems = from pair in databases.Zip(results)
                       where pair.Second.Status != HealthStatus.Healthy
                       select $"{pair.First.Name}: {pair.Second.Description}";
        return worst.Status == HealthStatus.Healthy ? worst : new HealthCheckResult(worst.Status, string.Join(' ', problems), worst.Exception, worst.Data);
    }
}
