using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.History;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>The backup and the running cluster between which one topic is restored. Immutable.</summary>
/// <param name="Run">The command.</param>
/// <param name="Admin">The cluster.</param>
/// <param name="Segments">The store.</param>
/// <param name="Request">Chooses the backup, and says what may be lost.</param>
/// <param name="Name">The topic that is written.</param>
internal sealed record RestoreSite(Invocation Run, AdminClient Admin, RemoteSegments Segments, RestoreRequest Request, string Name)
{
    /// <summary>The next round may have begun before the last write.</summary>
    private const int AwaitedRounds = 2;

    private const int MaxIntervals = 10;

    public static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public PresentTopic Present => new(Run, Admin, Name);

    public string ClusterId => Admin.Cluster.View.ClusterId ?? "";

    public Task<PointHistory> PointsAsync() => PointHistory.RequireAsync(Segments.Store, Request.From, Run.Cancellation);

    public Task PauseAsync(TimeSpan time) => Task.Delay(time, Run.Context.Time, Run.Cancellation);

    /// <summary>
    /// Returns the backup once it has a usable point that began after this call. It asks for that point, or waits if the brokers
    /// cannot or may not save one on demand.
    /// </summary>
    public async Task<PointHistory> NextPointAsync()
    {
        PointHistory points = await PointsAsync().ConfigureAwait(false);
        long wanted = points.List.Latest.Round + AwaitedRounds;
        var interval = TimeSpan.FromMilliseconds(points.List.IntervalMs);
        long began = Run.Context.Time.GetTimestamp();
        bool mayAsk = true;
        while (Run.Context.Time.GetElapsedTime(began) < (MaxIntervals * interval) + Timeout)
        {
            if (mayAsk)
            {
                PointResult result = await RestorePoints.SaveAsync(Admin, Name, Timeout, Run.Context.Time, Run.Cancellation)
                    .ConfigureAwait(false);
                wanted = result.IsSaved ? Math.Min(wanted, result.Round) : wanted;
                mayAsk = result.Outcome is PointOutcome.Saved or PointOutcome.NotInTime;
                if (result.Outcome == PointOutcome.NoBackup)
                {
                    throw new ToolException(
                        $"{Name} is excluded from the backup, or the cluster saves no records. Use barnabas restore with --as.");
                }
            }

            points = await PointsAsync().ConfigureAwait(false);
            if (points.List.LastUsable?.Round >= wanted)
            {
                return points;
            }

            await PauseAsync(Backoff + (interval / 30)).ConfigureAwait(false);
        }

        throw new ToolException(
            $"The backup makes no consistent restore point. {points.List.Latest.Flaw ?? "See barnabas restore --verify."}");
    }

    /// <summary>Reads all topics that have had the name. Only a restore point tells the origin of the present one, so it may need another.</summary>
    public async Task<TopicHistory> HistoryAsync(PointHistory points, TopicState? present)
    {
        TopicHistory history = await TopicHistory.AllAsync(points, Name, Run.Cancellation).ConfigureAwait(false);
        if (present is not { Mark: null } || history.States is [] || history.States[^1].Topic.Id == present.Topic.Id
            || points.List.Latest.Cluster.ClusterId != ClusterId)
        {
            return history;
        }

        Run.Context.Error.WriteLine($"Waiting for a restore point with the present topic {Name}.");
        return await TopicHistory.AllAsync(await NextPointAsync().ConfigureAwait(false), Name, Run.Cancellation).ConfigureAwait(false);
    }
}
