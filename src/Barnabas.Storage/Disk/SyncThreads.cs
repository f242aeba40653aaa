using Barnabas.Threading;

namespace Barnabas.Storage.Disk;

/// <summary>The threads that sync the logs of one directory. A disk that hangs catches only its own.</summary>
/// <param name="Flushes">For the flushes of single logs that a producer or a follower waits for.</param>
/// <param name="Background">For all other syncs of logs, which must not delay those.</param>
internal sealed record SyncThreads(DiskThreads Flushes, Action<Action> Background)
{
    /// <summary>Rounds that overlap, and as many whose callers continue on their thread.</summary>
    private const int RoundThreads = 8;

    /// <summary>For the rounds of the journal, which must not queue behind the flushes of logs.</summary>
    public DiskThreads Rounds { get; private init; } = Flushes;

    /// <summary>For emptying the files of the journal, which must not queue behind other work in the background.</summary>
    public Action<Action> JournalUpkeep { get; private init; } = Background;

    /// <summary>Null if the number of threads does not depend on the volume.</summary>
    public SyncWidth? Width { get; private init; }

    /// <summary>Returns threads that serve only one directory, and whose number follows what its volume can take.</summary>
    /// <param name="threads">Starts the threads.</param>
    /// <param name="width">Has to learn of the directory's syncs.</param>
    /// <param name="maxInBackground">Returns the current value of <c>background.threads</c>.</param>
    public static SyncThreads Dedicated(Threads threads, SyncWidth width, Func<int> maxInBackground)
    {
        var flushes = new DiskThreads(threads, "disk flush", () => width.ForFlushes);
        Action<Action> background = threads.Pool("disk sync", () => Math.Min(width.ForBackground, maxInBackground()));
        return new SyncThreads(flushes, background)
        {
            Rounds = new DiskThreads(threads, "journal", static () => RoundThreads),
            JournalUpkeep = threads.Pool("journal upkeep", static () => 1),
            Width = width,
        };
    }
}
