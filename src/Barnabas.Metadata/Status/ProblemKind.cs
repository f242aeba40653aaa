namespace Barnabas.Metadata.Status;

/// <summary>A kind of problem. Alerts and scripts match on the codes, so never change one. Immutable.</summary>
internal sealed record ProblemKind(string Code, bool IsCritical)
{
    private static readonly List<ProblemKind> Declared = [];

    public static readonly ProblemKind NoQuorum = Critical("no-quorum");
    public static readonly ProblemKind DiskFailed = Critical("disk-failed");
    public static readonly ProblemKind DiskFull = Critical("disk-full");
    public static readonly ProblemKind DiskStalled = Critical("disk-stalled");
    public static readonly ProblemKind PartitionsOffline = Critical("partitions-offline");
    public static readonly ProblemKind PartitionsBelowMinIsr = Critical("partitions-below-min-isr");
    public static readonly ProblemKind RecordsSetAside = Critical("records-set-aside");
    public static readonly ProblemKind TransactionStuck = Critical("transaction-stuck");
    public static readonly ProblemKind MetadataUnverified = Warning("metadata-unverified");
    public static readonly ProblemKind LogsUnverified = Warning("logs-unverified");
    public static readonly ProblemKind BrokerDown = Warning("broker-down");
    public static readonly ProblemKind NodeUnreachable = Warning("node-unreachable");
    public static readonly ProblemKind BrokerSick = Warning("broker-sick");
    public static readonly ProblemKind VoterLagging = Warning("voter-lagging");
    public static readonly ProblemKind VotersMissing = Warning("voters-missing");
    public static readonly ProblemKind ReplicaDamaged = Warning("replica-damaged");
    public static readonly ProblemKind PartitionsUnderReplicated = Warning("partitions-under-replicated");
    public static readonly ProblemKind DiskNearlyFull = Warning("disk-nearly-full");
    public static readonly ProblemKind StraysLarge = Warning("strays-large");
    public static readonly ProblemKind BackupFailing = Warning("backup-failing");
    public static readonly ProblemKind TieringFailing = Warning("tiering-failing");
    public static readonly ProblemKind MirrorIncomplete = Warning("mirror-incomplete");
    public static readonly ProblemKind MirrorStale = Warning("mirror-stale");
    public static readonly ProblemKind RetentionPaused = Warning("retention-paused");
    public static readonly ProblemKind TransactionsUnflushed = Warning("transactions-unflushed");
    public static readonly ProblemKind CertificateExpiring = Warning("certificate-expiring");
    public static readonly ProblemKind DeclarationsNotApplied = Warning("declarations-not-applied");

    /// <summary>The worst first. docs/reference/problems.md has a section for each.</summary>
    public static IReadOnlyList<ProblemKind> All => Declared;

    /// <summary>The position in <see cref="All"/>. A code of a later release comes last.</summary>
    public static int RankOf(string code) => Declared.TakeWhile(kind => kind.Code != code).Count();

    public Problem Of(string text, string fix) => new(Code, IsCritical, text, fix);

    private static ProblemKind Critical(string code) => Declare(new ProblemKind(code, IsCritical: true));

    private static ProblemKind Warning(string code) => Declare(new ProblemKind(code, IsCritical: false));

    private static ProblemKind Declare(ProblemKind kind)
    {
        Declared.Add(kind);
        return kind;
    }
}
