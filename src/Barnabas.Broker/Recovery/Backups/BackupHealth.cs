using Barnabas.Broker.Checks;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Backups;

/// <summary>Reports a backup that fails, or whose newest restore point is too old. An age of -1 means none. Thread-safe.</summary>
internal sealed class BackupHealth(RemoteTier tier, BackupConsent consent, Func<long> ageSeconds, TimeSpan interval, TimeProvider time)
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly long _started = time.GetTimestamp();

    public void Check(Inspection inspection)
    {
        // Only the leader of the rounds knows whether the store is meant to have restore points. Without one, none is made.
        int leader = tier.Metadata.Image?.Partitions[0].Leader ?? -1;
        bool isResponsible = !consent.IsRefused && (leader < 0 || leader == inspection.NodeId);
        TimeSpan? age = isResponsible && ageSeconds() is >= 0 and var seconds ? TimeSpan.FromSeconds(seconds) : null;
        long? ageMs = (long?)age?.TotalMilliseconds;
        inspection.Figures.HasBackup = isResponsible;
        inspection.Figures.BackupAgeMs = ageMs ?? -1;

        bool isLate = isResponsible && (age ?? time.GetElapsedTime(_started)) > (2 * interval) + Grace;
        string[] failures = tier.Problems.Describe(TieringWork.Backup, TieringWork.Points, TieringWork.BackupSweep);
        if (isLate || failures.Length > 0)
        {
            Problem problem = ProblemKind.BackupFailing.Of(
                "The backup is late or failing. A restore would lose everything after the newest restore point.",
                "Check the object store and the brokers' access to it, and bring back offline partitions. The brokers retry by "
                + "themselves. `barnabas restore --config server.properties --verify` shows what the backup holds.");
            inspection.Report(problem with
            {
                SinceMs = inspection.NowMs - ageMs,
                Details = failures.Length > 0 ? failures : tier.Problems.Describe(TieringWork.Setup),
            });
        }
    }
}
