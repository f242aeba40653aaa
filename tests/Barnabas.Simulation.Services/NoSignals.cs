using Microsoft.Extensions.Hosting;

namespace Barnabas.Simulation.Services;

/// <summary>The default lifetime would keep Ctrl+C from ending the simulator.</summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
