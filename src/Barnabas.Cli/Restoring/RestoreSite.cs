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

    /// <summary>
    /// Whether the cluster's topic is the result of an earlier restore of a chain, and not a client's new topic.
    /// Null if the topic is long enough to be that result, but no record at the common offsets decides the question.
    /// </summary>
    public async Task<bool?> IsRestoredAsync(TopicChain chain, TopicState present)
    {
        Guid id = present.Topic.Id;
        TopicChain earlier = chain.Without(id);
        TopicCopy? saved = chain.Parts.FirstOrDefault(part => part.Topic.Id == id);
        if (await CompareAsync().ConfigureAwait(false) is { } isSame)
        {
            return isSame;
        }

        if (!RestoredRanges.Of(present).Reaches(earlier.Ranges))
        {
            return false;
        }

        if (saved is null || !new TopicChain([saved]).Ranges.Reaches(earlier.Ranges))
        {
            Run.Context.Error.WriteLine($"Waiting for a restore point with the present topic {Name}.");
            PointHistory points = await NextPointAsync().ConfigureAwait(false);
            TopicHistory history = (await TopicHistory.AllAsync(points, Name, Run.Cancellation).ConfigureAwait(false)).Of(id);
            saved = history.States is []
                ? throw new ToolException($"The backup does not have the present topic {Name}. Use barnabas restore with --as.")
                : await TopicCopy.JoinAsync(Segments, history, undoesCompaction: false, Run.Cancellation).ConfigureAwait(false);
        }

        return await CompareAsync().ConfigureAwait(false);

        async Task<bool?> CompareAsync() =>
            saved is null ? null : await RecordComparison.HasRecordsOfAsync(saved, earlier).ConfigureAwait(false);
    }
}
