using Barnabas.Broker.Auditing;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Parts;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authorization;

/// <summary>Writes the audit's lines, on a thread that may wait for the log.</summary>
internal sealed class AuditPart(NodeContext node, AccessAudit audit) : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<AuditPart>()))
{
    public override Task StartAsync(CancellationToken cancellation)
    {
        // A quiet root logger must not turn the audit off in silence.
        LoggerLevels.Of(node.Logging).Set(AccessAudit.Name, LogLevel.Information);
        Tasks.EveryOnThread("writing the audit", "audit", TimeSpan.FromSeconds(1), () =>
        {
            audit.WriteDue();
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    public override async Task StopAsync()
    {
        await Tasks.DisposeAsync().ConfigureAwait(false);
        audit.WriteAll();
    }
}
