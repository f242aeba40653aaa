using System.Globalization;

namespace Barnabas.Protocol.History;

/// <summary>
/// Where a group stands in a partition, and why. The console, <c>top</c>, <c>why</c> and the metrics all take their
/// figures from here.
/// </summary>
/// <remarks>
/// A group that has had members has a position in every partition of its topics, so its lag does not vanish when a stuck
/// member drops out. Other groups choose their partitions, so only their commits count.
/// </remarks>
/// <param name="Log">The partition's offsets.</param>
/// <param name="Committed">Null if the group has no commit.</param>
/// <param name="Owner">The client id of the member that is assigned the partition, if that is known.</param>
internal readonly record struct GroupPosition(LogBounds Log, long? Committed, string? Owner = null)
{
    private static readonly (LagReasons Reason, string Name)[] Names =
    [
        (LagReasons.LeaderUnavailable, "leader unavailable"),
        (LagReasons.NeverCommitted, "never committed"),
        (LagReasons.DeletedUnread, "deleted unread"),
        (LagReasons.OpenTransaction, "open transaction"),
        (LagReasons.BeyondEnd, "beyond the end"),
        (LagReasons.TransactionMarker, "transaction marker"),
        (LagReasons.AssignmentUnknown, "assignment unknown"),
    ];

    /// <summary>The offsets in the log that the group has not committed. Null if the leader did not respond.</summary>
    public long? Lag => Distance(Next, Log.End);

    /// <summary>Kafka's meaning of lag, which needs a commit and counts deleted records too.</summary>
    public long? CommitToEnd => Distance(Committed, Log.End);

    public long DeletedUnread => Distance(Committed, Log.Start) ?? 0;

    /// <summary>The lag behind an open transaction. A group that has passed it does not wait for transactions.</summary>
    public long Held => Next <= Log.Stable ? Distance(Log.Stable, Log.End) ?? 0 : 0;

    public LagReasons Reasons =>
        If(Lag is null, LagReasons.LeaderUnavailable)
        | If(Committed is null && Lag > 0, LagReasons.NeverCommitted)
        | If(DeletedUnread > 0, LagReasons.DeletedUnread)
        | If(Held > 0, LagReasons.OpenTransaction)
        | If(Committed > Log.End, LagReasons.BeyondEnd)
        | If(Lag == 1 && Held == 0 && Log.HasMarkers, LagReasons.TransactionMarker);

    /// <summary>The reasons with their figures, or null if there are none.</summary>
    public string? Explanation => Join(Reasons, "; ", Explain);

    private long? Next => Committed > Log.Start ? Committed : Log.Start;

    /// <summary>False for a changelog of Quix Streams, to which the group subscribes only to restore its state.</summary>
    public static bool ExpectsCommits(string topic) => !topic.Contains("changelog__", StringComparison.Ordinal);

    /// <summary>The short names of the reasons, or null if there are none.</summary>
    public static string? NamesOf(LagReasons reasons) =>
        Join(reasons, ", ", static reason => Array.Find(Names, entry => entry.Reason == reason).Name);

    /// <summary>The reasons of any of the positions.</summary>
    public static LagReasons ReasonsOf(IEnumerable<GroupPosition> positions) =>
        positions.Aggregate(LagReasons.None, static (all, position) => all | position.Reasons);

    private static string? Join(LagReasons reasons, string separator, Func<LagReasons, string?> words) =>
        reasons == LagReasons.None
            ? null
            : string.Join(separator, from entry in Names where reasons.HasFlag(entry.Reason) select words(entry.Reason));

    private static long? Distance(long? from, long? to) => to - from is { } offsets ? Math.Max(offsets, 0) : null;

    private static LagReasons If(bool holds, LagReasons reason) => holds ? reason : LagReasons.None;

    private string? Explain(LagReasons reason) => reason switch
    {
        LagReasons.LeaderUnavailable => "the leader has not reported its offsets",
        LagReasons.NeverCommitted => "never committed, so the whole log counts",
        LagReasons.DeletedUnread when DeletedUnread == 1 => "1 record was deleted unread",
        LagReasons.DeletedUnread =>
            string.Create(CultureInfo.InvariantCulture, $"{DeletedUnread:N0} records were deleted unread"),
        LagReasons.OpenTransaction => Log.Hold,
        LagReasons.BeyondEnd => "the commit is beyond the end of the log, so new records may be skipped",
        _ => "the last offset is probably a transaction's marker, which no consumer receives",
    };
}
