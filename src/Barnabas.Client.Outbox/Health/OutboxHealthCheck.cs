using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Outbox.Health;

/// <summary>Judges an outbox by its table, so that every instance notices a relay that is stuck or missing. Thread-safe.</summary>
internal sealed class OutboxHealthCheck(OutboxDatabase database, RelayService? relay, TimeSpan maxDelay, TimeProvider time) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (relay is { IsRunning: false })
        {
            return new(context.Registration.FailureStatus, "The outbox relay is not running.");
        }

        int refused;
        long? oldest;
        try
        {
            refused = await database.RunAsync(db => RecordTable.CountRefusedAsync(db, cancellationToken))
                .WaitAsync(Waits.MaxQuietTime, time, cancellationToken).ConfigureAwait(false);
            oldest = await database.RunAsync(db => RecordTable.OldestAsync(db, cancellationToken))
                .WaitAsync(Waits.MaxQuietTime, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            return HealthCheckResult.Degraded($"The outbox cannot be read: {failure.Message}", failure);
        }

        TimeSpan delay = TimeSpan.FromMilliseconds(Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - oldest ?? 0));
        string?[] findings =
        [
            refused > 0 ? $"Refused records: {refused}. The column error of kafka_outbox has the reasons." : null,
            delay > maxDelay ? $"The oldest record has waited for {(long)delay.TotalSeconds} s." : null,

            // The relay's failures only explain. One that is over before a record has waited for long has harmed nobody.
            delay > maxDelay || delay > Waits.MaxQuietTime ? relay?.Problem : null,
        ];
        string problems = string.Join(' ', findings.OfType<string>());
        Dictionary<string, object> data = new() { ["refused"] = refused, ["delay"] = delay };
        return problems.Length > 0 ? HealthCheckResult.Degraded(problems, data: data) : HealthCheckResult.Healthy("No record is overdue.", data);
    }
}
