using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Health;

/// <summary>Checks the application's hosted consumers: degraded while one of them makes no progress, unhealthy if one is not running. Thread-safe.</summary>
internal sealed class ConsumersHealthCheck(IEnumerable<IHostedService> services) : IHealthCheck
{
    private readonly IConsumerServiceHealth[] _consumers = [.. services.OfType<IConsumerServiceHealth>()];

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        State[] states = [.. _consumers.Select(static consumer => new State(consumer.Name, consumer.IsRunning, consumer.Trouble))];
        var data = states.Index().ToDictionary(static state => $"{state.Index + 1}: {state.Item.Name}", static state => (object)state.Item.Description);
        if ((Array.Find(states, static state => !state.IsRunning) ?? Array.Find(states, static state => state.Trouble is not null)) is not { } worst)
        {
            return Task.FromResult(HealthCheckResult.Healthy($"{states.Length} run.", data));
        }

        HealthStatus status = worst.IsRunning ? HealthStatus.Degraded : context.Registration.FailureStatus;
        return Task.FromResult(new HealthCheckResult(status, $"{worst.Name} {worst.Description}.", worst.Trouble?.Cause, data));
    }

    private sealed record State(string Name, bool IsRunning, Trouble? Trouble)
    {
        public string Description => IsRunning ? Trouble?.Description ?? "runs" : "does not run";
    }
}
